import type { DataInput } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { ZabError } from '../../model/errors.ts';
import type { Clock } from '../../seams/clock.ts';
import { systemClock } from '../../seams/system-clock.ts';
import { checkedPath } from '../../session/arguments.ts';
import { copyOfData } from '../../session/copies.ts';
import { uniqueId } from '../own-znode.ts';
import { type Contender, contendersIn } from './contenders.ts';
import type { EntryKind } from './entries.ts';
import { LAYOUTS, type Layout, type LineLayout } from './layouts.ts';
import { Place, type Report } from './line.ts';

export interface LockOptions {
  /** What others see of a client that waits or holds. @default '' */
  readonly label?: DataInput;
  /** @default 'curator' */
  readonly layout?: Layout;
  /** @default the clock of the host */
  readonly clock?: Clock;
}

/** How the znodes are named that a layout stands for. Throws BAD_ARGUMENTS for an unknown one. */
export function layoutOf(layout: Layout = 'curator'): LineLayout {
  if (Object.hasOwn(LAYOUTS, layout)) return LAYOUTS[layout];
  const known = Object.keys(LAYOUTS).join(' or ');
  throw new ZabError('BAD_ARGUMENTS', `BAD_ARGUMENTS: the layout must be ${known}, not ${String(layout)}`);
}

/** The line in front of a lock: how this client takes a place in it, and who else is there. */
export class LockLine {
  readonly path: string;
  readonly #label: DataInput;
  readonly #clock: Clock;
  readonly #layout: LineLayout;
  readonly #kind: EntryKind;
  readonly #kinds: readonly EntryKind[];
  readonly #family: readonly string[];

  /** `kinds` are all that may stand in the line, `kind` among them. */
  constructor(
    path: string,
    { label, layout, clock }: LockOptions,
    kind: EntryKind,
    kinds: readonly EntryKind[] = [kind],
  ) {
    this.path = checkedPath(path);
    // Curator fails to list contenders when one of them has null for its data.
    this.#label = copyOfData(label ?? '');
    this.#clock = clock ?? systemClock();
    this.#layout = layoutOf(layout);
    this.#kind = kind;
    this.#kinds = kinds;
    this.#family = kinds.map(({ mark }) => mark);
  }

  /**
   * Goes to the end of the line and waits for its turn. Undefined if it is not `patient` and must wait.
   * Rejects with a `DeletedError` when somebody deletes its znode.
   */
  async take(session: Session, signal: AbortSignal, isPatient: boolean, report?: Report): Promise<Place | undefined> {
    const { before, after, hasContainers } = this.#layout;
    const prefix = `${before}${uniqueId(session, this.#clock.wall())}${after}${this.#kind.mark}`;
    const place = await Place.take(session, this.path, prefix, this.#label, signal, hasContainers);
    return (await place.turn(this.#kind, this.#family, signal, isPatient, report)) ? place : undefined;
  }

  contenders(session: Session, signal: AbortSignal): Promise<Contender[]> {
    return contendersIn(session, this.path, this.#kinds, signal);
  }
}
