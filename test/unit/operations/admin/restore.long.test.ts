import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { freePorts } from '../../../../examples/support/ports.ts';
import type { TxnBody } from '../../../../src/base/model/records.ts';
import { octetsFromText } from '../../../../src/base/util/bytes.ts';
import {
  type AdminOptions,
  backup,
  compareZxid,
  connect,
  createEnsembleNode,
  type EnsembleNode,
  epochOf,
  formatZxid,
  type Long,
  makeZxid,
  openAt,
  ZXID_NONE,
} from '../../../../src/index.ts';
import { SnapshotFileWriter } from '../../../../src/io/wire/snapshot.ts';
import { readSnapshot, SnapshotTooLargeError } from '../../../../src/operations/admin/restore-command.ts';
import type { Clock } from '../../../../src/seams/clock.ts';
import { Restorer } from '../../../../src/server/replica/restore.ts';
import { ZnodeTree } from '../../../../src/tree/tree.ts';
import type { Peer } from '../../../../src/zab/peer.ts';
import { temporaryDirectory } from '../../../support/directories.ts';
import { shareFileScope } from '../../../support/scope.ts';
import { eventually } from '../../../support/waiting.ts';

/* The command `restore`, on ensembles whose ports and disks are real. */

const SUPER = { authorization: 'digest super:secret' };

interface Place {
  readonly folder: string;
  readonly adminPorts: readonly number[];
  readonly clientPorts: readonly number[];
  readonly nodes: EnsembleNode[];
  start(id: number): Promise<void>;
}

const places: Place[] = [];
// Every ensemble runs until the end of the file, so its directory must outlive the test that starts it.
shareFileScope();

async function ensemble(size: number, admin: Partial<AdminOptions>): Promise<Place> {
  const folder = temporaryDirectory('restore');
  const free = await freePorts(4 * size);
  const servers = Array.from({ length: size }, (_, i) => ({
    id: i + 1,
    host: '127.0.0.1',
    quorumPort: free.pop()!,
    electionPort: free.pop()!,
  }));
  const adminPorts = servers.map(() => free.pop()!);
  const clientPorts = servers.map(() => free.pop()!);
  const nodes: EnsembleNode[] = [];
  const start = (id: number): Promise<void> => {
    nodes[id - 1] = createEnsembleNode({
      id,
      servers,
      standalone: size === 1,
      tickTime: 500,
      digest: true,
      dataDir: join(folder, String(id)),
      clientPort: clientPorts[id - 1],
      clientHost: '127.0.0.1',
      superDigest: 'super:lK75jTNcA+U9vtVEw5vB51mj/w4=',
      admin: { port: adminPorts[id - 1], ...admin },
    });
    return nodes[id - 1].start();
  };
  const place = { folder, adminPorts, clientPorts, nodes, start };
  places.push(place);
  await Promise.all(servers.map(({ id }) => start(id)));
  return place;
}

interface Answer {
  readonly status: number;
  readonly body: { readonly command?: string; readonly error: string | null; readonly last_zxid?: number };
}

async function restoreAt(
  place: Place,
  id: number,
  body: Uint8Array | string,
  headers: Record<string, string> = SUPER,
): Promise<Answer> {
  const answer = await fetch(`http://127.0.0.1:${place.adminPorts[id - 1]}/commands/restore`, {
    method: 'POST',
    body,
    headers,
  });
  return { status: answer.status, body: (await answer.json()) as Answer['body'] };
}

const serving = (place: Place): Promise<unknown> =>
  eventually('all serve', async () => place.nodes.every((node) => node.serving));
const textAt = (node: EnsembleNode, path: string): string | undefined => node.tree.getData(path)?.text();
const namesAt = (node: EnsembleNode): string[] =>
  (node.tree.getChildren('/') ?? []).filter((name) => name !== 'zookeeper').sort();

let three: Place;
let saved: Uint8Array;

beforeAll(async () => {
  three = await ensemble(3, { restore: true, restoreInterval: 0 });
  const session = await three.nodes[0].openSession();
  await session.create('/kept', 'as it was');
  await session.create('/lock', '', { mode: 'ephemeral' });
  const { file } = await backup(join(three.folder, String(three.nodes[0].leaderId)), join(three.folder, 'backups'));
  saved = new Uint8Array(readFileSync(file));
  await session.setData('/kept', 'changed');
  await session.create('/later', '');
});

afterAll(async () => {
  await Promise.all(places.flatMap(({ nodes }) => nodes.map((node) => node.stop())));
});

it('rejects a corrupt, truncated or invalid body, and changes nothing', async () => {
  const leader = three.nodes[0].leaderId!;
  const { epoch } = three.nodes[0];
  const damaged = saved.slice();
  damaged[damaged.length >> 1] ^= 1;
  for (const [body, why] of [
    [damaged, /checksum mismatch at offset \d+|invalid znode near offset \d+/],
    [saved.subarray(0, saved.length - 60), /the file ends/],
    [saved.subarray(0, 200), /the file ends inside the znodes/],
    ['nonsense that is long enough', /missing snapshot header/],
    ['', /the file ends/],
    // It is refused long before its end.
    [new Uint8Array(50_000_000), /missing snapshot header/],
  ] as const) {
    const { status, body: answer } = await restoreAt(three, leader, body);
    expect([status, answer.command]).toEqual([500, 'restore']);
    expect(answer.error).toMatch(why);
    expect(answer.error).toContain('Nothing was changed');
  }
  expect(three.nodes.map(({ epoch }) => epoch)).toEqual([epoch, epoch, epoch]);
  expect(textAt(three.nodes[leader - 1], '/kept')).toBe('changed');
});

it('one restore on the leader replaces the state of every server and closes every session', async () => {
  const leader = three.nodes[0].leaderId!;
  const follower = three.nodes.find(({ role }) => role === 'following')!;
  const near = await follower.openSession();
  const far = await connect(`127.0.0.1:${three.clientPorts[leader - 1]}`);
  await far.create('/mine', '', { mode: 'ephemeral' });
  const before = far.lastZxid;

  const { status, body } = await restoreAt(three, leader, saved);
  expect({ status, error: body.error }).toEqual({ status: 200, error: null });
  await serving(three);
  // Clients learn that what they held is gone.
  for (const session of [near, far]) await eventually('the session ends', () => session.state === 'expired');
  const session = await three.nodes[0].openSession();
  await session.create('/after', 'restored');
  await Promise.all(three.nodes.map((node) => node.tree.reached(session.lastZxid)));
  expect(compareZxid(session.lastZxid, before)).toBeGreaterThan(0);
  for (const node of three.nodes) {
    expect(namesAt(node)).toEqual(['after', 'kept']);
    expect(textAt(node, '/kept')).toBe('as it was');
    expect(node.metrics().digestMismatches).toBe(0);
  }
});

it('is durable on every server: a restart has the restored state and the later writes', async () => {
  const onDisk = () => openAt(join(three.folder, '2'), { time: Date.now() });
  // A server applies what the other two have logged, and a stop does not wait for its own write.
  await eventually('server 2 logs the last write', async () => (await onDisk()).exists('/after') !== undefined);
  await Promise.all(three.nodes.map((node) => node.stop()));
  const past = await onDisk();
  expect(past.getChildren('/')?.sort()).toEqual(['after', 'kept', 'zookeeper']);
  await Promise.all([1, 2, 3].map((id) => three.start(id)));
  for (const node of three.nodes)
    expect([namesAt(node), textAt(node, '/kept')]).toEqual([['after', 'kept'], 'as it was']);
});

it('a follower rejects it and names the leader', async () => {
  const leader = three.nodes[0].leaderId!;
  const { status, body } = await restoreAt(three, leader === 1 ? 2 : 1, saved);
  expect([status, body.error]).toEqual([409, expect.stringContaining(`Server ${leader} is the leader.`)]);
});

it('restores the output of the snapshot command into a new ensemble, and rate-limits restores', async () => {
  const one = await ensemble(1, { restore: true });
  // The snapshot is of a later epoch than the new ensemble has ever had.
  const leader = three.nodes[0].leaderId!;
  const answer = await fetch(`http://127.0.0.1:${three.adminPorts[leader - 1]}/commands/snapshot`, { headers: SUPER });
  const snapshot = new Uint8Array(await answer.arrayBuffer());
  expect(one.nodes[0].epoch).toBeLessThan(three.nodes[0].epoch);
  expect(await restoreAt(one, 1, snapshot)).toMatchObject({ status: 200 });
  expect(textAt(one.nodes[0], '/after')).toBe('restored');
  const session = await one.nodes[0].openSession();
  await session.create('/new', '');
  // zxids only grow, whatever the state has brought with it.
  const [older, newer] = ['/after', '/new'].map((path) => one.nodes[0].tree.exists(path)!.czxid);
  expect(compareZxid(newer, older)).toBeGreaterThan(0);
  expect(await restoreAt(one, 1, snapshot)).toMatchObject({ status: 429, body: { command: 'restore' } });
  expect(textAt(one.nodes[0], '/new')).toBe('');
});

const snapshotOf = (one: Place): Promise<Response> =>
  fetch(`http://127.0.0.1:${one.adminPorts[0]}/commands/snapshot`, { headers: SUPER });

it('fires watches although the other ensemble had the same zxids, and continues above all zxids issued since', async () => {
  const [lost, fresh] = [await ensemble(1, {}), await ensemble(1, { restore: true })];
  for (const [name, { nodes }] of Object.entries({ lost, fresh })) {
    const session = await nodes[0].openSession();
    await session.create('/app', name);
    await session.create(`/app/${name}`);
  }
  const snapshot = new Uint8Array(await (await snapshotOf(lost)).arrayBuffer());
  for (let election = 0; election < 3; election++) {
    await lost.nodes[0].stop();
    await lost.start(1);
  }
  const [near, below]: string[][] = [[], []];
  fresh.nodes[0].watch('/app', ({ type }) => void near.push(type));
  fresh.nodes[0].watch('/app', ({ type, path }) => void below.push(`${type} ${path}`), { recursive: true });
  expect(await restoreAt(fresh, 1, snapshot)).toMatchObject({ status: 200 });
  expect(near).toEqual(['dataChanged', 'childrenChanged', 'overflow']);
  expect(below).toEqual(['deleted /app/fresh', 'dataChanged /app', 'created /app/lost', 'overflow /app']);
  expect(fresh.nodes[0].epoch).toBeGreaterThan(lost.nodes[0].epoch);
});

it('the snapshot command returns a consistent state despite writes during the download', async () => {
  const one = await ensemble(1, { restore: true });
  const session = await one.nodes[0].openSession();
  const acl = [{ perms: 19, scheme: 'world', id: 'anyone' }];
  await session.create('/app', 'before', { acl });
  // More than sockets buffer. Newer znodes come first in a snapshot.
  for (let i = 0; i < 40; i++) await session.create(`/large${i}`, new Uint8Array(1_000_000));
  const answer = await snapshotOf(one);
  await session.setData('/app', 'after');
  await session.setAcl('/app', [{ ...acl[0], perms: 3 }]);
  expect(await restoreAt(one, 1, new Uint8Array(await answer.arrayBuffer()))).toMatchObject({ status: 200 });
  expect([textAt(one.nodes[0], '/app'), one.nodes[0].tree.getAcl('/app')?.acl]).toEqual(['before', acl]);
});

it('is disabled by default', async () => {
  const one = await ensemble(1, {});
  const { status, body } = await restoreAt(one, 1, saved);
  expect([status, body.error]).toEqual([503, expect.stringContaining('is disabled')]);
});

it('accepts only POST, from callers with all permissions', async () => {
  const leader = three.nodes[0].leaderId!;
  expect((await fetch(`http://127.0.0.1:${three.adminPorts[leader - 1]}/commands/restore`)).status).toBe(405);
  expect(await restoreAt(three, leader, saved, {})).toEqual({
    status: 401,
    body: { command: 'restore', error: 'Auth info is missing for the command' },
  });
  const session = await three.nodes[0].openSession();
  await session.setAcl('/', [{ perms: 1, scheme: 'world', id: 'anyone' }]);
  await three.nodes[leader - 1].tree.reached(session.lastZxid);
  expect((await restoreAt(three, leader, saved, { authorization: 'digest ann:pass' })).status).toBe(403);
});

/** Creates a znode with the transaction `zxid`, or writes its data. */
function write(tree: ZnodeTree, path: string, zxid: Long, type: 1 | 5): void {
  const header = { clientId: ZXID_NONE, cxid: 0, zxid, time: 0, type };
  const data = octetsFromText(formatZxid(zxid));
  const body =
    type === 5 ? { type, path, data, version: 1 } : { type, path, data, acl: [], ephemeral: false, parentCVersion: 1 };
  tree.apply({ header, body: body as TxnBody, digest: null }, false);
}

function fileOf(tree: ZnodeTree, meanwhile = (): void => {}): Uint8Array {
  const writer = new SnapshotFileWriter(tree.openSnapshot(), 64);
  const file = [new Uint8Array(writer.next()!), new Uint8Array(writer.next()!)];
  meanwhile();
  for (let piece = writer.next(); piece !== null; piece = writer.next()) file.push(new Uint8Array(piece));
  return Buffer.concat(file);
}

it('rejects a state whose zxids the ensemble cannot exceed', async () => {
  const one = await ensemble(1, { restore: true });
  const tree = new ZnodeTree();
  write(tree, '/far', makeZxid(0x7ffffff0, 1), 1);
  const { status, body } = await restoreAt(one, 1, fileOf(tree));
  expect([status, body.error]).toEqual([500, expect.stringContaining('from epoch 2147483632')]);
  expect([one.nodes[0].serving, one.nodes[0].tree.exists('/far')]).toEqual([true, undefined]);
});

it('reports an unknown outcome if this server rejoins with a different state', () => {
  const ends: unknown[] = [];
  const state = { tree: new ZnodeTree(), highest: ZXID_NONE };
  const peer = { epoch: 1, history: { heardEpoch: 1 }, mayReplace: true, replace: () => makeZxid(1, 1) };
  const clock = { wall: () => Date.now(), defer: (run: () => void) => run() } as Clock;
  for (const served of [new ZnodeTree(), state.tree]) {
    const host = { serving: () => true, tree: () => served, stage() {}, drain() {}, step: clock.defer };
    const restorer = new Restorer(peer as unknown as Peer, clock, host);
    restorer.begin(state, (error, zxid) => ends.push(error?.outcome ?? zxid));
    restorer.servingResumed();
  }
  expect(ends).toEqual(['unknown', makeZxid(1, 1)]);
});

describe('a snapshot file that arrives in chunks', () => {
  const pieces = async function* (file: Uint8Array, size: number) {
    for (let at = 0; at < file.length; at += size) yield file.subarray(at, at + size);
  };

  it('can be split anywhere, and has a size limit', async () => {
    const { tree, highest, isExact } = await readSnapshot(pieces(saved, 7), true, saved.length);
    expect([tree.getChildren('/')?.includes('kept'), isExact, epochOf(highest)]).toEqual([true, true, 1]);
    await expect(readSnapshot(pieces(saved, 7), true, saved.length - 1)).rejects.toThrow(SnapshotTooLargeError);
  });

  it('is rejected if it lacks an ACL', async () => {
    const tree = new ZnodeTree();
    for (let n = 1; n < 100; n++) write(tree, `/z${n}`, makeZxid(1, n), 1);
    const header = { clientId: ZXID_NONE, cxid: 0, zxid: makeZxid(1, 100), time: 0, type: 7 };
    const body: TxnBody = { type: 7, path: '/z1', acl: [{ perms: 3, scheme: 'world', id: 'anyone' }], version: 1 };
    const file = fileOf(tree, () => tree.apply({ header, body, digest: null }, false));
    await expect(readSnapshot(pieces(file, 1000), false, 1e6)).rejects.toThrow('it lacks the ACL of /z1');
  });

  it('is detected as fuzzy if its tree changed while it was written', async () => {
    const tree = new ZnodeTree({ digest: true });
    for (let n = 1; n < 100; n++) write(tree, `/z${n}`, makeZxid(1, n), 1);
    const file = fileOf(tree, () => {
      // One of them has been written, and the other has not.
      write(tree, '/z1', makeZxid(1, 100), 5);
      write(tree, '/z99', makeZxid(1, 101), 5);
    });
    const read = await readSnapshot(pieces(file, 1000), true, 1e6);
    expect([read.isExact, read.tree.nodeCount]).toEqual([false, tree.nodeCount]);
  });
});
