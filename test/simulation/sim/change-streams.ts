import type Long from 'long';
import type { ChangeSet, ZnodeChange } from '../../../src/api/changes.ts';
import { ZabError } from '../../../src/base/model/errors.ts';
import { compareZxid, formatZxid, maxZxid, ZXID_NONE } from '../../../src/base/model/zxid.ts';
import { octetsFromBytes } from '../../../src/base/util/bytes.ts';
import type { RunOptions } from '../../../src/testing/explore/run.ts';
import { Violation } from '../../../src/testing/probes/probe.ts';
import type { Program } from '../../../src/testing/program.ts';
import type { Simulator } from '../../../src/testing/simulator.ts';
import { Chance } from '../../../src/testing/time/chance.ts';
import { isWithin, parentOf } from '../workload/reference.ts';
import { type Change, ChangeHistory, type Commit, isOwn } from './change-history.ts';
import { drawChanges, drawDepositions, drawMix } from './fault-plans.ts';
import { proof } from './proof.ts';
import { restores } from './restores.ts';
import { drawThresholds, withThresholds } from './tiny-sizes.ts';

/** Few clients, so that the streams are most of the work. */
const SMALL = { ticks: 50, clients: 0, workload: { clientsPerServer: 1, large: 0 } } as const;

/** The default of `snapRetainCount`. */
const RETAINED = 3;

/**
 * Change streams on every server, beside the faults and the workload of a broad plan. Their consumers are slow at
 * times, and resume at positions that any server has delivered. It checks:
 *
 * - StreamIsCommitted: each element is a committed transaction, with exactly its changes, or the subtree at that zxid.
 * - StreamOrder: each element comes after the one before it.
 * - StreamHasNoGap: no change of the subtree and no restore lies between two elements.
 * - StreamLossIsReal: history counts as lost only if it is not in the server's log.
 * - StreamKeepsUp: after the faults every stream reaches the last change.
 */
export function changeStreams(seed: number): RunOptions {
  const chance = new Chance(seed, 'change streams');
  const faults = chance.pick([drawMix, drawDepositions, drawChanges, undefined]);
  const ensemble = {
    reconfigEnabled: faults === drawChanges,
    snapCount: chance.pick([10, 60, 1000]),
    commitLogCount: chance.pick([1, 10, 500]),
  };
  const simulation = chance.chance(0.25) ? { threadLatency: [0.01, chance.pick([0.1, 5, 100])] as const } : {};
  const run = faults === undefined ? restores(seed) : proof(seed, { ensemble, simulation, faults, ...SMALL });
  const thresholds = Object.entries(drawThresholds(chance)).filter(([name]) => /^(change|close|fileRead)/.test(name));
  return withThresholds(Object.fromEntries(thresholds), {
    ...run,
    scenario: async (sim, control) => {
      const streams = new Streams(sim);
      await run.scenario(sim, control);
      return streams.finish();
    },
  });
}

/** A stream's progress: the index of its last element in the history, or undefined before its copy. */
interface Consumer {
  readonly server: number;
  readonly path: string;
  index: number | undefined;
}

export class Streams {
  readonly #sim: Simulator;
  readonly #history: ChangeHistory;
  readonly #positions: Pick<ChangeSet, 'zxid' | 'position'>[] = [];
  /** The stream of each server that is never left. */
  readonly #lasting = new Map<number, Consumer>();
  /** For each server, the zxids of the snapshots that it has written, and of the last that it has received. */
  readonly #saved = new Map<number, Long[]>();
  readonly #installed = new Map<number, Long>();
  readonly #counts = new Map<string, number>();
  #isQuiet = false;

  constructor(sim: Simulator) {
    this.#sim = sim;
    this.#history = new ChangeHistory(sim.checks.committed);
    const saved = (server: number, zxid: Long): void =>
      void this.#saved.set(server, [...(this.#saved.get(server) ?? []).filter((other) => !other.eq(zxid)), zxid]);
    sim.addProbe({
      shown: (_server, tree) => this.#history.update(tree),
      installing: (server, zxid) => this.#installed.set(server, maxZxid(zxid, this.#installed.get(server) ?? zxid)),
      recovered: (server, { snapshotZxid }) => saved(server, snapshotZxid),
      saved,
    });
    for (const id of sim.servers) {
      // A snapshot of the first synchronisation precedes this probe.
      if (sim.isUp(id)) this.#installed.set(id, sim.treeOf(id).lastZxid.add(1));
      sim.spawn(id, (program) => Promise.all([this.#stay(program), this.#visit(program)]));
    }
  }

  async finish(): Promise<Map<string, number>> {
    const sim = this.#sim;
    this.#isQuiet = true;
    const commits = [...this.#history.update()];
    const isBehind = ({ server, path, index }: Consumer): boolean =>
      sim.isUp(server) && (index === undefined || commits.slice(index + 1).some((commit) => concerns(commit, path)));
    const behind = (): Consumer[] => [...this.#lasting.values()].filter(isBehind);
    for (let i = 0; i < 200 && behind().length > 0; i++) await sim.advance(sim.tickTime);
    this.#require(behind().length === 0, 'StreamKeepsUp', `${JSON.stringify(behind())} of ${commits.length - 1}`);
    return this.#counts;
  }

  #require(holds: boolean, rule: string, what: string): asserts holds {
    if (!holds) throw new Violation(rule, what);
  }

  #count(what: string): void {
    this.#counts.set(what, (this.#counts.get(what) ?? 0) + 1);
  }

  /** Follows the whole tree for the life of the node. */
  async #stay(program: Program): Promise<void> {
    const consumer: Consumer = { server: program.server, path: '/', index: undefined };
    const pause = program.chance.pick([0, 0, 2, 10]);
    this.#lasting.set(program.server, consumer);
    for await (const element of program.node.changes('/', { copyIfLost: true })) {
      if (element.isCopy && consumer.index !== undefined) this.#checkLoss(consumer);
      this.#check(consumer, element);
      if (!this.#isQuiet && program.chance.chance(0.1)) await program.sleep(pause * this.#sim.tickTime);
    }
  }

  /** Reads a little of one stream after another. */
  async #visit({ node, server, chance, sleep }: Program): Promise<void> {
    while (!this.#isQuiet) {
      await sleep(chance.between(1, 3 * this.#sim.tickTime));
      const from = this.#positions.at(-chance.pick([1, 1, 5, chance.between(1, this.#positions.length + 1)]));
      const since = chance.chance(0.1) ? undefined : from;
      const path = chance.pick([
        '/',
        '/w',
        '/w1',
        chance.pick(['/', ...this.#history.update().at(-1)!.content.keys()]),
      ]);
      const consumer: Consumer = { server, path, index: since && this.#history.indexOf(since.zxid) };
      const stream = node.changes(path, { since: chance.pick([since?.position, since?.zxid]) });
      void sleep(chance.between(1, 10 * this.#sim.tickTime)).then(() => stream.return!());
      try {
        for await (const element of stream) {
          this.#require(element.isCopy === (consumer.index === undefined), 'StreamHasNoGap', 'an unexpected copy');
          this.#check(consumer, element);
        }
      } catch (error) {
        if (!(error instanceof ZabError) || error.code !== 'EXPIRED_HISTORY') throw error;
        this.#checkLoss(consumer);
      }
    }
  }

  #check(consumer: Consumer, element: ChangeSet): void {
    const { server, path, index: before } = consumer;
    const what = `the stream of ${path} on server ${server} at ${formatZxid(element.zxid)}`;
    const index = this.#history.indexOf(element.zxid);
    const commits = this.#history.update();
    this.#require(index !== undefined, 'StreamIsCommitted', `${what}: that is not committed`);
    this.#require(index > (before ?? -1) || (element.isCopy && index === before), 'StreamOrder', `${what} goes back`);
    const got = element.changes.filter((change) => isOwn(change.path)).map(plain);
    if (element.isCopy) this.#checkCopy(got, commits[index], path, what);
    else {
      const missed = commits.slice(before! + 1, index).find((commit) => concerns(commit, path));
      this.#require(missed === undefined, 'StreamHasNoGap', `${what} has skipped ${missed && formatZxid(missed.zxid)}`);
      this.#compare(got, within(commits[index].changes, path), what);
    }
    consumer.index = index;
    this.#positions.push({ zxid: element.zxid, position: element.position });
    this.#count(element.isCopy ? 'copies' : element.changes.length > 0 ? 'transactions' : 'progress reports');
  }

  #checkCopy(got: Change[], { content }: Commit, root: string, what: string): void {
    const paths = got.map(({ path }) => path);
    const orphan = paths.find((path, i) => paths.indexOf(parentOf(path)) > i);
    this.#require(orphan === undefined, 'StreamIsCommitted', `${what} has ${orphan} before its parent`);
    const expected = [...content].map(([path, data]) => ({ type: 'found', path, data }));
    const byPath = (a: Change, b: Change): number => (a.path < b.path ? -1 : 1);
    this.#compare(got.sort(byPath), within(expected, root).sort(byPath), what);
  }

  #compare(got: readonly Change[], expected: readonly Change[], what: string): void {
    const [is, right] = [JSON.stringify(got), JSON.stringify(expected)];
    this.#require(is === right, 'StreamIsCommitted', `${what} has ${is.slice(0, 500)}, not ${right.slice(0, 500)}`);
  }

  #checkLoss({ server, path, index }: Consumer): void {
    const [last, ...later] = this.#history.update().slice(index);
    const oldest = this.#saved.get(server)?.toSorted(compareZxid).at(-RETAINED) ?? ZXID_NONE;
    const reason = Object.entries({
      restore: later.some(({ isRestore }) => isRestore),
      'snapshot from the leader': last.zxid.lt(this.#installed.get(server) ?? ZXID_NONE),
      'corrupt file': this.#sim.disk(server).counts.rot > 0,
      purge: last.zxid.lt(oldest),
      'truncated list of ephemerals': later.some(({ isUnlisted }) => isUnlisted),
    }).find(([, holds]) => holds)?.[0];
    const what = `server ${server} has its log after ${formatZxid(last.zxid)}, but not the stream of ${path}`;
    this.#require(reason !== undefined, 'StreamLossIsReal', what);
    this.#count(`lost by a ${reason}`);
  }
}

const within = (changes: readonly Change[], root: string): Change[] =>
  changes.filter(({ path }) => isWithin(path, root));

const concerns = ({ changes, isRestore }: Commit, root: string): boolean =>
  isRestore || within(changes, root).length > 0;

const plain = ({ type, path, data }: ZnodeChange): Change => ({ type, path, data: data && octetsFromBytes(data) });
