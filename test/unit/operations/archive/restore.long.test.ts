import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { gzipSync } from 'node:zlib';
import { expect, it, onTestFinished } from 'vitest';
import {
  backup,
  type Clock,
  createEnsembleNode,
  type EnsembleNode,
  epochOf,
  type Long,
  MemoryNetwork,
  restore,
  systemClock,
} from '../../../../src/index.ts';
import { Lock } from '../../../../src/recipes/index.ts';
import { thorough } from '../../../support/thorough.ts';
import { snappyStream } from '../../io/storage/snappy.ts';
import { createEach, scratch, withServer } from './server.ts';

const tokenOf = async (node: EnsembleNode): Promise<Long> =>
  new Lock(await node.openSession(), '/lock').run(({ token }) => token);

function clockAt(wall: number): Clock {
  const clock = systemClock();
  return {
    wall: () => wall,
    now: () => clock.now(),
    defer: (fn) => clock.defer(fn),
    setTimer: (ms, fn) => clock.setTimer(ms, fn),
    clearTimer: (timer) => clock.clearTimer(timer),
  };
}

thorough(it)('accepts a backup of any name, compressed or not, and writes the same files each time', async () => {
  const at = scratch();
  await createEach({ dataDir: at('old') }, '/a');
  const { file, ...made } = await backup(at('old'), at('backups'));
  const bytes = readFileSync(file);
  const backups = {
    'nightly.bak': bytes,
    'snapshot.7': bytes,
    packed: gzipSync(bytes),
    snappy: snappyStream(bytes, 100),
  };
  const restoreOne = async ([name, content]: [string, Buffer]): Promise<unknown> => {
    writeFileSync(at(name), content);
    expect(await restore(at(name), at(`${name}-data`))).toMatchObject(made);
    const folder = at(`${name}-data/version-2`);
    return readdirSync(folder).map((entry) => [entry, readFileSync(`${folder}/${entry}`)]);
  };
  // Each restore waits for the next second, so the first one runs at another time than the rest.
  const [first, ...rest] = Object.entries(backups);
  const written = [await restoreOne(first), ...(await Promise.all(rest.map(restoreOne)))];
  expect(written).toEqual(Array(4).fill(written[0]));
  // Without its digest block the file is still a valid snapshot.
  writeFileSync(at('cut'), bytes.subarray(0, -33));
  await expect(restore(at('cut'), at('new'))).rejects.toThrow('no digest');
});

it('replays the log beside a snapshot, and refuses that snapshot alone', async () => {
  const at = scratch();
  await createEach({ dataDir: at('old'), digest: true }, '/a', '/b');
  cpSync(at('old/version-2'), at('copy'), { recursive: true });
  for (const [i, source] of ['old', 'old/version-2', 'copy'].entries()) {
    await restore(at(source), at(`new${i}`));
    expect(await withServer({ dataDir: at(`new${i}`) }, ({ tree }) => tree.getChildren('/')?.sort())).toEqual([
      'a',
      'b',
      'zookeeper',
    ]);
  }
  await expect(restore(at('copy/snapshot.0'), at('new'))).rejects.toThrow('the files next to it continue to 0x2');
});

it('ends the sessions in the backup', async () => {
  const at = scratch();
  const resume = await withServer({ dataDir: at('old') }, async (node) => {
    const session = await node.openSession();
    await session.create('/held', '', { mode: 'ephemeral' });
    await backup(at('old'), at('backups'));
    return { id: session.id, password: session.password };
  });
  await restore(at('backups'), at('new'));
  await withServer({ dataDir: at('new') }, async (node) => {
    expect(node.tree.getChildren('/')).toEqual(['zookeeper']);
    await expect(node.openSession({ resume })).rejects.toMatchObject({ code: 'SESSION_EXPIRED' });
  });
});

it('never lowers fencing tokens, whichever backup is restored and how often', async () => {
  const at = scratch();
  const tokens: Long[] = [];
  for (const [minute, source] of [undefined, 0, 0, 2, 2, 1].entries()) {
    const options = { dataDir: at(`data${minute}`), clock: clockAt(Date.UTC(2030, 0, 1, 0, minute)) };
    if (source !== undefined) await restore(at(`backups${source}`), options.dataDir);
    tokens.push(await withServer(options, tokenOf));
    await backup(options.dataDir, at(`backups${minute}`));
    for (let election = 0; election < 3; election++) tokens.push(await withServer(options, tokenOf));
  }
  expect(tokens.filter((token, i) => i > 0 && token.lte(tokens[i - 1]))).toEqual([]);
});

it.each([1970, 2200])('skips epochs without using them up if the clock says %d', async (year) => {
  const at = scratch();
  await createEach({ dataDir: at('old') }, '/a');
  await restore(at('old'), at('new'));
  expect(epochOf(await withServer({ dataDir: at('new'), clock: clockAt(Date.UTC(year, 1)) }, tokenOf))).toBe(0x10002);
});

it('gives an ensemble that a server restored later and an empty one can join', async () => {
  const at = scratch();
  await createEach({ dataDir: at('old') }, '/a');
  const network = new MemoryNetwork(systemClock());
  const servers = [1, 2, 3, 4, 5].map((id) => ({ id, host: `server${id}`, quorumPort: 1, electionPort: 2 }));
  const start = async (id: number, isRestored: boolean): Promise<EnsembleNode> => {
    if (isRestored) await restore(at('old'), at(`${id}`));
    const node = createEnsembleNode({ id, servers, dataDir: at(`${id}`), transport: network.transport() });
    onTestFinished(() => node.stop());
    await node.start();
    return node;
  };
  const [first] = await Promise.all([1, 2, 3].map((id) => start(id, true)));
  await (await first.openSession()).create('/b');
  const { epoch } = first;
  for (const node of [await start(4, true), await start(5, false)]) {
    expect([node.epoch, node.tree.getChildren('/')?.sort()]).toEqual([epoch, ['a', 'b', 'zookeeper']]);
  }
});
