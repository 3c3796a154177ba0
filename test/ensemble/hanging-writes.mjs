import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';

/* While the FIFO of ZAB_TEST_FIFO exists, each write of this thread first blocks a thread of the pool in a system call. */

const fifo = process.env.ZAB_TEST_FIFO;
const { write } = fs;

fs.write = (...args) => {
  if (!fs.existsSync(fifo)) return write(...args);
  fs.open(fifo, 'r', (error, fd) => {
    if (error === null) fs.closeSync(fd);
    write(...args);
  });
};
syncBuiltinESMExports();
