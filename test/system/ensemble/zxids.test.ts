import assert from 'node:assert';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { describe, expect, onTestFinished, test } from 'vitest';
import { parseZxidHex } from '../../../src/base/model/zxid.ts';
import {
  backup,
  connect,
  createEnsembleNode,
  type EnsembleNode,
  history,
  LogEntry,
  Long,
  makeZxid,
  memoryStorage,
  openAt,
  type RecoverySink,
  restore,
  type Session,
  type Storage,
  type Transaction,
  ZXID_NONE,
} from '../../../src/index.ts';
import { encodeQuorumMessage, JuteWriter, Packet, QuorumDecoder } from '../../../src/io/wire/index.ts';
import {
  Election,
  holdZnode,
  Lock,
  MultiLock,
  mirrorTree,
  Queue,
  SharedValue,
  text,
} from '../../../src/recipes/index.ts';
import { createSimulation, createTestEnsemble } from '../../../src/testing/index.ts';
import type { QuorumMessage } from '../../../src/zab/messages.ts';
import { temporaryDirectory } from '../../support/directories.ts';

/* Every zxid that the public API returns compares by value, and is otherwise the `Long` of earlier releases. */

/** The fields that hold a `Long` other than a zxid. */
const NOT_ZXIDS = new Set(['ephemeralOwner', 'session', 'sessionId', 'clientId', 'digest']);

function* zxidsIn(value: unknown, path: string): Generator<[path: string, zxid: Long]> {
  if (Long.isLong(value)) yield [path, value];
  else if (typeof value === 'object' && value !== null && !ArrayBuffer.isView(value))
    for (const [key, field] of Object.entries(value)) if (!NOT_ZXIDS.has(key)) yield* zxidsIn(field, `${path}.${key}`);
}

/** The text of the other operand has the opposite order, so two plain Longs fail this check. */
function comparesByValue(zxid: Long): boolean {
  const digits = zxid.toString().length;
  const [shorter, longer] = ['9'.repeat(digits - 1) || '0', `1${'0'.repeat(digits)}`].map((n) =>
    Long.fromString(n, true),
  );
  return zxid > shorter && zxid >= shorter && (digits === 20 || (zxid < longer && zxid <= longer));
}

/** The names of the sources that have no zxid other than zero, and the paths of the zxids that compare as text. */
function faultsOf(sources: Record<string, unknown>): string[] {
  return Object.entries(sources).flatMap(([name, source]) => {
    const zxids = [...zxidsIn(source, name)].filter(([, zxid]) => !zxid.isZero());
    if (zxids.length === 0) return [`${name} has no zxid`];
    return zxids.filter(([, zxid]) => !comparesByValue(zxid)).map(([path]) => path);
  });
}

async function firstOf<T>(items: AsyncIterable<T>): Promise<T | undefined> {
  for await (const item of items) return item;
  return undefined;
}

async function ofSession(session: Session, path: string): Promise<Record<string, unknown>> {
  const created = await session.create(path);
  await session.create(`${path}/child`);
  const events = session.watch(path);
  const once = new Promise((watch) => void session.getData(path, { watch }));
  await session.sync();
  const set = await session.setData(path, 'new');
  const read = await session.multiRead([{ type: 'getData', path }]);
  return {
    created,
    set,
    event: await firstOf(events),
    once: await once,
    exists: await session.exists(path),
    getData: (await session.getData(path)).stat,
    getChildren: await session.getChildren(path),
    getAcl: await session.getAcl(path),
    setAcl: await session.setAcl(path, (await session.getAcl(path)).acl),
    multi: await session.multi([{ type: 'setData', path, data: 'newer' }]),
    multiRead: read.map((result) => result.type === 'getData' && result.value.stat),
    lastZxid: session.lastZxid,
  };
}

async function ofRecipes(session: Session, path: string): Promise<Record<string, unknown>> {
  await session.create(path);
  const lock = new Lock(session, `${path}/lock`);
  await using hold = await lock.acquire();
  await using holds = await new MultiLock(session, [`${path}/a`, `${path}/b`]).acquire();
  await session.create(`${path}/own`, '', { mode: 'ephemeral' });
  await using own = await holdZnode(session, `${path}/own`);
  const queue = new Queue(session, `${path}/queue`, { codec: text });
  await queue.put('job');
  const value = new SharedValue(session, `${path}/value`, { codec: text, initial: '' });
  await value.set('new');
  await using mirror = mirrorTree(session, path);
  await mirror.ready();
  return {
    tokens: [hold.token, own.token, ...holds.tokens.values()],
    contenders: await lock.contenders(),
    term: await new Election(session, `${path}/election`).lead(({ token }) => token),
    delivery: await queue.run(({ token }) => token),
    value: await value.get(),
    mirror: [mirror.lastZxid, mirror.exists(path), mirror.getData(path)?.stat],
  };
}

async function ofNode(node: EnsembleNode): Promise<Record<string, unknown>> {
  const { tree, session } = node;
  await session.create('/node');
  const unchanged = [tree.exists('/node'), tree.getData('/node')?.stat];
  const changes = node.changes('/node', { since: null });
  const copy = (await changes.next()).value;
  const [events, since] = [node.watch('/node'), tree.lastZxid];
  await session.setData('/node', 'new');
  await session.create('/node/child');
  return {
    unchanged,
    exists: tree.exists('/node'),
    getData: tree.getData('/node')?.stat,
    getAcl: tree.getAcl('/node'),
    walk: [...tree.walk('/node')].map(([, znode]) => znode.stat),
    lastZxid: tree.lastZxid,
    sync: await node.sync(),
    event: await firstOf(events),
    copy,
    change: await firstOf(changes),
    logged: await firstOf(node.changes('/node', { since })),
  };
}

describe('a zxid compares by value', () => {
  test.each([false, true])('in a node, its sessions and recipes, and its client (thread: %s)', async (thread) => {
    const dataDir = temporaryDirectory('zxids');
    await using node = await createEnsembleNode({ dataDir, thread, clientHost: '127.0.0.1', clientPort: 0 });
    await using opened = await node.openSession();
    await using remote = await connect(`127.0.0.1:${node.ports.client}`);
    expect(faultsOf(await ofNode(node))).toEqual([]);
    for (const [i, session] of [node.session, opened, remote].entries()) {
      expect(faultsOf(await ofSession(session, `/session-${i}`))).toEqual([]);
      expect(faultsOf(await ofRecipes(session, `/recipes-${i}`))).toEqual([]);
    }
  });

  test('in procedures, their results and the membership of a test ensemble', async () => {
    const touch = (tx: Transaction): { result: string[] } => {
      const committed = tx.exists('/a');
      tx.set('/a', 'new');
      tx.create('/a/child-', '', { mode: 'persistentSequential' });
      return { result: faultsOf({ committed, pending: [tx.exists('/a'), tx.getData('/a')?.stat] }) };
    };
    await using ensemble = await createTestEnsemble({
      procedures: { touch },
      clientPorts: true,
      reconfigEnabled: true,
    });
    const [follower, other] = await ensemble.followers();
    await follower.session.create('/a');
    await using remote = await connect(ensemble.connectString);
    for (const session of [follower.session, remote]) {
      const { result, results, zxid } = await session.call('touch');
      expect(result).toEqual([]);
      expect(faultsOf({ results, zxid })).toEqual([]);
    }
    const event = new Promise((resolve) => follower.once('config', resolve));
    const changed = await follower.reconfigure({ remove: [other.id] });
    const config = await follower.session.getConfig();
    expect(faultsOf({ event: await event, changed, config, members: follower.members })).toEqual([]);
  });
});

describe('a zxid from the tools and seams compares by value', () => {
  test('in backups and the history, also beyond 2^53 after a restore', async () => {
    const [dataDir, backups, restoredDir] = ['data', 'backups', 'restored'].map((name) =>
      join(temporaryDirectory('zxids'), name),
    );
    const node = await createEnsembleNode({ dataDir });
    const { stat } = await node.session.create('/a');
    await node.shutdown();
    const past = await openAt(dataDir, { zxid: stat.czxid.toString() });
    const saved = await backup(dataDir, backups);
    const restored = await restore(backups, restoredDir);
    const change = await firstOf(history(dataDir, '/a'));
    expect(faultsOf({ past: [past.lastZxid, past.exists('/a')], saved, restored, change })).toEqual([]);
    await using successor = await createEnsembleNode({ dataDir: restoredDir });
    const first = (await successor.session.create('/b')).stat.czxid;
    const second = (await successor.session.create('/c')).stat.czxid;
    expect(first.toNumber()).toBeGreaterThan(2 ** 53);
    expect([stat.czxid < first, first < second, first >= second]).toEqual([true, true, false]);
  });

  test('if a custom storage returns plain Longs', async () => {
    const storage = memoryStorage();
    const first = await createEnsembleNode({ storage });
    await first.session.create('/a');
    await first.stop();
    const plain = (sink: RecoverySink): RecoverySink => ({
      begin: (zxid, head) => sink.begin(Long.fromValue({ ...zxid }), head),
      nodes: (batch) => sink.nodes(batch),
      end: (digest) => sink.end(digest),
      entry: (entry) => sink.entry(new LogEntry(Long.fromValue({ ...entry.zxid }), entry.bytes)),
    });
    const recover: Storage['recover'] = storage.recover.bind(storage);
    storage.recover = (sink, done) => recover(plain(sink), done);
    await using node = await createEnsembleNode({ storage });
    expect(faultsOf({ lastZxid: node.tree.lastZxid, sync: await node.sync(), stat: node.tree.exists('/a') })).toEqual(
      [],
    );
  });

  test('in the simulator and its probes', async () => {
    const sim = createSimulation({ seed: 1 });
    onTestFinished(() => sim.close());
    const seen: Record<string, unknown[]> = { appending: [], durable: [], received: [], applied: [] };
    sim.addProbe({
      appending: (_server, entries) => seen.appending.push(entries),
      durable: (_server, zxid) => seen.durable.push(zxid),
      received: (_from, _to, _link, message) => seen.received.push(message),
      applied: (_server, { header }) => seen.applied.push(header),
    });
    await sim.start();
    const created = await (await sim.connect()).create('/a');
    expect(faultsOf({ ...seen, created, lastZxid: sim.node(sim.leader!).tree.lastZxid })).toEqual([]);
  });

  test('from the functions and codecs', () => {
    const decoded: QuorumMessage[] = [];
    const writer = new JuteWriter();
    encodeQuorumMessage(writer, { type: Packet.COMMIT, zxid: Long.fromNumber(55, true) });
    new QuorumDecoder('learner', 1000).push(writer.buf.subarray(0, writer.pos), decoded);
    expect(faultsOf({ made: makeZxid(3, 1), parsed: parseZxidHex('300000001'), decoded })).toEqual([]);
    const ascending = [ZXID_NONE, makeZxid(0, 9), makeZxid(0, 10), makeZxid(2, 1), makeZxid(3, 0)];
    ascending.push(makeZxid(2 ** 21 - 1, 2 ** 32 - 1), makeZxid(2 ** 21, 0), makeZxid(2 ** 21, 1));
    ascending.push(makeZxid(2 ** 31, 0), makeZxid(2 ** 32 - 1, 2 ** 32 - 2), makeZxid(2 ** 32 - 1, 2 ** 32 - 1));
    for (const [i, a] of ascending.entries())
      for (const [j, b] of ascending.entries())
        expect([a < b, a <= b, a > b, a >= b], `${a} and ${b}`).toEqual([i < j, i <= j, i > j, i >= j]);
  });
});

describe('a zxid is otherwise a plain Long', () => {
  test.each(['5', '12884901889', '9223372036854775809'])('%s converts, prints and equals like one', (digits) => {
    const plain = Long.fromString(digits, true);
    const zxid = makeZxid(plain.high, plain.low);
    const views = (long: Long): unknown[] => [
      [Long.isLong(long), long instanceof Long, long.constructor, long.equals(plain), plain.equals(long)],
      // biome-ignore lint/style/useTemplate: Concatenation asks for another hint than a template does.
      [String(long), `${long}`, '' + long, Number(long), BigInt(long as never), long.add(1).toString()],
      [JSON.stringify(long), inspect(long), structuredClone(long), Reflect.ownKeys(long)],
    ];
    assert.deepStrictEqual(views(zxid), views(plain));
    assert.deepEqual(zxid, plain);
    expect(zxid).toStrictEqual(plain);
    expect(zxid).not.toEqual(plain.add(1));
    expect(plain[Symbol.toPrimitive as never]).toBeUndefined();
  });

  test('equal zxids are strictly equal whatever their source, and so are session ids and zero', async () => {
    await using node = await createEnsembleNode({ storage: memoryStorage(), clientHost: '127.0.0.1', clientPort: 0 });
    await using remote = await connect(`127.0.0.1:${node.ports.client}`);
    const events = node.watch('/a');
    const { stat } = await remote.create('/a', '', { mode: 'ephemeral' });
    const [event, hold] = [await firstOf(events), await holdZnode(remote, '/a')];
    for (const zxid of [event?.zxid, hold.token, node.tree.lastZxid, makeZxid(stat.czxid.high, stat.czxid.low)])
      assert.deepStrictEqual(zxid, stat.czxid);
    assert.deepStrictEqual(node.tree.exists('/a'), stat);
    for (const id of [remote.id, stat.ephemeralOwner])
      assert.deepStrictEqual(id, Long.fromString(`${remote.id}`, true));
    for (const root of [node.tree.exists('/'), await remote.exists('/')])
      for (const zero of [root?.czxid, root?.ephemeralOwner, ZXID_NONE]) assert.deepStrictEqual(zero, Long.UZERO);
  });
});
