import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { createEnsembleNode } from 'zab-ensemble';
import { json, Lock, Queue, Schedule, SharedMap } from 'zab-ensemble/recipes';
import { serve } from './serve.mjs';

/* The tutorial's shop with a long job, a held lock and a busy queue. Each version adds a field and a kind of job. */

const { PORT, DISCOVER: discover, THREAD, VERSION } = process.env;
const version = Number(VERSION);
const node = await createEnsembleNode({
  dataDir: `./data/${PORT}`,
  discover,
  secret: 'a'.repeat(64),
  thread: THREAD === 'true',
});
let isStopping = false;

const job = json((value) => {
  if (!(value.kind <= version)) throw new TypeError(`version ${version} has no jobs of kind ${value.kind}`);
  return value;
});
const fields = Array.from({ length: version }, (_, i) => `field${i + 1}`);
const totals = json((value) => Object.fromEntries(['sum', ...fields].map((name) => [name, value[name] ?? 0])));
const counts = await SharedMap.open(node, '/counts', { codec: totals });
const queue = new Queue(node.session, '/queue', { codec: job });

const hold =
  (what, ms) =>
  async ({ signal }) => {
    console.log(`started ${what}`);
    await Promise.race([once(signal, 'abort'), sleep(ms, 0, { ref: false })]);
    if (signal.aborted && !isStopping) console.log(`FAULT: ${what} was aborted: ${signal.reason}`);
  };
const failed = (error) => isStopping || console.log(`FAULT: ${error}`);
new Lock(node.session, '/locks/held').run(hold('the lock', 1e6)).catch(failed);
// The job of the first version outlasts a shutdown, and those of the later ones finish within it.
new Schedule(node.session, '/jobs/long', { every: 1000 })
  .run(hold('the job', version === 1 ? 60_000 : 3000))
  .catch(failed);
queue
  .work(
    async ({ value: { id }, signal }) => {
      await sleep(20, 0, { signal });
      console.log(`done ${id}`);
    },
    { concurrency: 4 },
  )
  .catch(failed);

async function produce() {
  for (let i = 0; !isStopping; i++) {
    const id = `${PORT}-${version}-${i}`;
    const count = (old = { sum: 0 }) => ({ ...old, sum: old.sum + 1, [`field${version}`]: version });
    await Promise.all([queue.put({ id, kind: version }), counts.update('jobs', count)]).then(
      () => console.log(`put ${id}`),
      (error) => console.log(`FAULT: ${error}`),
    );
    await sleep(40);
  }
}
produce();

const stop = await serve(node, Number(PORT), '127.0.0.1');
process.on('SIGTERM', () => {
  isStopping = true;
  stop();
});
await new Promise((resolve) => {
  const check = () => (node.metrics().failuresTolerated > 0 ? resolve() : setTimeout(check, 50));
  check();
});
console.log('healthy');
await node.closed;
