import { createEnsembleNode, type FleetOptions, lineLogger } from '../../../../src/index.ts';
import { Lock, Queue, text } from '../../../../src/recipes/index.ts';

/* An instance of a service that sends webhooks, one at a time for each customer. It shuts down when its input ends. */

const [options, receiver] = process.argv.slice(2);
const node = await createEnsembleNode({
  ...(JSON.parse(options) as FleetOptions),
  logger: lineLogger({ level: 'warn' }),
});
process.stdin.resume().once('end', () => {
  void node.shutdown({ timeout: 60_000 });
  console.log('shutting down');
});
console.log('serving');

await new Queue(node.session, '/webhooks', { codec: text }).work(
  async (job) => {
    const lock = new Lock(node.session, `/customers/${Number(job.value) % 5}`);
    const send = async ({ signal }: { signal: AbortSignal }) =>
      (await fetch(`${receiver}/${job.value}/${process.pid}`, { signal })).text();
    await lock.run(send, Number(job.value) % 2 === 0 ? { fence: job } : {});
  },
  { concurrency: 4, attempts: 1 },
);
