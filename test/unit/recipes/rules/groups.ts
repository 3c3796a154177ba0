import { ZabError } from 'zab-ensemble';
import { Group, type KeptSession, Registration, type RegistrationState, ServiceDiscovery } from 'zab-ensemble/recipes';
import type { Simulator } from '../../../../src/testing/simulator.ts';
import { contest, type Rule } from '../support/contest.ts';

/** What this process has in a folder: a member of a group, or an instance of a service. */
interface Entry {
  readonly state: RegistrationState;
  ready(options: { timeout: number }): Promise<void>;
  update(text: string, options: { timeout: number }): Promise<void>;
  close(): Promise<void>;
}

/** A recipe as the rule sees it. */
interface Recipe {
  join(id: string, text: string): Entry;
  /** The list as this process sees it; undefined while it is not current. */
  seen(): ReadonlyMap<string, string> | undefined;
  /** The text of the one that it would use now, if the recipe chooses. */
  choose?(): string | undefined;
}

/** How long entries come and go, ms of simulated time. Then they stand still, for a time still among faults. */
const RESTLESS = 4000;

/** What a folder has by the newest state that any server has reached, as the committed history tells. */
class Committed {
  readonly #sim: Simulator;
  readonly #folder: string;
  readonly #textOf: (data: string) => string;
  /** Everything that was ever there. */
  readonly #ever = new Set<string>();

  constructor(sim: Simulator, folder: string, textOf: (data: string) => string) {
    this.#sim = sim;
    this.#folder = folder;
    this.#textOf = textOf;
    sim.addProbe({
      applied: (_server, _txn, tree) => {
        for (const [id, text] of this.#read(tree)) this.#ever.add(`${id}=${text}`);
      },
    });
  }

  #read(tree: ReturnType<Simulator['treeOf']>): Map<string, string> {
    const names = tree.getChildren(this.#folder) ?? [];
    return new Map(names.map((name) => [name, this.#textOf(tree.getData(`${this.#folder}/${name}`)!.text())]));
  }

  get now(): ReadonlyMap<string, string> {
    const { leader } = this.#sim;
    return leader === undefined ? new Map() : this.#read(this.#sim.treeOf(leader));
  }

  mustHaveBeen(id: string, text: string): void {
    if (!this.#ever.has(`${id}=${text}`))
      throw new Error(`ToldWhenThere: ${id} is told to have ${text}, and never had`);
  }
}

const show = (entries: ReadonlyMap<string, string> | undefined): string => JSON.stringify([...(entries ?? [])].sort());

/** What a process wants to have in the folder. */
interface Wish {
  readonly id: string;
  /** Null for nothing. */
  text: string | null;
}

/** What all processes of a run know. */
class Run {
  /** When entries stop coming and going, ms of simulated time. */
  readonly end: number;
  readonly committed: Committed;
  readonly #wishes = new Map<string, Wish>();
  #count = 0;

  constructor(sim: Simulator, folder: string, textOf: (data: string) => string) {
    this.end = sim.now + RESTLESS;
    this.committed = new Committed(sim, folder, textOf);
  }

  /** The wish of a process that begins. Those of its predecessors do not count any more. */
  wishOf(id: string): Wish {
    const wish = { id, text: null };
    this.#wishes.set(id, wish);
    return wish;
  }

  /** A text that no entry has had. */
  newText(): string {
    return String(++this.#count);
  }

  /** The folder has the entries that processes want to have, and no others. A list shows just that. */
  isRight({ id }: Wish, entry: Entry, { seen, choose }: Recipe): boolean {
    const standing = new Map<string, string>();
    for (const wish of this.#wishes.values()) if (wish.text !== null) standing.set(wish.id, wish.text);
    if (show(this.committed.now) !== show(standing) || show(seen()) !== show(standing)) return false;
    if (entry.state !== (standing.has(id) ? 'registered' : 'closed')) return false;
    const texts = [...standing.values()];
    return choose === undefined || texts.length === 0 || [...texts, ''].every(() => texts.includes(choose() ?? ''));
  }
}

/** Runs a call that a failing ensemble may not carry out in time. Resolves to whether it has. */
async function succeeds(call: Promise<unknown>): Promise<boolean> {
  try {
    await call;
    return true;
  } catch (error) {
    // A process whose node has stopped ends. The next one begins with the next node.
    if (!(error instanceof ZabError) || error.code === 'NODE_STOPPED') throw error;
    return false;
  }
}

/**
 * Each process joins, changes its data and leaves, until there are no more faults. Then the folder has
 * the newest data of every living process, and nothing else, and every list shows just that.
 */
const membership =
  (
    folder: string,
    textOf: (data: string) => string,
    begin: (source: KeptSession, clock: Simulator['clock']) => Recipe,
  ): Rule =>
  (options) =>
    contest((sim, _eventually, operate) => {
      operate([folder]);
      const run = new Run(sim, folder, textOf);
      const { committed } = run;
      return async ({ source, clock, sleep, chance, label, turn }) => {
        const recipe = begin(source, clock);
        const wish = run.wishOf(label.replace(' ', '-'));
        const join = async (): Promise<Entry> => {
          const text = run.newText();
          wish.text = text;
          const entry = recipe.join(wish.id, text);
          if (await succeeds(entry.ready({ timeout: chance.between(1, 1000) }))) committed.mustHaveBeen(wish.id, text);
          return entry;
        };
        let entry = await join();
        while (sim.now < run.end) {
          const what = chance.below(10);
          if (what === 0) {
            // An admin takes the entry of a living process for one that was left behind.
            const ids = [...committed.now.keys()];
            if (ids.length > 0)
              await source.current?.delete(`${folder}/${ids[chance.below(ids.length)]}`).catch(() => {});
          } else if (what < 3) {
            // An id that comes only once: nothing covers what is left of it.
            const guest = recipe.join(`guest-${run.newText()}`, '');
            if (chance.chance(0.5)) await succeeds(guest.ready({ timeout: chance.between(1, 100) }));
            await succeeds(guest.close());
          } else if (what < 8) {
            const text = run.newText();
            wish.text = text;
            if (await succeeds(entry.update(text, { timeout: chance.between(1, 1000) })))
              committed.mustHaveBeen(wish.id, text);
          } else {
            wish.text = null;
            await succeeds(entry.close());
            await sleep(chance.between(0, 300));
            entry = await join();
          }
          recipe.choose?.();
          await sleep(chance.between(0, 100));
        }
        if (chance.chance(0.3)) {
          wish.text = null;
          await entry.close();
        }
        for (;;) {
          if (run.isRight(wish, entry, recipe)) turn();
          await sleep(50);
        }
      };
    }, options);

/** Every list of a group equals what the ensemble has: all living members, and none that has left. */
export const group: Rule = membership(
  '/group',
  (data) => data,
  (source, clock) => {
    const group = new Group(source, '/group', { clock });
    return {
      join: (id, text) => group.join(id, text),
      seen: () => (group.isCurrent ? new Map(group.members.map(({ id, znode }) => [id, znode.text()])) : undefined),
    };
  },
);

/** The same for the instances of a service. The one that is chosen is there, even when it is avoided. */
export const service: Rule = membership(
  '/services/mail',
  (data) => (JSON.parse(data) as { payload: string }).payload,
  (source, clock) => {
    const services = new ServiceDiscovery<string>(source, '/services', { clock, random: { below: () => 0 } });
    const list = services.instancesOf('mail', 'sticky');
    let hasLoaded = false;
    return {
      join: (id, payload) => {
        const entry = services.register({ name: 'mail', id, payload });
        return {
          get state() {
            return entry.state;
          },
          ready: (options) => entry.ready(options),
          update: (text, options) => entry.update({ payload: text }, options),
          close: () => entry.close(),
        };
      },
      seen: () => (list.isCurrent ? new Map(list.instances.map(({ id, payload }) => [id, payload ?? ''])) : undefined),
      choose: () => {
        hasLoaded ||= list.isCurrent;
        if (!hasLoaded) return undefined;
        const chosen = list.choose();
        if (chosen !== undefined) list.avoid(chosen, 1e6);
        return chosen?.payload ?? undefined;
      },
    };
  },
);

/**
 * All processes register the same path. One of them is there, also after others have left, and they do
 * not replace each other again and again.
 */
export const rivals: Rule = (options) =>
  contest((sim, _eventually, operate) => {
    operate(['/rivals']);
    const end = sim.now + RESTLESS;
    const path = '/rivals/one';
    const entryNow = () => (sim.leader === undefined ? undefined : sim.treeOf(sim.leader).exists(path));
    const entries = new Set<string>();
    sim.addProbe({ applied: (_server, _txn, tree) => void entries.add(String(tree.exists(path)?.czxid)) });
    sim.always('NoWar', () => entries.size < 300);
    return async ({ source, clock, sleep, chance, label, turn }) => {
      const entry = new Registration(source, path, label, { clock });
      while (sim.now < end) {
        await succeeds(entry.update(`${label} at ${sim.now}`, { timeout: chance.between(1, 500) }));
        await sleep(chance.between(0, 500));
      }
      // The first server stays.
      if (label !== 'server 1' && chance.chance(0.5)) await entry.close();
      for (;;) {
        const before = entryNow();
        await sleep(1000);
        if (before !== undefined && entryNow()?.czxid.equals(before.czxid)) turn();
      }
    };
  }, options);
