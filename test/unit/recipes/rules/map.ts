import { isDeepStrictEqual } from 'node:util';
import { compareZxid, type Session, ZabError } from 'zab-ensemble';
import { json, SharedMap } from 'zab-ensemble/recipes';
import type { ExploreOptions } from 'zab-ensemble/testing';
import type { Simulator } from '../../../../src/testing/simulator.ts';
import { type Client, type Contender, contest, distanceClients, KINDS, type Rule } from '../support/contest.ts';
import { atOldServers, withoutEventZxids } from '../support/old-server.ts';

type Tree = ReturnType<Simulator['treeOf']>;

/** Every write has an id of its own. */
interface Value {
  readonly id: string;
  readonly amount: number;
}

const ROOT = '/map';
/** Transfers keep their sum at 0. An account without a balance is deleted. */
const ACCOUNTS = ['a', 'b', 'c'];

const textOf = (entries: Iterable<readonly [string, Value]>): string =>
  Array.from(entries, ([key, { id }]) => `${key}=${id}`)
    .sort()
    .join(' ');

const sorted = (map: SharedMap<Value>): [string, Value][] => [...map].sort(([a], [b]) => (a < b ? -1 : 1));

/** The states that the entries have had, according to the committed history. */
class History {
  readonly #states: string[] = [''];
  /** The index of the first state with each write. */
  readonly #firstWith = new Map<string, number>();
  readonly #versions = new Map<string, string>();
  readonly #broken: string[] = [];
  #zxid: Session['id'] | undefined;

  constructor(sim: Simulator) {
    sim.addProbe({
      applied: (_server, _txn, tree) => this.#look(tree),
      shown: (_server, tree) => this.#look(tree),
    });
  }

  #look(tree: Tree): void {
    if (this.#zxid !== undefined && compareZxid(tree.lastZxid, this.#zxid) <= 0) return;
    this.#zxid = tree.lastZxid;
    const entries = new Map<string, Value>();
    for (const key of tree.getChildren(ROOT)?.filter((name) => name !== '.map') ?? []) {
      const znode = tree.getData(`${ROOT}/${key}`)!;
      const value = znode.json() as Value;
      const version = `${znode.stat.mzxid}`;
      entries.set(key, value);
      if ((this.#versions.get(value.id) ?? version) !== version) this.#broken.push(`ExactlyOnce: ${value.id}`);
      this.#versions.set(value.id, version);
      if (!this.#firstWith.has(value.id)) this.#firstWith.set(value.id, this.#states.length);
    }
    if (ACCOUNTS.reduce((sum, key) => sum + (entries.get(key)?.amount ?? 0), 0) !== 0)
      this.#broken.push(`Serializable: ${JSON.stringify([...entries])}`);
    if (textOf(entries) !== this.#states.at(-1)) this.#states.push(textOf(entries));
  }

  check(): void {
    if (this.#broken.length > 0) throw new Error(this.#broken[0]);
  }

  /** The index of the state that `map` shows, which must not be before the index `from` or the write `id`. */
  indexOf(map: SharedMap<Value>, from: number, id?: string): number {
    const shown = textOf(map);
    const first = Math.max(from, this.#firstWith.get(id ?? '') ?? 0);
    const index = this.#states.indexOf(shown, first);
    if (index >= 0) return index;
    const rule = !this.#states.includes(shown) ? 'TrueState' : id ? 'ReadYourWrites' : 'NeverBack';
    throw new Error(`${rule}: the map shows ${shown}`);
  }

  has(id: string): boolean {
    return this.#firstWith.has(id);
  }
}

/** Makes one write. */
function write(map: SharedMap<Value>, id: string, { chance }: Client): Promise<unknown> {
  const options = { timeout: chance.chance(0.1) ? chance.between(1, 20) : undefined };
  const kind = chance.between(0, 9);
  if (kind <= 3) return map.set(`own-${chance.between(0, 3)}`, { id, amount: 0 }, options);
  const from = chance.pick(ACCOUNTS);
  const to = chance.pick(ACCOUNTS.filter((key) => key !== from));
  const wanted = chance.between(0, 2);
  return map.transaction((tx) => {
    // Often the whole balance, so that accounts are deleted and recreated.
    const moved = (wanted === 0 ? 0 : tx.get(from)?.amount) || 1 + wanted;
    for (const [key, change] of [
      [from, -moved],
      [to, moved],
    ] as const) {
      const amount = (tx.get(key)?.amount ?? 0) + change;
      if (amount === 0) tx.delete(key);
      else tx.set(key, { id: `${id}-${key}`, amount });
    }
    tx.set('last', { id, amount: 0 });
  }, options);
}

function open({ source, node, chance, clock }: Client): Promise<SharedMap<Value>> {
  const session = chance.chance(0.5) || node ? source : atOldServers(source, withoutEventZxids);
  return SharedMap.open(node && chance.chance(0.7) ? node : session, ROOT, { codec: json(), ordered: true, clock });
}

/** Uses a map until its node stops. */
async function use(map: SharedMap<Value>, history: History, client: Client, nextId: () => string): Promise<void> {
  const broken: unknown[] = [];
  const replayed = new Map(map);
  let index = history.indexOf(map, 0);
  map.on('listenerError', (error) => void broken.push(error));
  map.on('change', ({ key, value, previous }) => {
    index = history.indexOf(map, index);
    if (replayed.get(key) !== previous) throw new Error(`CompleteEvents: ${key} was ${replayed.get(key)?.id}`);
    if (value === undefined) replayed.delete(key);
    else replayed.set(key, value);
  });
  for (;;) {
    const id = nextId();
    try {
      if (client.chance.chance(0.02)) await client.source.current?.close();
      await write(map, id, client);
      if (!history.has(id)) throw new Error(`Durable: ${id} was acknowledged`);
      index = history.indexOf(map, index, id);
      client.turn();
    } catch (error) {
      if (!(error instanceof ZabError)) throw error;
      if (error.outcome === 'not-done' && history.has(id)) throw new Error(`TrueOutcome: ${id}`, { cause: error });
      if (error.code === 'NODE_STOPPED') return;
    }
    if (broken.length > 0) throw broken[0];
    if (textOf(map) !== textOf(replayed))
      throw new Error(`CompleteEvents: they add up to ${textOf(replayed)}, not ${textOf(map)}`);
    // Some rounds skip this, so that the index also has to follow by itself.
    if (index % 2 === 0 && !isDeepStrictEqual(map.list(), sorted(map)))
      throw new Error(`Listed: list shows ${map.list().map(([key]) => key)}, but the map ${textOf(map)}`);
    history.check();
    await client.sleep(client.chance.between(1, 80));
  }
}

const withOptions =
  (more: Partial<ExploreOptions>): Rule =>
  (options) => {
    const begin = (sim: Simulator): Contender => {
      const history = new History(sim);
      let writes = 0;
      if (sim.seed % 2 === 0) distanceClients(sim);
      return async (client) => {
        for (; ; await client.sleep(100)) {
          await using map = await open(client).catch((error: unknown) => {
            if (!(error instanceof ZabError)) throw error;
            return null;
          });
          if (map !== null) await use(map, history, client, () => `w${++writes}`);
        }
      };
    };
    return contest(begin, { faults: { kinds: [...KINDS], clients: 2, longest: 2500 }, ...more, ...options });
  };

/**
 * A map shows only states that were committed, in order, and its events and its list agree with them. Writes are
 * serializable, applied once and visible when they resolve.
 */
export const map: Rule = withOptions({});
export const mapWithThreads: Rule = withOptions({ simulation: { threadLatency: [0.01, 5] } });
