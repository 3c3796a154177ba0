import { checkNames } from '../../base/validation/rules.ts';
import type { Chance } from '../time/chance.ts';
import { FIRST_CLIENT, whoIs } from '../time/trace.ts';

/**
 * The kinds of fault that are injected by default:
 *
 * - `crash` kills and restarts a process; `powerLoss` also stops its machine; `crashAtStep` kills it during a disk
 * step; `crashAll` kills all servers at once.
 * - `restartNode` stops the node cleanly and restarts it in the same process.
 * - `pause` blocks an event loop.
 * - `partition`, `oneWay` and `isolate` hold data back; `reset` breaks connections in the middle of a frame; `loss`
 * drops packets, which delays data.
 * - `slowLink`, `slowReader` and `slowDisk` add latency.
 * - `diskError` fails one operation with EIO or ENOSPC; `diskFull` fails all writes for a while.
 * - `lyingDisk` ignores syncs and then loses power; `bitRot` flips a stored bit while the server is down.
 * - `clockJump` changes the wall clock; `clockDrift` changes the rate of the monotonic clock.
 * - `lookupFailure` makes a host name unresolvable.
 *
 * These further kinds must be requested in {@link FaultMix.kinds}:
 *
 * - `members` reconfigures the ensemble, and needs `reconfigEnabled`.
 * - `hungDisk` blocks all operations of a disk.
 * - `dnsOutage` makes all server names unresolvable.
 *
 * A fleet has other defaults, and further kinds:
 *
 * - `deploy` restarts or replaces every instance. `scaleOut` adds instances, and `scaleIn` shuts some down together.
 * - `lostDisk` replaces an instance by an empty one. `newAddress` restarts instances elsewhere.
 * - `machineLoss` cuts the power of one of the three machines that the instances share.
 */
export const FAULT_KINDS = [
  'crash',
  'powerLoss',
  'crashAtStep',
  'crashAll',
  'restartNode',
  'pause',
  'partition',
  'oneWay',
  'isolate',
  'reset',
  'loss',
  'slowLink',
  'slowReader',
  'slowDisk',
  'diskError',
  'diskFull',
  'lyingDisk',
  'bitRot',
  'clockJump',
  'clockDrift',
  'lookupFailure',
] as const;

/** One of {@link FAULT_KINDS}. */
export type FaultKind = (typeof FAULT_KINDS)[number];

export const MEMBERS = 'members' as string as FaultKind;
export const HUNG_DISK = 'hungDisk' as string as FaultKind;
export const DNS_OUTAGE = 'dnsOutage' as string as FaultKind;

/** The `how` of a fault that aims at a process with a lock or a job. */
export const HOLDER = 'holder';
/** The `how` of the faults that aim at the process whose write makes them due. */
export const BEFORE_REPLY = 'beforeReply';
export const AFTER_REPLY = 'afterReply';
export const aimsAtWriter = (how: string): boolean => how === BEFORE_REPLY || how === AFTER_REPLY;
/** The `how` of a fault at a holder is {@link HOLDER}, which one of the two moments of a write can follow. */
export const aimsAtHolder = (how: string): boolean => how.split(' ')[0] === HOLDER;
/** The moment of a write that a `how` names, if any. */
export const replyMomentOf = (how: string): string | undefined => how.split(' ').find(aimsAtWriter);
/** The kinds that can aim at a writer. */
export const WRITER_KINDS: readonly FaultKind[] = ['crash', 'isolate', 'pause'];
export const DEFAULT_LONGEST = 5000;

/** The kinds that need a fleet. */
export const FLEET_KINDS = ['deploy', 'scaleOut', 'scaleIn', 'lostDisk', 'machineLoss', 'newAddress'] as const;
export type FleetFaultKind = (typeof FLEET_KINDS)[number];
export const isFleetKind = (kind: string): kind is FleetFaultKind => (FLEET_KINDS as readonly string[]).includes(kind);

/** The kinds that need static members, because their limits depend on who votes. */
export const STATIC_KINDS: readonly Fault['kind'][] = [MEMBERS, 'lyingDisk', 'bitRot'];

/** The kinds that can also hit a client. */
const CLIENT_KINDS: readonly FaultKind[] = [
  'crash',
  'powerLoss',
  'pause',
  'partition',
  'oneWay',
  'isolate',
  'reset',
  'loss',
  'slowLink',
  'slowReader',
  'clockJump',
  'clockDrift',
];

/** A planned fault. It is plain data, so that a plan can be stored, shrunk and replayed. */
export interface Fault {
  /** Simulated ms since the start of the plan. */
  readonly at: number;
  /**
   * Delays the fault until this write of the application, counted from `at` and from 1. The fault lapses if that write
   * does not come within the run's `duration`. Writes do not count while a holder is hit or a writer is isolated.
   */
  readonly write?: number | undefined;
  /** The others are not in {@link FaultKind}, so a program that handles every default kind need not know them. */
  readonly kind:
    | FaultKind
    | 'members'
    | 'hungDisk'
    | 'dnsOutage'
    | 'deploy'
    | 'scaleOut'
    | 'scaleIn'
    | 'lostDisk'
    | 'machineLoss'
    | 'newAddress';
  /**
   * The targets: one server, one side of a partition, or the two ends of a link. 0 stands for the current leader, -1
   * for the first client, -2 for the second, and so on, wrapping around. The other side of a partition consists of the
   * servers not listed. `members` starts listed servers that do not exist yet. `deploy` begins with the listed ones, and
   * `scaleOut` adds a copy of each. In a fleet, the id of a replaced instance stands for its replacement.
   */
  readonly servers: readonly number[];
  /** How long it lasts, or how long the process stays down, ms. @default 1000 */
  readonly ms?: number | undefined;
  /**
   * Depends on the kind:
   *
   * - `crashAtStep`, `diskError`: the number of the disk step, counted from the fault's start (default 1)
   * - `crashAll`: ms between the restarts of two servers (default 0)
   * - `clockJump`: ms, negative to set the clock back (default 5000)
   * - `clockDrift`: the clock's rate in thousandths of the true rate (default 1100)
   * - `loss`: percent (default 10)
   * - `slowLink`, `slowReader`: bytes per ms (default 10)
   * - `slowDisk`: the maximum latency of a sync in ms (default 50)
   */
  readonly amount?: number | undefined;
  /**
   * Depends on the kind. The first value is the default.
   *
   * - `crashAtStep`: `before`, `torn` or `after`, then `process` or `power`, as in `before process`
   * - `diskError`: `EIO` or `ENOSPC`
   * - `crashAll`: `process` or `power`
   * - `oneWay`: `from` holds back what the listed servers send, `to` what is sent to them
   * - `members`: the listed servers become participants (`add`) or observers (`observe`), leave (`remove`), get other
   * ports (`move`), or become the only members (`only`)
   * - `deploy`: `rolling` restarts one instance at a time with its disk. `surge` starts an empty one before it shuts an
   * old one down and deletes it, and `blueGreen` does that with all at once
   * - `pause`, `isolate`, `partition`: empty, or `holder` to aim at a process that holds a lock or a job, if one
   * does within 4 s, or a schedule runs within 15 s. `holder beforeReply` and `holder afterReply` hit it at a
   * write, if one comes while they wait
   * - `crash`, `isolate`, `pause`: `beforeReply` or `afterReply` to aim at the process that makes the `write`, which
   * defaults to 1. The write is committed, but its reply does not arrive, or the process's next request does not. The
   * fault ends early if one at a holder is due
   * - `lostDisk`: how the instance ends: `process`, `power` or `shutdown`
   * - `machineLoss`: `temporary`, or `permanent`, which replaces its instances by empty ones
   * - `newAddress`: `new`, or `swap` among the listed instances
   */
  readonly how?: string | undefined;
}

/** A fault with all defaults filled in. */
export interface WholeFault extends Required<Omit<Fault, 'write'>>, Pick<Fault, 'write'> {
  readonly kind: FaultKind;
}

const AMOUNTS: Partial<Record<FaultKind, number>> = {
  crashAtStep: 1,
  diskError: 1,
  clockJump: 5000,
  clockDrift: 1100,
  loss: 10,
  slowLink: 10,
  slowReader: 10,
  slowDisk: 50,
};
/** The possible values of `how`. The first is the default. */
const WAYS: Partial<Record<Fault['kind'], readonly string[]>> = {
  crashAtStep: ['before', 'torn', 'after'].flatMap((when) => [`${when} process`, `${when} power`]),
  diskError: ['EIO', 'ENOSPC'],
  crashAll: ['process', 'power'],
  oneWay: ['from', 'to'],
  [MEMBERS]: ['add', 'observe', 'remove', 'only', 'move'],
  deploy: ['rolling', 'surge', 'blueGreen'],
  lostDisk: ['process', 'power', 'shutdown'],
  machineLoss: ['temporary', 'permanent'],
  newAddress: ['new', 'swap'],
};

/** Fills in the defaults of a fault. Throws a RangeError if the fault is not valid. */
export function wholeFault(fault: Fault, servers: readonly number[]): WholeFault {
  checkNames(fault, ['at', 'write', 'kind', 'servers', 'ms', 'amount', 'how'], 'faults[]');
  const kind = fault.kind as FaultKind;
  const { at, ms = 1000, amount = AMOUNTS[kind] ?? 0, how = WAYS[kind]?.[0] ?? '' } = fault;
  const refuse = (what: string): never => {
    throw new RangeError(`fault ${JSON.stringify(fault)}: ${what}`);
  };
  const kinds: readonly string[] = [...FAULT_KINDS, MEMBERS, HUNG_DISK, DNS_OUTAGE, ...FLEET_KINDS];
  if (!kinds.includes(kind)) refuse(`the kind must be one of ${kinds.join(', ')}`);
  if (!(at >= 0 && ms >= 0)) refuse('at and ms must be 0 or more');
  const isMachine = (id: number): boolean =>
    id === 0 || servers.includes(id) || (Number.isSafeInteger(id) && (id < 0 || (kind === MEMBERS && id <= 255)));
  if (!fault.servers?.length || !fault.servers.every(isMachine))
    refuse(`servers must name some of ${servers}, or 0 for the leader, or a client by a negative number`);
  if (fault.servers.some((id) => id < 0) && !CLIENT_KINDS.includes(kind))
    refuse(`a client can only be hit by ${CLIENT_KINDS.join(', ')}`);
  if (WAYS[kind] !== undefined && !WAYS[kind].includes(how)) refuse(`how must be one of ${WAYS[kind].join(', ')}`);
  if (aimsAtWriter(how) && !WRITER_KINDS.includes(kind)) refuse(`only ${WRITER_KINDS.join(', ')} can aim at a writer`);
  const { write = aimsAtWriter(how) ? 1 : undefined } = fault;
  if (write !== undefined && !(Number.isInteger(write) && write >= 1)) refuse('write must be an integer from 1');
  return { at, kind, servers: fault.servers, ms, amount, how, ...(write && { write }) };
}

/** How fault plans are generated. */
export interface FaultMix {
  /** Kinds to draw from. @default all */
  readonly kinds?: readonly Fault['kind'][] | undefined;
  /**
   * Average number of faults in ten simulated seconds, besides those that are due at a write. With 0 there are none at
   * all.
   *
   * @default 5, and 1 for a fleet
   */
  readonly density?: number | undefined;
  /** The longest duration of a fault, ms. @default 5000; a fleet also gets two faults that outlast a session */
  readonly longest?: number | undefined;
  /**
   * Additional faults that hit clients, if there are any, as a fraction of `density`. @default 0.5
   */
  readonly clients?: number | undefined;
}

/** Draws the faults for `duration` ms, in the order of time. `clients` is the number of clients. */
export function drawFaults(
  chance: Chance,
  servers: readonly number[],
  duration: number,
  mix: FaultMix = {},
  clients = 0,
): WholeFault[] {
  const { density = 5, longest = DEFAULT_LONGEST } = mix;
  const kinds = (mix.kinds ?? FAULT_KINDS) as readonly FaultKind[];
  const count = Math.round((duration * density) / 10_000);
  const faults = Array.from({ length: count }, () => drawOne(chance, servers, duration, kinds, longest));
  const forClients = kinds.filter((kind) => CLIENT_KINDS.includes(kind));
  if (clients > 0 && forClients.length > 0) {
    const more = chance.fork('clients');
    for (let i = Math.round(count * (mix.clients ?? 0.5)); i > 0; i--) {
      const fault = drawOne(more, servers, duration, forClients, longest);
      faults.push({ ...fault, ...aimAtClient(more, fault, -more.between(1, clients), servers) });
    }
  }
  return faults.sort((a, b) => a.at - b.at);
}

/**
 * Aims a fault at a client: alone, at one end of a link, or together with some servers on one side
 * of a partition.
 */
function aimAtClient(
  chance: Chance,
  { kind }: WholeFault,
  client: number,
  servers: readonly number[],
): Partial<WholeFault> {
  switch (kind) {
    case 'reset':
    case 'loss':
    case 'slowLink':
      return { servers: [client, chance.pick(servers)] };
    case 'partition':
      return { servers: [client, ...chance.shuffle(servers).slice(0, chance.below(servers.length))] };
    case 'oneWay':
      return { servers: [client], how: chance.pick(['from', 'to']) };
    default:
      return { servers: [client] };
  }
}

export function drawOne(
  chance: Chance,
  servers: readonly number[],
  duration: number,
  kinds: readonly FaultKind[],
  longest: number,
): WholeFault {
  const kind = chance.pick(kinds);
  const at = chance.below(Math.max(1, duration));
  // Short faults are more frequent, because a fault that ends in the middle of some work finds more bugs than one that
  // outlasts it.
  const ms = chance.between(1, Math.max(1, chance.pick([10, 100, 500, longest])));
  return { at, kind, ms, servers: drawServers(chance, servers, kind), ...drawDetail(chance, kind) };
}

function drawServers(chance: Chance, servers: readonly number[], kind: Fault['kind']): number[] {
  // The leader matters most, so it is hit more often than the others.
  const mixed = chance.chance(0.3) ? [0, ...chance.shuffle(servers)] : chance.shuffle(servers);
  switch (kind) {
    case 'crashAll':
    case 'deploy':
      return mixed;
    case 'newAddress':
      return mixed.slice(0, chance.pick([1, mixed.length]));
    case 'scaleOut':
      return mixed.slice(0, chance.between(1, 2));
    case 'scaleIn':
    case 'partition':
    case 'oneWay':
      return mixed.slice(0, chance.between(1, Math.max(1, servers.length - 1)));
    case MEMBERS: {
      const some = mixed.slice(0, chance.pick([1, 1, chance.between(1, mixed.length)]));
      return chance.chance(0.3) ? [...some, Math.max(...servers) + chance.between(1, 2)] : some;
    }
    case 'reset':
    case 'slowLink':
    case 'loss':
      return mixed.slice(0, 2);
    default:
      return mixed.slice(0, 1);
  }
}

function drawDetail(chance: Chance, kind: FaultKind): { amount: number; how: string } {
  switch (kind) {
    case 'crashAtStep':
      return {
        amount: chance.between(1, chance.pick([3, 30, 300])),
        how: `${chance.pick(['before', 'torn', 'after'])} ${chance.pick(['process', 'power'])}`,
      };
    case 'crashAll':
      return { amount: chance.between(0, 500), how: chance.pick(['process', 'power']) };
    case 'diskError':
      return { amount: chance.between(1, chance.pick([3, 30])), how: chance.pick(['EIO', 'ENOSPC']) };
    case 'clockJump':
      return { amount: chance.pick([-3_600_000, -5000, 5000, 3_600_000]), how: '' };
    case 'clockDrift':
      return { amount: chance.between(900, 1100), how: '' };
    case 'slowLink':
    case 'slowReader':
      return { amount: chance.pick([1, 10, 100]), how: '' };
    case 'slowDisk':
      return { amount: chance.pick([5, 50, 300]), how: '' };
    case 'loss':
      return { amount: chance.between(1, 30), how: '' };
    case 'oneWay':
      return { amount: 0, how: 'from' };
    case MEMBERS:
      return { amount: 0, how: chance.pick(['add', 'observe', 'remove', 'only']) };
    default:
      return { amount: 0, how: WAYS[kind] === undefined ? '' : chance.pick(WAYS[kind]) };
  }
}

/** A fault as text. */
export function describeFault({ at, write, kind, servers, ms, amount, how }: WholeFault): string {
  const more = [how, amount === 0 ? '' : String(amount)].filter((text) => text !== '').join(' ');
  const whom = servers.map((id) => (id < 0 ? `client ${-id}` : id >= FIRST_CLIENT ? whoIs(id) : id)).join(',');
  const when = `${(at / 1000).toFixed(3)} s${write === undefined ? '' : `, then write ${write}`}`;
  const moment = `just ${replyMomentOf(how) === BEFORE_REPLY ? 'before' : 'after'} the reply to its write`;
  if (aimsAtHolder(how))
    return `${when}: ${kind} a holder (or else ${whom}) for ${ms} ms${how === HOLDER ? '' : `, if possible ${moment}`}`;
  if (!aimsAtWriter(how)) return `${when}: ${kind} ${whom} for ${ms} ms${more === '' ? '' : ` (${more})`}`;
  return `${when}: ${kind} ${write === undefined ? whom : 'the writer'} for ${ms} ms, ${moment}`;
}
