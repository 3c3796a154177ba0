import type Long from 'long';
import type { MultiOperation } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { ZabError } from '../../base/model/errors.ts';
import { MultiError } from '../../client/session/results.ts';
import { LightSignal } from '../../io/async/abort.ts';
import type { ZnodeData } from '../../tree/znode-data.ts';
import { goneError } from '../locks/hold.ts';
import { cleanUpInBackground } from '../runtime/cleanup.ts';
import { hasCode, retried, sentOnce } from '../runtime/retry.ts';
import { timeOf } from '../runtime/time.ts';
import { isOver, isUnusable, onEnd, sessionEndedError } from '../runtime/waits.ts';
import { onZnode } from '../runtime/watches/watched-state.ts';
import { refused } from '../runtime/writer/exactly-once.ts';
import { childPath, split } from '../runtime/znodes/own-znode.ts';
import { type QueueContext, transactions } from './context.ts';
import { learnTime } from './delays.ts';
import { type Failure, failureRecord, sweepFailures } from './failures.ts';
import { createQueueParent, endGenerations, generationPath, notDone } from './generation.ts';
import { isLinkConflict, withLink } from './id-upkeep.ts';
import { type Link, link, unlink } from './ids.ts';
import {
  deadLetterName,
  delayedPrefix,
  type ElementName,
  entryPrefix,
  explained,
  failuresOf,
  isMissing,
} from './layout.ts';
import { arrival } from './moves.ts';
import { numbered, reserveNumbers } from './numbers.ts';
import { SharedWrites } from './shared-writes.ts';

/** The operations that recreate an element elsewhere. */
type Creates = (id: Link | undefined) => MultiOperation[] | Promise<MultiOperation[]>;

/** What was read right after an element was claimed. */
interface Claimed {
  readonly entry: ElementName;
  readonly element: ZnodeData;
  /** The czxid of the znode in `taken`. */
  readonly token: Long;
  /** Among the claims with that czxid. */
  readonly position: number;
  /** The czxid of `entries`. */
  readonly generation: Long;
  readonly link: Link | undefined;
}

/**
 * Deletes a znode in `taken` if it belongs to the session and, given `token`, has that czxid. Another session can reuse
 * the name as soon as it is gone, so each attempt checks first.
 */
export async function deleteClaim(session: Session, path: string, token?: Long): Promise<void> {
  try {
    await retried(session, undefined, async () => {
      const [, stat] = await Promise.all([session.sync(path), session.exists(path)]);
      if (stat?.ephemeralOwner.equals(session.id) && stat.czxid.equals(token ?? stat.czxid))
        await sentOnce(session, undefined, () => session.delete(path));
    });
  } catch (error) {
    if (!isMissing(error) && !isOver(session)) throw error;
  }
}

/** An element that this session has claimed with an ephemeral znode in `taken`. */
export class Claim {
  readonly context: QueueContext;
  readonly entry: ElementName;
  readonly token: Long;
  /** Of the element. */
  readonly czxid: Long;
  readonly data: Uint8Array | null;
  /** The attempts before this claim: those in the name, and one for each version of the znode. */
  readonly attempts: number;
  readonly path: string;
  readonly takenPath: string;
  /** The id that the element was put with. */
  readonly callerId: string | undefined;
  readonly #link: Link | undefined;
  readonly #position: number;
  readonly #generation: string;
  readonly #loss = new LightSignal();
  #isWriting = false;
  /** Settles when no shared transaction with its writes can be sent any more. The claim must outlast that. */
  #sharing: Promise<unknown> | undefined;
  /** The deletion of the znode in `taken`, once it has begun. */
  #deletion: Promise<void> | undefined;

  constructor(context: QueueContext, { entry, element, token, position, generation, link }: Claimed) {
    this.#position = position;
    this.context = context;
    this.entry = entry;
    this.token = token;
    this.data = element.data;
    this.attempts = entry.attempts + element.stat.version;
    this.path = childPath(context.parents.entries, entry.name);
    this.takenPath = childPath(context.parents.taken, entry.name);
    this.callerId = link?.id;
    this.#link = link;
    this.czxid = element.stat.czxid;
    this.#generation = generationPath(context.parents, generation);
    this.#watch(this.takenPath, token);
    this.#watch(this.path, this.czxid);
    const stop = onEnd(context.session, () => this.#loss.abort(sessionEndedError(context.session)));
    if (this.lost.aborted) stop();
    else this.lost.addEventListener('abort', stop, { once: true });
  }

  /** Aborted when the claim has ended: it was released, its session ended, or it or its element was deleted. */
  get lost(): AbortSignal {
    return this.#loss.signal;
  }

  /** {@link lost} for the application. */
  get nativeLost(): AbortSignal {
    return this.#loss.native;
  }

  /** Releases the claim, leaving the element in its position for other consumers. Idempotent. */
  giveBack(): Promise<void> {
    this.#lose(this.takenPath, 'released');
    const deletion = (): Promise<void> => deleteClaim(this.context.session, this.takenPath, this.token);
    this.#deletion ??= this.#sharing?.then(deletion) ?? deletion();
    return this.#deletion;
  }

  /** Releases the claim without waiting. */
  abandon(): void {
    cleanUpInBackground(this.context.session, this.giveBack());
  }

  /** Counts an attempt before it starts, so that it also counts if the process crashes. */
  countAttempt(signal: AbortSignal): Promise<void> {
    const count: MultiOperation = { type: 'setData', path: this.path, data: this.data };
    return this.#write([{ type: 'check', path: this.takenPath }, count], [], signal);
  }

  /** Removes the element from the queue, together with these operations. */
  remove(operations: readonly MultiOperation[], signal?: AbortSignal): Promise<void> {
    // A sweep frees an id that must be kept.
    return this.#withLink(signal, (id) =>
      this.#remove(id?.keep === 0 ? unlink(this.context.parents, id, this.path) : [], operations, signal),
    );
  }

  /** Makes the element available again after `delay` ms, after the others of its priority. */
  async delay(delay: number, attempts: number): Promise<void> {
    const { parents } = this.context;
    this.lost.throwIfAborted();
    await learnTime(this.context);
    const path = childPath(
      parents.delayed,
      delayedPrefix(timeOf(this.context).bound('most'), delay, this.entry.priority, attempts),
    );
    return this.#moveTo(path, (id) => arrival(this.context, { from: this.path, data: this.data, id }, path));
  }

  /** Moves the element to the dead letters. Resolves to its new name. */
  async setAside(signal?: AbortSignal): Promise<string> {
    const { parents } = this.context;
    const prefix = childPath(parents.deadLetters, entryPrefix(this.entry.priority));
    let path = prefix;
    const creates = async (id: Link | undefined): Promise<MultiOperation[]> => {
      // The name of a sequential create would be lost with its reply.
      path = numbered(prefix, await reserveNumbers(this.context, parents.deadLetters, 1, signal));
      return this.#creation(path, id);
    };
    await this.#moveTo(prefix, creates, signal);
    return split(path)[1];
  }

  /** Moves the element to the dead letters with a record of its failure. Resolves to its new name. */
  async deadLetter(failure: Failure): Promise<string> {
    const { parents } = this.context;
    const name = deadLetterName(this.entry.priority, this.token.toString(), this.#position);
    const path = childPath(parents.deadLetters, name);
    try {
      await this.#move((id) => [...this.#creation(path, id), failureRecord(parents, name, failure)]);
    } catch (error) {
      // Without room for the record the element must still move, or it would stop every worker that takes it.
      if (!hasCode(error, 'QUOTA_EXCEEDED')) throw error;
      await this.#move((id) => this.#creation(path, id));
    }
    sweepFailures(this.context).catch(() => {});
    return name;
  }

  #creation(path: string, id: Link | undefined): MultiOperation[] {
    const links = id === undefined ? [] : link(this.context.parents, id, path, this.path);
    return [{ type: 'create', path, data: this.data }, ...links];
  }

  /** A move to a numbered name that starts with `prefix`. */
  async #moveTo(prefix: string, creates: Creates, signal?: AbortSignal): Promise<void> {
    try {
      await this.#move(creates, signal);
    } catch (error) {
      throw explained(error, prefix);
    }
  }

  async #move(creates: Creates, signal?: AbortSignal): Promise<void> {
    const { parents } = this.context;
    // Producers with a limit count the children of two parents in separate reads. This write makes them recount.
    const recount: MultiOperation = { type: 'setData', path: parents.entries, data: null };
    for (;;) {
      try {
        return await this.#withLink(signal, async (id) => this.#remove([], [...(await creates(id)), recount], signal));
      } catch (error) {
        const [directory] = split((error instanceof ZabError && error.path) || '');
        const isTarget = [parents.delayed, parents.deadLetters, failuresOf(parents)].includes(directory);
        if (!isMissing(error) || !isTarget) throw error;
        await createQueueParent(this.context, directory, signal);
      }
    }
  }

  #withLink(signal: AbortSignal | undefined, write: (id: Link | undefined) => Promise<void>): Promise<void> {
    return withLink(this.context, { path: this.path, czxid: this.czxid, link: this.#link }, signal, write);
  }

  async #remove(
    ofLink: readonly MultiOperation[],
    others: readonly MultiOperation[],
    signal?: AbortSignal,
  ): Promise<void> {
    const own: MultiOperation[] = [
      { type: 'delete', path: this.path },
      { type: 'delete', path: this.takenPath },
    ];
    await this.#write([...own, ...ofLink], others, signal, () => {
      this.#deletion = Promise.resolve();
      this.#lose(this.takenPath, 'deleted');
    });
  }

  /** One transaction, in the generation of the element. `own` has the operations on the element and the claim. */
  async #write(
    own: readonly MultiOperation[],
    others: readonly MultiOperation[],
    signal?: AbortSignal,
    done?: () => void,
  ): Promise<void> {
    const alone = (): Promise<void> => this.#writeAlone(own, others, signal);
    const isValid = (): boolean => !this.lost.aborted;
    const shared = (settled: Promise<unknown>): void => void (this.#sharing = settled);
    this.#isWriting = true;
    try {
      if (others.length > 0) await alone();
      else
        await SharedWrites.write(this.context, this.#generation, { operations: own, signal, isValid, alone, shared });
      this.#sharing = undefined;
      done?.();
    } finally {
      this.#isWriting = false;
      if (this.lost.aborted) this.abandon();
    }
  }

  async #writeAlone(
    own: readonly MultiOperation[],
    others: readonly MultiOperation[],
    signal?: AbortSignal,
  ): Promise<void> {
    const guarded: MultiOperation[] = [{ type: 'check', path: this.#generation }, ...own];
    for (;;) {
      this.lost.throwIfAborted();
      try {
        return void (await transactions(this.context).multi([...guarded, ...others], signal));
      } catch (error) {
        if (!(error instanceof MultiError)) throw error;
        const part = error.results.findIndex((result) => result !== null);
        // The caller knows only its own operations.
        if (part >= guarded.length) throw refused(error.results.slice(guarded.length));
        if (error.code !== 'NO_NODE' || isLinkConflict(this.context, error)) throw error;
        if (part === 0) await this.#createGeneration(signal).catch(notDone);
        else this.#lose(guarded[part].path, 'deleted');
      }
    }
  }

  /** Creates the znode of the generation if the element still exists. Otherwise the claim is lost. */
  async #createGeneration(signal?: AbortSignal): Promise<void> {
    const { session, parents } = this.context;
    await endGenerations(this.context, signal, this.#generation);
    try {
      await retried(session, signal, async () => {
        const stat = await session.exists(this.path, { signal });
        if (!stat?.czxid.equals(this.czxid)) return this.#lose(this.path, 'deleted');
        const create: MultiOperation = { type: 'create', path: this.#generation };
        await session.multi([{ type: 'check', path: this.path }, create], { signal });
      });
    } catch (error) {
      if (isMissing(error, this.#generation)) await createQueueParent(this.context, parents.marks, signal);
      else if (!isMissing(error) && !hasCode(error, 'NODE_EXISTS')) throw error;
    }
  }

  #watch(path: string, czxid: Long): void {
    const { session } = this.context;
    const ended = (error?: unknown): void => {
      if (this.lost.aborted) return;
      // A session that is being closed sees the deletion of its claims before its own end.
      if (isUnusable(session)) this.#loss.abort(sessionEndedError(session));
      else if (error === undefined) this.#lose(path, 'deleted');
      else this.#loss.abort(error);
      // A claim without its element would block a later element of the same name.
      if (!this.#isWriting) this.abandon();
    };
    const changed = (znode: ZnodeData | null): void => {
      if (!znode?.stat.czxid.equals(czxid)) void Promise.resolve().then(() => ended());
    };
    this.#loss.listen(onZnode(session, path, changed, ended));
  }

  #lose(path: string, how: 'deleted' | 'released'): void {
    this.#loss.abortWith(() => goneError(path, how));
  }
}
