import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { loopbackServers } from '../../../examples/support/ports.ts';
import { bundle } from '../../support/bundle.ts';
import { RpcChild } from '../../support/children.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { some } from '../../support/thorough.ts';
import { eventually, within } from '../../support/waiting.ts';
import type { ReplicaHandlers } from './children/replica.ts';

const REPLICA = await bundle(new URL('children/replica.ts', import.meta.url));

/*
 * A process that stands still for longer than syncLimit, and then goes on as if nothing had happened: in the middle of
 * its turn, with full socket buffers.
 */

let folder: string;
let replicas: Map<number, RpcChild<ReplicaHandlers>>;

const TICK = 100;
const SYNC_TIME = 5 * TICK;

beforeEach(async () => {
  folder = temporaryDirectory('paused');
  const servers = await loopbackServers(3);
  replicas = new Map(servers.map(({ id }) => [id, new RpcChild<ReplicaHandlers>(`replica ${id}`, REPLICA)]));
  const starts = [...replicas].map(([id, child]) =>
    child.call('start', { id, servers, dataDir: join(folder, String(id)), tickTime: TICK }),
  );
  await within('all processes serve', Promise.all(starts), 60_000);
}, 70_000);

const child = (id: number) => replicas.get(id) as RpcChild<ReplicaHandlers>;
const ids = [1, 2, 3];

async function written(of: readonly number[]): Promise<number> {
  const all = await Promise.all(of.map((id) => child(id).call('status', undefined)));
  return all.reduce((n, status) => n + status.written, 0);
}

async function progress(of: readonly number[], count: number): Promise<void> {
  const wanted = (await written(of)) + count;
  await eventually(`${count} more writes`, async () => (await written(of)) >= wanted);
}

test.each(some(['leader'], ['follower']))(
  'a %s that is paused past syncLimit rejoins without data loss',
  async (role) => {
    const { leaderId, epoch } = await child(1).call('status', undefined);
    const paused = role === 'leader' ? (leaderId as number) : (ids.find((id) => id !== leaderId) as number);
    const others = ids.filter((id) => id !== paused);
    for (const id of ids) await child(id).call('write', { name: `w${id}`, width: 8 });
    await progress(ids, 300);
    for (let turn = 0; turn < 2; turn++) {
      process.kill(child(paused).pid, 'SIGSTOP');
      const begin = performance.now();
      try {
        await progress(others, 300);
        await eventually('it was away for long enough', () => performance.now() > begin + 2 * SYNC_TIME);
      } finally {
        process.kill(child(paused).pid, 'SIGCONT');
      }
      await eventually('it serves again, with the others', async () => {
        const all = await Promise.all(ids.map((id) => child(id).call('status', undefined)));
        return all.every(
          (status) => status.serving && status.leaderId === all[0].leaderId && status.epoch === all[0].epoch,
        );
      });
      await progress([paused], 50);
    }
    const acknowledged = (await Promise.all(ids.map((id) => child(id).call('written', undefined)))).flat();
    for (const id of ids) await within(`replica ${id} synchronises`, child(id).call('sync', undefined));
    const trees = await Promise.all(ids.map((id) => child(id).call('tree', undefined)));
    expect(trees[1]).toEqual(trees[0]);
    expect(trees[2]).toEqual(trees[0]);
    const czxids = new Map(
      trees[0]
        .map((line) => JSON.parse(line) as [string, string, { czxid: { low: number; high: number } }])
        .map(([path, , { czxid }]) => [path, czxid]),
    );
    expect(acknowledged.length).toBeGreaterThan(600);
    for (const [path, czxid] of acknowledged) {
      const there = czxids.get(path);
      expect(there && ((BigInt(there.high >>> 0) << 32n) | BigInt(there.low >>> 0)).toString(), path).toBe(czxid);
    }
    const { epoch: after } = await child(1).call('status', undefined);
    if (role === 'leader') expect(after).toBeGreaterThan(epoch);
  },
);

test('a paused leader gets no snapshot, and loses neither an event of its change stream nor an outcome', async () => {
  const logged = async (pattern: string): Promise<string[]> =>
    (await Promise.all(ids.map((id) => child(id).call('lines', pattern)))).flat();
  for (const id of ids) await child(id).call('broadcast', { name: `w${id}`, width: 8 });
  await progress(ids, 100);
  const snapshots = await logged('receiving a snapshot');
  // Nearly every pause leaves a tail.
  await eventually('a tail was truncated', async () => {
    const paused = await eventually('a leader', async () => (await child(1).call('status', undefined)).leaderId);
    process.kill(child(paused).pid, 'SIGSTOP');
    try {
      // The next leader has only 500 of these in memory.
      await progress(
        ids.filter((id) => id !== paused),
        1000,
      );
    } finally {
      process.kill(child(paused).pid, 'SIGCONT');
    }
    await progress([paused], 50);
    expect(await logged('receiving a snapshot')).toEqual(snapshots);
    return (await logged('truncating the log at')).length > 0;
  });
  for (const id of ids) await child(id).call('endBroadcast', undefined);
  const buses = () => Promise.all(ids.map((id) => child(id).call('bus', undefined)));
  const sent = (await buses()).flatMap((bus) => bus.sent).sort();
  await eventually('the first stream has all events', async () => (await buses())[0].delivered.length >= sent.length);
  const order = (await buses())[0].delivered;
  expect(order.toSorted()).toEqual(sent);
  await eventually('all streams end', async () =>
    (await buses()).every((bus) => bus.delivered.at(-1) === order.at(-1)),
  );
  for (const { delivered, errors } of await buses()) {
    expect(errors).toEqual([]);
    expect(delivered).toEqual(order.slice(-delivered.length));
    expect(delivered.length).toBeGreaterThan(1000);
  }
});
