import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { connect, openAt } from '../../../src/index.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { eventually } from '../../support/waiting.ts';
import { ACTIVITIES, EXCLUSIVE } from '../recipes/support/activities.ts';
import { run } from './in-process.ts';
import { STATES } from './recipe-states.ts';
import { closeAll, server } from './subtree-fixture.ts';

// The servers run until the end of the file, so their directory must last as long.
const folder = temporaryDirectory('recipes');
afterAll(closeAll);

/** These keep their state in ephemeral znodes, or only read. So their copies need only work. */
const TRANSIENT = [
  ...['Lock', 'ReadWriteLock', 'MultiLock', 'Semaphore', 'holdZnode', 'Election', 'Observer', 'Partitioner', 'Worker'],
  ...['DoubleBarrier', 'Group', 'ServiceDiscovery', 'mirrorTree'],
];

it('covers every recipe', () => {
  expect([...Object.keys(STATES), ...TRANSIENT].sort()).toEqual(Object.keys(ACTIVITIES).sort());
});

it('gives each recipe the same state after an export and an import, and after a copy', async () => {
  const [dataDir, file] = [join(folder, 'data'), join(folder, 'app.json')];
  const [source, target] = [await server({ dataDir }), await server()];
  const states = Object.entries(STATES);
  await Promise.all(
    states.map(([name, { fill }]) => fill(source.node.session, `/app/${name}`, () => connect(source.address))),
  );
  const written = source.node.session.lastZxid;
  await eventually('the files have it', async () =>
    (await openAt(dataDir, { time: Date.now() })).lastZxid.gte(written),
  );

  expect(await run('export', dataDir, '/app', '-o', file)).toMatchObject({ code: 0 });
  expect(await run('import', file, target.address)).toMatchObject({ code: 0 });
  expect(await run('copy', source.address, '/app', target.address, '/copy')).toMatchObject({ code: 0 });
  expect((await run('import', file, target.address, '/copy')).stdout).toContain(
    'created 0 znodes, changed 0, deleted 0',
  );

  for (const [name, { report }] of states) {
    const [original, imported, copied] = await Promise.all([
      report(source.node.session, `/app/${name}`),
      report(target.node.session, `/app/${name}`),
      report(target.node.session, `/copy/${name}`),
    ]);
    expect(imported, name).toEqual(original);
    expect(copied, name).toEqual(original);
  }
}, 120_000);

it('leaves no hold and no member in a copy, whose recipes then work', async () => {
  const { node, address } = await server();
  const { session } = node;
  await session.create('/app');
  /** Resolves when the recipe has granted a hold or has a member. */
  async function takePart(name: string, path: string, signal: AbortSignal) {
    let isHeld = false;
    const work = (_: string, hold: { signal: AbortSignal }) => {
      isHeld = true;
      return new Promise<void>((resolve) =>
        AbortSignal.any([signal, hold.signal]).addEventListener('abort', () => resolve()),
      );
    };
    const ended = ACTIVITIES[name]({ source: session, clock: undefined, label: 'me', path, signal, work }).catch(
      () => {},
    );
    const isPresent = async () => !(name in EXCLUSIVE) && (await session.getEphemerals(path)).length > 0;
    await eventually(`${path} works`, async () => isHeld || (await isPresent()));
    return { ended };
  }
  const names = TRANSIENT.filter((name) => !['Observer', 'mirrorTree'].includes(name));
  const stopping = new AbortController();
  const start = (root: string) => Promise.all(names.map((name) => takePart(name, `${root}/${name}`, stopping.signal)));
  const parts = await start('/app');
  expect(await run('copy', address, '/app', '/copy')).toMatchObject({ code: 0 });
  expect(await session.getEphemerals('/copy')).toEqual([]);
  parts.push(...(await start('/copy')));
  stopping.abort();
  await Promise.all(parts.map(({ ended }) => ended));
});
