import { isMainThread, Worker } from 'node:worker_threads';
import { MEMORY_RUNTIME } from '../../../src/nodejs/memory-runtime.ts';

/* Prints the heap limit in MiB: its own, or that of a worker with the options in WORKER. */

if (process.env.FORGET) delete process.env.NODE_OPTIONS;
if (isMainThread && process.env.WORKER) new Worker(process.argv[1], JSON.parse(process.env.WORKER));
else console.log(MEMORY_RUNTIME.heapLimit() / 2 ** 20);
