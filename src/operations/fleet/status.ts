import type { ServerSpec } from '../../api/members.ts';
import { orUndefined } from '../../base/util/exceptions.ts';
import { type JsonLimits, parseLimitedJson } from '../../base/util/json.ts';
import { memoizeLast } from '../../base/util/memoize-last.ts';
import { type Check, integer, isFlag, listOf, optional, shape } from '../../base/util/shape.ts';
import { MAX_SERVER_ID } from '../../client/session/session-id.ts';
import { MAX_SECRETS } from '../../io/auth/secrets.ts';
import { type Address, isHost, MAX_PORT } from '../../server/membership/instance-address.ts';
import { resolveServers } from '../../server/membership/resolve-servers.ts';
import type { BackupLedger } from '../../server/node/backup-duty.ts';
import type { Place } from '../../server/node/guidance.ts';
import { isLabel } from '../../server/options/fleet.ts';
import { serversIn, versionOf } from '../../zab/ensemble-config.ts';
import { isEnsembleId } from '../../zab/identity.ts';
import type { BallotState, EnsembleInfo } from './ballots.ts';

/* The messages of the discovery port (docs/internals/protocol/discovery.md). */

/** The most addresses or ids in one list of a status, and the most members in its configuration. */
export const MAX_INSTANCES = 1000;
export const MAX_WORD_LENGTH = 64;
const MAX_CONFIG_LENGTH = 256 << 10;
/** A member has at most a line for itself, its group and its weight. */
const MAX_CONFIG_LINES = 3 * MAX_INSTANCES + 1;
/** A status has four levels, and four values for each address. The rest is room for later releases. */
const LIMITS: JsonLimits = { depth: 16, values: 10 * MAX_INSTANCES };

export interface EncryptionState {
  /** Identifies each of its secrets, first the one that it uses. */
  readonly secrets: readonly string[];
  /**
   * No instance reads this field. The releases 0.4.0 to 0.7.0 respond only to a status that has it, and only their
   * response tells an instance that comes to their fleet that it must refuse them.
   */
  readonly plaintext: 'refused';
}

/** What an instance that takes backups reports about them. */
export interface BackupState {
  readonly ledger: BackupLedger;
  /** The number of changes in the ledger. */
  readonly version: number;
  /** Orders its last failure among those of the other instances; 0 if it has had none. */
  readonly lastFailure: number;
  readonly isAvailable: boolean;
  /** The last backup of the ledger that it has listed itself, or ''. */
  readonly listed: string;
}

/** The host on which the server `id` has last run. */
export interface NamedHost {
  readonly id: number;
  readonly name: string;
}

/** What an instance reports about itself. */
export interface InstanceState extends BallotState {
  /** Set once it belongs to an ensemble. */
  readonly ensemble?: EnsembleInfo;
  /** Set while it has got no data from its ensemble. */
  readonly isEmpty?: boolean;
  /** Until it has an ensemble: the id of an earlier one whose data is lost. It then founds no empty one. */
  readonly lost?: string;
  /** Set while it is the leader. */
  readonly leader?: object;
  readonly isLeaving?: boolean;
  /** Set while its shutdown still waits for jobs and writes, which need a quorum. */
  readonly isDraining?: boolean;
  /**
   * Set while it looks for another instance with its id. Until then, the id says nothing about that member's address.
   */
  readonly isTentative?: boolean;
  readonly client?: Address;
  readonly place?: Place;
  /** The name of its host or container. */
  readonly hostName?: string;
  /** While it does not serve: the hosts of the other voters, for instances that have never met them. */
  readonly hosts?: readonly NamedHost[];
  /** Until the instance has an ensemble: the name of the data in its directory. */
  readonly seed?: string;
  /**
   * Only for an instance that has no ensemble yet and is to restore a backup: the newest backup in its store, '' if
   * there is none, or null if it cannot tell.
   */
  readonly backup?: string | null;
  /**
   * Only for an instance that has no ensemble yet and has to show that it shares the store: the ids of the instances
   * whose marks it has seen there.
   */
  readonly marks?: readonly number[];
  readonly backups?: BackupState;
  readonly encryption?: EncryptionState;
}

/** A request, or a response. */
export interface InstanceStatus extends InstanceState {
  /** See protocol.ts. */
  readonly protocol?: number;
  /** A random number that identifies the process. */
  readonly run: number;
  /** Orders the messages of one run. */
  readonly seq: number;
  /** Undefined until the instance knows its own address. */
  readonly host?: string;
  readonly port: number;
  /** The addresses that it knows, each with the ms since it was last discovered or reached. */
  readonly known: readonly (Address & { readonly age: number })[];
  /** In a response: the source address of the request. */
  readonly source?: string;
}

/** The entry of an instance in the configuration. */
export const specOf = (id: number, { host, port }: Address, client?: Address): ServerSpec => ({
  id,
  host,
  quorumPort: port + 1,
  electionPort: port + 2,
  ...(client && { client }),
});

export const addressOf = ({ host, quorumPort }: ServerSpec): Address => ({ host, port: quorumPort - 1 });

/**
 * An instance stores the configuration that it finds, so one that no node can start with would fail every later start.
 */
function isUsableConfig(text: string): boolean {
  if (versionOf(text) === undefined) return false;
  if (text.split('\n', MAX_CONFIG_LINES + 1).length > MAX_CONFIG_LINES) return false;
  try {
    return resolveServers(serversIn(text) ?? []).length <= MAX_INSTANCES;
  } catch {
    return false;
  }
}

/** Every status repeats the configuration, which rarely changes. */
const isUsableConfigCached = memoizeLast(isUsableConfig);
const isConfig: Check = (text) =>
  typeof text === 'string' && text.length <= MAX_CONFIG_LENGTH && isUsableConfigCached(text);

export const isPlace: Check = shape({ zone: optional(isLabel), machine: isLabel });
const isWord: Check = (value) => typeof value === 'string' && value.length <= MAX_WORD_LENGTH;
const isId = integer(0, MAX_SERVER_ID);
const isPort = integer(1, MAX_PORT);
const isEnsemble = shape({ id: isEnsembleId, config: isConfig, seed: optional(isWord) });
const isBallot = shape({ round: integer(1), by: isId });
const isKnown = shape({ host: isHost, port: isPort, age: integer(0) });
const isBackupName: Check = (name) => typeof name === 'string' && /^backup\.[\w.-]+$/.test(name);
const isBackup = shape({ name: isBackupName, time: integer(0) });
const isLedger = shape({ written: optional(isBackup), good: optional(isBackup), hasFailed: optional(isFlag) });

const STATE = {
  id: isId,
  promised: optional(isBallot),
  accepted: optional(shape({ ballot: isBallot, plan: isEnsemble })),
  ensemble: optional(isEnsemble),
  lost: optional(isEnsembleId),
  hosts: optional(listOf(shape({ id: isId, name: isHost }), MAX_INSTANCES)),
};

export const isInstanceState = shape(STATE) as (value: unknown) => value is InstanceState;

/**
 * Unknown fields are allowed, for later releases. The status of a release that is too old must pass too, so that its
 * refusal can name the cause: it lacks `protocol` and `listed`.
 */
export const isInstanceStatus = shape({
  ...STATE,
  leader: optional(shape({})),
  isEmpty: optional(isFlag),
  isLeaving: optional(isFlag),
  isDraining: optional(isFlag),
  isTentative: optional(isFlag),
  place: optional(isPlace),
  hostName: optional(isHost),
  seed: optional(isWord),
  backup: optional((value) => value === null || isWord(value)),
  marks: optional(listOf(isId, MAX_INSTANCES + 1)),
  backups: optional(
    shape({
      ledger: isLedger,
      version: integer(0),
      lastFailure: integer(0),
      isAvailable: isFlag,
      listed: optional((name) => name === '' || isBackupName(name)),
    }),
  ),
  client: optional(shape({ host: isHost, port: integer(1, 65535) })),
  encryption: optional(shape({ secrets: listOf(isWord, MAX_SECRETS) })),
  protocol: optional(integer(0)),
  run: integer(0),
  seq: integer(0),
  host: optional(isHost),
  port: isPort,
  known: listOf(isKnown, MAX_INSTANCES),
  source: optional(isHost),
}) as (value: unknown) => value is InstanceStatus;

/** Undefined if the text is not JSON, or exceeds the limits. */
export const parseJson = (text: string): unknown => orUndefined(() => parseLimitedJson(text, LIMITS));
