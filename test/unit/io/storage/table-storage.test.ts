import { describe, expect, it } from 'vitest';
import { Long, type RecoverySink, type Storage, systemClock, type ZnodeRecord } from '../../../../src/index.ts';
import { createSimulation, storageConformance } from '../../../../src/testing/index.ts';
import { TableStorage, Tables } from './table-storage.ts';

/** Overrides methods of a correct storage. */
type Change = (inner: TableStorage) => Partial<Storage>;

const clock = systemClock();

function suiteOf(change: Change = () => ({})) {
  return storageConformance(async () => {
    const tables = new Tables();
    const reopen = (): Storage => {
      const inner = new TableStorage(tables);
      const overrides = change(inner);
      return new Proxy(inner, {
        get(_, name: keyof Storage) {
          const member = overrides[name] ?? Reflect.get(inner, name);
          return typeof member === 'function' ? member.bind(inner) : member;
        },
      });
    };
    return { storage: reopen(), clock, reopen, dispose: async () => {} };
  });
}

const runCase = (title: string, change: Change): Promise<void> =>
  (suiteOf(change).find(({ name }) => name.startsWith(title)) ?? expect.unreachable(title)).run();

const mappingZnodes =
  (map: (node: ZnodeRecord) => ZnodeRecord): Change =>
  (inner) => ({
    recover(sink, done) {
      const mapped: RecoverySink = {
        begin: (zxid, head) => sink.begin(zxid, head),
        nodes: (batch) => sink.nodes(batch.map(map)),
        end: (digest) => sink.end(digest),
        entry: (entry) => sink.entry(entry),
      };
      inner.recover(mapped, done);
    },
  });

/** Alters the tables after the last write of a process. */
const atClose =
  (alter: (tables: Tables) => void): Change =>
  (inner) => ({
    close(done) {
      if (inner.tables.isLocked) alter(inner.tables);
      inner.close(done);
    },
  });

const withoutLogRow = (at: number): Change => atClose(({ log }) => log.delete([...log.keys()].at(at) ?? ''));

describe('a synchronous storage', () => {
  for (const { name, run } of suiteOf()) it(name, run);

  it('can return the fields of a znode in any order', async () => {
    const reversed = (node: ZnodeRecord) => Object.fromEntries(Object.entries(node).reverse()) as ZnodeRecord;
    await expect(runCase('a saved snapshot', mappingZnodes(reversed))).resolves.toBeUndefined();
  });

  it.each([1, 2, 3])('keeps every acknowledged write of an ensemble through crashes, seed %i', async (seed) => {
    const databases = new Map([1, 2, 3].map((id) => [id, new Tables()]));
    using sim = createSimulation({
      seed,
      ensemble: { snapCount: 10, snapRetainCount: 3 },
      storage({ id }) {
        const tables = databases.get(id) as Tables;
        // The lock ended with the previous process.
        tables.isLocked = false;
        return new TableStorage(tables);
      },
    });
    await sim.run(async () => {
      await sim.start();
      const written: string[] = [];
      // After 3 writes the old leader catches up from the log. After 60 that is purged.
      for (const writes of [3, 60, 3, 60]) {
        const leader = sim.node(1).leaderId as number;
        sim.crash(leader);
        const { session } = sim.node((leader % 3) + 1);
        for (let i = 0; i < writes; i++) written.push((await session.create(`/n${written.length}`)).path);
        sim.restart(leader);
        await sim.settled();
      }
      for (const id of databases.keys()) sim.crash(id);
      for (const id of databases.keys()) sim.restart(id);
      await sim.settled();
      for (const [id, { isLogComplete }] of databases) {
        await sim.node(id).sync();
        expect(written.filter((path) => sim.node(id).tree.exists(path) === undefined)).toEqual([]);
        expect(isLogComplete).toBe(false);
      }
    });
  });
});

describe('the conformance suite rejects a storage that', () => {
  it.each<[string, string, Change, RegExp]>([
    ['loses the last durable entry at close', 'close completes', withoutLogRow(-1), /ends at entry 199 after 200/],
    ['loses an entry after its snapshot at close', 'close completes', withoutLogRow(20), /ends at entry 199/],
    ['loses a saved snapshot at close', 'close completes', atClose((t) => t.snapshots.clear()), /the snapshot: "none"/],
    [
      'changes a field of a znode',
      'a saved snapshot',
      mappingZnodes((node) => ({ ...node, data: node.data ?? ('' as never) })),
      /znode 2 was recovered as/,
    ],
    [
      'returns a signed Long in a znode',
      'a saved snapshot',
      mappingZnodes((node) => ({ ...node, mzxid: node.mzxid.toSigned() })),
      /znode 0 was recovered as/,
    ],
    [
      'compares zxids as signed integers',
      'zxids and epochs are unsigned',
      (inner) => ({
        readLog: (after, upTo, ...rest) => inner.readLog(after, upTo.high < 0 ? Long.UZERO : upTo, ...rest),
      }),
      /the log across epoch 2\^31/,
    ],
    [
      'leaves a snapshot source open',
      'a saved snapshot',
      (inner) => ({ saveSnapshot: (source, done) => inner.saveSnapshot(Object.assign(source, { close() {} }), done) }),
      /a source was not closed/,
    ],
  ])('%s', async (_, title, change, message) => {
    await expect(runCase(title, change)).rejects.toThrow(message);
  });
});
