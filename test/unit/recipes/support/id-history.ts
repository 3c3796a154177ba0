import { compareZxid, type Session, ZabError } from 'zab-ensemble';
import type { Simulator } from '../../../../src/testing/simulator.ts';

type Tree = ReturnType<Simulator['treeOf']>;

const FOLDERS = ['entries', 'delayed', 'set-aside'] as const;

const idOf = (value: string): string => JSON.parse(value)[0];

/** An element as the ensemble has committed it. */
interface Element {
  readonly value: string;
  readonly isClaimed: boolean;
}

/** What happened to an id during a call. */
interface Observation {
  readonly id: string;
  wasUsed: boolean;
  /** At some moment it had no element, or a claimed one. */
  wasUnremovable: boolean;
  wasRemoved: boolean;
}

/**
 * Judges the ids of a queue by the elements that the ensemble has committed, without reading the recipe's own records.
 * An element's value is the JSON of its id and a unique number.
 */
export class IdHistory {
  readonly #path: string;
  readonly #limit: number;
  readonly #observations = new Set<Observation>();
  readonly #stored = new Set<string>();
  /** Values that have been dead letters. `retry` ignores the limit. */
  readonly #dead = new Set<string>();
  /** Values whose put said that it stored nothing. */
  readonly #refused = new Set<string>();
  /** For each id, the number of calls to `remove` that were or might be applied, less the elements removed. */
  readonly #removals = new Map<string, number>();
  #elements = new Map<string, Element>();
  #last: Session['id'] | undefined;
  #breach: string | undefined;

  constructor(sim: Simulator, path: string, limit: number) {
    this.#path = path;
    this.#limit = limit;
    sim.addProbe({ applied: (_server, _txn, tree) => this.#follow(tree) });
    sim.always('Ids', () => {
      if (this.#breach !== undefined) throw new Error(`${this.#breach} (${sim.now} ms)`);
      return true;
    });
  }

  /** The znode that a consumer creates when it completes an element. */
  effectOf(value: string): string {
    return `/effect-${JSON.parse(value)[1]}`;
  }

  async put(value: string, call: () => Promise<boolean>): Promise<void> {
    const refused = (): void => {
      this.#refused.add(value);
      if (this.#stored.has(value)) this.#fail(`TruePut: ${value} was stored, but its put says otherwise`);
    };
    try {
      const [isStored, { wasUsed }] = await this.#observe(idOf(value), call);
      if (isStored && !this.#stored.has(value)) this.#fail(`NoLoss: ${value} was acknowledged, and was never there`);
      if (!isStored && !wasUsed) this.#fail(`NoLoss: ${value} was ignored although its id was free`);
      if (!isStored) refused();
    } catch (error) {
      if (error instanceof ZabError && error.outcome === 'not-done') refused();
      throw error;
    }
  }

  async remove(id: string, call: () => Promise<boolean>): Promise<void> {
    this.#countRemoval(id, 1);
    const [isRemoved, { wasRemoved, wasUnremovable }] = await this.#observe(id, call);
    if (!isRemoved) this.#countRemoval(id, -1);
    if (isRemoved ? !wasRemoved : !wasUnremovable) this.#fail(`TrueRemove: ${isRemoved} for ${JSON.stringify(id)}`);
  }

  delivered(value: string, callerId: string | undefined): void {
    if (callerId !== idOf(value)) this.#fail(`OwnId: ${value} has the id ${JSON.stringify(callerId)}`);
  }

  #fail(breach: string): void {
    this.#breach ??= breach;
  }

  #countRemoval(id: string, change: number): void {
    const count = (this.#removals.get(id) ?? 0) + change;
    this.#removals.set(id, count);
    if (count < 0) this.#fail(`NoLoss: an element with the id ${JSON.stringify(id)} is gone without a cause`);
  }

  async #observe(id: string, call: () => Promise<boolean>): Promise<[boolean, Observation]> {
    const observation: Observation = { id, wasUsed: false, wasUnremovable: false, wasRemoved: false };
    this.#note(observation);
    this.#observations.add(observation);
    try {
      return [await call(), observation];
    } finally {
      this.#observations.delete(observation);
    }
  }

  #note(observation: Observation): void {
    const element = this.#elements.get(observation.id);
    observation.wasUsed ||= element !== undefined;
    observation.wasUnremovable ||= element?.isClaimed !== false;
  }

  #follow(tree: Tree): void {
    if (this.#last !== undefined && compareZxid(tree.lastZxid, this.#last) <= 0) return;
    this.#last = tree.lastZxid;
    const before = this.#elements;
    this.#elements = this.#elementsIn(tree);
    for (const [id, { value, isClaimed }] of before) {
      if (this.#elements.get(id)?.value === value || tree.exists(this.effectOf(value))) continue;
      if (isClaimed) this.#fail(`TrueRemove: ${value} was removed while it was claimed`);
      this.#countRemoval(id, -1);
      for (const observation of this.#observations) observation.wasRemoved ||= observation.id === id;
    }
    for (const [id, { value }] of this.#elements) {
      if (before.get(id)?.value === value) continue;
      if (this.#stored.has(value) || this.#refused.has(value)) this.#fail(`TruePut: ${value} must not be stored now`);
      this.#stored.add(value);
    }
    for (const observation of this.#observations) this.#note(observation);
  }

  #elementsIn(tree: Tree): Map<string, Element> {
    const elements = new Map<string, Element>();
    const namesIn = (folder: string): string[] => tree.getChildren(`${this.#path}/${folder}`) ?? [];
    for (const folder of FOLDERS) {
      for (const name of namesIn(folder)) {
        const value = tree.getData(`${this.#path}/${folder}/${name}`)!.text();
        if (folder === 'set-aside') this.#dead.add(value);
        const other = elements.get(idOf(value));
        if (other !== undefined) this.#fail(`OnePerId: the queue has ${other.value} and ${value}`);
        elements.set(idOf(value), { value, isClaimed: folder === 'entries' && namesIn('taken').includes(name) });
      }
    }
    const counted = [...elements.values()].filter(({ value }) => !this.#dead.has(value));
    if (counted.length > this.#limit) this.#fail(`Limit: there are ${counted.length} elements`);
    if (namesIn('marks/ids').length !== elements.size) this.#fail('NothingLeft: an id has outlived its element');
    return elements;
  }
}
