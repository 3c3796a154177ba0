import { readFileSync } from 'node:fs';
import Long from 'long';
import { describe, expect, test } from 'vitest';
import {
  isSessionOf,
  isSessionPassword,
  SessionIds,
  sessionPassword,
} from '../../../../src/client/session/session-id.ts';
import type { Clock } from '../../../../src/seams/clock.ts';
import { systemClock, systemRandom } from '../../../../src/seams/system-clock.ts';
import { OwnerKind, ownerKind } from '../../../../src/tree/store/row.ts';

/** Every handshake of the captured client sessions that ZooKeeper granted. */
function handshakes(): { id: string; password: string }[] {
  const lines = readFileSync(new URL('../../../compatibility/vectors/client-session.jsonl', import.meta.url), 'utf8')
    .trim()
    .split('\n');
  return lines
    .map((line) => JSON.parse(line).decoded)
    .filter((decoded) => decoded?.kind === 'ConnectResponse' && decoded.sessionId !== '0x0')
    .map(({ sessionId, passwd }) => ({ id: sessionId, password: passwd }));
}

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
const never = () => false;
const clockAt = (wall: number): Clock => ({ ...systemClock(), wall: () => wall });

describe('session passwords', () => {
  test('match those that ZooKeeper issued', () => {
    const granted = handshakes();
    expect(granted).toHaveLength(37);
    for (const { id, password } of granted)
      expect(hex(sessionPassword(Long.fromString(id.slice(2), true, 16)))).toBe(password);
  });

  test('of ids with all bits in use follow the same generator', () => {
    // Worked out with arbitrary precision below, so that an error of the arithmetic on halves shows.
    for (const id of [1n, 0xffffffffffffffffn, 0x8000000000000001n, 0xff00_1234_5678_9abcn, 0x0102_0304_0506_0708n]) {
      let state = (id ^ 0xb3415c00n ^ 0x5deece66dn) & ((1n << 48n) - 1n);
      let expected = '';
      for (let i = 0; i < 4; i++) {
        state = (state * 0x5deece66dn + 11n) & ((1n << 48n) - 1n);
        const word = (state >> 16n).toString(16).padStart(8, '0');
        expected += word.slice(6) + word.slice(4, 6) + word.slice(2, 4) + word.slice(0, 2);
      }
      expect(hex(sessionPassword(Long.fromString(id.toString(16), true, 16)))).toBe(expected);
    }
  });

  test('must match in full', () => {
    const id = Long.fromString('100001e70840000', true, 16);
    const right = sessionPassword(id);
    expect(isSessionPassword(id, right)).toBe(true);
    expect(isSessionPassword(id, right.subarray(0, 15))).toBe(false);
    expect(isSessionPassword(id, new Uint8Array(0))).toBe(false);
    const wrong = Uint8Array.from(right);
    wrong[15] ^= 1;
    expect(isSessionPassword(id, wrong)).toBe(false);
  });
});

describe('session ids', () => {
  test('carry the server’s id and the time, and increase', () => {
    const ids = new SessionIds(3, clockAt(0x123456789ab), { below: () => 0xfffe });
    const made = [ids.next(never), ids.next(never), ids.next(never)].map((id) => id.toString(16));
    // 0x123456789ab has 41 bits, of which 40 stay; the counter overflows into the milliseconds.
    expect(made).toEqual(['323456789abfffe', '323456789abffff', '323456789ac0000']);
  });

  test('of servers from 128 on stay unsigned', () => {
    const id = new SessionIds(254, clockAt(1), { below: () => 0 }).next(never);
    expect(id.toString(16)).toBe('fe00000000010000');
    expect(id.unsigned).toBe(true);
  });

  const first = (server: number, wall = 0x123456789ab): Long =>
    new SessionIds(server, clockAt(wall), { below: () => 0 }).next(never);

  test('of server 0 have no top byte', () => {
    expect(first(0).toString(16)).toBe('23456789ab0000');
  });

  test('of servers above 255 have the low byte of the server’s id, and differ though that byte is equal', () => {
    // 1257 is 0x4e9, and 1001 is 0x3e9.
    const ids = [1001, 1257, 0xe9, 0xffffffe9].map((server) => first(server));
    expect(ids.map((id) => id.shiftRightUnsigned(56).toInt())).toEqual([0xe9, 0xe9, 0xe9, 0xe9]);
    // The difference is in the highest bits: neither running counters nor starts some months apart bring them together.
    const days = ids.map(
      (id) =>
        id
          .shiftRightUnsigned(16)
          .and(Long.fromNumber(2 ** 40 - 1, true))
          .toNumber() / 86_400_000,
    );
    for (const [i, a] of days.entries())
      for (const b of days.slice(i + 1)) expect(Math.abs(a - b)).toBeGreaterThan(100);
  });

  test.each([255, 511, 1023, 0xffffffff])('of server %i are never mistaken for a TTL', (server) => {
    // Whenever the server starts: each of the 2^16 values that the upper bits of the milliseconds can have.
    let wall = 0;
    const clock = { ...systemClock(), wall: () => wall };
    const mistaken: number[] = [];
    for (; wall < 2 ** 40; wall += 2 ** 24) {
      const id = new SessionIds(server, clock, { below: () => 0 }).next(never);
      if (ownerKind(id.high, id.low) !== OwnerKind.session) mistaken.push(wall);
    }
    expect(mistaken).toEqual([]);
  });

  test('skip the owner of containers and ids that are taken', () => {
    const ids = new SessionIds(128, clockAt(0), { below: () => 0 });
    expect(ids.next((id) => id.low === 1).toString(16)).toBe('8000000000000002');
  });
});

test('a session id names its server, also among ids with the same low byte', () => {
  const [start, day] = [Date.UTC(2030, 0), 86_400_000];
  const servers = [1, 2, 255, 257, 513, 0x1c7f3b01, 0xffffffff];
  for (const server of servers) {
    const id = new SessionIds(server, clockAt(start), systemRandom()).next(never);
    for (const now of [start - day / 2, start, start + 365 * day])
      expect(servers.filter((one) => isSessionOf(one, id, now))).toEqual([server]);
  }
});
