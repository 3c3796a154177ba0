import type Long from 'long';
import type { Session } from '../../api/session.ts';
import { ZabError } from '../../model/errors.ts';
import type { Clock } from '../../seams/clock.ts';
import { systemClock } from '../../seams/system-clock.ts';
import { badArgument, show } from '../../session/arguments.ts';
import { inSession } from '../in-session.ts';
import type { KeptSession } from '../kept-session.ts';
import { checkedOptions } from '../options.ts';
import { type Subject, steadily, until, type WaitOptions, within } from '../waits.ts';
import { type Codec, decimal } from './codecs.ts';
import { unlessUnknown } from './unknown-outcome.ts';
import { MISSING, type Reading, ValueZnode } from './value-znode.ts';

export interface IdAllocatorOptions {
  /** How many ids one request reserves. Those that are left are lost with the process. @default 1000 */
  readonly block?: number;
  /** How the last reserved id is stored. @default decimal */
  readonly codec?: Codec<number>;
  /** @default the clock of the host */
  readonly clock?: Clock;
}

/** Ids that are reserved and not given out yet. */
interface Block {
  next: number;
  readonly last: number;
}

/**
 * Gives out ids from 1 on that never repeat, also after crashes. It reserves a block of them with one
 * request, and the next block before the first one is used up.
 */
export class IdAllocator {
  readonly #source: Session | KeptSession;
  readonly #znode: ValueZnode<number>;
  readonly #size: number;
  readonly #subject: Subject;
  #block: Block = { next: 1, last: 0 };
  #spare: Block | undefined;
  #reserving: Promise<void> | undefined;
  /** The highest id that is known to be reserved, and the creation of the znode that said so. */
  #highest = Number.NEGATIVE_INFINITY;
  #czxid: Long | undefined;
  /** A loss of the znode that no caller has been told of. */
  #loss: ZabError | undefined;

  constructor(source: Session | KeptSession, path: string, options: IdAllocatorOptions = {}) {
    if (typeof source?.on !== 'function') throw badArgument('the first argument must be a session');
    const { block = 1000, codec = decimal, clock = systemClock() } = checkedOptions(options, path);
    if (!Number.isSafeInteger(block) || block < 1)
      throw badArgument(`option block must be a whole number from 1, not ${show(block)}`, path);
    this.#source = source;
    this.#znode = new ValueZnode(path, codec, 0, clock);
    this.#size = block;
    this.#subject = { clock, source, path };
  }

  /**
   * An id that no other call gets. Those of one process grow. Rejects with DATA_INCONSISTENCY when the
   * znode was deleted or set back, because ids may repeat then.
   */
  next(options?: WaitOptions): Promise<number> {
    return within(this.#subject, options, async ({ signal }) => {
      for (;;) {
        const id = this.#take();
        if (id !== undefined) return id;
        const loss = this.#loss;
        this.#loss = undefined;
        if (loss !== undefined) throw loss;
        await until(signal, this.#reserve());
      }
    });
  }

  #take(): number | undefined {
    if (this.#block.next > this.#block.last && this.#spare !== undefined) {
      this.#block = this.#spare;
      this.#spare = undefined;
    }
    const { next, last } = this.#block;
    if (next > last) return undefined;
    this.#block.next++;
    // An error is told to the call that finds no id left.
    if (last - next < this.#size / 2 && this.#spare === undefined && this.#loss === undefined)
      this.#reserve().catch(() => {});
    return next;
  }

  #reserve(): Promise<void> {
    this.#reserving ??= inSession(this.#source, undefined, (session) => this.#add(session), true).finally(() => {
      this.#reserving = undefined;
    });
    return this.#reserving;
  }

  async #add(session: Session): Promise<void> {
    const znode = this.#znode;
    for (;;) {
      const found = await znode.inspect(session);
      this.#loss = this.#lossIn(found);
      if (this.#loss !== undefined) {
        this.#czxid = undefined;
        return;
      }
      if (found.version === MISSING) {
        await znode.create(session);
        continue;
      }
      this.#czxid = found.czxid;
      this.#highest = found.value;
      const last = found.value + this.#size;
      // The ids of a lost answer may be reserved, so others are taken.
      if (await znode.write(session, znode.encode(last), found).catch(unlessUnknown)) {
        this.#highest = last;
        this.#spare = { next: found.value + 1, last };
        return;
      }
      await steadily(session, undefined, () => session.sync(znode.path));
    }
  }

  /** It cannot restore the znode itself: other processes may have reserved ids that it has not seen. */
  #lossIn({ value, czxid }: Reading<number>): ZabError | undefined {
    const isBehind = value < this.#highest;
    if (!isBehind && (this.#czxid?.equals(czxid) ?? true)) return undefined;
    const { path } = this.#znode;
    const what = `the znode was ${isBehind ? 'deleted or set back' : 'deleted and created again'}, so ids may repeat`;
    const advice = `It is at ${value}, and ids up to at least ${this.#highest} were reserved. Set it above every id in use`;
    return new ZabError('DATA_INCONSISTENCY', `DATA_INCONSISTENCY ${path}: ${what}. ${advice}`, 'not-done', path);
  }
}
