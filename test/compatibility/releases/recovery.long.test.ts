import { copyFileSync, existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { freePortRanges } from '../../../examples/support/ports.ts';
import { type EnsembleNode, type FleetOptions, systemClock } from '../../../src/index.ts';
import { nodeFileSystem } from '../../../src/nodejs/disk/file-system.ts';
import { ownBoot } from '../../../src/nodejs/disk/process-lock.ts';
import { backupsAmong } from '../../../src/operations/archive/store/backup-names.ts';
import { StoreCatalogue } from '../../../src/operations/archive/store/catalogue.ts';
import { directoryStore } from '../../../src/operations/archive/store/directory-store.ts';
import { StoreClient } from '../../../src/operations/archive/store/store-client.ts';
import { Lock, Queue, SharedMap, text } from '../../../src/recipes/index.ts';
import { signerOf } from '../../../src/recipes/locks/signature.ts';
import { runChildSync } from '../../support/children.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { has } from '../../support/prerequisites.ts';
import { afterTest } from '../../support/scope.ts';
import { waitReason } from '../../support/wait-reason.ts';
import { eventually, passes } from '../../support/waiting.ts';
import { instanceIn } from './fleet.ts';
import { type ExpectedRecovery, packRecovery, RECOVERY_FILE } from './recovery.ts';
import { treeOf } from './release.ts';
import { releases } from './releases.ts';

/* The backups, heartbeats, session records, lock names and embargoes of released versions keep their meaning. */

const THIS_VERSION = 'this version';
const versions = readdirSync(releases).filter((name) => existsSync(join(releases, name, RECOVERY_FILE)));

it('includes the first release that had automatic backups', () => expect(versions).toContain('37cbb266'));

async function start(folder: string, count: number, options: Partial<FleetOptions> = {}): Promise<EnsembleNode> {
  const ports = await freePortRanges(count, 3);
  const nodes = await Promise.all(ports.map((_, i) => instanceIn(folder, i, ports, { selfRepair: false, ...options })));
  afterTest(async () => void (await Promise.all(nodes.map((node) => node.stop()))));
  return nodes[0];
}

describe.runIf(has('tar')).concurrent.each([...versions, THIS_VERSION])('a fleet of %s', (version) => {
  const folder = temporaryDirectory('release');
  const at = (name: string): string => join(folder, name);
  let expected: ExpectedRecovery;
  beforeAll(async () => {
    const file = version === THIS_VERSION ? at(RECOVERY_FILE) : join(releases, version, RECOVERY_FILE);
    if (version === THIS_VERSION) await packRecovery(file, await freePortRanges(3, 3));
    runChildSync('tar', ['xzf', file, '-C', folder]);
    // Release 0.5.0 wrote no label, so its backups made by hand differ from its automatic ones only in their names.
    if (version === '37cbb266') copyAsMadeByHand(at('backups'), at('by-hand'));
    copyAsMadeByHand(at('backups'), at('renamed'));
    expected = JSON.parse(readFileSync(at('expected.json'), 'utf8')) as ExpectedRecovery;
  });

  it('is restored from the newest of its automatic backups', async () => {
    const node = await start(at('empty'), 1, { voters: 1, backups: { to: at('backups'), restore: true } });
    const persistent = Object.entries(expected.tree).filter(
      ([path, { stat }]) => path.startsWith('/app') && stat.ephemeralOwner === '0',
    );
    expect(persistent.length).toBeGreaterThan(5);
    expect(treeOf(node)).toMatchObject(
      Object.fromEntries(persistent.map(([path, { data, acl }]) => [path, { data, acl }])),
    );
    await using orders = await SharedMap.open(node, '/app/orders', { codec: text });
    const mails = new Queue(node.session, '/app/mails', { codec: text });
    expect(await mails.run(({ value }) => orders.get(value))).toBe('placed');
  });

  it('has a lock that names its process', () => {
    const names = Object.keys(expected.tree).flatMap((path) => /^\/lock\/(.+)/.exec(path)?.[1] ?? []);
    expect(expected.holder).toMatch(/:\d+$/);
    expect(names.map(signerOf)).toEqual([expected.holder]);
  });

  it('has a session record, by which a restart frees that lock', async () => {
    // A record counts only for the boot and the inode that it names, so the test puts in those of the unpacked copy.
    const record = at('killed/0/zab-ensemble.session');
    const { dev, ino } = statSync(at('killed/0'), { bigint: true });
    writeFileSync(record, readFileSync(record, 'latin1').replace(/^.* \d+ \d+\n/, `${ownBoot()} ${dev} ${ino}\n`));
    const messages: string[] = [];
    const node = await start(at('killed'), 3, { logger: (_level, message) => void messages.push(message) });
    await eventually(
      'the old session is closed',
      passes(() => expect(messages).toContain('closed the session of the previous process')),
    );
    expect(await new Lock(node.session, '/lock').tryAcquire()).toBeDefined();
  });

  it('has an embargo, for whose end a new hold waits', async () => {
    const { session, tree } = await start(at('forced'), 1);
    const isEmbargoed = (): boolean => Boolean(tree.exists('/zookeeper/embargo'));
    expect(isEmbargoed()).toBe(true);
    expect(await new Lock(session, '/another-lock').run(isEmbargoed)).toBe(false);
  });

  it('has a backup made by hand, which shows whose it is', async () => {
    const backups = { to: at('by-hand'), restore: true, readOnly: true };
    const own = await start(at('own'), 1, { voters: 1, backups });
    expect(own.tree.exists('/app')).toBeDefined();
    const ports = await freePortRanges(1, 3);
    const other = await waitReason((more) => instanceIn(at('other'), 0, ports, { backups, name: 'other', ...more }));
    expect(other).toContain('has backups of shop, but none of other');
  });

  // The automatic backups of these releases had no label.
  if (!['37cbb266', '8f3415c9', '2246a102'].includes(version))
    it('has an automatic backup that shows whose it is under any name', async () => {
      const backups = { to: at('renamed'), restore: true, readOnly: true };
      const ports = await freePortRanges(1, 3);
      const other = await waitReason((more) => instanceIn(at('third'), 0, ports, { backups, name: 'other', ...more }));
      expect(other).toContain('has backups of shop, but none of other');
    });
});

/** Copies the newest backup of a store under the name of one that is made by hand. */
function copyAsMadeByHand(store: string, to: string): void {
  const [newest] = backupsAmong(readdirSync(store));
  mkdirSync(to);
  copyFileSync(join(store, newest.name), join(to, `snapshot.${newest.zxid.toString(16)}`));
}

/** Reads the heartbeats and the names of the backups in the store `name` of a release. */
async function storeOf(version: string, name: string) {
  const folder = temporaryDirectory('release');
  runChildSync('tar', ['xzf', join(releases, version, RECOVERY_FILE), '-C', folder]);
  const [to, clock] = [join(folder, name), systemClock()];
  const store = new StoreClient(directoryStore(to, nodeFileSystem(), clock), clock, () => {}, undefined);
  const heartbeats = await new StoreCatalogue(store, 'shop').heartbeats(readdirSync(to));
  return { heartbeats, backups: backupsAmong(readdirSync(to)) };
}

const withHeartbeats = versions.filter((name) => name !== '37cbb266');

it.runIf(has('tar')).each(withHeartbeats)(
  'the heartbeat of %s names its ensemble, its time and its period',
  async (version) => {
    const { heartbeats, backups } = await storeOf(version, 'backups');
    const { ensembleId, time } = backups[0].origin!;
    expect(heartbeats).toEqual([{ ensembleId, period: 5000, time: expect.closeTo(time, -5) }]);
  },
);

it.runIf(has('tar')).each(withHeartbeats.filter((name) => name !== '8f3415c9'))(
  'the last heartbeat of %s shows that its fleet has shut down',
  async (version) => {
    const { heartbeats } = await storeOf(version, 'shut-down');
    expect(heartbeats).toMatchObject([{ period: 5000, isLast: true }]);
  },
);
