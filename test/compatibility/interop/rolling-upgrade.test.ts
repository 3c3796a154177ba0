import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { beforeAll, describe, expect, test } from 'vitest';
import { freePorts, loopbackServers } from '../../../examples/support/ports.ts';
import { connect, createEnsembleNode, type EnsembleNode, type Session, ZabError } from '../../../src/index.ts';
import { IDENTITY_FILE } from '../../../src/io/storage/layout.ts';
import { Counter, int, SharedMap, Topic, text } from '../../../src/recipes/index.ts';
import { VERSION } from '../../../src/server/client-port/version.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { networkNamespace } from '../../support/namespace.ts';
import { IS_THOROUGH, some, thorough } from '../../support/thorough.ts';
import { eventually } from '../../support/waiting.ts';
import { RollingFleet } from '../../unit/operations/fleet/rolling-fleet.ts';
import { treeOf } from '../releases/release.ts';
import { PREVIOUS, TOO_OLD } from '../releases/releases.ts';
import { buildRelease } from './release-build.ts';

/* One server after the other moves between the previous release and this version, while clients write. */

const ROOT = join(import.meta.dirname, '../../..');
const WAIT = { timeout: 90_000 };

type Version = typeof createEnsembleNode;

const folder = temporaryDirectory('upgrade');
const current: Version = createEnsembleNode;
let released: Version;

beforeAll(async () => {
  released = (await buildRelease(folder, PREVIOUS.commit)).createEnsembleNode;
  if (IS_THOROUGH) await buildRelease(folder, TOO_OLD.commit);
});

/**
 * Clients that create znodes, count and publish without a pause. Any error but a lost connection fails the test, so their sessions must
 * last.
 */
class Writers {
  readonly acknowledged: string[] = [];
  /** The results of the increments of a map's key, and those of a counter. */
  readonly sums: [number[], number[]] = [[], []];
  readonly #running: Promise<unknown>;
  #isStopped = false;

  constructor(sessions: readonly Session[]) {
    this.#running = Promise.all(sessions.map((session, i) => this.#write(session, `/client${i}-`)));
  }

  async #write(session: Session, prefix: string): Promise<void> {
    const [map, counter] = [await SharedMap.open(session, '/hits', { codec: int }), new Counter(session, '/counter')];
    const topic = new Topic(session, '/topic', { codec: text });
    for (let n = 0; !this.#isStopped; n++) {
      const adding = [map.increment('key', 1, { ttl: 3_600_000, keepTtl: true }), counter.add()];
      const [sums] = await Promise.all([Promise.all(adding), topic.publish(`${prefix}${n}`)]);
      for (const [i, sum] of sums.entries()) this.sums[i].push(sum);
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
    await Promise.race([
      this.#running,
      eventually('enough acknowledged writes', () => this.acknowledged.length >= goal, WAIT),
    ]);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
  }
}

/** Resolves to the number of messages until the node stops, or loses its history. Each writer's must be consecutive. */
async function countMessages(node: EnsembleNode): Promise<number> {
  const last = new Map<string, number>();
  let count = 0;
  try {
    for await (const { value } of new Topic(node.session, '/topic', { codec: text }).subscribe()) {
      const [writer, n] = value.split('-');
      expect(Number(n)).toBe((last.get(writer) ?? Number(n) - 1) + 1);
      last.set(writer, Number(n));
      count++;
    }
  } catch (error) {
    if (!(error instanceof ZabError && error.code === 'EXPIRED_HISTORY')) throw error;
  }
  return count;
}

// A member that returns is beyond the leader's log, and gets a snapshot.
const SHORT_LOG = { snapCount: 20, commitLogCount: 1 };

test.for(
  some<{ order: string; settings: object }>(
    [{ order: 'first', settings: { ...SHORT_LOG, reconfigEnabled: true } }],
    [{ order: 'last', settings: { leaderTimeout: 2000 } }],
  ),
)('static members upgrade, roll back and upgrade, the leader $order', async (scenario, { onTestFinished }) => {
  const { order, settings } = scenario;
  const [servers, ports] = [await loopbackServers(3), await freePorts(3)];
  const dataDirOf = (id: number): string => join(folder, order, String(id));
  const nodes: EnsembleNode[] = [];
  const subscriptions: Promise<number>[] = [];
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
    if (version === current) subscriptions.push(countMessages(nodes[id - 1]));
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
    await eventually(
      "every node knows the ensemble's id",
      () => nodes.every(({ ensembleId }) => ensembleId !== undefined),
      WAIT,
    );
    for (const { ensembleId } of nodes) identities.add(ensembleId);
  }
  await writers.stop();
  for (const sums of writers.sums) expect(sums.toSorted((a, b) => a - b)).toEqual(sums.map((_, i) => i + 1));

  await Promise.all(nodes.map((node) => node.sync()));
  const trees = nodes.map(treeOf);
  expect(writers.acknowledged.filter((path) => !(path in trees[0]))).toEqual([]);
  expect(trees).toEqual([trees[0], trees[0], trees[0]]);
  await Promise.all(nodes.map((node) => node.stop()));
  for (const count of await Promise.all(subscriptions)) expect(count).toBeGreaterThan(50);
  for (const { id } of servers)
    identities.add(readFileSync(join(dataDirOf(id), 'version-2', IDENTITY_FILE), 'utf8').split('\n')[0]);
  expect([...identities]).toEqual([expect.stringMatching(/^[\da-f]{16}$/)]);
  console.log(`leader ${order}: 9 restarts, ${writers.acknowledged.length} acknowledged writes, none lost`);
});

describe.concurrent('a fleet of processes under load', () => {
  const buildOf = (commit: string): string => pathToFileURL(join(folder, commit, 'dist/index.cjs')).href;
  const RELEASED = buildOf(PREVIOUS.commit);
  const OLDER = buildOf(TOO_OLD.commit);
  const CURRENT = pathToFileURL(join(ROOT, 'dist/index.js')).href;
  const [OLD, NEW] = ['6b1e94d07c3fa2589d40e7b1c6a83f25', 'd27c05f8e93a41b6a0f4c81e5d397b62'];

  // An empty instance needs the status of the others, and one with data does not.
  test('upgrades and rolls back on empty disks', () =>
    RollingFleet.run(RELEASED, { secret: OLD }, async (fleet) => {
      await fleet.roll(CURRENT, { secret: OLD }, 'empty');
      await fleet.roll(RELEASED, { secret: OLD }, 'empty');
    }));

  const REFUSAL = `runs a release that is too old to run beside ${VERSION}. Upgrade the fleet through ${PREVIOUS.version}, or stop all`;
  /** With backups, a status has further fields that the releases differ in. */
  const withBackups = () => ({ secret: OLD, backups: { to: temporaryDirectory('backups', { parent: folder }) } });

  thorough(test)(`refuses an instance of ${TOO_OLD.version}`, () => {
    const options = withBackups();
    return RollingFleet.run(CURRENT, options, (fleet) => fleet.refuses(OLDER, options, REFUSAL));
  });

  thorough(test)(
    `a rollout from ${TOO_OLD.version} stops at its first instance, which says why, and can be undone`,
    () => {
      const options = withBackups();
      return RollingFleet.run(OLDER, options, (fleet) => fleet.isRefusedBy(CURRENT, options, REFUSAL, OLDER));
    },
  );

  // The steps of docs/operations/upgrading.md#roll-back.
  test('upgrades and rolls back on kept disks, with its identity and its backups', () => {
    const to = join(folder, 'backups');
    mkdirSync(to);
    const options = { secret: OLD, backups: { to, every: 2000, keep: 1000 } };
    const backups = (): string[] => readdirSync(to).filter((name) => name.startsWith('backup.'));
    const nextBackup = (count = backups().length) => eventually('a backup', () => backups().length > count, WAIT);
    return RollingFleet.run(RELEASED, options, async (fleet) => {
      await nextBackup(0);
      await fleet.roll(CURRENT, options);
      await nextBackup();
      await fleet.roll(RELEASED, options);
      await nextBackup();
      await fleet.roll(CURRENT, options);
      const identities = new Set(backups().map((name) => name.split('.').at(-2)));
      expect([...identities]).toEqual([expect.stringMatching(/^[\da-f]{16}$/)]);
    });
  });

  // The steps of docs/operations/security.md#rotate-the-secret.
  thorough(test.each([undefined, '1234']))(
    'upgrades beyond loopback with the secret %s, and rotates it',
    async (secret) => {
      const name = 'shop';
      // The name is the secret of a fleet without one, so all rotations take the same steps.
      const weak = secret ?? name;
      const steps = async (fleet: RollingFleet): Promise<void> => {
        if (secret === undefined) await fleet.roll(CURRENT, { name, insecure: true });
        for (const [old, next] of [[weak, OLD], ...(secret === undefined ? [[OLD, NEW]] : [])]) {
          const during = { name, insecure: old === weak };
          await fleet.roll(CURRENT, { ...during, secret: [old, next] });
          await fleet.logged('every instance accepts all secrets of this instance');
          await fleet.roll(CURRENT, { ...during, secret: [next, old] });
          await fleet.logged('every instance uses the first secret');
          await fleet.roll(CURRENT, { name, secret: next });
          await fleet.refuses(CURRENT, { ...during, secret: old }, 'different name or secret');
        }
      };
      await RollingFleet.run(
        RELEASED,
        { name, secret, insecure: secret === undefined },
        steps,
        await networkNamespace(),
      );
    },
  );
});
