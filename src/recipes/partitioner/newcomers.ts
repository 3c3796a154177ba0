import { zxidEquals } from '../../base/model/zxid.ts';
import type { Clock } from '../../seams/clock.ts';
import type { Member } from '../groups/group.ts';
import type { Plan } from './divide.ts';

/** A member that joins within this many ms after another has left is taken for part of a rolling restart. */
const RESTART = 60_000;
/** How long it then waits for the next one to leave, in ms. The fleet example's manifest needs up to 13 s. */
const WAIT = 15_000;

/**
 * In a rolling restart a newcomer gets no share at first, so that it can take over all items of the next member that
 * leaves. They would otherwise move twice. Every process keeps this record, because the planner is restarted too.
 */
export class Newcomers {
  readonly #own: string;
  readonly #clock: Clock;
  /** When each wait ends, in the order of joining. */
  readonly #waits = new Map<string, number>();
  #leftAt = Number.NEGATIVE_INFINITY;

  constructor(own: string, clock: Clock) {
    this.#own = own;
    this.#clock = clock;
  }

  readonly changed = (members: readonly Member[], before: readonly Member[]): void => {
    const now = this.#clock.now();
    const [present, earlier] = [members, before].map((list) => new Map(list.map(({ id, znode }) => [id, znode.stat])));
    const [own, ownBefore] = [present.get(this.#own), earlier.get(this.#own)];
    // After an outage that has ended all sessions, the first member to return must not get all items.
    if (!own || !ownBefore || !zxidEquals(own.czxid, ownBefore.czxid)) this.#leftAt = Number.NEGATIVE_INFINITY;
    else if (before.some(({ id }) => !present.has(id))) this.#leftAt = now;
    for (const id of this.#waits.keys()) if (!present.has(id)) this.#waits.delete(id);
    for (const { id } of members) if (!earlier.has(id) && now < this.#leftAt + RESTART) this.#waits.set(id, now + WAIT);
  };

  /** The members that get items now, and the ms until that changes. One newcomer replaces each owner that has left. */
  admit(present: readonly Member[], plan: Plan): { readonly admitted: string[]; readonly after: number } {
    const [now, members, owners] = [this.#clock.now(), present.map(({ id }) => id), new Set(Object.values(plan))];
    const vacancies = owners.size === 0 ? members.length : owners.difference(new Set(members)).size;
    const waiting = new Map([...this.#waits].filter(([id, end]) => end > now && !owners.has(id)).slice(vacancies));
    return { admitted: members.filter((id) => !waiting.has(id)), after: Math.min(...waiting.values()) - now };
  }
}
