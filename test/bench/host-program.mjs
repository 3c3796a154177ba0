import { fillHeap, serve } from '../support/busy-application.mjs';

/* The application of host.ts, with the protocol of test/unit/operations/fleet/instance-program.ts. */

const { options, container, heap = 0, hasJob } = JSON.parse(process.argv[2]);
if (container !== undefined) process.constrainedMemory = () => container * 2 ** 20;
fillHeap(heap);

if (options !== undefined) {
  const { createEnsembleNode } = await import('zab-ensemble');
  const { Queue, text } = await import('zab-ensemble/recipes');
  const node = await createEnsembleNode(options);
  if (hasJob) {
    const queue = new Queue(node.session, '/jobs', { codec: text });
    await queue.put('never ends');
    await new Promise((running) => queue.work(() => new Promise(running)));
  }
}

const port = await serve();
process.stdin.on('end', () => process.exit());
process.stdin.on('data', (line) => {
  const { userCPUTime, systemCPUTime, voluntaryContextSwitches: wakeups } = process.resourceUsage();
  const result = { port, wakeups, cpu: (userCPUTime + systemCPUTime) / 1000, rss: process.memoryUsage.rss() };
  console.log(JSON.stringify({ id: JSON.parse(line)[0], result }));
});
