import type Long from 'long';
import type { DataInput, MultiOperation } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { ZabError } from '../../model/errors.ts';
import type { Stat } from '../../model/records.ts';
import { compareZxid } from '../../model/zxid.ts';
import { badArgument } from '../../session/arguments.ts';
import { gone } from '../changes.ts';
import { childStats, isEphemeral } from '../child-stats.ts';
import { inContainers } from '../directories.ts';
import { namesIn, unlessMissing } from '../locks/contenders.ts';
import { Listing } from '../locks/listing.ts';
import { createOnce, inFolder, type OwnZnode, remove, split, uniqueId } from '../own-znode.ts';
import { DeletedError } from '../presence.ts';
import { Sentinel } from '../sentinel.ts';
import { steadily, unlessGivenUp, until } from '../waits.ts';

/** The znode that opens the barrier. */
const READY = 'ready';

/** Names that kazoo gives to its members. */
const OF_KAZOO = /^[\da-f]{32}$/;

/** Names of members: ours, and the UUIDs of Curator and kazoo, which sort before ours. */
const OF_MEMBER = /^(?:member-.+|[\da-f]{32}|[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12})$/;

/** The children that are named like members, in the order of their names. Directories may be among them. */
const membersAmong = (children: readonly string[]): string[] => children.filter((name) => OF_MEMBER.test(name)).sort();

/**
 * The zxid that began the last round that one of our members opened, which also sets the folder's data
 * to null. It outlasts `ready`.
 */
const lastOpening = ({ version, dataLength, mzxid }: Stat): Long | undefined =>
  version > 0 && dataLength === 0 ? mzxid : undefined;

/**
 * The folder of a double barrier, as one session sees it. Each member has an ephemeral znode there.
 * The last one that is needed creates `ready`. This begins a round, to which all members belong that
 * are older than `ready`. Those that come later wait for the next round.
 */
export class Gathering {
  /** What the last wait was waiting for. */
  obstacle: string | undefined;
  readonly #session: Session;
  readonly #folder: string;
  readonly #ready: string;

  constructor(session: Session, folder: string) {
    this.#session = session;
    this.#folder = folder;
    this.#ready = inFolder(folder, READY);
  }

  /** Makes the znode of a new member. */
  join(label: DataInput, wallTime: number, signal: AbortSignal): Promise<OwnZnode> {
    const path = inFolder(this.#folder, `member-${uniqueId(this.#session, wallTime)}`);
    return inContainers(this.#session, this.#folder, (parents) =>
      createOnce(this.#session, path, label, { mode: 'ephemeral', parents }, signal),
    );
  }

  /** Resolves to the zxid that has begun the member's round, as soon as there are `size` members. */
  async opening({ path, czxid }: OwnZnode, size: number, signal: AbortSignal): Promise<Long> {
    using ready = new Sentinel(this.#session, this.#ready);
    for (let isOpen = false; ; ) {
      // The members first: a round that begins after this read changes the folder's version.
      const { names, folder } = await this.#list(path, signal);
      const stat = await ready.look(signal);
      const round = [stat?.czxid, lastOpening(folder)].find(
        (zxid) => zxid !== undefined && compareZxid(zxid, czxid) > 0,
      );
      if (round !== undefined) return round;
      // Members of kazoo delete it as soon as they leave.
      if (isOpen) return this.#session.lastZxid;
      const earlier = stat === null ? undefined : await this.#firstBefore(stat.czxid, names, signal);
      if (earlier !== undefined) {
        await this.#outlast(earlier, signal);
        continue;
      }
      const members = names.length < size ? names : await this.#ephemerals(names, signal);
      this.obstacle = `waiting for ${size} members`;
      if (members.length >= size) isOpen = await this.#open(members, folder.version, stat !== null, signal);
      // A round may have begun between the two reads above, and its `ready` be deleted already.
      else if (await this.#hasVersion(folder.version, signal)) isOpen = (await ready.next(signal)) === 'created';
    }
  }

  /**
   * Resolves when all others of the round have left. The first member deletes its znode after them,
   * and the others before they wait, because those of Curator and kazoo do so.
   */
  async leave({ path }: OwnZnode, round: Long, signal: AbortSignal): Promise<void> {
    const [, name] = split(path);
    const members = membersAmong(await namesIn(this.#session, this.#folder, signal));
    const isFirst = (await this.#firstBefore(round, members, signal)) === name;
    if (!isFirst) await until(signal, remove(this.#session, path));
    // Nobody joins a round that has begun, so the list only gets shorter.
    for (let others = members.filter((one) => one !== name); ; ) {
      const next = await this.#firstBefore(round, others, signal);
      if (next === undefined) break;
      // The first member of kazoo would wait for the end of `ready` too.
      if (OF_KAZOO.test(next)) await until(signal, remove(this.#session, this.#ready));
      await this.#outlast(next, signal);
      others = isFirst
        ? others.slice(others.indexOf(next) + 1)
        : membersAmong(await namesIn(this.#session, this.#folder, signal));
    }
    await until(signal, isFirst ? this.#close(path) : this.#tidy());
  }

  /** Deletes a member's znode without waiting for the others. */
  async withdraw({ path }: OwnZnode): Promise<void> {
    await remove(this.#session, path);
    await this.#tidy();
  }

  #outlast(member: string, signal: AbortSignal): Promise<void> {
    this.obstacle = `waiting for ${member} to leave`;
    return gone(this.#session, inFolder(this.#folder, member), signal);
  }

  /** Throws if the member at `own` is gone, or the folder has the line of another recipe in it. */
  async #list(own: string, signal: AbortSignal): Promise<{ readonly names: readonly string[]; readonly folder: Stat }> {
    const found = await unlessMissing(
      steadily(this.#session, signal, () => this.#session.getChildren(this.#folder, { signal })),
    );
    if (!found?.children.includes(split(own)[1])) throw new DeletedError(own);
    const listing = await until(signal, Listing.of(this.#session, this.#folder, found.children));
    const foreign = await until(signal, listing.intruder([]));
    if (foreign !== undefined)
      throw badArgument(`this is the folder of another recipe, which has ${foreign.name} in it`, this.#folder);
    return { names: membersAmong(found.children), folder: found.stat };
  }

  async #hasVersion(version: number, signal: AbortSignal): Promise<boolean> {
    return (
      (await steadily(this.#session, signal, () => this.#session.exists(this.#folder, { signal })))?.version === version
    );
  }

  #stats(names: readonly string[], signal: AbortSignal): ReturnType<typeof childStats<{ readonly name: string }>> {
    const children = names.map((name) => ({ name }));
    return childStats(this.#session, this.#folder, children, signal);
  }

  async #ephemerals(names: readonly string[], signal: AbortSignal): Promise<string[]> {
    const found: string[] = [];
    for await (const [{ name }, stat] of this.#stats(names, signal)) if (isEphemeral(stat)) found.push(name);
    return found;
  }

  /** The first of these members that was there before a round began. */
  async #firstBefore(round: Long, names: readonly string[], signal: AbortSignal): Promise<string | undefined> {
    for await (const [{ name }, stat] of this.#stats(names, signal)) {
      if (stat !== null && isEphemeral(stat) && compareZxid(stat.czxid, round) < 0) return name;
    }
    return undefined;
  }

  /**
   * Deletes a `ready` that is alone in the folder, as it is when the first member has not closed the
   * round. It would keep the container. If this fails, the next round replaces it.
   */
  async #tidy(): Promise<void> {
    try {
      const { children, stat } = await this.#session.getChildren(this.#folder);
      if (children.length !== 1 || children[0] !== READY) return;
      await this.#session.multi([
        { type: 'check', path: this.#folder, version: stat.version },
        { type: 'delete', path: this.#ready },
      ]);
    } catch (error) {
      if (!(error instanceof ZabError)) throw error;
    }
  }

  /**
   * Begins a round if all these members are there. `isLeft` tells that the last round has left its
   * `ready` behind. Resolves to false if the folder has changed, or the answer was lost.
   */
  async #open(members: readonly string[], version: number, isLeft: boolean, signal: AbortSignal): Promise<boolean> {
    const operations: MultiOperation[] = members.map((name) => ({ type: 'check', path: inFolder(this.#folder, name) }));
    // So that two members do not both begin a round.
    operations.push({ type: 'setData', path: this.#folder, data: null, version });
    if (isLeft) operations.push({ type: 'delete', path: this.#ready });
    operations.push({ type: 'create', path: this.#ready });
    try {
      await unlessGivenUp(this.#session, undefined, this.#session.multi(operations, { signal }));
      return true;
    } catch (error) {
      const hasChanged =
        error instanceof ZabError && ['NO_NODE', 'NODE_EXISTS', 'BAD_VERSION', 'CONNECTION_LOSS'].includes(error.code);
      if (!hasChanged) throw error;
      return false;
    }
  }

  /** Deletes the znode of the last member, and `ready` with it. */
  async #close(path: string): Promise<void> {
    const operations = [path, this.#ready].map((one): MultiOperation => ({ type: 'delete', path: one }));
    try {
      await steadily(this.#session, undefined, () => this.#session.multi(operations));
    } catch (error) {
      if (!(error instanceof ZabError) || error.code !== 'NO_NODE') throw error;
      // One of them is gone, or both were deleted and the answer was lost.
      await remove(this.#session, path);
    }
  }
}
