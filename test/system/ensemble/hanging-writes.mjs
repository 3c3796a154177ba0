import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import threads from 'node:worker_threads';

/* While the FIFO of ZAB_TEST_FIFO exists, each write of this thread first blocks a thread of the pool, or its I/O thread, in a system call. */

const fifo = process.env.ZAB_TEST_FIFO;
const { write } = fs;

fs.write = (...args) => {
  if (!fs.existsSync(fifo)) return write(...args);
  fs.open(fifo, 'r', (error, fd) => {
    if (error === null) fs.closeSync(fd);
    write(...args);
  });
};

const HANG = `{
  const fs = require('node:fs');
  const { writeSync } = fs;
  fs.writeSync = (...args) => {
    try {
      fs.closeSync(fs.openSync(${JSON.stringify(fifo)}, 'r'));
    } catch {}
    return writeSync(...args);
  };
  require('node:module').syncBuiltinESMExports();
}`;

threads.Worker = class extends threads.Worker {
  constructor(program, options) {
    super(options?.name?.endsWith('I/O') ? HANG + program : program, options);
  }
};
syncBuiltinESMExports();
