import type { Members, MembersChange, ServerSpec } from '../../../api/members.ts';
import type { EnsembleNode } from '../../../api/node.ts';
import type { PortableNodeOptions } from '../../../api/node-options.ts';
import { ZabError } from '../../../base/model/errors.ts';
import { octetsFromText } from '../../../base/util/bytes.ts';
import { badOption } from '../../../base/validation/values.ts';
import { loggerOf } from '../../../client/session/logging.ts';
import { isApplied } from '../../../client/session/members.ts';
import { Timer } from '../../../io/async/timer.ts';
import { md5Hex } from '../../../io/auth/md5.ts';
import type { Random } from '../../../seams/random.ts';
import type { Storage } from '../../../seams/storage.ts';
import { serversIn, versionOf } from '../../../zab/ensemble-config.ts';
import { formatAddress } from '../../membership/instance-address.ts';
import { MIN_RANDOM_ID } from '../../membership/resolve-servers.ts';
import { clientOf } from '../../options/open-ports.ts';
import type { FoundOptions, JoiningNodeOptions, JoinPlan } from '../../options/plan.ts';
import { ReleaseWait } from '../../replica/release-wait.ts';
import { OPENING_STORAGE } from '../../replica/start-steps.ts';
import type { LocalNode } from '../ensemble-node.ts';
import { StartReport } from '../start-report.ts';
import { MIN_QUERY_ID } from './member-query.ts';
import type { FoundEnsemble, SearchTarget } from './member-search.ts';

/** The delay before retrying the reconfiguration that adds this server, in ms. */
const RETRY_DELAY = 200;

const NOT_ADDED =
  'the leader has not added it yet, which needs a synchronised majority of the new voters. Start the members that are down';

export const randomServerId = (random: Random): number => MIN_RANDOM_ID + random.below(MIN_QUERY_ID - MIN_RANDOM_ID);

/** The id and membership that an earlier run stored in the data directory. */
export interface MembershipStore {
  /** Rejects with DIRECTORY_LOCKED while another server, which could still change them, has the directory. */
  read(): Promise<StoredMembership>;
  /** Lets the server run under a new id, which replaces the stored one only on `commitId`. */
  proposeId(id: number): Promise<void>;
  commitId(id: number): Promise<void>;
}

export interface StoredMembership {
  readonly id?: number;
  /** An id under which the server has requested membership, with an unknown outcome. */
  readonly proposedId?: number;
  /** Undefined if the server has never seen a reconfiguration. */
  readonly members?: Members;
  /** Whether the server has run as the only member of its ensemble. */
  readonly isAlone?: boolean;
}

/** What joining needs from the host. */
export interface JoinHost {
  /** Null if there is no data directory. */
  readonly memory: MembershipStore | null;
  /** Whether the storage can be opened in this thread. */
  readonly hasStorage: boolean;
  search(target: SearchTarget): Promise<FoundEnsemble>;
  create(found: FoundOptions): LocalNode;
}

/**
 * Starts a server that joins an ensemble, and resolves once it is a member. Until then it follows without voting, so it
 * never leads an ensemble of its own, and it has the whole tree by the time it counts towards the quorum.
 */
export function joinEnsemble(plan: JoinPlan, host: JoinHost): Promise<EnsembleNode> {
  const { clock, logger } = plan.provisional.resolved;
  const report = new StartReport('this server', clock, logger);
  report.follow(() => OPENING_STORAGE);
  return join(plan, host, report).finally(() => report.end());
}

async function join(
  { options, servers, provisional: { resolved } }: JoinPlan,
  { memory, hasStorage, search, create }: JoinHost,
  report: StartReport,
): Promise<EnsembleNode> {
  const { self, id, signal } = options;
  const { logger } = resolved;
  const release = new ReleaseWait({ ...resolved, id }, (reason) => report.follow(() => reason));
  release.begin();

  const stored = await (memory === null
    ? storedIn(hasStorage ? options.storage : null, options)
    : release.repeat(memory.read, signal));
  const ownIds = id === undefined ? [stored.id, stored.proposedId] : [id];
  const isMember = stored.members?.servers.some((server) => ownIds.includes(server.id));
  report.follow(() => noMemberAt(servers));
  const members: FoundEnsemble = isMember
    ? (stored.members as Members)
    : await search({ servers, self, sole: await soleMember(options, stored) });
  report.follow(() => OPENING_STORAGE);
  const ownId = chooseId(options, stored, members);
  // The first id is stored by the storage itself.
  const isProposed = stored.id !== undefined && (ownId !== stored.id || stored.proposedId !== undefined);
  if (isProposed && ownId !== stored.id) await memory?.proposeId(ownId);
  const own: ServerSpec = { client: clientOf(options), ...self, id: ownId };

  const ensembleId = options.ensembleId ?? members.ensembleId;
  const node = create({ ...startingMembers(members, own), id: ownId, ensembleId, reconfigEnabled: true });
  report.follow(() => (node.serving ? NOT_ADDED : node.startStep));
  // Until the application has the node, a failure only rejects this call.
  const expected = (): void => {};
  node.on('fatal', expected);
  try {
    await Promise.race([node.start(), node.ready({ signal })]);
    const replaced = node.members.servers.filter(
      (server) => server.id !== ownId && (ownIds.includes(server.id) || isAt(server, self)),
    );
    for (const { id: former, host, electionPort } of replaced) {
      logger(
        'warn',
        `replacing server ${former} at ${host}:${electionPort}, whose address or data directory this server has`,
      );
    }
    await add(node, { add: [own], remove: replaced.map((server) => server.id) }, options);
    if (isProposed) await memory?.commitId(ownId);
    if (node.isStopping) await node.closed;
    return node.off('fatal', expected);
  } catch (error) {
    await node.stop();
    throw error;
  }
}

const noMemberAt = (servers: JoinPlan['servers']): string =>
  `no member of the ensemble has answered its query at ${servers.map(formatAddress).join(', ')}. Check that a majority of them runs, with reconfigEnabled, and that the option join lists their election ports`;

/**
 * What a storage without a data directory knows. It cannot store an id, so that is derived from the address: the server
 * is then the same member on every start, and one that has lost its data is an empty voter.
 */
async function storedIn(storage: Storage | null, options: JoiningNodeOptions): Promise<StoredMembership> {
  const { self, clock } = options;
  const logger = loggerOf(options.logger);
  const hash = Number.parseInt(
    md5Hex(octetsFromText(`${self.host} ${self.quorumPort} ${self.electionPort}`)).slice(0, 8),
    16,
  );
  const { id = MIN_RANDOM_ID + (hash % (MIN_QUERY_ID - MIN_RANDOM_ID)) } = options;
  if (storage === null) return { id };
  // The node's own start reports a storage that cannot be opened, or waits for it.
  const text = await new Promise<string>((resolve) =>
    storage.open({ serverId: id, clock, logger }, (error, config = '') =>
      error === null ? storage.close(() => resolve(config)) : resolve(''),
    ),
  );
  const [servers, version] = [serversIn(text), versionOf(text)];
  return { id, members: servers === null || version === undefined ? undefined : { version, servers } };
}

/** No member can tell the first server about its ensemble until another server has joined. */
async function soleMember(options: JoiningNodeOptions, stored: StoredMembership): Promise<SearchTarget['sole']> {
  const { self, sockets } = options;
  if (!stored.isAlone || stored.id === undefined || (options.id ?? stored.id) !== stored.id) return undefined;
  const addresses = await new Promise<readonly string[]>((resolve) =>
    sockets.lookup(self.host, (_error, address = self.host, all = [address]) => resolve(all)),
  );
  return { server: { client: clientOf(options), ...self, id: stored.id }, addresses };
}

/** A member whose address has changed needs a new id, because the others expect the old id at the old address. */
function chooseId({ id, self, random }: JoiningNodeOptions, stored: StoredMembership, members: Members): number {
  const storedIds = [stored.id, stored.proposedId];
  if (id === undefined) {
    const present = members.servers.find((server) => storedIds.includes(server.id) && isAt(server, self));
    const unused = storedIds.find((one) => one !== undefined && memberOf(members, one) === undefined);
    return present?.id ?? unused ?? randomServerId(random);
  }
  const member = memberOf(members, id);
  if (member === undefined) return id;
  if (!isAt(member, self))
    throw new ZabError(
      'BAD_OPTIONS',
      `option id: ${id} is already used by the member at ${member.host}:${member.electionPort}`,
    );
  // Refuse a member's id with another server's data: this server would vote with a history that lacks what the member
  // has acknowledged.
  if (stored.id !== undefined && !storedIds.includes(id))
    throw badOption('id', `must be ${stored.id}, the server that dataDir belongs to`, id);
  return id;
}

/**
 * The initial membership of the server. If it is not a member yet, it starts as an observer with a version below the
 * ensemble's, so it adopts the ensemble's configuration and follows without voting.
 */
function startingMembers(
  { version, servers }: Members,
  own: ServerSpec,
): Pick<PortableNodeOptions, 'servers' | 'configVersion'> {
  if (servers.some(({ id }) => id === own.id)) return { servers, configVersion: version };
  const others = servers.filter((server) => !isAt(server, own));
  return {
    servers: [...others, { ...own, role: 'observer' }],
    configVersion: version.isZero() ? version : version.sub(1),
  };
}

const memberOf = ({ servers }: Members, id: number | undefined): ServerSpec | undefined =>
  servers.find((server) => server.id === id);

const isAt = (server: ServerSpec, { host, quorumPort, electionPort }: Omit<ServerSpec, 'id'>): boolean =>
  server.host === host && server.quorumPort === quorumPort && server.electionPort === electionPort;

/** Retries the reconfiguration until enough of the new members are synchronised. */
async function add(node: EnsembleNode, change: MembersChange, { clock, signal }: JoiningNodeOptions): Promise<void> {
  while (!isApplied(node.members, change)) {
    try {
      await node.reconfigure(change, { signal });
    } catch (error) {
      if (!(error instanceof ZabError && error.code === 'NEW_CONFIG_NO_QUORUM')) throw error;
      await new Promise<void>((resolve) => new Timer(clock).set(RETRY_DELAY, resolve));
    }
  }
}
