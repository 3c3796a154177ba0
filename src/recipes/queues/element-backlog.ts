import type { Session } from '../../api/session.ts';
import { onState } from '../../client/kept/session-state.ts';
import { NamedHeap } from '../../io/async/named-heap.ts';
import { firstOf } from '../../io/async/waits.ts';
import type { TimerHandle } from '../../seams/clock.ts';
import { untilAlarm } from '../runtime/alarms.ts';
import { runtimeOf } from '../runtime/runtime.ts';
import { failWhenStopped } from '../runtime/stopped.ts';
import { ChildCache } from './child-cache.ts';
import type { QueueContext } from './context.ts';
import { Delays } from './delays.ts';
import { byPosition, type ElementName, entryOf, hasKey } from './layout.ts';
import type { Rejections } from './rejections.ts';
import { type Candidate, Subqueues } from './subqueues.ts';
import { ViewMemory } from './view-memory.ts';

/** An unused backlog drops its watches after between one and two times this long, in ms. */
const IDLE = 5 * 60_000;

/** One session's view of the available elements. While it has watches, all Queue objects of the session share it. */
export class ElementBacklog {
  readonly #context: QueueContext;
  readonly #free = new NamedHeap<Candidate>((a, b) => byPosition(a, b) || (a.promotion ?? 0) - (b.promotion ?? 0));
  /** The available elements that the last caller skipped. They are not in `#free`, so that no search passes them again. */
  readonly #skipped = new Set<string>();
  #isSkipped: ((name: string) => boolean) | undefined;
  readonly #entries: ChildCache;
  readonly #taken: ChildCache;
  readonly #delays: Delays;
  readonly #subqueues: Subqueues;
  readonly #listings: readonly ChildCache[];
  /** Settles when the last call of `first` does. */
  #last: Promise<unknown> = Promise.resolve();
  #idleTimer: TimerHandle | null = null;
  #wasUsed = false;
  /** The number of calls of `wait` in progress. */
  #waits = 0;
  #stopListening: (() => void) | undefined;

  private constructor(context: QueueContext) {
    const update = (name: string): void => this.#update(name);
    const memory = new ViewMemory(this, context.session);
    this.#context = context;
    this.#entries = new ChildCache(
      context,
      context.parents.entries,
      {
        added: (name) => this.#added(name),
        removed: (name) => this.#removed(name),
      },
      memory,
    );
    this.#taken = new ChildCache(context, context.parents.taken, { added: update, removed: update });
    this.#subqueues = new Subqueues(context, this.#entries, update);
    this.#delays = new Delays(context, memory, (entry) => this.#subqueues.promote(entry));
    // Read claims before elements, so that an element completed in between is in neither list.
    this.#listings = [this.#taken, this.#entries, this.#delays.listing];
  }

  /** The backlog that the session is watching, or else `previous` if it is of this session, or a new one. */
  static of(context: QueueContext, previous: ElementBacklog | undefined): ElementBacklog {
    const shared = runtimeOf(context.session).all(ElementBacklog).get(context.parents.entries);
    return (
      shared ??
      (previous !== undefined && previous.#context.session === context.session ? previous : new ElementBacklog(context))
    );
  }

  /** Waits until `changed` resolves, or time alone can change the result of `first`. The watches stay meanwhile. */
  async wait(
    changed: (signal: AbortSignal) => Promise<void>,
    rejections: Rejections,
    signal: AbortSignal,
  ): Promise<void> {
    const context = this.#context;
    const { pause } = rejections;
    const timed: (typeof changed)[] = [];
    if (!this.#delays.isEmpty) timed.push((own) => this.#delays.untilDue(own));
    if (Number.isFinite(pause)) timed.push((own) => untilAlarm(context, { after: pause }, own));
    this.#waits++;
    try {
      if (timed.length === 0) await changed(signal);
      else await firstOf(signal, changed, ...timed, (own) => failWhenStopped(context.session, own));
    } finally {
      this.#waits--;
      this.#wasUsed = true;
      if (this.#stopListening !== undefined && this.#idleTimer === null) this.#checkIdle();
    }
  }

  /** The number of claims of all consumers, as of the last refresh or later. */
  get claimCount(): number {
    return this.#taken.size;
  }

  /**
   * The first `count` unclaimed elements that the caller does not skip, including delayed ones that are due. If the
   * caller `wantsSuccessors` of elements with ordering keys, the view stays current from then on.
   */
  first(count: number, rejections: Rejections, signal: AbortSignal, wantsSuccessors = false): Promise<ElementName[]> {
    const finding = this.#last.then(async () => {
      for (;;) {
        await this.#refresh(signal);
        if (await this.#delays.release(signal)) await this.#refresh(signal);
        if (!this.#subqueues.isSettled) await this.#subqueues.settle(signal);
        const state = { entries: this.#entries, taken: this.#taken.names, latest: this.#subqueues.latest };
        const found = this.#firstExcept(count, rejections.skipped(state));
        if (wantsSuccessors && found.some(({ keyPrefix }) => keyPrefix !== '') && this.#follow()) continue;
        if (found.length > 0 || this.#subqueues.isSettled) return found;
      }
    });
    this.#last = finding.catch(() => {});
    return finding;
  }

  /** Returns whether that needs a refresh. */
  #follow(): boolean {
    return this.#listings.map((listing) => listing.follow()).includes(true);
  }

  /**
   * The element that follows a claimed `head` in its subqueue. Undefined if there is none, if only a request could tell,
   * or if at least `slots` other elements are available.
   */
  successorOf(session: Session, head: ElementName, slots: number): ElementName | undefined {
    if (session !== this.#context.session || !this.#listings.every((listing) => listing.useEvents())) return undefined;
    this.#wasUsed = true;
    const left = slots - Number(this.#delays.hasDue);
    return this.#subqueues.successorOf(head, (unknown) => this.#free.size + unknown < left);
  }

  #added(name: string): void {
    const entry = entryOf(name);
    if (entry === undefined) return;
    this.#subqueues.add(entry);
    if (entry.keyPrefix === '') this.#update(name, entry);
    else if (entry.due > 0) this.#delays.add(entry);
  }

  #removed(name: string): void {
    const entry = hasKey(name) ? entryOf(name) : undefined;
    if (entry !== undefined) {
      this.#subqueues.remove(entry);
      this.#delays.remove(name);
    }
    this.#update(name);
  }

  #update(name: string, parsed?: ElementName): void {
    const isFree = this.#entries.has(name) && !this.#taken.has(name);
    const entry = !isFree ? undefined : hasKey(name) ? this.#subqueues.head(name) : (parsed ?? entryOf(name));
    this.#skipped.delete(name);
    if (entry === undefined) this.#free.remove(name);
    else this.#free.add(entry);
  }

  #firstExcept(count: number, isSkipped: (name: string) => boolean): ElementName[] {
    if (isSkipped !== this.#isSkipped) for (const name of this.#skipped) if (!isSkipped(name)) this.#update(name);
    this.#isSkipped = isSkipped;
    const found = this.#free.first(count, ({ name }) => !isSkipped(name));
    if (found.length === count) return found;
    // Either these are all, or the next one is skipped.
    found.length = 0;
    for (let entry = this.#free.top; entry !== undefined && found.length < count; entry = this.#free.top) {
      this.#free.remove(entry.name);
      if (isSkipped(entry.name)) this.#skipped.add(entry.name);
      else found.push(entry);
    }
    for (const entry of found) this.#free.add(entry);
    return found;
  }

  async #refresh(signal: AbortSignal): Promise<void> {
    const results = await Promise.allSettled(this.#listings.map((listing) => listing.refresh(signal)));
    if (this.#context.session.state === 'connected' && this.#listings.some(({ isWatched }) => isWatched)) this.#keep();
    else this.#drop();
    for (const result of results) if (result.status === 'rejected') throw result.reason;
  }

  #keep(): void {
    const { session, parents } = this.#context;
    this.#wasUsed = true;
    if (this.#stopListening !== undefined) return;
    runtimeOf(session).all(ElementBacklog).set(parents.entries, this);
    // Events are lost with a connection, and the timer must not outlast a session or its node.
    this.#stopListening = onState(session, () => this.#drop());
    this.#checkIdle();
  }

  #checkIdle(): void {
    this.#idleTimer = null;
    if (this.#waits > 0) return;
    if (!this.#wasUsed) return this.#drop();
    this.#wasUsed = false;
    this.#idleTimer = this.#context.clock.setTimer(IDLE, () => this.#checkIdle());
  }

  #drop(): void {
    const { session, parents, clock } = this.#context;
    for (const listing of this.#listings) listing.unwatch();
    if (this.#idleTimer !== null) clock.clearTimer(this.#idleTimer);
    this.#idleTimer = null;
    this.#stopListening?.();
    this.#stopListening = undefined;
    const shared = runtimeOf(session).all(ElementBacklog);
    if (shared.get(parents.entries) === this) shared.delete(parents.entries);
  }
}
