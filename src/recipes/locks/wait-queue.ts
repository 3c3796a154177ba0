import type { KeptSession } from '../../api/kept-session.ts';
import type { DataInput } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { checkOptions, type Usage } from '../../client/session/call-options.ts';
import { copyOfData } from '../../client/session/copies.ts';
import type { Clock } from '../../seams/clock.ts';
import { refusal } from '../runtime/errors.ts';
import { recipePath } from '../runtime/options.ts';
import { namesIn } from '../runtime/znodes/reads.ts';
import { type Contender, contenderOf, inQueueOrder, kindOf, readAll } from './contenders.ts';
import type { EntryKind } from './entries.ts';
import { LAYOUTS, type Layout, type QueueLayout } from './layouts.ts';
import { checkOutsideMaps } from './outside-maps.ts';
import { signedId } from './signature.ts';
import { type Report, Ticket } from './ticket.ts';

/*
 * The wait queue of a lock is a znode with one ephemeral sequential child, an *entry*, for each contender. This file
 * names the entries and lists the contenders. A `Ticket` (ticket.ts) is a call's own entry, and does the waiting.
 *
 * The *kind* of an entry, such as reader or writer, determines the *suffix* in its name and the suffixes that it waits
 * for. The *family* is all suffixes that may occur in one queue. The *layout* is the naming scheme, which lets the
 * clients of Curator or kazoo contend for the same lock.
 *
 * A ticket is *granted* when no entry that it waits for precedes it. New entries join at the end, so none can take a
 * grant away. Each name also has an id that is unique to the call, by which the call finds its entry after a lost
 * reply. Without the id it would create a second entry, and wait behind its first for as long as the session lives.
 */

/** Options of locks and semaphores. */
export interface LockOptions {
  /** Identifies this client in `contenders()` and in the timeout errors of other clients. @default '' */
  readonly label?: DataInput | undefined;
  /** @default 'curator' */
  readonly layout?: Layout | undefined;
  /** @default the session's clock */
  readonly clock?: Clock | undefined;
}

const CONSTRUCTOR: Omit<Usage, 'call'> = {
  takes: ['label', 'layout', 'clock'],
  advice: { timeout: 'pass it to each call' },
};

/** Validates the options of a constructor. */
export function lockOptions<Options extends Omit<LockOptions, 'layout'>>(recipe: string, options: Options): Options {
  return checkOptions({ call: recipe, ...CONSTRUCTOR }, options);
}

/** The naming scheme of a layout. Throws BAD_ARGUMENTS for an unknown layout. */
export function layoutOf(layout: Layout = 'curator'): QueueLayout {
  if (Object.hasOwn(LAYOUTS, layout)) return LAYOUTS[layout];
  const known = Object.keys(LAYOUTS).join(' or ');
  throw refusal('BAD_ARGUMENTS', `the layout must be ${known}, not ${String(layout)}`);
}

export class WaitQueue {
  readonly path: string;
  readonly #source: Session | KeptSession;
  readonly #label: DataInput;
  readonly #clock: Clock;
  readonly #layout: QueueLayout;
  readonly #kind: EntryKind;
  readonly #kinds: readonly EntryKind[];
  readonly #family: readonly string[];

  /** `kinds` lists all kinds of entry allowed in the queue, including `kind`. */
  constructor(
    source: Session | KeptSession,
    path: string,
    { label, layout, clock }: LockOptions & { readonly clock: Clock },
    kind: EntryKind,
    kinds: readonly EntryKind[] = [kind],
  ) {
    this.#source = source;
    this.path = recipePath(path);
    // Curator fails to list contenders if the data of one is null.
    this.#label = copyOfData(label ?? '');
    this.#clock = clock;
    this.#layout = layoutOf(layout);
    this.#kind = kind;
    this.#kinds = kinds;
    this.#family = kinds.map(({ suffix }) => suffix);
  }

  /**
   * Joins the end of the queue and waits to be granted. A non-blocking call resolves to undefined instead of waiting.
   * Rejects with a `DeletedError` if its znode is deleted.
   */
  async take(session: Session, signal: AbortSignal, isBlocking: boolean, report?: Report): Promise<Ticket | undefined> {
    const { before, after, hasContainers } = this.#layout;
    const prefix = `${before}${signedId(session, this.#clock.wall())}${after}${this.#kind.suffix}`;
    const ticket = await Ticket.take(session, this.path, prefix, this.#label, signal, hasContainers, () =>
      checkOutsideMaps(this.#source, session, this.path, signal),
    );
    return (await ticket.awaitGrant(this.#kind, this.#family, signal, isBlocking, report)) ? ticket : undefined;
  }

  async contenders(session: Session, signal: AbortSignal): Promise<Contender[]> {
    const names = (await namesIn(session, this.path, signal)).filter((name) => kindOf(name, this.#kinds));
    const children = await readAll(session, this.path, names, signal);
    return inQueueOrder(children, this.#kinds).map(({ znode, holds }) => contenderOf(znode, holds));
  }
}
