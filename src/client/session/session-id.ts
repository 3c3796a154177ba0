import Long from 'long';
import { allocBytes } from '../../base/util/bytes.ts';
import type { Clock } from '../../seams/clock.ts';
import type { Random } from '../../seams/random.ts';

/** XORed with the session id to seed the generator (docs/internals/protocol/client-port.md#handshake). */
const PASSWORD_SALT = 0xb3415c00;

/*
 * The 48-bit generator of java.util.Random: state * 0x5DEECE66D + 11. The state and the factor are
 * kept as halves of 24 bits, so that no product leaves the 53 bits that a double holds exactly.
 */
const MULTIPLIER_HIGH = 0x5de;
const MULTIPLIER_LOW = 0xece66d;
const INCREMENT = 11;
const TWO_24 = 0x1000000;

/**
 * The 16-byte session password. Every server derives it from the id, so a client can move between servers
 * (docs/internals/protocol/client-port.md#handshake).
 */
export function sessionPassword(sessionId: Long): Uint8Array {
  const seedLow = (sessionId.low ^ PASSWORD_SALT) >>> 0;
  // The low 48 bits of the seed XOR the multiplier.
  let high = (((sessionId.high & 0xffff) << 8) | (seedLow >>> 24)) ^ MULTIPLIER_HIGH;
  let low = (seedLow & 0xffffff) ^ MULTIPLIER_LOW;
  const out = allocBytes(16);
  for (let at = 0; at < 16; at += 4) {
    const product = low * MULTIPLIER_LOW + INCREMENT;
    high = (high * MULTIPLIER_LOW + low * MULTIPLIER_HIGH + Math.floor(product / TWO_24)) % TWO_24;
    low = product % TWO_24;
    const word = (high << 8) | (low >>> 16);
    out[at] = word;
    out[at + 1] = word >>> 8;
    out[at + 2] = word >>> 16;
    out[at + 3] = word >>> 24;
  }
  return out;
}

/** Whether `password` is that of the session. The comparison takes constant time. */
export function isSessionPassword(sessionId: Long, password: Uint8Array): boolean {
  const right = sessionPassword(sessionId);
  if (password.length !== right.length) return false;
  let difference = 0;
  for (let i = 0; i < right.length; i++) difference |= right[i] ^ password[i];
  return difference === 0;
}

/**
 * The stored owner of a container znode. No session may have this id
 * (docs/internals/protocol/client-port.md#handshake, docs/internals/protocol/znodes.md#types).
 */
const CONTAINER_OWNER_HIGH = 0x80000000 | 0;

/**
 * The largest server id. The bits that do not fit into the top byte of a session id go into the 24
 * bits below it. An IPv4 address read as a number is a valid id too.
 */
export const MAX_SERVER_ID = 0xffffffff;

/** Which share of a server's session ids a generator produces. */
export type SessionIdShare = 'all' | 'even' | 'odd';

/**
 * Generates session ids as ZooKeeper does: the low byte of the server id in the top 8 bits, 40 bits of milliseconds,
 * then a counter that can carry into them (docs/internals/protocol/client-port.md#handshake). The milliseconds come
 * from the wall clock and the counter starts at a random value, so a restarted server does not repeat ids even if its
 * clock was set back.
 *
 * The upper bits of a server id above 255 offset the milliseconds, so the ids of servers 1 and 257 that start together
 * are years apart. Apache ZooKeeper would generate the same ids for both.
 *
 * If two threads generate the ids of one server, one uses the even ids and the other the odd ones.
 */
export class SessionIds {
  readonly #serverId: number;
  readonly #stride: 1 | 2;
  #high: number;
  #low: number;

  constructor(serverId: number, clock: Clock, random: Random, which: SessionIdShare = 'all') {
    this.#serverId = serverId;
    this.#stride = which === 'all' ? 1 : 2;
    const ms = clock.wall() % 2 ** 40;
    this.#high = Math.floor(ms / 0x10000) ^ reversed24(serverId >>> 8);
    // An owner that starts with 0xff0000 denotes a TTL.
    if ((serverId & 0xff) === 0xff && this.#high <= 0xff) this.#high |= 0x800000;
    this.#low = ((ms & 0xffff) << 16) | random.below(0x10000) | 0;
    if (which === 'even') this.#low &= ~1;
    else if (which === 'odd') this.#low |= 1;
  }

  /** The next id for which `taken` is false. */
  next(taken: (id: Long) => boolean): Long {
    for (;;) {
      const id = new Long(this.#low, (this.#serverId << 24) | (this.#high & 0xffffff), true);
      this.#low = (this.#low + this.#stride) | 0;
      if (this.#low >>> 0 < this.#stride) this.#high = (this.#high + 1) & 0xffffff;
      const reserved = id.isZero() || (id.low === 0 && id.high === CONTAINER_OWNER_HIGH);
      if (!reserved && !taken(id)) return id;
    }
  }
}

/** The id's 24 bits of time count units of 65,536 ms. These are two years and one day in that unit. */
const LONGEST_UPTIME = 962_000;
const LARGEST_SKEW = 1300;

/**
 * Whether the server's generator can have produced a session id by the wall-clock time `now`. The time in the id tells
 * apart servers whose ids have the same low byte.
 */
export function isSessionOf(serverId: number, { high }: Long, now: number): boolean {
  const startedAt = (high & 0xffffff) ^ reversed24(serverId >>> 8);
  const age = (Math.floor(now / 0x10000) + LARGEST_SKEW - startedAt) & 0xffffff;
  return high >>> 24 === (serverId & 0xff) && age <= LONGEST_UPTIME;
}

/** Reverses the order of 24 bits, so that small numbers change the highest bits first. */
function reversed24(bits: number): number {
  let out = 0;
  for (let i = 0; i < 24; i++) out |= ((bits >>> i) & 1) << (23 - i);
  return out;
}
