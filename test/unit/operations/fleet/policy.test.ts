import { expect, test } from 'vitest';
import { Domains } from '../../../../src/operations/fleet/domains.ts';
import {
  coarsened,
  type FleetView,
  failuresTolerated,
  type InstanceHealth,
  nextChange,
} from '../../../../src/operations/fleet/policy.ts';
import { specOf } from '../../../../src/operations/fleet/status.ts';
import { resolveServers } from '../../../../src/server/membership/resolve-servers.ts';
import { Chance } from '../../../../src/testing/time/chance.ts';

type Row = Partial<InstanceHealth> & { role?: 'voter' | 'observer'; listedAt?: number; at?: number };

const spec = (id: number, at: number) => specOf(id, { host: `10.0.0.${at}`, port: 2880 });
const voter: Row = { role: 'voter' };
const observer: Row = { role: 'observer' };
const outsider: Row = {};
const leaving: Row = { ...voter, isLeaving: true };
const flapping = (row: Row): Row => ({ ...row, isFlapping: true, duration: 5000 });
const departed = (duration: number): Row => ({ ...voter, isUp: false, hasDeparted: true, duration });
const cutOff = (row: Row, from: number, estrangedFor = 5000): Row => ({ ...row, strangers: [from], estrangedFor });
const short = (row: Row): Row => ({ ...row, isShortOfSpace: true });
const down = (row: Row, duration = 5000): Row => ({ ...row, isUp: false, duration });

/** Row i describes server i + 1. Server 1 leads. */
function viewOf(rows: readonly Row[], voters = 3): FleetView {
  const all = rows.map((row, i) => ({ id: i + 1, ...row }));
  return {
    leaderId: 1,
    voters,
    replaceAfter: 5000,
    stableAfter: 1000,
    members: all
      .filter(({ role }) => role !== undefined)
      .map(({ id, role, listedAt = id }) => ({ ...spec(id, listedAt), role: role === 'voter' ? 'participant' : role })),
    instances: all.map((row) => ({
      isUp: true,
      duration: 60_000,
      isFollower: row.role !== 'observer',
      isLeaving: false,
      isFlapping: false,
      hasDeparted: false,
      isSynchronising: false,
      hasHungDisk: false,
      strangers: [],
      estrangedFor: 0,
      spec: spec(row.id, row.at ?? row.id),
      ...row,
    })),
  };
}

/** The next members as text: `2` is a voter, `2o` an observer, and `2@7` is listed at another address. */
function next(rows: readonly Row[], voters?: number): string | undefined {
  return nextChange(viewOf(rows, voters))
    ?.servers.map(({ id, role, host }) => {
      const at = Number(host.split('.')[3]);
      return `${id}${role === 'observer' ? 'o' : ''}${at === id ? '' : `@${at}`}`;
    })
    .sort()
    .join(' ');
}

test.each<[string, Row[], string | undefined, number?]>([
  ['leaves a healthy ensemble alone', [voter, voter, voter, observer], undefined],
  ['admits a further instance as an observer', [voter, voter, voter, outsider, outsider], '1 2 3 4o'],
  ['waits for a voter that has just gone down', [voter, voter, down(voter, 4999), observer], undefined],
  [
    'keeps an observer that synchronises',
    [voter, voter, voter, down({ ...observer, isSynchronising: true })],
    undefined,
  ],
  ['admits nobody while a voter is down', [voter, voter, down(voter, 10), outsider], undefined],
  ['replaces a dead voter with an observer', [voter, voter, down(voter), observer], '1 2 4'],
  [
    'prefers the spare that has been up longest',
    [voter, voter, down(voter), { ...observer, duration: 2000 }, observer],
    '1 2 4o 5',
  ],
  ['does not promote an unstable instance', [voter, voter, down(voter), { ...observer, duration: 999 }], undefined],
  ['does not promote an instance that is down', [voter, voter, down(voter), down(observer, 10)], undefined],
  [
    'does not promote an instance that is leaving',
    [voter, voter, down(voter), { ...observer, isLeaving: true }],
    undefined,
  ],
  ['replaces a voter early that has closed its connection', [voter, voter, departed(1000), observer], '1 2 4'],
  ['gives such a voter a moment to reconnect', [voter, voter, departed(999), observer], undefined],
  ['does not remove such a voter early', [voter, voter, voter, voter, departed(1000)], undefined, 5],
  ['replaces a flapping voter while it is up', [voter, voter, flapping(voter), observer], '1 2 4'],
  ['replaces a dead voter before a flapping one', [voter, flapping(voter), down(voter), observer], '1 2 4'],
  [
    'keeps a flapping voter while another is down',
    [voter, voter, voter, flapping(voter), down(voter, 10), observer],
    undefined,
    5,
  ],
  ['does not remove a flapping voter', [voter, voter, voter, voter, flapping(voter)], undefined, 5],
  ['does not promote a flapping instance', [voter, voter, down(voter), flapping(observer)], undefined],
  [
    'gives the vote of a leaving voter to a flapping instance last',
    [voter, voter, leaving, flapping(observer), { ...observer, duration: 0 }],
    '1 2 4o 5',
  ],
  [
    'replaces one of two voters that are cut off from each other',
    [voter, cutOff(voter, 3), cutOff(voter, 2), cutOff(observer, 3)],
    '1 2 4',
  ],
  [
    'waits for a link that has just broken',
    [voter, cutOff(voter, 3, 4999), cutOff(voter, 2, 4999), observer],
    undefined,
  ],
  [
    'keeps such voters if the spare reaches neither',
    [voter, cutOff(voter, 3), cutOff(voter, 2), { ...observer, strangers: [2, 3] }],
    undefined,
  ],
  ['prefers a spare that reaches the voters', [voter, voter, down(voter), cutOff(observer, 2), observer], '1 2 4o 5'],
  ['replaces a voter that is short of space', [voter, short(voter), voter, short(observer), observer], '1 3 4o 5'],
  ['replaces a leader that is short of space', [short(voter), voter, voter, observer], '2 3 4'],
  ['keeps such a voter if the spare is short too', [voter, short(voter), voter, short(observer)], undefined],
  ['prefers a spare that has space', [voter, voter, down(voter), short(observer), observer], '1 2 4o 5'],
  ['replaces a dead voter even with a spare that is short', [voter, voter, down(voter), short(observer)], '1 2 4'],
  ['replaces a leader whose disk hangs', [down(voter), voter, voter, observer], '2 3 4'],
  ['keeps a dead voter of three that has no replacement', [voter, voter, down(voter)], undefined],
  [
    'removes a dead voter of five that has no replacement',
    [voter, voter, voter, down(voter), down(voter)],
    '1 2 3 5',
    5,
  ],
  ['removes a leaving voter of five', [voter, leaving, voter, voter, voter], '1 3 4 5', 5],
  ['keeps a leaving voter while another is down', [voter, leaving, voter, voter, down(voter, 10)], undefined, 5],
  ['replaces a leaving leader last', [leaving, leaving, voter, observer], '1 3 4'],
  [
    'removes an observer that has shut down at once',
    [voter, voter, voter, down({ ...observer, isLeaving: true }, 0)],
    '1 2 3',
  ],
  ['removes a dead observer', [voter, voter, voter, down(observer)], '1 2 3'],
  [
    'replaces a leaving leader at once',
    [{ ...voter, isLeaving: true }, voter, voter, { ...observer, duration: 0 }],
    '2 3 4',
  ],
  ['promotes one instance at a time', [voter, voter, voter, observer, observer], '1 2 3 4 5o', 5],
  ['demotes a surplus voter that is down first', [voter, voter, down(voter, 10), voter], '1 2 3o 4'],
  ['does not demote the leader', [voter, voter], '1 2o', 1],
  ['releases an observer whose acknowledgement a single voter needs', [voter, observer], '1'],
  ['releases no second observer while the first reconnects', [voter, observer, down(outsider, 10)], undefined],
  ['promotes a released observer', [voter, observer, outsider], '1 2o 3'],
  ['updates addresses that were exchanged', [voter, { ...voter, at: 3 }, { ...voter, at: 2 }], '1 2@3 3@2'],
  ['replaces a voter early whose address is taken', [voter, voter, down(voter, 1000), { at: 3 }], '1 2 4@3'],
  ['waits for such a voter if it has moved too', [voter, voter, { ...down(voter, 1000), at: 7 }, { at: 3 }], undefined],
  ['resolves a chain of reused addresses', [voter, { ...voter, at: 3 }, down(voter), { at: 2 }], '1 2@3 4@2'],
  ['keeps the address of a voter that might return', [voter, { ...voter, at: 3 }, down(voter)], undefined],
  ['makes no change that would lack a quorum', [voter, down(voter), down(voter), observer], undefined],
])('%s', (_name, rows, expected, voters) => {
  expect(next(rows, voters)).toBe(expected);
});

test('counts the voters that can still fail', () => {
  const counts = [
    [voter],
    [voter, voter, voter, observer],
    [voter, voter, down(voter, 0), observer],
    [voter, voter, voter, voter],
    [voter, voter, voter, voter, voter],
    [voter, voter, voter, flapping(voter), leaving],
    [voter, cutOff(voter, 3), cutOff(voter, 2), voter, voter],
  ].map((rows) => failuresTolerated(viewOf(rows)));
  expect(counts).toEqual([0, 1, 0, 1, 2, 0, 1]);
});

test('every change is a valid configuration, alters one voter at most, and keeps a quorum up', () => {
  const chance = new Chance(1, 'policy');
  let changes = 0;
  for (let i = 0; i < 1000; i++) {
    const places = chance.shuffle([1, 2, 3, 4, 5, 6, 7, 8, 9]);
    const rows = Array.from({ length: chance.between(1, 9) }, (_, k): Row => {
      const row = k === 0 ? voter : chance.pick([voter, voter, observer, outsider, down(voter), down(observer)]);
      return { ...row, isLeaving: chance.chance(0.1), at: i % 2 === 0 ? places[k] : undefined };
    });
    const view = viewOf(rows, chance.pick([1, 3, 5]));
    const change = nextChange(view);
    if (change === null) continue;
    changes++;
    const [before, after] = [view.members, resolveServers(change.servers)].map((servers) =>
      servers.filter(({ role }) => role !== 'observer').map(({ id }) => id),
    );
    expect(before.filter((id) => !after.includes(id)).length).toBeLessThan(2);
    expect(after.filter((id) => !before.includes(id)).length).toBeLessThan(2);
    expect(after.filter((id) => view.instances[id - 1].isUp).length).toBeGreaterThan(after.length / 2);
  }
  expect(changes).toBeGreaterThan(300);
});

const placed = (row: Row, machine: string, zone?: string): Row => ({ ...row, place: { machine, zone } });
const crowded = [placed(voter, 'a'), placed(voter, 'a'), placed(voter, 'b')];

test.each<[string, Row[], string | undefined, number?]>([
  ['moves a vote to a machine without one', [...crowded, placed(observer, 'b'), placed(observer, 'c')], '1 2o 3 4o 5'],
  ['moves no vote if that would not help', [...crowded, placed(observer, 'b')], undefined],
  ['waits until the spare has proved itself', [...crowded, placed({ ...observer, duration: 4999 }, 'c')], undefined],
  ['passes over a spare that keeps failing', [...crowded, placed({ ...observer, hasRelapsed: true }, 'c')], undefined],
  ['passes over a spare that is cut off', [...crowded, placed(cutOff(observer, 3), 'c')], undefined],
  [
    'ranks a zone above a machine',
    [
      placed(voter, 'a', 'x'),
      placed(voter, 'b', 'x'),
      placed(voter, 'c', 'y'),
      placed(observer, 'd', 'y'),
      placed(observer, 'c', 'z'),
    ],
    '1 2o 3 4o 5',
  ],
  [
    'replaces a dead voter from a machine without a vote',
    [placed(voter, 'a'), placed(voter, 'b'), down(voter), placed(observer, 'a'), placed(observer, 'c')],
    '1 2 4o 5',
  ],
  [
    'demotes a surplus voter that shares its machine',
    [placed(voter, 'a'), placed(voter, 'b'), placed(voter, 'c'), placed(voter, 'c')],
    '1 2 3o 4',
  ],
])('the autopilot %s', (_name, rows, expected, voters) => {
  expect(next(rows, voters)).toBe(expected);
});

test('instances share a machine if they share a kernel or an address', () => {
  const at = (id: number, host: string, machine: string) => ({ id, isUp: true, spec: { host }, place: { machine } });
  const domains = new Domains([
    at(1, 'h1', 'a'),
    at(2, 'h2', 'b'),
    at(3, 'h2', 'a'),
    at(4, 'h4', 'c'),
    at(5, 'h5', 'd'),
  ]);
  expect(domains.concentration([1, 2, 4])).toEqual({ name: 'machine h1', kind: 'machine', hasOutsiders: true });
  expect(domains.concentration([1, 4, 5])).toBeUndefined();
  // Addresses still count within a machine.
  expect(domains.crowding([1, 2, 4])).toBeLessThan(domains.crowding([2, 3, 4]));
});

test('a coarsened view needs a change exactly if the exact one does', () => {
  const chance = new Chance(1, 'coarsened');
  const anyTime = (): number => 250 * chance.below(40);
  let changes = 0;
  for (let i = 0; i < 4000; i++) {
    const rows = [voter, voter, voter, chance.pick([observer, outsider])].map((row, k): Row => {
      const faults = [down(row), { ...down(row), hasDeparted: true }, cutOff(row, 1, anyTime())];
      const state = k > 0 && chance.chance(0.3) ? chance.pick(faults) : row;
      return { ...placed(state, chance.pick(['a', 'b', 'c'])), duration: anyTime() };
    });
    const view = { ...viewOf(rows), stableAfter: anyTime(), replaceAfter: anyTime() };
    const needsChange = nextChange(view) !== null;
    expect(nextChange(coarsened(view)) !== null).toBe(needsChange);
    if (needsChange) changes++;
  }
  expect(changes).toBeGreaterThan(1000);
});

test('the coarsened view of a healthy fleet stays the same as time passes', () => {
  const after = (duration: number): FleetView => coarsened(viewOf(Array(3).fill({ ...voter, duration })));
  expect(after(6000)).toEqual(after(86_400_000));
});
