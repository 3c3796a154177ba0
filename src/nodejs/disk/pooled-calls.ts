import * as fs from 'node:fs';
import type { FileCalls } from './file-calls.ts';
import { startIoThread } from './io-thread.ts';

const state: { thread?: FileCalls } = {};

/** Syncs in a thread, which the permission model does not restrict. All other calls remain subject to it. */
const inThread =
  (call: 'fsync' | 'fdatasync'): FileCalls['fsync'] =>
  (fd, done) => {
    try {
      state.thread ??= startIoThread('file syncs');
    } catch (cause) {
      const { code, message } = cause as NodeJS.ErrnoException;
      const why = `Node.js disables fsync under --permission, so only a thread can make a write durable: ${message}`;
      return process.nextTick(done, Object.assign(new Error(why, { cause }), { code }));
    }
    state.thread[call](fd, done);
  };

/** The file calls that run in libuv's thread pool, as far as Node.js allows them there. */
export const pooledCalls: FileCalls =
  process.permission === undefined ? fs : { ...fs, fsync: inThread('fsync'), fdatasync: inThread('fdatasync') };
