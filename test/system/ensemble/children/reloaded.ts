import { createEnsembleNode, type EnsembleNodeOptions, type ZabError } from '../../../../src/index.ts';
import { Schedule } from '../../../../src/recipes/index.ts';

/* A cluster worker that hosts a replica, writes continuously and runs a job. It ends when it is disconnected. */

const options = JSON.parse(process.env.REPLICA!) as EnsembleNodeOptions;
const print = (line: string): void => void process.stdout.write(`${line}\n`);
const node = createEnsembleNode({
  ...options,
  releaseTimeout: 60_000,
  logger: (_, line) => void (line.includes('data directory is in use') && print('waiting')),
});
const stopping = new AbortController();
process.once('disconnect', () => {
  stopping.abort();
  void node.shutdown();
});
await node.start();

const schedule = new Schedule(node.session, '/job', { every: 50 });
const running = schedule.run(
  async ({ signal }) => {
    print('job started');
    if (!signal.aborted) await new Promise((resolve) => signal.addEventListener('abort', resolve));
    print('job ended');
  },
  { signal: stopping.signal },
);
try {
  for (;;) {
    const { path } = await node.session.create('/write-', '', { mode: 'persistentSequential' });
    print(path);
  }
} catch (error) {
  if ((error as ZabError).code !== 'NODE_STOPPED') throw error;
}
await running;
