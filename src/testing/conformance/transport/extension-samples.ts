import type {
  HandshakeFields,
  LeaderExtension,
  LearnerExtension,
  PingExtension,
  VoteExtension,
} from '../../../zab/extension.ts';

/** This text has characters of two, three and four bytes, and those that text formats escape or split at. */
export const AWKWARD_TEXT = 'Zürich 東京 🦓 e\u0301 "a\\b" %20,;:|= ';

/* The types make the compiler ask for a sample of each new field. */

const ENSEMBLE = '00f1e2d3c4b5a697';
const HISTORY = { empty: 'restored', epoch: 0x7ffffff2, last: '0x7ffffff2fffffff3' } as const;

const HANDSHAKE: Required<HandshakeFields> = {
  ...HISTORY,
  ensemble: ENSEMBLE,
  proposed: '1234567890123456',
  proposedEpoch: 0xfffffff1,
  transfer: false,
  progress: true,
};

export const voteExtension = (): Required<VoteExtension> => ({
  ...HISTORY,
  ensemble: ENSEMBLE,
  established: true,
  leaderTimeout: 70_001,
  heartbeat: 'reply',
  suspects: false,
  sent: 2 ** 53 - 1,
  received: 2 ** 32 + 5,
  declines: true,
  configVersion: '0x300000007',
});

export const learnerExtension = (): Required<LearnerExtension> => ({
  ...HANDSHAKE,
  storesIdentity: false,
  sessionOrder: true,
  cumulativeCommits: false,
  syncPoints: true,
  previous: '0x7ffffff2fffffff2',
  committed: '0x7ffffff280000001',
  canVerify: true,
  oldest: '0x7ffffff180000003',
  mismatchEpoch: 0x7ffffff0,
  free: 2 ** 41 + 3,
  clock: 4_102_444_800_456,
});

export const leaderExtension = (): Required<LeaderExtension> => ({
  ...HANDSHAKE,
  established: true,
  leases: false,
  fingerprint: '00ff'.repeat(16),
  diverged: 'a "quoted" \\ reason',
  configVersion: '0x300000007',
});

/** A PING also carries JSON that the protocol does not read. */
export const pingExtension = (): Required<PingExtension> & { readonly further: unknown } => ({
  ensemble: ENSEMBLE,
  progress: true,
  time: 4_102_444_800_123,
  age: 70_002,
  clock: 4_102_444_800_456,
  further: [
    { text: AWKWARD_TEXT, numbers: [0xffffffff, 0, 2 ** 40 + 9], none: null, list: [], nested: { flag: false } },
    { list: [null, 'x'], nested: { flag: true } },
  ],
});

/** Returns an empty extension, one of zeros, and one for each flag, since two values cannot tell all flags apart. */
export function smallExtensions<Extension extends object>(full: Extension): Partial<Extension>[] {
  const fields = Object.entries(full);
  const zeros = Object.fromEntries(fields.flatMap(([name, value]) => (typeof value === 'number' ? [[name, 0]] : [])));
  const flags = fields.flatMap(([name, value]) => (typeof value === 'boolean' ? [{ [name]: !value }] : []));
  return [{}, zeros, ...flags] as Partial<Extension>[];
}
