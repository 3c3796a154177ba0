import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { freePortRanges, loopbackServers } from '../../../examples/support/ports.ts';
import type { EnsembleNode, ServerSpec } from '../../../src/index.ts';
import { createEnsembleNode, systemClock } from '../../../src/index.ts';
import { nodeFileSystem } from '../../../src/nodejs/disk/file-system.ts';
import { InstanceFile } from '../../../src/operations/fleet/instance-file.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { sample, thorough } from '../../support/thorough.ts';
import { eventually, passes } from '../../support/waiting.ts';
import { run } from './server-process.ts';

/* Servers that are left when most of an ensemble is lost. */

const LIMIT = 120_000;
const FLEET = 'forced';

let folder: string;
let running: EnsembleNode[];
beforeEach(() => {
  folder = temporaryDirectory('forced');
  running = [];
});
afterEach(async () => {
  await Promise.all(running.map((node) => node.stop()));
});

const dataDirOf = (id: number): string => join(folder, String(id));
const fileOf = (id: number): string => join(folder, `${id}.cfg`);

async function start(servers: readonly ServerSpec[], ids: readonly number[], ensembleId?: string): Promise<void> {
  running = ids.map((id) =>
    createEnsembleNode({
      id,
      servers,
      ensembleId,
      dataDir: dataDirOf(id),
      tickTime: 200,
      initLimit: 100,
      syncLimit: 50,
    }),
  );
  await Promise.all(running.map((node) => node.start()));
}

/** A server can apply a transaction before its own log has it, and a stop abandons pending writes. */
async function isLogged(id: number): Promise<boolean> {
  const directory = join(dataDirOf(id), 'version-2');
  const logs = (await readdir(directory)).filter((name) => name.startsWith('log.'));
  return (await Promise.all(logs.map((name) => readFile(join(directory, name))))).some((log) =>
    log.includes('/before'),
  );
}

async function ensemble(count: number): Promise<readonly ServerSpec[]> {
  const servers = await loopbackServers(count);
  const lines = servers.map((s) => `server.${s.id}=${s.host}:${s.quorumPort}:${s.electionPort}\n`).join('');
  for (const { id } of servers) await writeFile(fileOf(id), `dataDir=${dataDirOf(id)}\n${lines}`);
  await start(
    servers,
    servers.map(({ id }) => id),
  );
  await using session = await running[0].openSession();
  await session.create('/before', 'kept');
  await Promise.all(running.map((node) => node.sync()));
  for (const { id } of running) await eventually(`server ${id} has logged it`, () => isLogged(id));
  return servers;
}

test('two survivors of five restart with the data that they have', { timeout: LIMIT }, async () => {
  const servers = await ensemble(5);
  const busy = await run('members', fileOf(1), '1,4', '--force');
  expect(busy).toMatchObject({ code: 2, stdout: '' });
  expect(busy.stderr).toContain(`the data directory is in use by process ${process.pid}`);
  // Server 1 lacks the last write, and server 4 has it.
  const lastOfFirst = running[0].tree.lastZxid.toString(16);
  await running[0].stop();
  const writer = await running[1].openSession();
  await writer.create('/last');
  await writer.close();
  await running[3].sync();
  await Promise.all(running.map((node) => node.stop()));

  const plan = await run('members', fileOf(1), '1,4');
  expect(plan.code).toBe(0);
  const summary = /^Server 1 is stopped\. Its last transaction is 0x(\w+), and its members are:\n( {2}server.*\n){5}/;
  expect(summary.exec(plan.stdout)?.[1]).toBe(lastOfFirst);
  expect(plan.stdout).toMatch(
    /With --force it restarts with only these members:\n {2}server\.1=.*\n {2}server\.4=.*\n {2}version=.*\n/,
  );
  expect(plan.stdout).toContain('Acknowledged writes that only servers 2, 3, 5 had are lost.\n');
  expect(plan.stdout).toMatch(/Run the same command on server 4 before any of them starts\.\nNothing has changed\.\n$/);
  await expect(readFile(join(dataDirOf(1), 'zab-ensemble.config'))).rejects.toThrow('ENOENT');

  // A first attempt with a wrong list is corrected.
  expect((await run('members', fileOf(1), '--force', '1,2,4')).code).toBe(0);
  const forced = await Promise.all([1, 4].map((id) => run('members', fileOf(id), '--force', '1,4')));
  for (const { code, stdout } of forced)
    expect([code, stdout]).toEqual([0, expect.stringMatching(/The members are saved\.\n$/)]);
  await start(servers, [1, 4], running[0].ensembleId);
  await using session = await running[0].openSession();
  expect(String((await session.getData('/before')).data)).toBe('kept');
  expect(await session.exists('/last')).not.toBeNull();
  await session.create('/after');
  for (const node of running) expect(node.members.servers.map(({ id }) => id)).toEqual([1, 4]);
});

test('the old majority is refused when it returns, and its epochs are not reused', { timeout: LIMIT }, async () => {
  const servers = await ensemble(3);
  await Promise.all(running.map((node) => node.stop()));
  await run('members', fileOf(1), '1', '--force');
  await start(servers, [1, 2, 3]);
  const [survivor, old] = running;
  await (await old.openSession()).create('/old');
  await eventually(
    'a foreign server is refused',
    passes(() => expect(survivor.metrics().foreignRefusals).toBeGreaterThan(0)),
    { timeout: LIMIT },
  );
  expect([survivor.members.servers.length, old.members.servers.length, survivor.tree.exists('/old')]).toEqual([
    1,
    3,
    undefined,
  ]);
  expect(survivor.epoch).toBeGreaterThan(1000);
});

const force = async (id: number, ids: string): Promise<void> =>
  expect(await run('members', fileOf(id), ids, '--force')).toMatchObject({ code: 0 });

async function expectOneEnsemble(ids: readonly number[]): Promise<void> {
  await Promise.all(running.map((node) => node.sync()));
  const seen = running.map((node) => [
    node.members.servers.map(({ id }) => id),
    node.tree.getData('/before')?.text(),
    node.ensembleId,
  ]);
  expect(seen).toEqual(ids.map(() => [ids, 'kept', running[0].ensembleId]));
}

test.each(sample(['emptied', 'quarantined'], 2))(
  'a survivor that is %s gets the data from the other',
  { timeout: LIMIT },
  async (how) => {
    const servers = await ensemble(5);
    await Promise.all(running.map((node) => node.stop()));
    if (how === 'emptied') {
      await rm(dataDirOf(4), { recursive: true });
      await mkdir(dataDirOf(4));
      await writeFile(join(dataDirOf(4), 'myid'), '4');
    } else {
      // The name depends on the epoch, and servers that start at different times can need more than one election.
      const files = join(dataDirOf(4), 'version-2');
      const [firstLog] = (await readdir(files)).filter((name) => name.startsWith('log.')).sort();
      await rm(join(files, firstLog));
      await using repairing = createEnsembleNode({ id: 4, servers, dataDir: dataDirOf(4), selfRepair: true });
      repairing.start().catch(() => {});
      await eventually(
        'the repair',
        passes(() => expect(repairing.metrics().repairs).toBe(1)),
      );
    }
    expect(await run('members', fileOf(4), '4', '--force')).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('has no data'),
    });
    for (const id of [1, 4]) await force(id, '1,4');
    await start(servers, [1, 4]);
    await expectOneEnsemble([1, 4]);
  },
);

thorough(test)('a list that omitted a survivor can be corrected', { timeout: LIMIT }, async () => {
  const servers = await ensemble(3);
  await Promise.all(running.map((node) => node.stop()));
  await force(1, '1');
  for (const id of [1, 2]) await force(id, '1,2');
  await start(servers, [1, 2]);
  await expectOneEnsemble([1, 2]);
});

test('the stored membership applies even if the file names no other server', { timeout: LIMIT }, async () => {
  const servers = await ensemble(3);
  await Promise.all(running.map((node) => node.stop()));
  await force(1, '1,2');
  for (const id of [1, 3]) await writeFile(fileOf(id), `dataDir=${dataDirOf(id)}\nclientPort=2181\n`);
  expect(await run('members', fileOf(3), '3')).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('is standalone'),
  });
  await force(1, '1');
  await start(servers, [1]);
  await expectOneEnsemble([1]);
});

test('a rejected command changes nothing', { timeout: LIMIT }, async () => {
  await ensemble(1);
  await Promise.all(running.map((node) => node.stop()));
  await writeFile(fileOf(1), `standaloneEnabled=false\n${await readFile(fileOf(1), 'utf8')}`);
  await writeFile(fileOf(2), (await readFile(fileOf(1), 'utf8')).replace(dataDirOf(1), dataDirOf(2)));
  const cases: readonly (readonly [args: readonly string[], message: string])[] = [
    [[fileOf(1), '1,2', '--force'], 'server 2 is not a member: the members are 1'],
    [[fileOf(1), '--force'], '--force requires the ids of the surviving members'],
    [[fileOf(1), 'one', '--force'], 'must be a list such as 1,4, not one'],
  ];
  const ended = await Promise.all(cases.map(([args]) => run('members', ...args)));
  for (const [i, { code, stdout, stderr }] of ended.entries()) {
    expect([code, stdout]).toEqual([2, '']);
    expect(stderr).toContain(cases[i][1]);
  }
  await expect(readFile(join(dataDirOf(1), 'zab-ensemble.config'))).rejects.toThrow('ENOENT');
});

test('a removed static member survives with the address in its file', { timeout: LIMIT }, async () => {
  const servers = await loopbackServers(3);
  const lines = servers.map((s) => `server.${s.id}=${s.host}:${s.quorumPort}:${s.electionPort}\n`).join('');
  await writeFile(fileOf(3), `dataDir=${dataDirOf(3)}\n${lines}`);
  running = servers.map(({ id }) => createEnsembleNode({ id, servers, dataDir: dataDirOf(id), reconfigEnabled: true }));
  await Promise.all(running.map((node) => node.start()));
  await running[2].session.create('/before', 'kept');
  await running[0].reconfigure({ remove: [3] });
  const stored = () => readFile(join(dataDirOf(3), 'zab-ensemble.config'), 'utf8').catch(() => 'server.3');
  await eventually('it has stored its removal', async () => !(await stored()).includes('server.3'));
  await Promise.all(running.map((node) => node.stop()));
  expect((await run('members', dataDirOf(3), '--force')).stderr).toContain('was removed from the members: pass a');
  await force(3, '3');
  await start(servers, [3]);
  await expectOneEnsemble([3]);
});

/** A stopped fleet of four. The instance with the index `at` had shut down before, so it is not a member. */
async function fleetWithMovedVote() {
  const ports = await freePortRanges(4, 3);
  const discover = ports.map((port) => `127.0.0.1:${port}`);
  const instance = async (i: number, name = i): Promise<EnsembleNode> => {
    const node = await createEnsembleNode({
      name: FLEET,
      dataDir: dataDirOf(name),
      discover,
      host: '127.0.0.1',
      port: ports[i],
    });
    running.push(node);
    return node;
  };
  const fleet = await Promise.all([0, 1, 2, 3].map((i) => instance(i)));
  const at = fleet.findIndex(({ role }) => role === 'following');
  await fleet[at].session.create('/before', 'kept');
  await fleet[at].shutdown();
  await Promise.all(running.splice(0).map((node) => node.stop()));
  return { ports, instance, fleet, at };
}

thorough(test)('a fleet starts again from an instance whose vote had moved', { timeout: LIMIT }, async () => {
  const { ports, instance, fleet, at } = await fleetWithMovedVote();
  const plan = await run('members', dataDirOf(at));
  const [now, then] = plan.stdout.split('With --force it restarts with only these members:');
  expect(now).not.toContain(`server.${fleet[at].id}=`);
  expect(then).toMatch(new RegExp(`^\n  server.${fleet[at].id}=.*\n  version=.*Nothing has changed`, 's'));
  expect(await run('members', dataDirOf(at), '--force')).toMatchObject({ code: 0 });

  const survivor = await instance(at);
  await Promise.all([1, 2].map((i) => instance((at + i) % 4, 10 + i)));
  await eventually('one failure is tolerated', () => survivor.metrics().failuresTolerated === 1);
  await expectOneEnsemble(survivor.members.servers.map(({ id }) => id));
  expect(survivor.members.servers.find(({ id }) => id === survivor.id)).toMatchObject({
    host: '127.0.0.1',
    quorumPort: ports[at] + 1,
  });
});

thorough(test)(
  'instances join that found the survivor before it had corrected its address',
  { timeout: LIMIT },
  async () => {
    const { instance, at } = await fleetWithMovedVote();
    const { stdout } = await run('members', dataDirOf(at), '--force');
    const [, lines, id] = /only these members:\n(.*version=\w+).*new ensemble id is (\w+)/s.exec(stdout)!;
    const ensemble = { id, config: lines.replaceAll(' ', '') };
    // One of them has the ports of the survivor's placeholder, as every instance does in a fleet of containers.
    const others = [0, 1, 2, 3].filter((i) => i !== at);
    for (const i of others) {
      await mkdir(dataDirOf(10 + i));
      await new InstanceFile(nodeFileSystem(), systemClock(), dataDirOf(10 + i)).write({
        name: FLEET,
        id: 10 + i,
        ensemble,
      });
    }
    const nodes = await Promise.all([instance(at), ...others.map((i) => instance(i, 10 + i))]);
    for (const node of nodes) expect(await node.session.exists('/before')).not.toBeNull();
  },
);

thorough(test)('a founding observer survives a fleet of five, also if it starts last', { timeout: LIMIT }, async () => {
  const ports = await freePortRanges(5, 3);
  const discover = ports.map((port) => `127.0.0.1:${port}`);
  const lines: string[] = [];
  const instance = async (i: number, name = i): Promise<EnsembleNode> => {
    const logger = (_level: string, text: string) => void lines.push(text);
    const node = await createEnsembleNode({ name: FLEET, dataDir: dataDirOf(name), discover, port: ports[i], logger });
    running.push(node);
    return node;
  };
  const fleet = await Promise.all(ports.map((_, i) => instance(i)));
  const at = fleet.findIndex(({ role }) => role === 'observing');
  await fleet[at].session.create('/before', 'kept');
  await eventually('the observer has logged it', () => isLogged(at));
  await Promise.all(running.splice(0).map((node) => node.stop()));
  // A later reconfiguration would have been stored. This is the state of a fleet that has had none.
  await rm(join(dataDirOf(at), 'zab-ensemble.config'), { force: true });

  expect((await run('members', dataDirOf(at))).stdout).toMatch(new RegExp(`server.${fleet[at].id}=.*:observer`));
  expect(await run('members', dataDirOf(at), '--force')).toMatchObject({ code: 0, stderr: '' });
  lines.length = 0;
  const others = ports.flatMap((_, i) => (i === at ? [] : instance(i, 10 + i)));
  await eventually('the others wait', () => lines.some((line) => line.includes('unreachable instance might have one')));
  const nodes = await Promise.all([instance(at), ...others]);
  for (const node of nodes) expect(await node.session.exists('/before')).not.toBeNull();
  await eventually('one failure is tolerated', () => nodes[0].metrics().failuresTolerated === 1);
});

test('the directory of a static member asks for its zoo.cfg', { timeout: LIMIT }, async () => {
  await ensemble(3);
  await Promise.all(running.map((node) => node.stop()));
  expect(await run('members', dataDirOf(1), '--force')).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('pass a zoo.cfg with its dataDir and all server lines'),
  });
});
