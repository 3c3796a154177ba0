import type Long from 'long';
import { describe, expect, it } from 'vitest';
import type { SnapshotSource, Txn, ZnodeRecord } from '../../../src/base/model/records.ts';
import { THRESHOLDS } from '../../../src/base/util/thresholds.ts';
import { OPEN_ACL } from '../../../src/tree/acl.ts';
import { ZnodeTree } from '../../../src/tree/tree.ts';
import { TreeLoader } from '../../../src/tree/tree-loader.ts';
import { seedCount } from '../../support/thorough.ts';
import { Monkey, mulberry } from './monkey.ts';
import { create, del, dump, Rig, set, setAcl } from './support.ts';

// Few znodes have strings, so that the form of a large tree takes part.
THRESHOLDS.largeTree = 7;

/** A snapshot in flight, taken slice by slice into a loader. */
class Copy {
  readonly source: SnapshotSource;
  readonly #loader: TreeLoader;
  readonly #paths = new Set<string>();
  done = false;

  constructor(readonly of: ZnodeTree) {
    this.source = of.openSnapshot();
    this.#loader = new TreeLoader({ digest: of.digestOn });
    this.#loader.begin(this.source.zxid, this.source.head);
  }

  slice(limit: number): void {
    const batch = this.source.next(limit);
    for (const { path } of batch) {
      if (this.#paths.has(path)) throw new Error(`${path} is in the snapshot twice`);
      this.#paths.add(path);
    }
    this.#loader.nodes(batch);
    if (batch.length > 0) return;
    this.#loader.end(this.source.digest());
    this.source.close();
    this.done = true;
  }

  get tree(): ZnodeTree {
    return this.#loader.tree as ZnodeTree;
  }
}

/** Distinct lists among the znodes: the table must hold just these. */
function listsInUse(tree: ZnodeTree): number {
  const lists = new Set<string>();
  for (const [at] of tree.walk('/')) {
    const slot = tree.table.find(at === '/' ? '' : at);
    if (tree.table.get(slot, 15) !== -1) lists.add(JSON.stringify(tree.aclOf(slot)));
  }
  return lists.size;
}

/** Paths of znodes that do not know what is below them. */
function miscounted(tree: ZnodeTree): string[] {
  const below = new Map<string, [znodes: number, bytes: number]>();
  for (const [path, { octets }] of tree.walk('/')) {
    below.set(path, [0, 0]);
    for (let at = path; at !== '/';) {
      at = at.slice(0, at.lastIndexOf('/')) || '/';
      const sums = below.get(at)!;
      sums[0]++;
      sums[1] += octets?.length ?? 0;
    }
  }
  const { table } = tree;
  return [...below].flatMap(([path, [znodes, bytes]]) => {
    const slot = table.find(path === '/' ? '' : path);
    return table.countBelow(slot) === znodes && table.bytesBelow(slot) === bytes ? [] : [path];
  });
}

/** Few paths change hands between short sessions. */
function handOver(rig: Rig, random: (bound: number) => number, sessions: Long[]): void {
  const who = random(4);
  sessions[who] ??= rig.open(rig.counter + 1000);
  const parent = `/p${random(3)}`;
  const path = `${parent}/e${random(3)}`;
  const own = create(path, { flags: 1 });
  const requests = [
    create(parent),
    del(parent),
    own,
    own,
    own,
    create(path),
    del(path),
    set(path, `v${rig.counter}`),
    setAcl(path, OPEN_ACL),
  ];
  if (random(8) > 0) rig.propose(requests[random(requests.length)], sessions[who]);
  else rig.propose({ op: -11 }, sessions.splice(who, 1)[0]);
}

/** A leader whose closeSession lists at most `listed` ephemerals; null: it has no list. */
function rigListing(listed: number | null): Rig {
  const rig = new Rig();
  const prepare = rig.preparer.prepare.bind(rig.preparer);
  rig.preparer.prepare = (...request): Txn => {
    const txn = prepare(...request);
    return txn.body.type === -11
      ? { ...txn, body: { type: -11, paths: listed === null ? null : txn.body.paths!.slice(0, listed) } }
      : txn;
  };
  return rig;
}

/** Walks as Apache's servers do: the names of the children are read with the parent, each child when its turn comes. */
function* walkByName(tree: ZnodeTree, path: string): Generator<ZnodeRecord> {
  const source = tree.openSnapshot();
  const record = source.next(1000).find((znode) => znode.path === path);
  source.close();
  if (record === undefined) return;
  const names = tree.getChildren(path)!;
  yield record;
  for (const name of names) yield* walkByName(tree, `${path}/${name}`);
}

function play(seed: number, steps: number, rig = new Rig(), handsOver = false): void {
  const random = mulberry(seed);
  const sessions: Long[] = [];
  const monkey = new Monkey(random);
  const copies: Copy[] = [];
  for (let i = 0; i < steps; i++) {
    if (handsOver) handOver(rig, random, sessions);
    else monkey.step(rig);
    // Some stretches are pipelined deeply, some not at all.
    while (rig.outstanding > ((i >> 5) % 3) * 6) rig.commit(1);
    if (random(40) === 0) copies.push(new Copy(rig.tree));
    for (const copy of copies) if (!copy.done && random(3) === 0) copy.slice(1 + random(3));
  }
  rig.commit();
  const what = `seed ${seed}`;
  expect(rig.tree.digestMismatches, what).toBe(0);
  expect(rig.tree.recomputeDigest().equals(rig.tree.digest()), what).toBe(true);
  expect(rig.tree.acls.size, what).toBe(listsInUse(rig.tree));
  expect(miscounted(rig.tree), what).toEqual([]);
  const expected = dump(rig.tree);
  for (const copy of copies) {
    while (!copy.done) copy.slice(100);
    for (const txn of rig.log) if (txn.header.zxid.compare(copy.source.zxid) > 0) copy.tree.apply(txn, false);
    expect(dump(copy.tree), what).toEqual(expected);
    expect(miscounted(copy.tree), what).toEqual([]);
    expect(copy.tree.digestMismatches, what).toBe(0);
    expect(copy.tree.acls.size, what).toBe(listsInUse(copy.tree));
  }
  const fresh = new ZnodeTree({ digest: true });
  for (const txn of rig.log) fresh.apply(txn, false);
  expect(dump(fresh), what).toEqual(expected);
}

describe('any history', () => {
  it('gives one tree, by the log alone and over fuzzy snapshots (ZOOKEEPER-2355, ZOOKEEPER-3127, ZOOKEEPER-3144, ZOOKEEPER-3145, ZOOKEEPER-3249)', () => {
    for (let seed = 1; seed <= seedCount(20, 80); seed++) play(seed, 400);
  });

  it.each([null, 0, 1])('gives one tree if a closeSession lists %s of its ephemerals', (listed) => {
    for (let seed = 1; seed <= seedCount(12, 60); seed++) play(seed, 400, rigListing(listed), seed % 6 > 0);
  });

  // An ephemeral that neither the snapshot nor the log mentions leaves no trace of its parent.
  it.each([null, 1, Infinity])(
    'gives one tree over Apache’s snapshots if a closeSession lists %s, with pzxid if it lists all',
    (listed) => {
      const shown = (tree: ZnodeTree): unknown =>
        Object.fromEntries(
          [...tree.walk('/')].map(([path, { octets, stat }]) => [
            path,
            { octets, ...stat, pzxid: listed === Infinity ? stat.pzxid : null },
          ]),
        );
      for (let seed = 1; seed <= seedCount(100, 300); seed++) {
        const random = mulberry(seed);
        const rig = rigListing(listed);
        const sessions: Long[] = [];
        const work = (steps: number): void => {
          for (let i = 0; i < steps; i++) handOver(rig, random, sessions);
          rig.commit();
        };
        work(60);
        const from = rig.log.length;
        const source = rig.tree.openSnapshot();
        source.close();
        const loader = new TreeLoader();
        loader.begin(source.zxid, source.head);
        for (const record of walkByName(rig.tree, '')) {
          loader.nodes([record]);
          work(random(12));
        }
        loader.end(null);
        for (const txn of rig.log.slice(from)) loader.tree!.apply(txn, false);
        expect(shown(loader.tree!), `seed ${seed}`).toEqual(shown(rig.tree));
      }
    },
  );

  it('is also predicted without digests', () => {
    const random = mulberry(77);
    const rig = new Rig({}, new ZnodeTree());
    const twin = new ZnodeTree({ digest: true });
    const monkey = new Monkey(random);
    for (let i = 0; i < 2000; i++) {
      monkey.step(rig);
      while (rig.outstanding > 10) rig.commit(1);
    }
    rig.commit();
    for (const txn of rig.log) {
      expect(txn.digest).toBeNull();
      twin.apply(txn, false);
    }
    expect({ ...(dump(twin) as object), digest: '' }).toEqual({ ...(dump(rig.tree) as object), digest: '' });
  });
});
