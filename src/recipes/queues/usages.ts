import { type Usage, WAIT_OPTIONS } from '../../client/session/call-options.ts';
import { OF_TRANSACTION, WRITE_OPTIONS } from '../runtime/fence.ts';

/* The options of a queue's calls, and where those of BullMQ belong. */

const OF_WORKERS = 'pass it to work';

const PUT_ADVICE: Readonly<Record<string, string>> = Object.freeze({
  jobId: 'it is called id',
  callerId: 'it is called id',
  attempts: OF_WORKERS,
  backoff: OF_WORKERS,
  repeat: 'use a Schedule',
  group: 'it is called orderingKey',
  groupId: 'it is called orderingKey',
});

const EACH = 'call put for each element';

const OF_ELEMENTS = ['priority', 'delay', 'orderingKey', 'id', 'keepId'];

export const QUEUE_USAGES = Object.freeze({
  new: {
    call: 'Queue',
    takes: ['codec', 'limit', 'unreadableTimeout', 'label', 'clock'],
    advice: { keepId: 'pass it to put', attempts: OF_WORKERS, concurrency: OF_WORKERS },
  },
  put: { call: 'put', takes: [...OF_ELEMENTS, ...WRITE_OPTIONS], advice: PUT_ADVICE },
  txPut: { call: 'tx.put', takes: OF_ELEMENTS, advice: { ...PUT_ADVICE, ...OF_TRANSACTION } },
  putAll: {
    call: 'putAll',
    takes: ['priority', 'delay', 'orderingKey', ...WRITE_OPTIONS],
    advice: { ...PUT_ADVICE, id: EACH, ids: EACH, keepId: EACH, jobId: EACH, callerId: EACH },
  },
  write: { call: 'A write of a queue', takes: WRITE_OPTIONS },
  wait: { call: 'A call of a queue', takes: WAIT_OPTIONS },
  work: { call: 'Queue.work', takes: ['concurrency', 'attempts', 'backoff', ...WAIT_OPTIONS] },
  release: { call: 'release', takes: ['delay'] },
} satisfies Record<string, Usage>);
