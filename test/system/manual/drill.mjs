import { createEnsembleNode } from 'zab-ensemble';
import { int, Lock, Queue, Schedule, SharedMap } from 'zab-ensemble/recipes';

/* Run with a directory, it fills that as a single server. Imported, it reports what a node has of this state. */

async function open(node) {
  return {
    stock: await SharedMap.open(node, '/stock', { codec: int }),
    queue: new Queue(node.session, '/queue', { codec: int }),
    schedule: new Schedule(node.session, '/jobs/once', { every: 200 }),
    token: await new Lock(node.session, '/locks/drill').run(({ token }) => String(token)),
  };
}

export async function report(node) {
  const { stock, queue, schedule, token } = await open(node);
  const runs = (await schedule.history()).filter(({ status }) => status === 'done').length;
  console.log('drill', JSON.stringify({ token, stock: stock.get('tea'), jobs: (await queue.counts()).entries, runs }));
}

if (process.argv[2] !== undefined) {
  const node = await createEnsembleNode({ dataDir: process.argv[2] });
  const { stock, queue, schedule, token } = await open(node);
  await stock.set('tea', 7);
  await queue.putAll([1, 2]);
  const ran = new AbortController();
  await schedule.on('missed', () => {}).run(() => ran.abort(), { signal: ran.signal });
  await node.shutdown();
  console.log(token);
}
