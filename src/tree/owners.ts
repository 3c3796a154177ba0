import type Long from 'long';
import { LongMap } from '../base/util/long-map.ts';
import { SteadySet } from '../base/util/steady-map.ts';
import { longAt, OWNER, OwnerKind, ownerKind } from './store/row.ts';
import { SlotSet, type Slots } from './store/slot-set.ts';
import type { ZnodeTable } from './store/znode-table.ts';

/**
 * Tracks which znodes (by slot) belong to a session, are containers or have a TTL.
 * @internal
 */
export class Owners {
  readonly #ephemerals = new LongMap<SteadySet<number>>();
  readonly #containers = new SlotSet();
  readonly #ttls = new SlotSet();

  get containers(): Slots {
    return this.#containers;
  }

  get ttls(): Slots {
    return this.#ttls;
  }

  of(session: Long): Slots | undefined {
    return this.#ephemerals.get(session);
  }

  /** The ephemerals of each session that has any. */
  sets(): IterableIterator<Slots> {
    return this.#ephemerals.values();
  }

  /** The containers and the znodes with a TTL. Iteration continues while they change. */
  *disposable(): Generator<number, void> {
    yield* this.containers;
    yield* this.ttls;
  }

  add(table: ZnodeTable, slot: number): void {
    const words = table.words(slot);
    const kind = ownerKind(words[OWNER], words[OWNER + 1]);
    if (kind !== OwnerKind.session) return this.#disposableOf(kind)?.add(slot);
    const session = longAt(words, OWNER);
    if (!this.#ephemerals.has(session)) this.#ephemerals.set(session, new SteadySet());
    this.#ephemerals.get(session)!.add(slot);
  }

  remove(table: ZnodeTable, slot: number): void {
    const words = table.words(slot);
    const kind = ownerKind(words[OWNER], words[OWNER + 1]);
    if (kind !== OwnerKind.session) return this.#disposableOf(kind)?.delete(slot);
    const session = longAt(words, OWNER);
    const owned = this.#ephemerals.get(session);
    if (owned?.delete(slot) && owned.size === 0) this.#ephemerals.delete(session);
  }

  #disposableOf(kind: number): SlotSet | undefined {
    return kind === OwnerKind.container ? this.#containers : kind === OwnerKind.ttl ? this.#ttls : undefined;
  }
}
