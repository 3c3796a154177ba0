import { type Check, integer, isFlag, isPrintable } from '../../base/util/shape.ts';
import type {
  HandshakeFields,
  HistoryFields,
  LeaderExtension,
  LearnerExtension,
  PingExtension,
  VoteExtension,
} from '../../zab/extension.ts';
import { isEnsembleId } from '../../zab/identity.ts';

/** Marks an extension on the wire (docs/internals/protocol/extension.md). */
export const EXTENSION_SCHEME = 'zab-ensemble';
const MAX_LENGTH = 4096;
/** The further characters that the extension of a PING can have. */
export const PING_PAYLOAD_LENGTH = 200_000;

/** The check of each field of an extension. */
type Fields<Extension> = Readonly<Record<keyof Extension, Check>>;

const isCount = integer(0);
const isUint32 = integer(0, 0xffffffff);

const HISTORY: Fields<HistoryFields> = {
  empty: (value) => value === 'new' || value === 'wait' || value === 'vote' || value === 'restored',
  epoch: isUint32,
  last: isPrintable,
};

const HANDSHAKE: Fields<HandshakeFields> = {
  ...HISTORY,
  ensemble: isEnsembleId,
  proposed: isEnsembleId,
  proposedEpoch: isUint32,
  transfer: isFlag,
  progress: isFlag,
};

const VOTE: Fields<VoteExtension> = {
  ...HISTORY,
  ensemble: isEnsembleId,
  established: isFlag,
  leaderTimeout: isUint32,
  declines: isFlag,
  configVersion: isPrintable,
  heartbeat: (value) => value === 'request' || value === 'reply',
  suspects: isFlag,
  sent: isCount,
  received: isCount,
};

const LEARNER: Fields<LearnerExtension> = {
  ...HANDSHAKE,
  storesIdentity: isFlag,
  sessionOrder: isFlag,
  cumulativeCommits: isFlag,
  syncPoints: isFlag,
  previous: isPrintable,
  committed: isPrintable,
  canVerify: isFlag,
  oldest: isPrintable,
  mismatchEpoch: isUint32,
  free: isCount,
  clock: Number.isFinite,
};

const LEADER: Fields<LeaderExtension> = {
  ...HANDSHAKE,
  established: isFlag,
  leases: isFlag,
  fingerprint: isPrintable,
  diverged: isPrintable,
  configVersion: isPrintable,
};

const PING: Fields<PingExtension> = {
  ensemble: isEnsembleId,
  progress: isFlag,
  time: Number.isFinite,
  age: isCount,
  clock: Number.isFinite,
};

/** Undefined if the text is malformed. Other fields stay unchecked, because a later release or a link extension can add them. */
function parse<Extension>(text: string, fields: Fields<Extension>, maxLength = MAX_LENGTH): Extension | undefined {
  if (text.length > maxLength || !text.startsWith('{')) return undefined;
  let given: Record<string, unknown>;
  try {
    given = JSON.parse(text);
  } catch {
    return undefined;
  }
  for (const name of Object.keys(given))
    if (Object.hasOwn(fields, name) && !fields[name as keyof Extension](given[name])) return undefined;
  return given as Extension;
}

export const parseVoteExtension = (text: string): VoteExtension | undefined => parse(text, VOTE);
export const parseLearnerExtension = (text: string): LearnerExtension | undefined => parse(text, LEARNER);
export const parseLeaderExtension = (text: string): LeaderExtension | undefined => parse(text, LEADER);
export const parsePingExtension = (text: string): PingExtension | undefined =>
  parse(text, PING, MAX_LENGTH + PING_PAYLOAD_LENGTH);
