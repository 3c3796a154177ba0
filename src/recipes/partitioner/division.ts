import type { KeptSession } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import { PARTITIONER } from '../../base/model/recipe-names.ts';
import { octetsFromText } from '../../base/util/bytes.ts';
import { detached } from '../../base/util/detached.ts';
import { awaitCleanupBriefly } from '../../client/kept/cleanup.ts';
import { abortable, until } from '../../io/async/waits.ts';
import type { Clock } from '../../seams/clock.ts';
import { Group } from '../groups/group.ts';
import { Election } from '../locks/election.ts';
import { unlessUnknown } from '../runtime/retry.ts';
import { childPath } from '../runtime/znodes/own-znode.ts';
import type { LiveValue } from '../values/live-value.ts';
import { recordCodec } from '../values/records.ts';
import { SharedValue } from '../values/shared-value.ts';
import { divide, type Plan } from './divide.ts';
import { ItemWorks, type Work } from './item-works.ts';
import { Newcomers } from './newcomers.ts';

/** A participating process. */
export interface Participant {
  /** The label of its locks. */
  readonly id: string;
  /** The name of its member znode, which the plan uses. No other participant has it. */
  readonly name: string;
  readonly work: Work;
  /** Receives the errors that must end the run. */
  readonly fail: (error: unknown) => void;
}

/** The bytes per lock in a closeSession, excluding its parent's path: the znode's name and a length. */
const ENTRY_BYTES = 64;
/** How long the planner waits to observe a plan that it wrote, in ms. It might have been deleted immediately. */
const RETRY = 1000;

/** The parent of the locks of the division at `path`. */
export const itemsPath = (path: string): string => childPath(path, 'items');

/** The name of an item's znode. */
export const nameOf = (item: string): string => encodeURIComponent(item).replaceAll('.', '%2E');

/** The bytes that the locks of these items add to the transaction that closes their session. */
export function lockBytes(path: string, items: readonly string[]): number {
  const each = octetsFromText(childPath(path, 'items/')).length + ENTRY_BYTES;
  return items.reduce((sum, item) => sum + each + nameOf(item).length, 0);
}

/**
 * Items with one lock each. An elected planner writes the assignment of items to members, and each member takes the
 * locks of its items.
 */
export class ItemDivision {
  readonly plannerPath: string;
  readonly itemsPath: string;
  readonly #source: Session | KeptSession;
  readonly #membersPath: string;
  readonly #items: readonly string[];
  readonly #clock: Clock;
  readonly #plan: SharedValue<Plan>;

  constructor(source: Session | KeptSession, path: string, items: readonly string[], clock: Clock) {
    this.plannerPath = childPath(path, PARTITIONER.election);
    this.itemsPath = itemsPath(path);
    this.#source = source;
    this.#membersPath = childPath(path, 'members');
    this.#items = items;
    this.#clock = clock;
    this.#plan = new SharedValue<Plan>(source, childPath(path, PARTITIONER.plan), {
      codec: recordCodec(),
      initial: {},
      clock,
    });
  }

  /** Runs until it fails, with ABORTED after `signal`. All work has finished by then. */
  async participate({ id, name, work, fail }: Participant, signal: AbortSignal): Promise<void> {
    const [source, clock] = [this.#source, this.#clock];
    const election = (path: string): Election => new Election(source, path, { label: id, clock });
    const works = new ItemWorks(
      work,
      (item, task, ending) => election(childPath(this.itemsPath, nameOf(item))).lead(task, { signal: ending }),
      fail,
    );
    await using group = new Group(source, this.#membersPath, { clock });
    const newcomers = new Newcomers(name, clock);
    group.on('change', newcomers.changed);
    await using plan = await this.#plan.follow({ signal });
    const member = group.join(name, id);
    const reassign = (): void => {
      const { value } = plan.current;
      works.assign(new Set(Object.keys(value).filter((item) => value[item] === name)));
    };
    plan.on('change', reassign);
    plan.on('end', fail);
    let planning: Promise<unknown> | undefined;
    try {
      reassign();
      await until(
        signal,
        (planning = election(this.plannerPath).lead((term) => this.#divide(group, plan, newcomers, term.signal), {
          signal,
        })),
      );
    } finally {
      plan.off('change', reassign);
      await works.end();
      await awaitCleanupBriefly(clock, signal, Promise.all([member.close(), planning?.catch(() => {})]));
    }
  }

  /** Unassigns all items. Only safe while no other process can be the planner. */
  async clearPlan(signal: AbortSignal): Promise<void> {
    while (Object.keys((await this.#plan.get({ signal })).value).length > 0)
      await detached(() => this.#plan.set({}, { signal })).catch(unlessUnknown);
  }

  /** Keeps the plan balanced for the current members. One process at a time runs this. */
  async #divide(group: Group, plan: LiveValue<Plan>, newcomers: Newcomers, signal: AbortSignal): Promise<never> {
    for (;;) {
      const members = await group.when(() => true, { signal });
      const seen = plan.current;
      const { admitted, after } = newcomers.admit(members, seen.value);
      const next = divide(this.#items, admitted, seen.value);
      const isRight = next === seen.value;
      // The plan is not the write of a job that has started the partitioner.
      if (!isRight) await detached(() => this.#plan.trySet(next, seen.version, { signal })).catch(unlessUnknown);
      if (plan.current === seen && group.members === members)
        await this.#change(group, plan, isRight ? after : RETRY, signal);
    }
  }

  /** Resolves when the members or the plan change, or `after` so many ms, which can be Infinity. */
  #change(group: Group, plan: LiveValue<Plan>, after: number, signal: AbortSignal): Promise<void> {
    return abortable<void>(signal, (resolve) => {
      const changed = (): void => resolve();
      const timer = Number.isFinite(after) ? this.#clock.setTimer(after, changed) : null;
      group.on('change', changed);
      plan.on('change', changed);
      return () => {
        if (timer !== null) this.#clock.clearTimer(timer);
        group.off('change', changed);
        plan.off('change', changed);
      };
    });
  }
}
