import { type Check, listOf, optional, shape } from '../../base/util/shape.ts';
import type { Extension } from '../../zab/extension.ts';
import { isEnsembleId } from '../../zab/identity.ts';

/** Marks an extension on the wire (docs/internals/protocol/extension.md). */
export const EXTENSION_SCHEME = 'zab-ensemble';
const MAX_LENGTH = 4096;
/** The further characters that an extension can have if it carries a fleet's decisions and health. */
export const MAX_REPORT_LENGTH = 200_000;

const isText = (value: unknown): boolean => typeof value === 'string' && /^[ -~]*$/.test(value);
/** The name of a failure domain. */
export const isLabel: Check = (value) => typeof value === 'string' && /^[!-~]{1,100}$/.test(value);
const isFlag = (value: unknown): boolean => typeof value === 'boolean';
const isCount = (value: unknown): boolean => Number.isSafeInteger(value) && (value as number) >= 0;
const isUint32 = (value: unknown): boolean => typeof value === 'number' && value >>> 0 === value;
const isString = (value: unknown): boolean => typeof value === 'string';

export const isPlace: Check = shape({ zone: optional(isLabel), machine: isLabel });

/** A later release can add roles and problems. */
const isDiagnosis = shape({
  id: isCount,
  address: (value) => value === null || isString(value),
  role: isText,
  isSpare: isFlag,
  problems: listOf(isText),
  cutOffFrom: listOf(isCount),
  isShortOfSpace: optional(isFlag),
});
const isDecision = shape({
  epoch: isUint32,
  step: isCount,
  leaderId: isCount,
  time: Number.isFinite,
  text: isString,
  failure: optional(isString),
});

const FIELDS: Readonly<Record<keyof Extension, (value: unknown) => boolean>> = {
  ensemble: isEnsembleId,
  proposed: isEnsembleId,
  proposedEpoch: isUint32,
  empty: (value) => value === 'new' || value === 'wait' || value === 'vote' || value === 'restored',
  leaderTimeout: isUint32,
  heartbeat: (value) => value === 'request' || value === 'reply',
  suspects: isFlag,
  sent: isCount,
  received: isCount,
  declines: isFlag,
  configVersion: isText,
  transfer: isFlag,
  storesIdentity: isFlag,
  sessionOrder: isFlag,
  cumulativeCommits: isFlag,
  progress: isFlag,
  leases: isFlag,
  epoch: isUint32,
  last: isText,
  previous: isText,
  committed: isText,
  canVerify: isFlag,
  mismatchEpoch: isUint32,
  fingerprint: isText,
  diverged: isText,
  established: isFlag,
  time: Number.isFinite,
  age: isCount,
  clock: Number.isFinite,
  leaving: isFlag,
  stalled: isFlag,
  entry: isText,
  pauses: isUint32,
  leaderRestarts: isUint32,
  run: isUint32,
  unreached: listOf(isUint32),
  failuresTolerated: isUint32,
  released: isFlag,
  concentrated: isFlag,
  place: isPlace,
  budget: isCount,
  limiter: shape({ id: isCount, host: optional(isText), by: optional(isText) }),
  free: isCount,
  decisions: listOf(isDecision),
  inquiry: isCount,
  health: shape({
    targetVoters: isCount,
    failuresTolerated: isCount,
    majorityIn: optional((value) => value === null || isString(value)),
    instances: listOf(isDiagnosis),
  }),
};

/** Undefined if the text is malformed. Unknown fields are dropped: a later release may have added them. */
export function parseExtension(text: string): Extension | undefined {
  const limit = MAX_LENGTH + (text.includes('"decisions":') ? MAX_REPORT_LENGTH : 0);
  if (text.length > limit || !text.startsWith('{')) return undefined;
  let given: Record<string, unknown>;
  try {
    given = JSON.parse(text);
  } catch {
    return undefined;
  }
  for (const name of Object.keys(given)) {
    if (!Object.hasOwn(FIELDS, name)) delete given[name];
    else if (!FIELDS[name as keyof Extension](given[name])) return undefined;
  }
  return given;
}
