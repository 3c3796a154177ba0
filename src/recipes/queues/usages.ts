import { type Usage, WAIT_OPTIONS, WRITE_OPTIONS } from '../runtime/waits.ts';

/* The options of a queue's calls, and where those of BullMQ belong. */

const OF_WORKERS = 'pass it to work';

export const PUT_ADVICE: Readonly<Record<string, string>> = Object.freeze({
  jobId: 'it is called id',
  callerId: 'it is called id',
  attempts: OF_WORKERS,
  backoff: OF_WORKERS,
  repeat: 'use a Schedule',
});

const EACH = 'call put for each element';

export const USAGES = Object.freeze({
  put: { call: 'put', takes: ['priority', 'delay', 'id', 'keepId', ...WRITE_OPTIONS], advice: PUT_ADVICE },
  putAll: {
    call: 'putAll',
    takes: ['priority', 'delay', ...WRITE_OPTIONS],
    advice: { ...PUT_ADVICE, id: EACH, ids: EACH, keepId: EACH, jobId: EACH, callerId: EACH },
  },
  write: { call: 'A write of a queue', takes: WRITE_OPTIONS },
  wait: { call: 'A call of a queue', takes: WAIT_OPTIONS },
  work: { call: 'Queue.work', takes: ['concurrency', 'attempts', 'backoff', ...WAIT_OPTIONS] },
  release: { call: 'release', takes: ['delay'] },
} satisfies Record<string, Usage>);
