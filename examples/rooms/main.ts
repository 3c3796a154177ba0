import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePortRanges } from '../support/ports.ts';
import { Child, until } from '../support/processes.ts';
import { RoomClient } from './client.ts';
import type { Handlers } from './process.ts';
import { SHARDS } from './rooms.ts';

/* Three processes serve rooms, in which users keep talking while the leader is stopped with SIGSTOP. */

const folder = mkdtempSync(join(tmpdir(), 'zab-rooms-'));
const discover = (await freePortRanges(3, 3)).map((port) => `127.0.0.1:${port}`);
const fleet = { name: 'rooms', discover, secret: randomBytes(32).toString('hex'), sessionTimeout: 15_000 };
const instances = discover.map((name) => new Child<Handlers>(name, new URL('process.ts', import.meta.url)));
const addresses = await Promise.all(
  instances.map((instance, i) => instance.call('start', { ...fleet, dataDir: join(folder, `${i}`) })),
);
const statuses = () => Promise.all(instances.map((instance) => instance.call('status', undefined)));
const countRole = async (name: string): Promise<number> =>
  (await statuses()).filter(({ role }) => role === name).length;
const snapshots = async (): Promise<number> => (await statuses()).reduce((sum, one) => sum + one.snapshotsSent, 0);

const rooms = Array.from({ length: 12 }, (_, i) => `room${i}`);
await Promise.all(rooms.map((room) => instances[0].call('create', room)));
const users = rooms.map((room) => new RoomClient(addresses, room, 'speaker'));
await until('two followers', async () => (await countRole('following')) === 2);
// A room that moves closes its sockets, and this example does not send the lines in them again.
await until('an even division of the shards', async () => {
  const counts = (await statuses()).map(({ shards }) => shards);
  return counts.reduce((sum, count) => sum + count) === SHARDS.length && Math.max(...counts) - Math.min(...counts) <= 1;
});
for (const [i, room] of rooms.entries())
  await until(`the user of ${room}`, async () => {
    const owners = await Promise.all(instances.map((instance) => instance.call('ownerOf', room)));
    return owners.every((owner) => owner && owner === users[i].owner);
  });

const said: string[] = [];
const talking = setInterval(() => {
  for (const user of users) user.say(`${said.length}`);
  said.push(`speaker: ${said.length}`);
}, 5);
const before = await snapshots();
for (let round = 1; round <= 3; round++) {
  await sleep(500);
  const leader = instances[(await statuses()).findIndex(({ role }) => role === 'leading')];
  process.kill(leader.pid, 'SIGSTOP');
  await sleep(2000);
  process.kill(leader.pid, 'SIGCONT');
  await until('two followers', async () => (await countRole('following')) === 2);
  console.log(`stopped the leader for 2 s, ${said.length} lines in each of ${rooms.length} rooms so far`);
}
clearInterval(talking);

await until('all lines', async () => users.every(({ lines, gaps }) => gaps > 0 || lines.length >= said.length));
for (const { lines, gaps } of users) assert.deepEqual({ lines, gaps }, { lines: said, gaps: 0 });
assert.equal(await snapshots(), before);
console.log('every line has arrived once and in order, and no snapshot was transferred');

for (const user of users) user.close();
await Promise.all(instances.map((instance) => instance.kill()));
rmSync(folder, { recursive: true });
