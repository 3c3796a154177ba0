import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'tsup';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { freePortRanges, freePorts, loopbackServers } from '../../examples/support/ports.ts';
import { connect, createEnsembleNode, type EnsembleNode, type Session, ZabError } from '../../src/index.ts';
import { IDENTITY_FILE } from '../../src/storage/layout.ts';
import { treeOf } from '../releases/release.ts';

/* One server after the other moves between a release and this version, while clients write. */

const COMMITS = { '0.1.0': '12646c3', '0.2.0': 'b6114b9', '0.3.0': 'bc18f75c' };
const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const WAIT = { timeout: 90_000 };

type Version = typeof createEnsembleNode;

const folder = mkdtempSync(join(tmpdir(), 'zab-upgrade-'));
const current: Version = createEnsembleNode;
const releases = new Map<string, Version>();

async function buildRelease(commit: string): Promise<Version> {
  const dir = join(folder, commit);
  mkdirSync(dir);
  execFileSync('git', ['archive', '--output', join(dir, 'release.tar'), commit, 'src'], { cwd: ROOT });
  execFileSync('tar', ['xf', 'release.tar'], { cwd: dir });
  await build({
    config: false,
    entry: [join(dir, 'src/index.ts')],
    outDir: join(dir, 'dist'),
    format: 'cjs',
    target: 'node20',
    shims: true,
    noExternal: [/^p-/],
    silent: true,
  });
  return createRequire(import.meta.url)(join(dir, 'dist/index.cjs')).createEnsembleNode;
}

beforeAll(async () => {
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
  for (const [release, commit] of Object.entries(COMMITS)) releases.set(release, await buildRelease(commit));
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

/**
 * Clients that create znodes without a pause. Any error but a lost connection fails the test, so their sessions must
 * last.
 */
class Writers {
  readonly acknowledged: string[] = [];
  readonly #running: Promise<unknown>;
  #isStopped = false;

  constructor(sessions: readonly Session[]) {
    this.#running = Promise.all(sessions.map((session, i) => this.#write(session, `/client${i}-`)));
  }

  async #write(session: Session, prefix: string): Promise<void> {
    for (let n = 0; !this.#isStopped; n++) {
      try {
        await session.ready();
        this.acknowledged.push((await session.create(`${prefix}${n}`, 'data')).path);
      } catch (error) {
        if (!(error instanceof ZabError && error.code === 'CONNECTION_LOSS')) throw error;
      }
    }
    await session.close();
  }

  async progress(): Promise<void> {
    const goal = this.acknowledged.length + 100;
    await Promise.race([this.#running, vi.waitUntil(() => this.acknowledged.length >= goal, WAIT)]);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
  }
}

// A member that returns is beyond the leader's log, and gets a snapshot.
const SHORT_LOG = { snapCount: 20, commitLogCount: 1 };

test.for([
  { release: '0.1.0', order: 'last', settings: {} },
  { release: '0.1.0', order: 'first', settings: SHORT_LOG },
  { release: '0.2.0', order: 'last', settings: {} },
  { release: '0.2.0', order: 'first', settings: { ...SHORT_LOG, reconfigEnabled: true } },
  { release: '0.3.0', order: 'last', settings: { leaderTimeout: 2000 } },
  { release: '0.3.0', order: 'first', settings: { ...SHORT_LOG, reconfigEnabled: true } },
])('upgrade from $release, roll back and upgrade, the leader $order', async (scenario, { onTestFinished }) => {
  const { release, order, settings } = scenario;
  const released = releases.get(release)!;
  const [servers, ports] = [await loopbackServers(3), await freePorts(3)];
  const dataDirOf = (id: number): string => join(folder, release, order, String(id));
  const nodes: EnsembleNode[] = [];
  onTestFinished(async () => void (await Promise.all(nodes.map((node) => node.stop()))));
  const start = (version: Version, id: number): Promise<void> => {
    nodes[id - 1] = version({
      ...settings,
      id,
      servers,
      digest: true,
      dataDir: dataDirOf(id),
      clientHost: '127.0.0.1',
      clientPort: ports[id - 1],
    });
    return nodes[id - 1].start();
  };
  await Promise.all(servers.map(({ id }) => start(released, id)));
  const address = ports.map((port) => `127.0.0.1:${port}`).join();
  const writers = new Writers(await Promise.all([1, 2, 3, 4].map(() => connect(address, { timeout: 40_000 }))));
  await writers.progress();

  const identities = new Set<string | undefined>();
  for (const version of [current, released, current]) {
    const { leaderId } = nodes[0];
    const followers = servers.map(({ id }) => id).filter((id) => id !== leaderId);
    for (const id of order === 'first' ? [leaderId!, ...followers] : [...followers, leaderId!]) {
      await nodes[id - 1].stop();
      await writers.progress();
      await start(version, id);
      await writers.progress();
    }
    if (version === released) continue;
    await vi.waitUntil(() => nodes.every(({ ensembleId }) => ensembleId !== undefined), WAIT);
    for (const { ensembleId } of nodes) identities.add(ensembleId);
  }
  await writers.stop();

  await Promise.all(nodes.map((node) => node.sync()));
  const trees = nodes.map(treeOf);
  expect(writers.acknowledged.filter((path) => !(path in trees[0]))).toEqual([]);
  expect(trees).toEqual([trees[0], trees[0], trees[0]]);
  await Promise.all(nodes.map((node) => node.stop()));
  for (const { id } of servers)
    identities.add(readFileSync(join(dataDirOf(id), 'version-2', IDENTITY_FILE), 'utf8').split('\n')[0]);
  expect([...identities]).toEqual([expect.stringMatching(/^[\da-f]{16}$/)]);
  console.log(`${release}, leader ${order}: 9 restarts, ${writers.acknowledged.length} acknowledged writes, none lost`);
});

test('a fleet upgrades from 0.3.0 on its disks, rolls back on new ones and upgrades', async ({ onTestFinished }) => {
  const released = releases.get('0.3.0')!;
  const [slots, ports] = [await freePortRanges(4, 3), await freePorts(4)];
  const nodes: EnsembleNode[] = [];
  onTestFinished(async () => void (await Promise.all(nodes.map((node) => node.stop()))));
  const start = async (version: Version, i: number, disks: string): Promise<void> => {
    nodes[i] = await version({
      discover: slots.map((port) => `127.0.0.1:${port}`),
      port: slots[i],
      secret: 'secret',
      dataDir: join(folder, 'fleet', disks, String(i)),
      clientHost: '127.0.0.1',
      clientPort: ports[i],
    });
  };
  await Promise.all(slots.map((_, i) => start(i === 0 ? current : released, i, 'first')));
  const { ensembleId } = nodes[0];
  const address = ports.map((port) => `127.0.0.1:${port}`).join();
  const writers = new Writers(await Promise.all([1, 2].map(() => connect(address, { timeout: 40_000 }))));

  for (const [version, disks] of [
    [current, 'first'],
    [released, 'second'],
    [current, 'third'],
  ] as const) {
    for (const i of slots.keys()) {
      await nodes[i].shutdown({ timeout: 60_000 });
      await start(version, i, disks);
      await vi.waitUntil(() => nodes.every((node) => node.metrics().failuresTolerated === 1), WAIT);
      await writers.progress();
    }
  }
  await writers.stop();

  await Promise.all(nodes.map((node) => node.sync()));
  for (const node of nodes) {
    expect(node.ensembleId).toBe(ensembleId);
    expect(writers.acknowledged.filter((path) => node.tree.exists(path) === undefined)).toEqual([]);
  }
});
