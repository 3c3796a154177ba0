import { type Usage, WAIT_OPTIONS } from '../../client/session/call-options.ts';
import { OF_TRANSACTION, WRITE_OPTIONS } from '../runtime/fence.ts';

/* The options of a map's calls, and where those of Redis belong. */

const OF_SETS = ['ttl', 'keepTtl', ...WRITE_OPTIONS];
const COMPARE = 'compare tx.versionOf(key) before tx.delete(key)';

export const MAP_USAGES = Object.freeze({
  open: {
    call: 'SharedMap.open',
    takes: ['codec', 'ordered', 'clock', ...WAIT_OPTIONS],
    advice: { ttl: 'pass it to each write' },
  },
  list: {
    call: 'SharedMap.list',
    takes: ['prefix', 'after', 'limit'],
    advice: { offset: 'pass the last key of the previous page as after', ordered: 'pass it to SharedMap.open' },
  },
  set: {
    call: 'SharedMap.set',
    takes: OF_SETS,
    advice: { version: 'use trySet', NX: 'use trySet', nx: 'use trySet', EX: 'use ttl, in ms', PX: 'use ttl' },
  },
  trySet: { call: 'SharedMap.trySet', takes: OF_SETS },
  update: { call: 'SharedMap.update', takes: OF_SETS },
  increment: { call: 'SharedMap.increment', takes: OF_SETS },
  delete: { call: 'SharedMap.delete', takes: WRITE_OPTIONS, advice: { version: `in a transaction, ${COMPARE}` } },
  expire: { call: 'SharedMap.expire', takes: WRITE_OPTIONS },
  transaction: { call: 'SharedMap.transaction', takes: WRITE_OPTIONS, advice: { ttl: 'pass it to tx.set' } },
  txSet: { call: 'tx.set', takes: ['ttl', 'keepTtl'], advice: OF_TRANSACTION },
  txDelete: { call: 'tx.delete', takes: [], advice: { version: COMPARE, ...OF_TRANSACTION } },
} satisfies Record<string, Usage>);
