import { type Usage, WAIT_OPTIONS } from '../../client/session/call-options.ts';
import { WRITE_OPTIONS } from '../runtime/fence.ts';

/* The options of a map's calls, and where those of Redis belong. A `WriteCall` checks the signal and the timeout. */

const OF_SETS = ['ttl', 'keepTtl', ...WRITE_OPTIONS];

export const MAP_USAGES = Object.freeze({
  open: {
    call: 'SharedMap.open',
    takes: ['codec', 'clock', ...WAIT_OPTIONS],
    advice: { ttl: 'pass it to each write' },
    checks: 'wait',
  },
  set: {
    call: 'SharedMap.set',
    takes: OF_SETS,
    advice: { version: 'use trySet', NX: 'use trySet', nx: 'use trySet', EX: 'use ttl, in ms', PX: 'use ttl' },
  },
  trySet: { call: 'SharedMap.trySet', takes: OF_SETS },
  update: { call: 'SharedMap.update', takes: OF_SETS },
  delete: { call: 'SharedMap.delete', takes: WRITE_OPTIONS },
  expire: { call: 'SharedMap.expire', takes: WRITE_OPTIONS },
  transaction: { call: 'SharedMap.transaction', takes: WRITE_OPTIONS, advice: { ttl: 'pass it to tx.set' } },
  txSet: { call: 'tx.set', takes: ['ttl', 'keepTtl'] },
  lifetime: { checks: 'object', lookalikes: { ttlMs: 'ttl', expiresIn: 'ttl', expires: 'ttl' } },
} satisfies Record<string, Usage>);
