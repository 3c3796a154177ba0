import { compareZxid, type Session, ZabError, type ZnodeData } from 'zab-ensemble';
import { mirrorTree, type SubtreeReader, type TreeMirror } from 'zab-ensemble/recipes';
import type { Chance, ExploreOptions } from 'zab-ensemble/testing';
import { THRESHOLDS } from '../../../../src/base/util/thresholds.ts';
import type { Simulator } from '../../../../src/testing/simulator.ts';
import { type Contender, contest, distanceClients, type Rule } from '../support/contest.ts';
import { atOldServers, withoutEventZxids, withReadLimit } from '../support/old-server.ts';

type Zxid = Session['id'];

const ROOT = '/mirrored';

const textOf = (...values: unknown[]): string => values.map(String).join(' ');

/** A znode without what depends on its children. */
function ownOf(path: string, znode: ZnodeData): string {
  const { czxid, mzxid, version, ephemeralOwner, ctime, mtime } = znode.stat;
  return textOf(path, czxid, mzxid, version, ephemeralOwner, ctime, mtime, znode.text());
}

/** All of a subtree but for its ACLs, which no transaction here changes. */
function stateOf(reader: Pick<SubtreeReader, 'exists' | 'walk'>): string {
  const lines: string[] = [];
  for (const [path, znode] of reader.exists(ROOT) === undefined ? [] : reader.walk(ROOT)) {
    const { pzxid, cversion, numChildren } = znode.stat;
    lines.push(textOf(ownOf(path, znode), pzxid, cversion, numChildren));
  }
  return lines.sort().join('\n');
}

/** Every state that the subtree has had, as the committed history tells. */
class History {
  readonly #states: { readonly zxid: Zxid; readonly state: string }[] = [];
  readonly #znodes = new Set<string>();

  constructor(sim: Simulator) {
    const look = (tree: ReturnType<Simulator['treeOf']>): void => {
      // A server that has just synchronised can be ahead of those that apply the transactions one by one.
      const before = this.#states.findLastIndex(({ zxid }) => compareZxid(zxid, tree.lastZxid) <= 0);
      if (this.#states[before]?.zxid.equals(tree.lastZxid)) return;
      this.#states.splice(before + 1, 0, { zxid: tree.lastZxid, state: stateOf(tree) });
      if (tree.has(ROOT)) for (const [path, znode] of tree.walk(ROOT)) this.#znodes.add(ownOf(path, znode));
    };
    for (const server of sim.servers) look(sim.treeOf(server));
    sim.addProbe({ applied: (_server, _txn, tree) => look(tree), shown: (_server, tree) => look(tree) });
  }

  /** The mirror must show the subtree exactly as it was at the mirror's `lastZxid`. */
  mustHave(mirror: TreeMirror, label: string): void {
    const { lastZxid } = mirror;
    const then = this.#states.findLast(({ zxid }) => compareZxid(zxid, lastZxid) <= 0)?.state;
    const shown = stateOf(mirror);
    if (shown !== then)
      throw new Error(`TrueState: the mirror of ${label} shows at ${lastZxid}\n${shown}\nbut there was\n${then}`);
  }

  /** Each znode that the mirror shows must have been there, and not be older than the mirror has shown it before. */
  mustHaveEach(mirror: TreeMirror, label: string, newest: Map<string, Zxid>): void {
    for (const [path, znode] of mirror.exists(ROOT) === undefined ? [] : mirror.walk(ROOT)) {
      const own = ownOf(path, znode);
      if (!this.#znodes.has(own)) throw new Error(`TrueZnode: the mirror of ${label} shows ${own}`);
      const before = newest.get(path) ?? znode.stat.mzxid;
      if (compareZxid(znode.stat.mzxid, before) < 0)
        throw new Error(`NeverBack: the mirror of ${label} shows ${own} after ${before}`);
      newest.set(path, znode.stat.mzxid);
    }
  }
}

const NAMES = ['a', 'b'];

/** Changes something in the subtree, sometimes two znodes at once. Returns the zxid if the answer tells it. */
async function write(session: Session, chance: Chance): Promise<Zxid | undefined> {
  const path = [ROOT, ...Array.from({ length: chance.between(0, 3) }, () => chance.pick(NAMES))].join('/');
  const data = String(chance.between(0, 1000));
  const kind = chance.between(0, 6);
  if (kind === 0) await session.deleteTree(path);
  else if (kind === 1) {
    await session.multi([
      { type: 'setData', path: ROOT, data },
      { type: 'create', path: `${path}/${chance.pick(NAMES)}`, data },
    ]);
  } else if (kind <= 3) return (await session.setData(path, data)).mzxid;
  else return (await session.create(path, data, { mode: chance.chance(0.3) ? 'ephemeral' : 'persistent' })).stat.czxid;
  return undefined;
}

/** Mostly short ones that clients survive: a mirror over the wire must make up for what it has missed. */
const FAULTS: ExploreOptions['faults'] = {
  kinds: ['crash', 'crashAll', 'restartNode', 'pause', 'partition', 'isolate', 'reset', 'loss', 'slowReader'],
  clients: 2,
  longest: 2500,
};

/** A mirror shows nothing but what has been, never goes back, and catches up. */
export const mirror: Rule = (options) => {
  const { portFeedWindow } = THRESHOLDS;
  const begin = (sim: Simulator): Contender => {
    // In every third run the servers hold most records of a feed back, as they do for a client that is behind.
    THRESHOLDS.portFeedWindow = sim.seed % 3 === 0 ? 200 : portFeedWindow;
    const history = new History(sim);
    if (sim.seed % 2 === 0) distanceClients(sim);
    return async ({ source, node, clock, sleep, chance, label, turn }) => {
      const isWhole = chance.chance(0.8);
      const limited = (session: Session) => withReadLimit(session, 2, () => sleep(chance.between(0, 10)));
      const from = chance.chance(0.2)
        ? atOldServers(source)
        : chance.chance(0.5) && node === undefined
          ? atOldServers(source, chance.pick([withoutEventZxids, limited]))
          : source;
      const copy = mirrorTree(from, ROOT, {
        clock,
        maxDelay: isWhole ? Number.POSITIVE_INFINITY : chance.between(1, 20),
      });
      const newest = new Map<string, Zxid>();
      const check = (): void => {
        if (isWhole) history.mustHave(copy, label);
        history.mustHaveEach(copy, label, newest);
      };
      const broken: unknown[] = [];
      copy.on('change', check);
      copy.on('current', check);
      copy.on('listenerError', (error) => void broken.push(error));
      for (;;) {
        try {
          const session = await source.ready();
          // No event tells the next session what has changed in between.
          const zxid = chance.chance(0.02) ? await session.close() : await write(session, chance);
          if (zxid !== undefined) {
            await copy.reached(zxid);
            check();
            turn();
          }
        } catch (error) {
          if (!(error instanceof ZabError)) throw error;
        }
        if (broken.length > 0) throw broken[0];
        await sleep(chance.between(1, 50));
      }
    };
  };
  return contest(begin, { faults: FAULTS, ...options }).finally(() => Object.assign(THRESHOLDS, { portFeedWindow }));
};
