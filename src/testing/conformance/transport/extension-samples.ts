import type { Extension } from '../../../zab/extension.ts';

/** This text has characters of two, three and four bytes, and those that text formats escape or split at. */
export const AWKWARD_TEXT = 'Zürich 東京 🦓 e\u0301 "a\\b" %20,;:|= ';

/** The type makes the compiler ask for a sample of each new field. */
export const fullExtension = (): Required<Extension> => ({
  ensemble: '00f1e2d3c4b5a697',
  proposed: '1234567890123456',
  proposedEpoch: 0xfffffff1,
  empty: 'restored',
  epoch: 0x7ffffff2,
  last: '0x7ffffff2fffffff3',
  established: true,
  transfer: false,
  progress: true,
  leaderTimeout: 70_001,
  heartbeat: 'reply',
  suspects: false,
  sent: 2 ** 53 - 1,
  received: 2 ** 32 + 5,
  declines: true,
  configVersion: '0x300000007',
  storesIdentity: false,
  sessionOrder: true,
  cumulativeCommits: false,
  previous: '0x7ffffff2fffffff2',
  committed: '0x7ffffff280000001',
  canVerify: true,
  mismatchEpoch: 0x7ffffff0,
  leases: false,
  fingerprint: '00ff'.repeat(16),
  diverged: 'a "quoted" \\ reason',
  time: 4_102_444_800_123,
  age: 70_002,
  clock: 4_102_444_800_456,
  leaving: true,
  entry: 'server.7=[::1]:2888:3888:observer;2181',
  unreached: [0xffffffff, 0, 300],
  pauses: 65_537,
  leaderRestarts: 257,
  stalled: false,
  place: { zone: 'zone-b', machine: 'rack/7' },
  budget: 2 ** 40 + 9,
  limiter: { id: 0xfffffff3, host: 'app-2.example', by: 'disk' },
  free: 2 ** 41 + 3,
  run: 0xfffffff4,
  failuresTolerated: 2,
  concentrated: true,
  released: false,
  decisions: [
    { epoch: 11, step: 12, leaderId: 0xfffffff5, time: 4_102_444_800_789, text: AWKWARD_TEXT, failure: 'no quorum' },
  ],
  inquiry: 13,
  health: {
    targetVoters: 5,
    failuresTolerated: 1,
    majorityIn: null,
    instances: [
      { id: 0, address: null, role: 'voter', isSpare: false, problems: ['lagging', 'cut off'], cutOffFrom: [9, 4] },
      { id: 0xfffffff6, address: '[::1]:7000', role: 'observer', isSpare: true, problems: [], cutOffFrom: [] },
    ],
  },
});

/** Returns empty extensions, and one for each flag, since two values cannot tell all flags apart. */
export const smallExtensions = (): Extension[] => [
  {},
  { epoch: 0, age: 0, diverged: '', unreached: [] },
  ...Object.entries(fullExtension()).flatMap(([name, value]) =>
    typeof value === 'boolean' ? [{ [name]: !value }] : [],
  ),
];
