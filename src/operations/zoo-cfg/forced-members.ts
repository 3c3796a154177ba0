import { hash } from 'node:crypto';
import type { PortableNodeOptions } from '../../api/node-options.ts';
import { formatZxid, longOf, maxZxid, nextZxid } from '../../base/model/zxid.ts';
import type { Clock } from '../../seams/clock.ts';
import type { Logger } from '../../seams/logger.ts';
import type { Recovered, RecoverySink, Storage } from '../../seams/storage.ts';
import { placeholderHost } from '../../server/membership/instance-address.ts';
import { type ConfigServer, configText, EnsembleConfig } from '../../zab/ensemble-config.ts';
import { FORCED_EPOCHS, formatIdentity, type IdentityRecord, parseIdentity } from '../../zab/identity.ts';

/** The server whose membership is forced. It must not be running. */
export interface StoppedServer extends Pick<PortableNodeOptions, 'id' | 'servers' | 'configVersion' | 'standalone'> {
  readonly storage: Storage;
  readonly clock: Clock;
  readonly logger: Logger;
  /** The storage takes no lock, and the directory has a lock file. */
  readonly mightBeRunning?: boolean;
  /** Whether the server belongs to a fleet, where an instance corrects its own address. */
  readonly isInstance?: boolean;
  /** The configuration in the record of an instance. Its storage has one only if that is newer, or if it has voted. */
  readonly recordedConfig?: string;
}

const START_ORDER =
  'Start empty instances only when this one runs and discovery lists it: otherwise they can found a second ensemble.';

const NO_MEMBERS =
  'the directory names no members. Either its server is standalone, and depends on no other, or it has static members: then pass a zoo.cfg with its dataDir and all server lines';

const NOTHING: RecoverySink = { begin() {}, nodes() {}, end() {}, entry() {} };

/**
 * Recovers from a permanent loss of quorum: makes `ids` the only members of a stopped server, without the agreement of
 * the others. They all become participants with one vote each. Resolves with a report for the operator. Without `force`
 * it is a dry run, and without `ids` it only lists the current members. `alone` stands for the server's own id.
 */
export async function forceMembers(
  server: StoppedServer,
  wanted: readonly number[] | 'alone',
  force: boolean,
): Promise<string> {
  const ids = wanted === 'alone' ? [server.id] : wanted;
  const { id, storage, clock, logger } = server;
  const call = <T>(start: (done: (error: Error | null, value?: T) => void) => void): Promise<T | undefined> =>
    new Promise((resolve, reject) => start((error, value) => (error === null ? resolve(value) : reject(error))));

  const stored = await call<string>((done) => storage.open({ serverId: id, clock, logger }, done));
  try {
    const ensemble = new EnsembleConfig(id, server.servers, longOf(server.configVersion));
    const adopted = [server.recordedConfig, stored].filter((text) => text !== undefined && ensemble.restore(text));
    if (server.standalone && adopted.length === 0)
      throw new Error(
        wanted === 'alone' ? NO_MEMBERS : `server ${id} is standalone: it does not depend on other members`,
      );
    const found = (await call<Recovered>((done) => storage.recover(NOTHING, done)))!;
    const { lastZxid } = found;
    const state = `Server ${id} ${server.mightBeRunning ? 'is running or was killed' : 'is stopped'}. Its last transaction is ${formatZxid(lastZxid)}, and its members are:\n${linesOf(ensemble.text)}`;
    const absent = absentMembers(server, ensemble);
    const hasAddress = [...ensemble.servers, ...absent].some((member) => member.id === id);
    // Listing the members of a directory works even if it cannot be the survivor.
    if (ids.length === 0 || (wanted === 'alone' && !force && (lastZxid.isZero() || !hasAddress))) return state;
    const others = ids.filter((other) => other !== id);
    if (lastZxid.isZero() && others.length === 0)
      throw new Error(`server ${id} has no data: also list a server that has data`);

    if (!hasAddress)
      throw new Error(
        `server ${id} was removed from the members: pass a zoo.cfg with its dataDir and all server lines`,
      );

    // A correcting command knows that those which the previous command left out were members.
    const isCorrection = pendingForce(found) !== undefined;
    const added = absent.filter((member) => isCorrection || ids.includes(member.id));
    const members = [...ensemble.servers, ...added].sort((a, b) => a.id - b.id);
    const known = members.map((member) => member.id);
    const nonMember = ids.find((other) => !known.includes(other));
    if (nonMember !== undefined)
      throw new Error(`server ${nonMember} is not a member: the members are ${known.join(', ')}`);
    if (!ids.includes(id)) throw new Error(`server ${id} itself must be among the surviving members`);
    const survivors = members.filter((member) => ids.includes(member.id));
    // Groups and roles were chosen for an ensemble that no longer exists.
    const voters = survivors.map(({ group, weight, ...member }) => ({ ...member, role: 'participant' as const }));
    // A version above everything that this server knows, so that it wins on the next start and on the other servers.
    const text = configText(voters, nextZxid(maxZxid(lastZxid, ensemble.version)));
    const lost = known.filter((other) => !ids.includes(other));
    const identity = successorOf(found, voters);
    if (force) {
      await call((done) => storage.setAcceptedEpoch(found.acceptedEpoch + FORCED_EPOCHS, done));
      if (identity !== undefined) await call((done) => storage.keepIdentity!(formatIdentity(identity), done));
      await call((done) => storage.keepConfig!(text, done));
    }

    return [
      state,
      `${force ? 'On its next start it has' : 'With --force it restarts with'} only these members:`,
      linesOf(text),
      ...(server.isInstance ? ['Its address is corrected when it starts.'] : []),
      ...(lastZxid.isZero() ? [`It has no data, and must get it from ${serversOf(others)}.`] : []),
      ...(identity === undefined
        ? []
        : [`The new ensemble id is ${identity.id}, which must be the same on each of them.`]),
      ...(lost.length === 0 ? [] : [`Acknowledged writes that only ${serversOf(lost)} had are lost.`]),
      ...(lost.length === 0
        ? []
        : [`Never start ${serversOf(lost)} with the old data again: a second ensemble could form (split brain).`]),
      ...(others.length === 0 ? [] : [`Run the same command on ${serversOf(others)} before any of them starts.`]),
      ...(server.isInstance ? [START_ORDER] : []),
      force ? 'The members are saved.' : 'Nothing has changed.',
    ].join('\n');
  } finally {
    await new Promise<void>((resolve) => storage.close(resolve));
  }
}

/** The servers that can be listed although they are not members: they were removed, or have never been added. */
function absentMembers(
  { id, servers, standalone, isInstance }: StoppedServer,
  ensemble: EnsembleConfig,
): ConfigServer[] {
  const { quorumPort, electionPort } = ensemble.servers[0];
  const host = placeholderHost(ensemble.servers);
  // The address of a standalone server is made up.
  const known = isInstance ? [{ id, host, quorumPort, electionPort }] : standalone ? [] : servers;
  return known.filter((member) => !ensemble.servers.some(({ id }) => id === member.id));
}

/** An earlier forced membership under which no leader has been elected yet. The next command replaces it. */
function pendingForce({ identity, currentEpoch }: Recovered): IdentityRecord['forced'] {
  const forced = parseIdentity(identity)?.forced;
  return forced?.epoch === currentEpoch ? forced : undefined;
}

/** The new ensemble id, which keeps the lost servers out. Each survivor derives the same one independently. */
function successorOf(found: Recovered, survivors: readonly { readonly id: number }[]): IdentityRecord | undefined {
  const former = parseIdentity(found.identity);
  const ids = survivors.map(({ id }) => id).sort((a, b) => a - b);
  if (former === undefined) return undefined;
  const forced = pendingForce(found) ?? { from: former.id, epoch: found.currentEpoch };
  return { id: hash('sha1', `${forced.from} ${ids.join()}`).slice(0, 16), forced };
}

const linesOf = (text: string): string => text.replaceAll(/^/gm, '  ');

const serversOf = (ids: readonly number[]): string =>
  ids.length === 1 ? `server ${ids[0]}` : `servers ${ids.join(', ')}`;
