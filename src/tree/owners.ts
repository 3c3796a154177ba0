import type Long from 'long';
import { LongMap } from '../base/util/long-map.ts';
import { longAt, OWNER, OwnerKind, ownerKind } from './store/row.ts';
import { SlotSet } from './store/slot-set.ts';
import type { ZnodeTable } from './store/znode-table.ts';

/**
 * Not part of the public API. Tracks which znodes (by slot) belong to a session, are containers or have a TTL.
 * @internal
 */
export class Owners {
  readonly #ephemerals = new LongMap<Set<number>>();
  readonly #containers = new SlotSet();
  readonly #ttls = new SlotSet();

  /** A copy, for checks. */
  get containers(): Set<number> {
    return new Set(this.#containers);
  }

  /** A copy, for checks. */
  get ttls(): Set<number> {
    return new Set(this.#ttls);
  }

  of(session: Long): ReadonlySet<number> | undefined {
    return this.#ephemerals.get(session);
  }

  /** The ephemerals of each session that has any. */
  sets(): IterableIterator<ReadonlySet<number>> {
    return this.#ephemerals.values();
  }

  /** The containers and the znodes with a TTL. Iteration continues while they change. */
  *disposable(): Generator<number, void> {
    yield* this.#containers;
    yield* this.#ttls;
  }

  add(table: ZnodeTable, slot: number): void {
    const words = table.words(slot);
    switch (ownerKind(words[OWNER], words[OWNER + 1])) {
      case OwnerKind.session: {
        const session = longAt(words, OWNER);
        const owned = this.#ephemerals.get(session);
        if (owned !== undefined) owned.add(slot);
        else this.#ephemerals.set(session, new Set([slot]));
        break;
      }
      case OwnerKind.container:
        this.#containers.add(slot);
        break;
      case OwnerKind.ttl:
        this.#ttls.add(slot);
        break;
    }
  }

  remove(table: ZnodeTable, slot: number): void {
    const words = table.words(slot);
    switch (ownerKind(words[OWNER], words[OWNER + 1])) {
      case OwnerKind.session: {
        const session = longAt(words, OWNER);
        const owned = this.#ephemerals.get(session);
        if (owned?.delete(slot) && owned.size === 0) this.#ephemerals.delete(session);
        break;
      }
      case OwnerKind.container:
        this.#containers.delete(slot);
        break;
      case OwnerKind.ttl:
        this.#ttls.delete(slot);
        break;
    }
  }
}
