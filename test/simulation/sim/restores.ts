import type Long from 'long';
import type { Session } from '../../../src/api/session.ts';
import type { TreeReader } from '../../../src/api/tree.ts';
import type { WatchEvent } from '../../../src/api/watches.ts';
import { ZabError } from '../../../src/base/model/errors.ts';
import { epochOf, formatZxid, makeZxid, maxZxid, ZXID_NONE } from '../../../src/base/model/zxid.ts';
import { octetsFromText } from '../../../src/base/util/bytes.ts';
import type { SavedState } from '../../../src/server/replica/restore.ts';
import type { FaultKind } from '../../../src/testing/explore/faults.ts';
import { finale } from '../../../src/testing/explore/finale.ts';
import type { RunControl, RunOptions } from '../../../src/testing/explore/run.ts';
import { Violation } from '../../../src/testing/probes/probe.ts';
import type { Program } from '../../../src/testing/program.ts';
import type { Simulator } from '../../../src/testing/simulator.ts';
import { Chance } from '../../../src/testing/time/chance.ts';
import { CONFIG_PATH } from '../../../src/tree/paths.ts';
import type { ZnodeTree } from '../../../src/tree/tree.ts';
import { restorePoint } from '../../../src/tree/tree-diff.ts';
import type { ZnodeData } from '../../../src/tree/znode-data.ts';
import { backupOf } from './backup.ts';
import { proof } from './proof.ts';

const KINDS: readonly FaultKind[] = [
  'crash',
  'powerLoss',
  'crashAtStep',
  'crashAll',
  'restartNode',
  'pause',
  'partition',
  'oneWay',
  'isolate',
  'reset',
  'slowDisk',
  'diskError',
];

/**
 * Live restores amid crashes and partitions. The usual workload's model knows no restores, so this plan
 * has its own writers. Beside the rules of Zab it checks:
 *
 * - RestoredState: a tree has the znodes of its last restore, no other old ones, and every write
 *   acknowledged since.
 * - RestoreAnswer: a restore that succeeded took effect, and one that was refused did not.
 * - ZxidsGrow: a write comes after all acknowledged ones, and after those of a backup's ensemble.
 * - RestoreEndsSessions: no session works on both sides of a restore.
 * - WatchesFollow: a copy that is kept by a recursive watch equals the tree, and the watch reports
 *   `overflow` for each restore.
 */
export function restores(seed: number): RunOptions {
  const chance = new Chance(seed, 'restores');
  const { simulation, duration, faults } = proof(seed, {
    faults: (_, { tickTime }) => ({
      kinds: KINDS,
      density: chance.pick([1, 4, 10]) * (500 / tickTime),
      longest: 10 * tickTime,
    }),
  });
  return { simulation, duration, faults, scenario: (sim, control) => new RestoreRun(sim).run(control) };
}

interface Attempt {
  readonly state: SavedState;
  /** Its persistent znodes. */
  readonly content: string;
  /** The restore point that it came with. The leader that takes it sets another. */
  readonly pointBefore: Long;
  /** The last zxid that its ensemble has issued. */
  readonly issued: Long;
  outcome: 'unused' | 'unknown' | 'not-done' | 'done';
}

type Znodes = (readonly [path: string, znode: ZnodeData])[];
const written = (tree: Pick<TreeReader, 'walk'>): Znodes =>
  [...tree.walk('/')].filter(([path]) => path.startsWith('/w'));
const textOf = (znodes: Znodes): string =>
  znodes
    .map(([path, znode]) => `${path}=${znode.text()}`)
    .sort()
    .join();

class RestoreRun {
  readonly #sim: Simulator;
  readonly #chance: Chance;
  readonly #attempts: Attempt[] = [];
  /** The restores that some server has shown, with their zxids. */
  readonly #effective = new Map<Attempt, Long>();
  readonly #acknowledged = new Map<string, Long>();
  #latest = ZXID_NONE;
  #writes = 0;
  /** How many snapshots and epochs have been stored. */
  #durableSteps = 0;
  #isQuiet = false;

  constructor(sim: Simulator) {
    this.#sim = sim;
    this.#chance = new Chance(sim.seed, 'operator');
  }

  async run(control: RunControl): Promise<Map<string, number>> {
    const [sim, chance] = [this.#sim, this.#chance];
    const stored = (): void => void this.#durableSteps++;
    sim.addProbe({ shown: (server, tree) => this.#checkTree(server, tree), installed: stored, epoch: stored });
    for (const id of sim.servers) sim.spawn(id, (program) => Promise.all([this.#write(program), this.#watch(program)]));
    for (const end = sim.now + control.duration; sim.now < end;) {
      await sim.advance(chance.between(1, 8 * sim.tickTime));
      const id = (chance.chance(0.9) ? sim.leader : undefined) ?? chance.pick(sim.servers);
      if (!sim.isUp(id) || sim.machine(id).pausedUntil > sim.now) continue;
      this.#backUp(sim.replicaOf(id)!.tree);
      if (chance.chance(0.6)) await this.#restore(id);
    }
    control.calm();
    await sim.settled(200 * sim.tickTime);
    const count = this.#acknowledged.size;
    await sim.until(() => this.#acknowledged.size > count + sim.servers.length, 200 * sim.tickTime);
    this.#isQuiet = true;
    await finale(sim);
    for (const id of sim.servers) this.#checkTree(id, sim.treeOf(id));
    const counts = new Map<string, number>();
    for (const attempt of this.#attempts.filter(({ outcome }) => outcome !== 'unused')) {
      const hasEffect = this.#effective.has(attempt);
      const what = `restore ${attempt.outcome}, ${hasEffect ? 'with' : 'without'} effect`;
      this.#require(attempt.outcome !== (hasEffect ? 'not-done' : 'done'), 'RestoreAnswer', what);
      counts.set(what, (counts.get(what) ?? 0) + 1);
    }
    return counts;
  }

  #require(holds: boolean, rule: string, what: string): void {
    if (!holds) this.#sim.kernel.fail(new Violation(rule, what));
  }

  /** Some backups are of another ensemble, with other data under the same zxids, which went on for longer. */
  #backUp(tree: ZnodeTree): void {
    const chance = this.#chance;
    const isForeign = chance.chance(0.5);
    const data = octetsFromText(`foreign ${this.#attempts.length}`);
    const zxid = isForeign ? makeZxid(epochOf(tree.lastZxid) + chance.pick([0, 0, 0, 2]), 1) : tree.lastZxid;
    const state = backupOf(
      tree,
      (record) => (isForeign && record.path.startsWith('/w') ? { ...record, data } : record),
      zxid,
    );
    const content = textOf(written(state.tree).filter(([, { stat }]) => stat.ephemeralOwner.isZero()));
    const issued = isForeign ? maxZxid(zxid, makeZxid(1_000_000, 1)) : zxid;
    this.#attempts.push({ state, content, issued, pointBefore: restorePoint(state.tree.table), outcome: 'unused' });
  }

  /** Drawn faults seldom hit the few milliseconds of a restore, so many get one of their own. */
  async #restore(id: number): Promise<void> {
    const [sim, chance] = [this.#sim, this.#chance];
    const attempt = chance.pick(this.#attempts.filter(({ outcome }) => outcome === 'unused'));
    attempt.outcome = 'unknown';
    sim.note(`server ${id} is asked to restore the state of ${formatZxid(attempt.state.highest)}`);
    sim.replicaOf(id)!.restore(attempt.state, (error) => {
      attempt.outcome = error === null ? 'done' : error.outcome;
    });
    // The first one moves to the epochs of the clock, which is the largest step.
    if (this.#effective.size > 0 && chance.chance(0.5)) return;
    const [steps, end] = [this.#durableSteps + chance.pick([1, 1, 2, 2, 3, 5]), sim.now + sim.tickTime];
    if (chance.chance(0.2)) await sim.advance(chance.below(20));
    else await sim.until(() => this.#durableSteps >= steps || sim.now >= end);
    const victim = chance.chance(0.7) ? id : chance.pick(sim.servers);
    const isCrash = chance.chance(0.6);
    if (isCrash) sim.crash(victim, { power: chance.chance(0.5) });
    else sim.isolate(victim);
    await sim.advance(chance.pick([0, 0, 1, 15]) * sim.tickTime);
    if (isCrash) sim.restart(victim);
    else sim.heal();
  }

  #checkTree(server: number, tree: ZnodeTree): void {
    const point = restorePoint(tree.table);
    const where = `server ${server} at ${formatZxid(tree.lastZxid)}, after the restore ${formatZxid(point)},`;
    if (!point.isZero()) {
      const attempt = this.#attempts.find(
        ({ state, pointBefore }) => !pointBefore.eq(point) && restorePoint(state.tree.table).eq(point),
      );
      const old = textOf(written(tree).filter(([, { stat }]) => stat.czxid.lte(point)));
      this.#require(
        old === attempt?.content,
        'RestoredState',
        `${where} has [${old}] instead of [${attempt?.content}]`,
      );
      if (attempt !== undefined) this.#effective.set(attempt, point);
    }
    this.#require(!this.#hasRestoreIn(point, tree.lastZxid), 'RestoredState', `${where} lacks a later restore`);
    for (const [path, zxid] of this.#acknowledged) {
      if (zxid.gt(point) && zxid.lte(tree.lastZxid))
        this.#require(tree.has(path), 'RestoredState', `${where} lacks ${path}`);
    }
  }

  #hasRestoreIn(after: Long, upTo: Long): boolean {
    return [...this.#effective.values()].some((point) => point.gt(after) && point.lte(upTo));
  }

  async #write({ node, chance, sleep }: Program): Promise<void> {
    let session: Session | undefined;
    let first: Long | undefined;
    while (!this.#isQuiet) {
      await sleep(chance.below(2 * this.#sim.tickTime));
      try {
        if (session === undefined || session.state === 'expired')
          [session, first] = [await node.openSession(), undefined];
        const floor = [...this.#effective.keys()].map(({ issued }) => issued).reduce(maxZxid, this.#latest);
        const mode = chance.chance(0.2) ? 'ephemeral' : 'persistent';
        const { path, stat } = await session.create(`/w${++this.#writes}`, 'own', { mode });
        const what = `${path} has ${formatZxid(stat.czxid)}`;
        first ??= stat.czxid;
        this.#require(stat.czxid.gt(floor), 'ZxidsGrow', `${what}, after ${formatZxid(floor)} was issued`);
        this.#require(
          !this.#hasRestoreIn(first, stat.czxid),
          'RestoreEndsSessions',
          `${what}, by a session of ${formatZxid(first)}`,
        );
        this.#latest = maxZxid(this.#latest, stat.czxid);
        if (mode === 'persistent') this.#acknowledged.set(path, stat.czxid);
      } catch (error) {
        if (!(error instanceof ZabError) || error.code === 'NODE_STOPPED') throw error;
      }
    }
  }

  async #watch({ node, server, sleep }: Program): Promise<void> {
    await node.start();
    const copy = new Map(node.tree.walk('/'));
    const lastRestore = (): Long => node.tree.exists(CONFIG_PATH)!.pzxid;
    let reported = lastRestore();
    const update = ({ type, path }: WatchEvent): void => {
      if (type === 'overflow') reported = lastRestore();
      const znode = node.tree.getData(path);
      if (znode === undefined) copy.delete(path);
      else copy.set(path, znode);
    };
    node.watch('/', update, { recursive: true });
    while (node.role !== 'stopped') {
      const [kept, shown] = [textOf([...copy].filter(([path]) => path.startsWith('/w'))), textOf(written(node.tree))];
      if (node.serving)
        this.#require(kept === shown, 'WatchesFollow', `server ${server} has [${shown}], its watch knows [${kept}]`);
      if (node.serving)
        this.#require(reported.eq(lastRestore()), 'WatchesFollow', `server ${server} has not reported a restore`);
      await sleep(2 * this.#sim.tickTime);
    }
  }
}
