import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { loopbackServers } from '../../../examples/support/ports.ts';
import { configFromZooCfg, createEnsembleNode, fileStorage, systemClock, zxidHex } from '../../../src/index.ts';
import { forceMembers } from '../../../src/operations/zoo-cfg/forced-members.ts';
import { Lock } from '../../../src/recipes/index.ts';
import { EMBARGO_SESSION } from '../../../src/server/replica/embargo.ts';
import { SessionTracker } from '../../../src/server/replica/session-tracker.ts';
import { EMBARGO_PATH } from '../../../src/tree/paths.ts';
import { temporaryDirectory } from '../../support/directories.ts';

/* A member whose configuration files have lost server lines does not serve without the other members. */

let root: string;
let lines: string[];

beforeEach(async () => {
  root = temporaryDirectory('lost');
  lines = (await loopbackServers(3)).map((s) => `server.${s.id}=${s.host}:${s.quorumPort}:${s.electionPort}`);
});

function configure(id: number, settings: readonly string[]) {
  const dataDir = join(root, `${id}`);
  mkdirSync(dataDir, { recursive: true });
  writeFileSync(join(dataDir, 'myid'), `${id}`);
  writeFileSync(`${dataDir}.cfg`, [`dataDir=${dataDir}`, ...settings].join('\n'));
  return configFromZooCfg(`${dataDir}.cfg`);
}

function dynamic(members: readonly string[], suffix = ''): string {
  const file = join(root, `dynamic${suffix}`);
  writeFileSync(file, members.join('\n'));
  return `dynamicConfigFile=${file}`;
}

/** Runs the three members. Resolves with the version of their configuration. */
async function runEnsemble(isReconfigured = false, sessionTimeout?: number): Promise<string> {
  const files = await Promise.all(
    [1, 2, 3].map((id) => configure(id, [...lines, `reconfigEnabled=${isReconfigured}`])),
  );
  const nodes = files.map(({ options }) => createEnsembleNode({ ...options, sessionTimeout }));
  try {
    await Promise.all(nodes.map((node) => node.start()));
    if (isReconfigured) await nodes[0].reconfigure({ servers: nodes[0].members.servers });
    await nodes[0].session.create('/kept');
    return zxidHex(nodes[0].members.version);
  } finally {
    await Promise.all(nodes.map((node) => node.stop()));
  }
}

const refusal = (text: string) => ({ code: 'BAD_OPTIONS', message: expect.stringContaining(text) });

test('a member of a static ensemble is refused alone, until that is forced', async () => {
  await runEnsemble();
  const own = lines.slice(0, 1);
  for (const settings of [[], own, [dynamic(own)], [...own, 'standaloneEnabled=false']])
    await expect(configure(1, settings)).rejects.toMatchObject(refusal('which has other members'));

  const { options } = await configure(1, lines);
  const parts = { storage: fileStorage({ dataDir: options.dataDir! }), clock: systemClock(), logger: () => {} };
  await forceMembers({ ...options, ...parts }, [1], true);
  await using node = createEnsembleNode((await configure(1, own)).options);
  await node.start();
  expect(node.tree.exists('/kept')).toBeDefined();
});

test('holds wait after a forced membership, because a lost server can still have a lease', async () => {
  await runEnsemble();
  const { options } = await configure(1, lines);
  const parts = { storage: fileStorage({ dataDir: options.dataDir! }), clock: systemClock(), logger: () => {} };
  await forceMembers({ ...options, ...parts }, [1], true);
  const embargoes: boolean[] = [];
  for (let starts = 0; starts < 2; starts++) {
    await using node = createEnsembleNode((await configure(1, [...lines, 'tickTime=100'])).options);
    await node.start();
    await node.session.sync();
    embargoes.push(node.tree.exists(EMBARGO_PATH) !== undefined);
    await new Lock(node.session, '/lock').run(() => expect(node.tree.exists(EMBARGO_PATH)).toBeUndefined());
  }
  expect(embargoes).toEqual([true, false]);
});

test.each([
  [100_000, undefined],
  [undefined, 100_000],
])('that wait covers a sessionTimeout of %s before and of %s after', async (before, sessionTimeout) => {
  await runEnsemble(false, before);
  const { options } = await configure(1, lines);
  const parts = { storage: fileStorage({ dataDir: options.dataDir! }), clock: systemClock(), logger: () => {} };
  await forceMembers({ ...options, ...parts }, [1], true);
  const touch = vi.spyOn(SessionTracker.prototype, 'touch');
  onTestFinished(() => touch.mockRestore());
  await using node = createEnsembleNode({ ...(await configure(1, lines)).options, sessionTimeout });
  await node.start();
  await node.session.sync();
  expect(touch).toHaveBeenCalledWith(EMBARGO_SESSION, 50_000, expect.anything());
});

test('a dynamic file must have all members of the version in its name', async () => {
  const suffix = `.${await runEnsemble(true)}`;
  const truncated = (count: number) =>
    configure(1, [dynamic(lines.slice(0, count), suffix), 'standaloneEnabled=false']);
  await expect(truncated(1)).rejects.toMatchObject(refusal('also has server.2, server.3'));
  await expect(truncated(2)).rejects.toMatchObject(refusal('also has server.3'));
  expect((await truncated(3)).options.servers).toHaveLength(3);
  await expect(configure(1, [])).rejects.toMatchObject(refusal('also has server.2, server.3'));
  // The stored members are newer than these, and replace them.
  expect((await configure(1, [lines[0], 'standaloneEnabled=false'])).options.servers).toHaveLength(1);
});

test('a server that has always been alone restarts', async () => {
  for (const settings of [[], [lines[0], 'standaloneEnabled=false'], [dynamic([lines[0]])]]) {
    await using node = createEnsembleNode((await configure(1, settings)).options);
    await node.start();
    expect(node.serving).toBe(true);
  }
});
