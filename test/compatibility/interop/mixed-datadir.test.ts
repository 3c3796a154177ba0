import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { freePorts } from '../../../examples/support/ports.ts';
import { connect } from '../../../src/index.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { eventually } from '../../support/waiting.ts';
import { apacheServer } from './apache.ts';
import { digestMismatches } from './digests.ts';
import { ApacheMember, type Member, OurMember } from './members.ts';
import { MixedEnsemble, SUPER, SUPER_DIGEST } from './mixed.ts';
import { dump } from './trees.ts';

/*
 * A data directory belongs to whoever is started on it: it goes from Apache's server to ours and back, each time after
 * a kill in the middle of the work.
 */

let ensemble: MixedEnsemble | undefined;
const loose: Member[] = [];
afterEach(async () => {
  await ensemble?.end();
  ensemble = undefined;
  await Promise.all(loose.splice(0).map((m) => m.kill()));
});

const files = ({ dataDir }: Member): string[] => readdirSync(join(dataDir, 'version-2'));

function epochs({ dataDir }: Member): { accepted: number; current: number } {
  const read = (name: string) => Number(readFileSync(join(dataDir, 'version-2', name), 'utf8'));
  return { accepted: read('acceptedEpoch'), current: read('currentEpoch') };
}

/** Kills a server of a running ensemble, and continues with the other kind of server on what it has left. */
async function handOver(running: MixedEnsemble, member: Member): Promise<void> {
  await running.progress(150);
  await member.kill();
  const before = epochs(member);
  const other = running.exchange(member);
  await other.start();
  await running.settled();
  await running.progress(50);
  const after = epochs(other);
  expect(after.accepted).toBeGreaterThanOrEqual(before.accepted);
  expect(after.current).toBeGreaterThanOrEqual(before.current);
  expect(after.accepted).toBeGreaterThanOrEqual(after.current);
}

test('in a running ensemble, one server after another, with snapshots compressed by gzip and digests', async () => {
  ensemble = await MixedEnsemble.make({
    servers: 'aaa',
    apache: {
      config: { snapCount: 300, preAllocSize: 64 },
      properties: { 'zookeeper.snapshot.compression.method': 'gz' },
    },
    ours: { digest: true, snapCount: 300 },
  });
  const { members, ledger } = ensemble;
  await ensemble.startAll();
  await ensemble.startClients();
  expect(files(members[0]).some((name) => /^snapshot\..*\.gz$/.test(name))).toBe(true);
  for (const kind of ['ours', 'apache'] as const) {
    for (const id of [1, 2, 3]) await handOver(ensemble, members[id - 1]);
    expect(members.map((m) => m.kind)).toEqual([kind, kind, kind]);
    await ensemble.pauseClients();
    await ensemble.equalTrees();
    await ensemble.resumeClients();
  }
  await ensemble.endClients();
  ledger.verify(await ensemble.equalTrees());
  for (const m of ensemble.apaches) {
    expect(await digestMismatches(m), `of server ${m.id}`).toBe(0);
    // One that comes from ZOOKEEPER-4394 finds its own log out of order.
    expect(m.log().replaceAll(/.*\(highestZxid\) > .*/g, '')).not.toMatch(/ERROR.*(?:snapshot|log)/i);
  }
});

test('a whole ensemble at once: every server starts from the data of the other implementation', async () => {
  ensemble = await MixedEnsemble.make({ servers: 'aoa', ours: { digest: true } });
  const { members, ledger } = ensemble;
  await ensemble.startAll();
  await ensemble.startClients();
  for (let round = 0; round < 4; round++) {
    await ensemble.progress(200);
    await ensemble.pauseClients();
    await Promise.all(members.map((m) => m.kill()));
    for (const m of [...members]) ensemble.exchange(m);
    await Promise.all(members.map((m) => m.start()));
    await ensemble.settled();
    await ensemble.resumeClients();
  }
  await ensemble.progress(200);
  await ensemble.endClients();
  ledger.verify(await ensemble.equalTrees());
});

/** Without the configuration: a server on its own has one here and none there. */
async function treeOf(server: Member): Promise<Map<string, string>> {
  const tree = await dump(server, SUPER);
  tree.delete('/zookeeper/config');
  return tree;
}

/** A server of each kind without others, on one data directory. */
async function alone(compression: string): Promise<{ apache: ApacheMember; ours: OurMember }> {
  const dir = temporaryDirectory('alone');
  const [clientPort, quorumPort, electionPort] = await freePorts(3);
  const properties = {
    'zookeeper.snapshot.compression.method': compression,
    'zookeeper.DigestAuthenticationProvider.superDigest': SUPER_DIGEST,
  };
  const apache = new ApacheMember(
    apacheServer({ dir, clientPort, config: { snapCount: 20, preAllocSize: 64 }, properties }),
    false,
  );
  const common = {
    dataDir: apache.dataDir,
    clientPort,
    clientHost: '127.0.0.1',
    fourLetterWords: ['*'],
    superDigest: SUPER_DIGEST,
  };
  const servers = [{ id: 1, host: '127.0.0.1', quorumPort, electionPort }];
  const ours = new OurMember(
    { id: 1, servers, standalone: true, digest: true, logFile: join(dir, 'node.log'), ...common },
    false,
    () => {},
  );
  loose.push(apache, ours);
  return { apache, ours };
}

async function create(server: Member, prefix: string): Promise<void> {
  await using session = await connect(`127.0.0.1:${server.clientPort}`, { timeout: 20_000 });
  for (let k = 0; k < 50; k++) await session.create(`${prefix}-${k}`, `${k}`);
}

test('a standalone server, with snapshots compressed by gzip', async () => {
  const { apache, ours } = await alone('gz');
  let tree = new Map<string, string>();
  for (const [round, server] of [apache, ours, apache, ours].entries()) {
    await server.start();
    await eventually('it serves', async () => (await server.mode()) !== undefined);
    if (round > 0) expect(await treeOf(server)).toEqual(tree);
    await create(server, `/${round}`);
    tree = await treeOf(server);
    await server.kill();
  }
  expect(files(apache).some((name) => /^snapshot\..*\.gz$/.test(name))).toBe(true);
});

test('a server starts from the Snappy snapshots of an Apache server, without the start of the log', async () => {
  const { apache, ours } = await alone('snappy');
  await apache.start();
  {
    // Several blocks, with long literals and with copies.
    await using session = await connect(`127.0.0.1:${apache.clientPort}`, { timeout: 20_000 });
    await session.create('/large', Buffer.concat([randomBytes(100_000), Buffer.alloc(100_000, 'abc')]));
  }
  await create(apache, '/first');
  const tree = await treeOf(apache);
  await apache.kill();
  for (const name of ['log.1', 'snapshot.0.snappy']) rmSync(join(ours.dataDir, 'version-2', name));
  await ours.start();
  await eventually('it serves', async () => (await ours.mode()) !== undefined);
  expect(await treeOf(ours)).toEqual(tree);
});
