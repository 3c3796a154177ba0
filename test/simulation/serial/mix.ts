import type { Chance } from '../../../src/testing/time/chance.ts';

const MAP = ['set', 'delete', 'update', 'trySet', 'expire', 'renewLate', 'peek', 'when', 'transaction'] as const;
const COUNT = [
  'increment',
  'updateCount',
  'setCount',
  'deleteCount',
  'expireCount',
  'drainCount',
  'peekCounts',
] as const;
const VALUE = ['setValue', 'updateValue', 'trySetValue', 'getValue', 'add', 'getCount'] as const;
const QUEUE = ['put', 'putAll', 'remove', 'retry', 'intervene', 'inspect', 'consume'] as const;
const LATE = ['lateWork', 'setZnode'] as const;
const ACTIONS = [...MAP, ...COUNT, ...VALUE, ...QUEUE, 'publish', 'lock', 'underLock', 'inJob', ...LATE] as const;
const TRAITS = [
  'ttl',
  'lasting',
  'readOnly',
  'throw',
  'timeout',
  'abort',
  'oversize',
  'id',
  'keepId',
  'priority',
  'orderingKey',
  'txPut',
  'txDone',
] as const;

export type ActionName = (typeof ACTIONS)[number];
export type Trait = (typeof TRAITS)[number];

/** What the calls of one episode are drawn from. A mix of everything would seldom repeat any one race. */
export interface Mix {
  readonly theme: string;
  readonly actions: readonly ActionName[];
  /** The probability of each trait in a call that can have it. */
  readonly traits: Partial<Record<Trait, number>>;
  /** The numbers of maps, of keys in each, of queues, and of ids in each. `keys` also counts ordering keys. */
  readonly maps: number;
  readonly keys: number;
  readonly queues: number;
  readonly ids: number;
  /** The codec of the map of counts. */
  readonly numbers: 'int' | 'long' | 'decimal';
  /** Whether one instance takes all elements, or all compete, or all compete with calls that time out. */
  readonly consumers: 'single' | 'competing' | 'impatient';
  /** One instance can have writes that are long in flight, or read old states. */
  readonly lag: 'sending' | 'receiving' | 'none';
  /** The longest pause between the calls of a task, in ms. */
  readonly pause: number;
  /** Whether the calls come in volleys (volleys.ts) instead of a steady stream. */
  readonly hasVolleys?: boolean;
  /** Whether sessions are closed or expire. The consumers must be `impatient`, because no history shows all claims. */
  readonly endsSessions?: boolean;
  /** The share of those sessions that expire. @default 0.3 */
  readonly expiries?: number;
}

/** Each theme replaces parts of a random mix. */
const THEMES: Readonly<Record<string, Partial<Mix>>> = {
  anything: {},
  everything: { actions: ACTIONS },
  maps: { actions: MAP },
  counts: { actions: [...COUNT, 'increment', 'increment', 'increment'] },
  'rate limits': {
    actions: ['increment', 'increment', 'increment', 'updateCount', 'drainCount'],
    traits: { ttl: 0.7, timeout: 0.05 },
    pause: 20,
  },
  values: { actions: VALUE },
  queues: { actions: [...QUEUE, 'consume', 'transaction'] },
  'stale reads': {
    actions: ['set', 'delete', 'update', 'transaction', 'transaction'],
    traits: { throw: 1, readOnly: 1 },
    maps: 1,
    keys: 1,
    lag: 'receiving',
    pause: 40,
  },
  // The calls of one key that write nothing share a sync, and further ones arrive while it is in flight.
  'shared syncs': {
    actions: ['set', 'update', 'update', 'update', 'update'],
    traits: { throw: 1 },
    maps: 1,
    keys: 1,
    lag: 'receiving',
    pause: 40,
  },
  reversals: { actions: ['set', 'delete', 'update'], traits: { timeout: 0.2, abort: 0.2 }, maps: 1, keys: 1, pause: 5 },
  refusals: { actions: ['update', 'set', 'updateValue', 'setValue'], traits: { throw: 0.5, oversize: 0.1 }, maps: 1 },
  leases: {
    actions: ['set', 'renewLate', 'renewLate', 'transaction', 'transaction', 'transaction'],
    traits: { ttl: 1, readOnly: 1 },
    lag: 'sending',
    maps: 1,
    keys: 3,
    pause: 60,
  },
  logins: { actions: ['set', 'trySet', 'update', 'peek'], traits: { ttl: 1, lasting: 0.7 }, keys: 3 },
  waits: { actions: ['set', 'delete', 'when', 'when'], maps: 1, keys: 2, lag: 'receiving', pause: 40 },
  timeouts: { actions: ['updateValue', 'add', 'transaction'], traits: { timeout: 0.5 }, maps: 1, keys: 1 },
  'late replies': {
    actions: ['updateValue', 'updateValue', 'update', 'transaction'],
    traits: { timeout: 0.1 },
    maps: 1,
    keys: 1,
    lag: 'none',
    hasVolleys: true,
  },
  fences: { actions: ['lock', 'set', 'set', 'peek'], maps: 1, keys: 3, lag: 'sending', pause: 20 },
  'hand-overs': { actions: ['underLock'], traits: { timeout: 0.3, abort: 0.1 }, maps: 1, lag: 'sending', pause: 5 },
  'late jobs': { actions: ['inJob'], traits: { timeout: 0.3 }, maps: 1, lag: 'sending', pause: 20 },
  'lost work': {
    actions: [...LATE, 'lateWork', 'lateWork', 'set', 'delete', 'transaction', 'increment', 'setCount', 'setValue'],
    traits: { timeout: 0.05 },
    maps: 1,
    keys: 1,
  },
  'expired work': {
    actions: [...LATE, 'lateWork', 'lateWork', 'set', 'setCount', 'setValue'],
    expiries: 1,
    traits: {},
    maps: 1,
    keys: 1,
    consumers: 'impatient',
    endsSessions: true,
  },
  endings: { consumers: 'impatient', endsSessions: true },
  'ending holders': {
    actions: ['underLock', 'lock', 'set', 'put', 'consume'],
    consumers: 'impatient',
    endsSessions: true,
  },
  outbox: {
    actions: ['publish', 'consume', 'consume'],
    traits: { txDone: 1, readOnly: 1, id: 1 },
    consumers: 'single',
    lag: 'sending',
    pause: 60,
    maps: 1,
    keys: 1,
    queues: 1,
    ids: 1,
  },
  jobs: { actions: ['put', 'consume'], traits: { txPut: 0.7, txDone: 0.8, id: 0.8, keepId: 0.2 }, queues: 1, ids: 2 },
  order: { actions: ['put', 'put', 'remove', 'consume'], traits: { id: 0.8 }, queues: 1, ids: 5, consumers: 'single' },
  webhooks: {
    actions: [...QUEUE, 'put', 'publish', 'consume', 'consume', 'consume'],
    traits: { orderingKey: 1, id: 0.5, timeout: 0.1, abort: 0.05, txDone: 0.3, txPut: 0.3 },
    queues: 1,
    ids: 4,
  },
  operators: {
    actions: ['put', 'put', 'retry', 'intervene', 'intervene', 'intervene', 'inspect', 'consume', 'consume'],
    traits: { orderingKey: 0.9, id: 1, timeout: 0.05 },
    keys: 1,
    queues: 1,
    ids: 3,
    consumers: 'competing',
  },
  'ending workers': {
    actions: ['put', 'put', 'retry', 'consume', 'consume'],
    traits: { orderingKey: 1, id: 0.5, timeout: 0.1, txDone: 0.3 },
    queues: 1,
    consumers: 'impatient',
    endsSessions: true,
  },
  // A distant producer reserves the number of an element with an id long before it stores the element.
  'late numbers': {
    actions: ['put', 'consume', 'consume'],
    traits: { orderingKey: 1, id: 0.7 },
    keys: 1,
    queues: 1,
    ids: 50,
    consumers: 'competing',
    lag: 'sending',
  },
};

export function drawMix(chance: Chance, hasWrongClocks: boolean): Mix {
  const theme = hasWrongClocks && chance.chance(0.25) ? 'logins' : chance.pick(Object.keys(THEMES));
  return {
    theme,
    actions: chance.shuffle(ACTIONS).slice(0, chance.between(2, 8)),
    traits: Object.fromEntries(TRAITS.map((trait) => [trait, chance.pick([0, 0.1, trait === 'oversize' ? 0 : 0.5])])),
    maps: chance.between(1, 2),
    keys: chance.between(1, 3),
    queues: chance.between(1, 2),
    ids: chance.between(1, 3),
    numbers: chance.pick(['int', 'long', 'decimal'] as const),
    consumers: chance.pick(['single', 'competing', 'competing', 'impatient'] as const),
    lag: chance.pick(['sending', 'receiving', 'none'] as const),
    pause: chance.pick([5, 20, 60]),
    ...THEMES[theme],
  };
}
