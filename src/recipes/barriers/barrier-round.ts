import type Long from 'long';
import type { DataInput, MultiOperation } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { ZabError } from '../../base/model/errors.ts';
import type { Stat } from '../../base/model/records.ts';
import { compareZxid } from '../../base/model/zxid.ts';
import { clockOf, pause, randomOf } from '../../client/kept/session-state.ts';
import { badArgument } from '../../client/session/arguments.ts';
import { asLibrary } from '../../client/session/repeatable.ts';
import { LightSignal } from '../../io/async/abort.ts';
import { anySignal, until } from '../../io/async/waits.ts';
import { Listing } from '../locks/listing.ts';
import { hasCode, ignoring, isTransient, retried, sentOnce } from '../runtime/retry.ts';
import { DeletedError } from '../runtime/watches/presence.ts';
import { watchStat, whenDeleted } from '../runtime/watches/watched-state.ts';
import { childStats, isEphemeral } from '../runtime/znodes/child-stats.ts';
import { childPath, createOnce, type OwnZnode, remove, split, uniqueId } from '../runtime/znodes/own-znode.ts';
import { inContainers } from '../runtime/znodes/parents.ts';
import { dataAt, namesIn, statAt, unlessMissing } from '../runtime/znodes/reads.ts';

/** The znode that opens the barrier. Its data is empty, or the name of the first member. */
const READY = 'ready';

/** Up to this many children, each member lists them when it arrives. */
const SHORT_LIST = 64;

/** The mean time between two members that open a round in place of the latest one, in ms. */
const SPACING = { least: 5, perMember: 0.1 };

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
 * ones wait for the next. Only the members that open and close a large round read all its names.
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
    return inContainers(this.#parent, (parents) =>
      createOnce(this.#session, path, label, { mode: 'ephemeral', parents }, signal),
    );
  }

  /** Waits for `size` members, and resolves to the zxid that started this member's round. */
  async opening({ path, czxid }: OwnZnode, size: number, signal: AbortSignal): Promise<Long> {
    for (let isOpen = false, hasTried = false; ;) {
      // Read the parent first: a round that starts after this read changes its version.
      const parent = await statAt(this.#session, this.#parent, signal);
      if (parent === null) throw new DeletedError(path);
      // This list serves only to report the path of another recipe early.
      if (!isOpen && parent.numChildren <= SHORT_LIST) await this.#list(path, signal);
      const { stat, changed } = await watchStat(this.#session, this.#ready, signal);
      const round = [stat?.czxid, lastOpening(parent)].find(
        (zxid) => zxid !== undefined && compareZxid(zxid, czxid) > 0,
      );
      if (round !== undefined) return round;
      // kazoo's members delete `ready` as soon as they leave.
      if (isOpen) return this.#session.lastZxid;
      const first = stat === null ? undefined : await this.#namedFirst(stat.czxid, signal);
      if (first !== undefined) {
        await this.#awaitDeletion(first, signal);
        continue;
      }
      this.waitingFor = `waiting for ${size} members`;
      const isLatest = compareZxid(parent.pzxid, czxid) === 0;
      if (
        parent.numChildren >= size &&
        (isLatest || hasTried || (await this.#outwaits(changed, parent.numChildren, signal)))
      ) {
        hasTried = true;
        const names = await this.#list(path, signal);
        const earlier = stat === null ? undefined : await this.#firstBefore(stat.czxid, names, signal);
        if (earlier !== undefined) {
          await this.#awaitDeletion(earlier, signal);
          continue;
        }
        const members = names.length < size ? names : await this.#ephemerals(names, signal);
        if (members.length >= size) {
          isOpen = await this.#open(members, parent.version, stat !== null, signal);
          continue;
        }
      }
      // A round might have started between the first two reads, with its `ready` already deleted.
      if ((await statAt(this.#session, this.#parent, signal))?.version === parent.version) isOpen = await changed();
    }
  }

  /**
   * Resolves when all other members of the round have left. As in Curator and kazoo, the first member deletes its znode
   * last, and the others delete theirs before they wait.
   */
  async leave({ path }: OwnZnode, round: Long, signal: AbortSignal): Promise<void> {
    const [, name] = split(path);
    const list = async (): Promise<string[]> => membersAmong(await namesIn(this.#session, this.#parent, signal));
    let next = await this.#namedFirst(round, signal);
    if (next === undefined || next >= name) {
      const members = await list();
      next = await this.#firstBefore(round, members, signal);
      if (next === name) {
        // No member joins a round that has started, so one list is enough.
        for await (const other of this.#before(round, members, signal))
          if (other !== name) await this.#awaitDeparture(other, signal);
        return until(signal, this.#close(path));
      }
    }
    await until(signal, remove(this.#session, path));
    for (; next !== undefined; next = await this.#firstBefore(round, await list(), signal))
      await this.#awaitDeparture(next, signal);
    await until(signal, this.#tidy());
  }

  /** Deletes a member's znode without waiting for the others. */
  async withdraw({ path }: OwnZnode): Promise<void> {
    await remove(this.#session, path);
    await this.#tidy();
  }

  /**
   * Opening a round takes work in proportion to its members, so that is left to the latest one. It can crash, so the
   * others wait for random times, whose spacing lets one of them finish. Resolves to false if `ready` changes before.
   */
  async #outwaits(changed: () => Promise<unknown>, members: number, signal: AbortSignal): Promise<boolean> {
    const session = this.#session;
    const delay = 1 + randomOf(session).below(Math.ceil(members * (SPACING.least + SPACING.perMember * members)));
    const over = new LightSignal();
    const either = anySignal([signal, over.signal], new LightSignal());
    try {
      const waited = pause(session, clockOf(session), delay, either.signal).then(() => true);
      return await Promise.race([waited, changed().then(() => false)]);
    } finally {
      over.abort(null);
      either.unsubscribe();
    }
  }

  /** The member that `ready` names as the first, if it is still in the round. The name saves the others a list. */
  async #namedFirst(round: Long, signal: AbortSignal): Promise<string | undefined> {
    const name = (await dataAt(this.#session, this.#ready, signal))?.text() ?? '';
    return /^[\w-]{1,100}$/.test(name) ? this.#firstBefore(round, membersAmong([name]), signal) : undefined;
  }

  async #awaitDeparture(member: string, signal: AbortSignal): Promise<void> {
    // If kazoo's member is the first, it also waits for `ready` to be deleted.
    if (KAZOO_NAME.test(member)) await until(signal, remove(this.#session, this.#ready));
    await this.#awaitDeletion(member, signal);
  }

  #awaitDeletion(member: string, signal: AbortSignal): Promise<void> {
    this.waitingFor = `waiting for ${member} to leave`;
    return whenDeleted(this.#session, childPath(this.#parent, member), signal);
  }

  /** The members. Throws if the one at `own` is gone, or if the parent contains the wait queue of another recipe. */
  async #list(own: string, signal: AbortSignal): Promise<string[]> {
    const found = await unlessMissing(
      retried(this.#session, signal, () => this.#session.getChildren(this.#parent, { signal })),
    );
    if (!found?.children.includes(split(own)[1])) throw new DeletedError(own);
    const listing = await until(signal, Listing.of(this.#session, this.#parent, found.children));
    const foreign = await until(signal, listing.intruder([]));
    if (foreign !== undefined)
      throw badArgument(`this path is used by another recipe: it contains ${foreign.name}`, this.#parent);
    return membersAmong(found.children);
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

  /** Yields those of these members that existed before the round started. */
  async *#before(round: Long, names: readonly string[], signal: AbortSignal): AsyncGenerator<string> {
    for await (const [{ name }, stat] of this.#stats(names, signal))
      if (stat !== null && isEphemeral(stat) && compareZxid(stat.czxid, round) < 0) yield name;
  }

  async #firstBefore(round: Long, names: readonly string[], signal: AbortSignal): Promise<string | undefined> {
    for await (const name of this.#before(round, names, signal)) return name;
    return undefined;
  }

  /**
   * Deletes `ready` if it is the only child, which happens when the first member did not close the round. It would
   * prevent the removal of the container. If this fails, the next round replaces it.
   */
  async #tidy(): Promise<void> {
    try {
      if ((await this.#session.exists(this.#parent))?.numChildren !== 1) return;
      const { children, stat } = await this.#session.getChildren(this.#parent);
      if (children.length !== 1 || children[0] !== READY) return;
      const operations: MultiOperation[] = [
        { type: 'check', path: this.#parent, version: stat.version },
        { type: 'delete', path: this.#ready },
      ];
      await asLibrary(() => this.#session.multi(operations));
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
    const send = (data?: string): Promise<unknown> =>
      sentOnce(this.#session, signal, () =>
        this.#session.multi([...operations, { type: 'create', path: this.#ready, data }], { signal }),
      );
    try {
      // A full tree accepts only an empty `ready`.
      if ((await send(members[0]).catch(ignoring('QUOTA_EXCEEDED'))) === undefined) await send();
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
