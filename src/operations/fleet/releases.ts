import type { Guidance } from '../../server/node/guidance.ts';
import { type FleetView, isHandoverPending, survivesWithout, voterIds } from './policy.ts';
import type { Survey } from './survey.ts';

/** Decides, during one term of a leader, when an instance that is shutting down can exit. */
export class Releases {
  /** The instances that are shutting down, with the time at which the leader learned of it. */
  readonly #since = new Map<number, number>();
  /** The instances that were ever released as voters. They count as gone, because they can exit at any moment. */
  readonly #voters = new Set<number>();

  get leaving(): number[] {
    return [...this.#since.keys()];
  }

  /** Returns the released instances. `nextVoters` are those of the change in flight, if that alters them. */
  update(view: FleetView, survey: Survey, { instances }: Guidance, nextVoters: readonly number[]): number[] {
    // What an instance says on its link is more recent than its status.
    const unlinked = instances.filter(({ id }) => !view.instances.some((instance) => instance.id === id));
    const leaving = [...view.instances, ...unlinked].filter(({ isLeaving }) => isLeaving).map(({ id }) => id);
    for (const id of this.#since.keys()) if (!leaving.includes(id)) this.#forget(id);
    if (leaving.length === 0) return [];
    for (const id of leaving) if (!this.#since.has(id)) this.#since.set(id, survey.now);
    const voters = voterIds(view.members);
    const released = leaving.filter((id) => !nextVoters.includes(id) && !voters.includes(id));
    // A voter must not stop while it might be about to lose its vote.
    if (nextVoters.length > 0 || isHandoverPending(view)) return released;
    // The leader is last, because its exit costs an election.
    for (const id of [...voters.filter((voter) => voter !== view.leaderId), view.leaderId]) {
      if (!leaving.includes(id) || !this.#isDispensable(id, view, survey)) continue;
      this.#voters.add(id);
      released.push(id);
    }
    return released;
  }

  /** A dead machine looks healthy for some seconds, so only voters count that have answered since the announcement. */
  #isDispensable(id: number, view: FleetView, { progress }: Survey): boolean {
    const unheard = progress.filter(({ heardAt }) => heardAt < this.#since.get(id)!).map((one) => one.id);
    return survivesWithout(view, [id, ...this.#voters, ...unheard]);
  }

  #forget(id: number): void {
    this.#since.delete(id);
    this.#voters.delete(id);
  }
}
