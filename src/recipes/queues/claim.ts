import type Long from 'long';
import type { MultiOperation } from '../../api/operations.ts';
import type { ZabError } from '../../base/model/errors.ts';
import { isUnusable, onEnd, sessionEndedError } from '../../client/kept/session-state.ts';
import { isTooLarge } from '../../client/session/arguments.ts';
import { LightSignal, onAbort } from '../../io/async/abort.ts';
import type { ZnodeData } from '../../tree/znode-data.ts';
import { goneError } from '../locks/hold.ts';
import { cleanUpInBackground } from '../runtime/background-cleanup.ts';
import { hasCode, isRefusal, retried, synced } from '../runtime/retry.ts';
import { timeOf } from '../runtime/time.ts';
import { HeldZnodes } from '../runtime/watches/held-znodes.ts';
import { OPERATION_BYTES } from '../runtime/writer/plan.ts';
import { childPath, split } from '../runtime/znodes/own-znode.ts';
import { attemptsIn, refund, refundsIn } from './attempt-count.ts';
import type { SuccessorSlot } from './claim-plan.ts';
import type { QueueContext } from './context.ts';
import { learnTime } from './delays.ts';
import type { Holder } from './element-writes.ts';
import { writeElement } from './element-writes.ts';
import { type Failure, failurePath, sweepFailures } from './failures.ts';
import { createQueueParent, endGenerations } from './generation.ts';
import { type Link, linkAt, ownLink, unlink } from './ids.ts';
import {
  deadLetterName,
  delayedPrefix,
  type ElementName,
  isMissing,
  isRetry,
  parentOfPostponed,
  postponedName,
} from './layout.ts';
import { arrival, arrivals, type MovingElement } from './moves.ts';
import { payloadOf } from './ordering-keys.ts';
import { deleteClaim } from './releases.ts';

/** The operations that recreate an element elsewhere. */
type Creates = (signal: AbortSignal) => MultiOperation[] | Promise<MultiOperation[]>;

/** What was read right after an element was claimed. */
interface Claimed {
  readonly entry: ElementName;
  readonly element: ZnodeData;
  /** The czxid of the znode in `taken`. */
  readonly token: Long;
  /** Among the claims with that czxid. */
  readonly position: number;
  /** The znode of the element's generation. */
  readonly generation: string;
  /** Whether the claim has counted an attempt. */
  readonly isCounted: boolean;
  readonly link: Link | undefined;
}

/** An element that this session has claimed with an ephemeral znode in `taken`. */
export class Claim implements Holder {
  readonly context: QueueContext;
  readonly entry: ElementName;
  readonly token: Long;
  /** Of the element. */
  readonly czxid: Long;
  readonly data: Uint8Array | null;
  /** The encoded value, which is `data` without the header of an ordering key. */
  readonly payload: Uint8Array;
  readonly orderingKey: string | undefined;
  /** The attempts before this claim. */
  readonly attempts: number;
  /** The refunds since the element last moved. */
  readonly refunds: number;
  readonly path: string;
  readonly takenPath: string;
  /** The id that the element was put with. */
  readonly callerId: string | undefined;
  readonly generation: string;
  /** Whether an attempt is counted and has not started, so that a release refunds it. */
  isPrepaid: boolean;
  /** Whether it has ended because a znode of it was deleted. */
  wasDeleted = false;
  /** A worker sets this for an element with an ordering key. */
  successor: SuccessorSlot | undefined;
  readonly #znodes: HeldZnodes;
  #link: Link | undefined;
  /** The path of the failure record of a retry, unless that has turned out to be missing. */
  #record: string | undefined;
  readonly #position: number;
  readonly #loss = new LightSignal();
  #isRemoving = false;
  /** The deletion of the znode in `taken`, once it has begun. */
  #deletion: Promise<void> | undefined;

  constructor(context: QueueContext, { entry, element, token, position, generation, isCounted, link }: Claimed) {
    this.#position = position;
    this.context = context;
    this.entry = entry;
    this.token = token;
    this.data = element.unpooled().data;
    ({ data: this.payload, orderingKey: this.orderingKey } = payloadOf(entry, this.data));
    this.attempts = entry.attempts + attemptsIn(element.stat) - Number(isCounted);
    this.refunds = refundsIn(element.stat);
    this.isPrepaid = isCounted;
    this.path = childPath(context.parents.entries, entry.name);
    this.takenPath = childPath(context.parents.taken, entry.name);
    this.callerId = link?.id;
    this.#link = link;
    this.#record = entry.due > 0 && isRetry(entry.name) ? failurePath(context.parents, entry.name) : undefined;
    this.czxid = element.stat.czxid;
    this.generation = generation;
    const held = [
      { path: this.takenPath, czxid: token },
      { path: this.path, czxid: this.czxid },
    ];
    this.#znodes = new HeldZnodes(context.session, held, (path, error) => this.#gone(path, error));
    const stop = onEnd(context.session, () => this.#loss.abort(sessionEndedError(context.session)));
    onAbort(this.lost, () => {
      stop();
      this.#znodes.stop();
    });
  }

  /** Aborted when the claim has ended: it was released, its session ended, or it or its element was deleted. */
  get lost(): AbortSignal {
    return this.#loss.signal;
  }

  /** {@link lost} for the application. */
  get nativeLost(): AbortSignal {
    return this.#loss.native;
  }

  /** Brings {@link lost} up to date, which otherwise reports a deletion with some delay. */
  get isLost(): boolean {
    this.#znodes.poll();
    return this.#loss.aborted;
  }

  /** Makes {@link lost} report a deletion at once. */
  watch(): void {
    this.#znodes.watch();
  }

  /** Releases the claim, leaving the element in its position for other consumers. Idempotent. */
  giveBack(): Promise<void> {
    this.#lose(this.takenPath, 'released');
    this.#deletion ??= deleteClaim(
      this.context.session,
      this.takenPath,
      this.token,
      this.isPrepaid ? refund(this.path) : undefined,
    );
    return this.#deletion;
  }

  /** Releases the claim without waiting. */
  abandon(): void {
    cleanUpInBackground(this.context.session, this.giveBack());
  }

  /** Counts an attempt, unless the claim has. */
  async countAttempt(signal: AbortSignal): Promise<void> {
    const plan = (): MultiOperation[] => [
      { type: 'check', path: this.takenPath },
      { type: 'setData', path: this.path, data: this.data },
    ];
    const bytes = this.#bytes + (this.data?.length ?? 0);
    this.isPrepaid ||= await writeElement(this.context, { claim: this, plan, bytes }, signal);
  }

  /** Ends the claim without a request, in a session that is about to close. */
  leave(): void {
    this.#lose(this.takenPath, 'released');
  }

  /** Removes the element from the queue, together with the `extra` operations. `check` throws if those come too late. */
  remove(extra: readonly MultiOperation[], signal: AbortSignal, check: () => void): Promise<void> {
    const key = extra.length > 0 ? this.path : undefined;
    const write = {
      key,
      claim: this,
      extra,
      check: key ? check : undefined,
      bytes: this.#bytes,
      successor: this.successor,
      plan: () => this.removal(),
    };
    return this.removing(writeElement(this.context, write, signal));
  }

  /** The operations that complete the element. A sweep frees an id that must be kept. */
  removal(): MultiOperation[] {
    return [
      ...this.#deletions,
      ...unlink(this.context.parents, this.#link?.keep === 0 ? this.#link : undefined, this.path),
    ];
  }

  /** Settles as `write` does, which deletes the element and the claim. */
  async removing(write: Promise<unknown>): Promise<void> {
    this.#isRemoving = true;
    try {
      await write;
      this.#deletion = Promise.resolve();
      this.#lose(this.takenPath, 'deleted');
    } catch (error) {
      if (this.lost.aborted) this.abandon();
      throw error;
    } finally {
      this.#isRemoving = false;
    }
  }

  async repair({ code, path }: ZabError, signal: AbortSignal): Promise<boolean> {
    const { session, parents } = this.context;
    if (code !== 'NO_NODE') return false;
    if (path === this.generation) await this.#createGeneration(signal);
    else if (path === this.path || path === this.takenPath) this.#lose(path, 'deleted');
    else if (path === this.#record) this.#record = undefined;
    else if (unlink(parents, this.#link, this.path).some((operation) => operation.path === path)) {
      await synced(session, this.path, signal);
      this.#link = ownLink(await linkAt(this.context, this.path, signal), this.czxid);
    } else return false;
    return true;
  }

  /** Makes the element available again after `delay` ms, after the others of its priority, but first of its key. */
  async delay(delay: number, attempts: number, why?: Failure): Promise<void> {
    const { context, entry } = this;
    const parent = parentOfPostponed(context.parents, entry);
    try {
      await this.#move(async (signal) => {
        await learnTime(context, signal);
        const now = timeOf(context).bound('most');
        if (entry.keyPrefix === '' && why === undefined) {
          const prefix = childPath(parent, delayedPrefix(now, delay, entry.priority, attempts));
          return arrivals(context, [{ prefix, ...this.#departure }], signal);
        }
        const name = postponedName(entry.name, { now, delay, attempts }, why !== undefined);
        return arrival(context.parents, this.#departure, childPath(parent, name), why);
      });
    } catch (error) {
      // A record that is refused, as for its size or by an ACL, must not prevent the retry.
      if (why === undefined || !isRefusal(error) || this.lost.aborted) throw error;
      await this.delay(delay, attempts);
    }
  }

  /** Moves the element to the dead letters with a record of its failure. Resolves to its new name. */
  async deadLetter(
    failure: Failure,
    signal?: AbortSignal,
    name: string = deadLetterName(this.entry, this.token.toString(), this.#position),
  ): Promise<string> {
    try {
      await this.#move(() => this.#deadLetterAs(name, failure), signal);
    } catch (error) {
      // A dead letter that was imported from another ensemble can have the same zxid in its name.
      if (hasCode(error, 'NODE_EXISTS')) return this.deadLetter(failure, signal, `${name}0`);
      const lacksRoom = isTooLarge(error) || hasCode(error, 'QUOTA_EXCEEDED');
      if (lacksRoom && failure.stack !== undefined)
        return this.deadLetter({ ...failure, stack: undefined }, signal, name);
      // Without room for the record the element must still move, or it would stop every worker that takes it.
      if (!hasCode(error, 'QUOTA_EXCEEDED')) throw error;
      await this.#move(() => this.#deadLetterAs(name), signal);
    }
    sweepFailures(this.context).catch(() => {});
    return name;
  }

  /** The estimated size of a write on the element, apart from its data. */
  get #bytes(): number {
    return 3 * (OPERATION_BYTES + this.path.length + (this.callerId?.length ?? 0));
  }

  get #deletions(): MultiOperation[] {
    const paths = [this.path, this.takenPath];
    if (this.#record !== undefined) paths.push(this.#record);
    return paths.map((path) => ({ type: 'delete', path }));
  }

  get #departure(): MovingElement {
    return { from: this.path, data: this.data, id: this.#link };
  }

  #deadLetterAs(name: string, why?: Failure): MultiOperation[] {
    const { parents } = this.context;
    return arrival(parents, this.#departure, childPath(parents.deadLetters, name), why);
  }

  #move(creates: Creates, signal?: AbortSignal): Promise<void> {
    // Producers with a limit count the children of two parents in separate reads. This write makes them recount.
    const recount: MultiOperation = { type: 'setData', path: this.context.parents.entries, data: null };
    const plan: Creates = async (planning) => {
      const created = await creates(planning);
      // A view of a subqueue must never lack its head (subqueues.ts). Otherwise the deletions make room in a quota.
      const staysInEntries = split(created[0].path)[0] === this.context.parents.entries;
      return staysInEntries ? [...created, ...this.#deletions, recount] : [...this.#deletions, ...created, recount];
    };
    return this.removing(writeElement(this.context, { key: this.path, claim: this, plan }, signal));
  }

  /** Creates the znode of the generation if the element still exists. Otherwise the claim is lost. */
  async #createGeneration(signal?: AbortSignal): Promise<void> {
    const { session, parents } = this.context;
    await endGenerations(this.context, signal, this.generation);
    try {
      await retried(session, signal, async () => {
        const stat = await session.exists(this.path, { signal });
        if (!stat?.czxid.equals(this.czxid)) return this.#lose(this.path, 'deleted');
        const create: MultiOperation = { type: 'create', path: this.generation };
        await session.multi([{ type: 'check', path: this.path }, create], { signal });
      });
    } catch (error) {
      if (isMissing(error, this.generation)) await createQueueParent(this.context, parents.marks, signal);
      else if (!isMissing(error) && !hasCode(error, 'NODE_EXISTS')) throw error;
    }
  }

  #gone(path: string, error: unknown): void {
    const { session } = this.context;
    if (this.lost.aborted) return;
    // A session that is being closed sees the deletion of its claims before its own end.
    if (isUnusable(session)) this.#loss.abort(sessionEndedError(session));
    else if (error === undefined) this.#lose(path, 'deleted');
    else this.#loss.abort(error);
    // A claim without its element would block a later element of the same name.
    if (!this.#isRemoving) this.abandon();
  }

  #lose(path: string, how: 'deleted' | 'released'): void {
    this.wasDeleted ||= how === 'deleted' && !this.lost.aborted;
    this.#loss.abortWith(() => goneError(path, how));
  }
}
