import type Long from 'long';
import type { DataInput, MultiOperation } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { ZabError } from '../../base/model/errors.ts';
import type { Stat } from '../../base/model/records.ts';
import { compareZxid } from '../../base/model/zxid.ts';
import { badArgument } from '../../client/session/arguments.ts';
import { until } from '../../io/async/waits.ts';
import { Listing } from '../locks/listing.ts';
import { hasCode, isTransient, retried, sentOnce } from '../runtime/retry.ts';
import { DeletedError } from '../runtime/watches/presence.ts';
import { watchStat, whenDeleted } from '../runtime/watches/watched-state.ts';
import { childStats, isEphemeral } from '../runtime/znodes/child-stats.ts';
import { childPath, createOnce, type OwnZnode, remove, split, uniqueId } from '../runtime/znodes/own-znode.ts';
import { inContainers } from '../runtime/znodes/parents.ts';
import { namesIn, statAt, unlessMissing } from '../runtime/znodes/reads.ts';

/** The znode that opens the barrier. */
const READY = 'ready';

/** Names that kazoo gives to its members. */
const KAZOO_NAME = /^[\da-f]{32}$/;

/** Member names: ours, and the UUIDs of Curator and kazoo, which sort before ours. */
const MEMBER_NAME = /^(?:member-.+|[\da-f]{32}|[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12})$/;

/** The children that are named like members, sorted by name. The result can include unrelated persistent znodes. */
const membersAmong = (children: readonly string[]): string[] =>
  children.filter((name) => MEMBER_NAME.test(name)).sort();

/**
 * The zxid that started the last round opened by one of our members. Opening sets the parent's data to null, so this
 * information outlives `ready`.
 */
const lastOpening = ({ version, dataLength, mzxid }: Stat): Long | undefined =>
  version > 0 && dataLength === 0 ? mzxid : undefined;

/**
 * One session's view of the parent znode of a double barrier. Each member has an ephemeral child. The member that
 * completes the group creates `ready`, which starts a round. All members older than `ready` belong to that round; later
 * ones wait for the next.
 */
export class BarrierRound {
  /** What the last wait was waiting for. */
  waitingFor: string | undefined;
  readonly #session: Session;
  readonly #parent: string;
  readonly #ready: string;

  constructor(session: Session, parent: string) {
    this.#session = session;
    this.#parent = parent;
    this.#ready = childPath(parent, READY);
  }

  /** Creates the znode of a new member. */
  join(label: DataInput, wallTime: number, signal: AbortSignal): Promise<OwnZnode> {
    const path = childPath(this.#parent, `member-${uniqueId(this.#session, wallTime)}`);
    return inContainers(this.#session, this.#parent, (parents) =>
      createOnce(this.#session, path, label, { mode: 'ephemeral', parents }, signal),
    );
  }

  /** Waits for `size` members, and resolves to the zxid that started this member's round. */
  async opening({ path, czxid }: OwnZnode, size: number, signal: AbortSignal): Promise<Long> {
    for (let isOpen = false; ; ) {
      // List the members first: a round that starts after this read changes the parent's version.
      const { names, parent } = await this.#list(path, signal);
      const { stat, changed } = await watchStat(this.#session, this.#ready, signal);
      const round = [stat?.czxid, lastOpening(parent)].find(
        (zxid) => zxid !== undefined && compareZxid(zxid, czxid) > 0,
      );
      if (round !== undefined) return round;
      // kazoo's members delete `ready` as soon as they leave.
      if (isOpen) return this.#session.lastZxid;
      const earlier = stat === null ? undefined : await this.#firstBefore(stat.czxid, names, signal);
      if (earlier !== undefined) {
        await this.#awaitDeletion(earlier, signal);
        continue;
      }
      const members = names.length < size ? names : await this.#ephemerals(names, signal);
      this.waitingFor = `waiting for ${size} members`;
      if (members.length >= size) isOpen = await this.#open(members, parent.version, stat !== null, signal);
      // A round might have started between the two reads above, with its `ready` already deleted.
      else if ((await statAt(this.#session, this.#parent, signal))?.version === parent.version)
        isOpen = await changed();
    }
  }

  /**
   * Resolves when all other members of the round have left. As in Curator and kazoo, the first member deletes its znode
   * last, and the others delete theirs before they wait.
   */
  async leave({ path }: OwnZnode, round: Long, signal: AbortSignal): Promise<void> {
    const [, name] = split(path);
    const members = membersAmong(await namesIn(this.#session, this.#parent, signal));
    const isFirst = (await this.#firstBefore(round, members, signal)) === name;
    if (!isFirst) await until(signal, remove(this.#session, path));
    // No member joins a round that has started, so the list only shrinks.
    for (let others = members.filter((one) => one !== name); ; ) {
      const next = await this.#firstBefore(round, others, signal);
      if (next === undefined) break;
      // If kazoo's member is the first, it also waits for `ready` to be deleted.
      if (KAZOO_NAME.test(next)) await until(signal, remove(this.#session, this.#ready));
      await this.#awaitDeletion(next, signal);
      others = isFirst
        ? others.slice(others.indexOf(next) + 1)
        : membersAmong(await namesIn(this.#session, this.#parent, signal));
    }
    await until(signal, isFirst ? this.#close(path) : this.#tidy());
  }

  /** Deletes a member's znode without waiting for the others. */
  async withdraw({ path }: OwnZnode): Promise<void> {
    await remove(this.#session, path);
    await this.#tidy();
  }

  #awaitDeletion(member: string, signal: AbortSignal): Promise<void> {
    this.waitingFor = `waiting for ${member} to leave`;
    return whenDeleted(this.#session, childPath(this.#parent, member), signal);
  }

  /** Throws if the member at `own` is gone, or if the parent contains the wait queue of another recipe. */
  async #list(own: string, signal: AbortSignal): Promise<{ readonly names: readonly string[]; readonly parent: Stat }> {
    const found = await unlessMissing(
      retried(this.#session, signal, () => this.#session.getChildren(this.#parent, { signal })),
    );
    if (!found?.children.includes(split(own)[1])) throw new DeletedError(own);
    const listing = await until(signal, Listing.of(this.#session, this.#parent, found.children));
    const foreign = await until(signal, listing.intruder([]));
    if (foreign !== undefined)
      throw badArgument(`this path is used by another recipe: it contains ${foreign.name}`, this.#parent);
    return { names: membersAmong(found.children), parent: found.stat };
  }

  #stats(names: readonly string[], signal: AbortSignal): ReturnType<typeof childStats<{ readonly name: string }>> {
    const children = names.map((name) => ({ name }));
    return childStats(this.#session, this.#parent, children, signal);
  }

  async #ephemerals(names: readonly string[], signal: AbortSignal): Promise<string[]> {
    const found: string[] = [];
    for await (const [{ name }, stat] of this.#stats(names, signal)) if (isEphemeral(stat)) found.push(name);
    return found;
  }

  /** The first of these members that existed before the round started. */
  async #firstBefore(round: Long, names: readonly string[], signal: AbortSignal): Promise<string | undefined> {
    for await (const [{ name }, stat] of this.#stats(names, signal)) {
      if (stat !== null && isEphemeral(stat) && compareZxid(stat.czxid, round) < 0) return name;
    }
    return undefined;
  }

  /**
   * Deletes `ready` if it is the only child, which happens when the first member did not close the round. It would
   * prevent the removal of the container. If this fails, the next round replaces it.
   */
  async #tidy(): Promise<void> {
    try {
      const { children, stat } = await this.#session.getChildren(this.#parent);
      if (children.length !== 1 || children[0] !== READY) return;
      await this.#session.multi([
        { type: 'check', path: this.#parent, version: stat.version },
        { type: 'delete', path: this.#ready },
      ]);
    } catch (error) {
      if (!(error instanceof ZabError)) throw error;
    }
  }

  /**
   * Starts a round if all these members still exist. `hasStaleReady` means that the previous round left its `ready`.
   * Resolves to false if the parent has changed or the reply was lost.
   */
  async #open(
    members: readonly string[],
    version: number,
    hasStaleReady: boolean,
    signal: AbortSignal,
  ): Promise<boolean> {
    const operations: MultiOperation[] = members.map((name) => ({
      type: 'check',
      path: childPath(this.#parent, name),
    }));
    // The version check prevents two members from both starting a round.
    operations.push({ type: 'setData', path: this.#parent, data: null, version });
    if (hasStaleReady) operations.push({ type: 'delete', path: this.#ready });
    operations.push({ type: 'create', path: this.#ready });
    try {
      await sentOnce(this.#session, signal, () => this.#session.multi(operations, { signal }));
      return true;
    } catch (error) {
      if (!isTransient(error) && !hasCode(error, 'NO_NODE', 'NODE_EXISTS', 'BAD_VERSION')) throw error;
      return false;
    }
  }

  /** Deletes the last member's znode together with `ready`. */
  async #close(path: string): Promise<void> {
    const operations = [path, this.#ready].map((one): MultiOperation => ({ type: 'delete', path: one }));
    const results = await unlessMissing(retried(this.#session, undefined, () => this.#session.multi(operations)));
    // One of them is gone, or both were deleted and the reply was lost.
    if (results === undefined) await remove(this.#session, path);
  }
}
