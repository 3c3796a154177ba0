import { parentPort, workerData } from 'node:worker_threads';
import { nodeFileSystem } from '../../../../src/nodejs/disk/file-system.ts';

/** Holds a lock until the end of its process, or of its worker thread, which ends as `end` says. */
const { path, end } = (workerData as { path: string; end: string } | null) ?? { path: process.argv[2], end: '' };

nodeFileSystem().lock(path, (error) => {
  const answer = error === null ? 'holds' : error.message;
  if (parentPort === null) console.log(answer);
  else parentPort.postMessage(answer);
  setInterval(() => {}, 1000);
  if (end === 'exit') setImmediate(() => process.exit(1));
  if (end === 'error')
    setImmediate(() => {
      throw new Error('a fault of the application');
    });
});
