import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, type TestContext, test } from 'vitest';
import { freePortRanges } from '../../../examples/support/ports.ts';
import {
  createEnsembleNode,
  type EnsembleNode,
  type FleetOptions,
  fileStorage,
  systemClock,
} from '../../../src/index.ts';
import { nodeFileSystem } from '../../../src/nodejs/disk/file-system.ts';
import { readZooCfgOrDirectory } from '../../../src/nodejs/zoo-cfg/zoo-cfg-file.ts';
import { restore } from '../../../src/operations/archive/restore.ts';
import { backupName, backupsAmong } from '../../../src/operations/archive/store/backup-names.ts';
import { forceMembers } from '../../../src/operations/zoo-cfg/forced-members.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { afterTest } from '../../support/scope.ts';
import { thorough } from '../../support/thorough.ts';
import { eventually } from '../../support/waiting.ts';

/* A fleet on real sockets and disks that loses two disks, and gets empty instances in their place. */

async function fleetWithOneDisk(
  { onTestFailed }: TestContext,
  optionsOf: (root: string, name: string) => Partial<FleetOptions> = () => ({}),
) {
  const root = temporaryDirectory('lost-disks');
  mkdirSync(join(root, 'store'));
  const ports = await freePortRanges(3, 3);
  const lines: string[] = [];
  onTestFailed(() => console.log([...new Set(lines)].join('\n')));
  function start(slot: number, name: string, more: Partial<FleetOptions> = {}) {
    const [dataDir, abort] = [join(root, name), new AbortController()];
    const started = createEnsembleNode({
      name: 'lost-disks',
      dataDir,
      discover: ports.map((port) => `127.0.0.1:${port}`),
      host: '127.0.0.1',
      port: ports[slot],
      signal: abort.signal,
      logger: (_level: string, text: string) => void lines.push(text),
      ...optionsOf(root, name),
      ...more,
    });
    const settled = started.catch(() => undefined);
    const stop = async (): Promise<void> => {
      abort.abort();
      await (await settled)?.stop();
    };
    afterTest(stop);
    return { dataDir, started, stop };
  }
  const [survivor, ...lost] = [0, 1, 2].map((slot) => start(slot, `old${slot}`));
  const [node] = await Promise.all([survivor, ...lost].map(({ started }) => started));
  await node.session.create('/kept');
  lines.length = 0;
  if (optionsOf(root, '').backups)
    await eventually(
      'a backup has the write',
      () => lines.filter((line) => line.includes('wrote the backup')).length > 1,
    );
  await Promise.all(lost.map(({ stop }) => stop()));
  // A leader that has not yet noticed the loss would give the new instances its data, and they would be survivors.
  await eventually('the survivor has lost its quorum', () => node.role === 'looking');
  const empty = [1, 2].map((slot) => start(slot, `new${slot}`));
  await eventually('they have joined', () =>
    empty.every(({ dataDir }) => existsSync(join(dataDir, 'version-2/snapshot.0'))),
  );
  await survivor.stop();
  return { root, start, survivor, empty, lines, ensembleId: node.ensembleId };
}

async function expectData(instances: readonly { started: Promise<EnsembleNode> }[]): Promise<void> {
  const nodes = await Promise.all(instances.map(({ started }) => started));
  expect(new Set(nodes.map(({ ensembleId }) => ensembleId)).size).toBe(1);
  for (const { tree } of nodes) expect(tree.exists('/kept')).toBeDefined();
}

async function force(dataDir: string): Promise<string> {
  const { options } = await readZooCfgOrDirectory(dataDir);
  const parts = { storage: fileStorage({ dataDir }), clock: systemClock(), logger: () => {}, isInstance: true };
  return forceMembers({ ...options, ...parts }, 'alone', true);
}

const withBackups = (root: string) => ({ backups: { to: join(root, 'store'), every: 1000, restore: true } });

thorough(test.concurrent)(
  'the loss of the last disk leads to a restore, also with a thread and a dataLogDir',
  async (context) => {
    const { start, empty, lines } = await fleetWithOneDisk(context, (root, name) => ({
      ...withBackups(root),
      thread: name === 'new1',
      dataLogDir: join(root, `${name}-log`),
    }));
    await expectData([start(0, 'new0'), ...empty]);
    expect(lines.filter((line) => line.includes('two ensembles'))).toEqual([]);
  },
);

thorough(test.concurrent)('restarted instances wait with ensembleId, and restore without it', async (context) => {
  const { start, empty, lines, ensembleId } = await fleetWithOneDisk(context, withBackups);
  await Promise.all(empty.map(({ stop }) => stop()));
  const pinned = [0, 1, 2].map((slot) => start(slot, `new${slot}`, { ensembleId }));
  await eventually('the advice', () => lines.some((line) => line.includes('remove the option ensembleId')));
  await Promise.all(pinned.map(({ stop }) => stop()));
  await expectData([0, 1, 2].map((slot) => start(slot, `new${slot}`)));
});

thorough(test.concurrent)('the empty instances take the data that an operator has restored', async (context) => {
  const { root, start, survivor, empty } = await fleetWithOneDisk(context);
  await restore(survivor.dataDir, join(root, 'seed'), { fs: nodeFileSystem(), clock: systemClock() });
  await expectData([start(0, 'seed'), ...empty]);
});

thorough(test.concurrent.for([true, false]))(
  'a restored directory warns only of a later backup (later: %s)',
  async (isLater, context) => {
    const { root, start, empty, lines } = await fleetWithOneDisk(context, withBackups);
    await Promise.all(empty.map(({ stop }) => stop()));
    const store = join(root, 'store');
    const [{ name, origin, zxid }] = backupsAmong(readdirSync(store));
    await restore(join(store, name), join(root, 'seed'), { fs: nodeFileSystem(), clock: systemClock() });
    const later = backupName(origin!.fleet, origin!.ensembleId, zxid.add(1), origin!.time);
    if (isLater) writeFileSync(join(store, later), '');
    await expectData(['seed', 'fresh1', 'fresh2'].map((directory, slot) => start(slot, directory)));
    const warnings = lines.filter((line) => line.includes('can have later writes'));
    expect(warnings).toEqual(isLater ? [expect.stringContaining(later)] : []);
  },
);

test.concurrent('empty instances that were left running join a forced survivor', async (context) => {
  const { start, survivor, empty } = await fleetWithOneDisk(context);
  await force(survivor.dataDir);
  await expectData([start(0, 'old0'), ...empty]);
});

thorough(test.concurrent)(
  'the steps for a lost majority lead to one ensemble if discovery lists only running instances',
  async (context) => {
    const { start, survivor, empty } = await fleetWithOneDisk(context);
    await Promise.all(empty.map(({ stop }) => stop()));
    expect(await force(survivor.dataDir)).toContain('Start empty instances only when this one runs');
    const [own, ...ports] = await freePortRanges(4, 3);
    const listed: string[] = [];
    const at = (port: number) => {
      listed.push(`127.0.0.1:${port}`);
      return { port, secret: 's', discover: () => listed };
    };
    const first = start(0, 'old0', at(own));
    await first.started;
    await expectData([first, ...ports.map((port) => start(0, `fresh${port}`, at(port)))]);
  },
);
