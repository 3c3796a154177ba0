import { once } from 'node:events';
import { setInterval, setTimeout as sleep } from 'node:timers/promises';
import { Queue, text } from 'zab-ensemble/recipes';

/* What an application is doing when its signal arrives. The last step of each part takes long enough to be overtaken. */

const LAST_STEP = 200;
let database = 'open';

export function closeDatabase() {
  database = 'closed';
  console.log('the database is closed');
}

/** Starts four jobs, which need the node and the database after the shutdown has begun. */
async function startJobs(node) {
  const queue = new Queue(node.session, '/jobs', { codec: text });
  await queue.putAll(['a', 'b', 'c', 'd']);
  const job = async ({ value }) => {
    console.log(`job ${value} has started`);
    for await (const _ of setInterval(10)) if (!node.readiness().isReady) break;
    await sleep(LAST_STEP);
    await node.session.set(`/done-${value}`, '');
    console.log(`job ${value} has finished, and the database is ${database}`);
  };
  void queue.work(job, { concurrency: 4, attempts: 1 });
  void node.closed.then(() => console.log('the node is closed'));
}

/** Answers a request. `slow` needs the node and the database after the signal, and `endless` never ends. */
export async function answer(node, kind) {
  if (kind === 'jobs') return startJobs(node).then(() => 'started');
  console.log(`the ${kind} request has started`);
  if (kind === 'endless') await new Promise(() => {});
  await once(process, 'SIGTERM');
  console.log('the signal has arrived');
  await sleep(LAST_STEP);
  const { state } = node.readiness();
  await node.session.set('/last-request', '');
  return `the node is ${state}, and the database is ${database}`;
}
