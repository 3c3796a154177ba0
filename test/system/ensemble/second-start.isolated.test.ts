import { randomBytes } from 'node:crypto';
import { mkdirSync, symlinkSync } from 'node:fs';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { freePortRanges } from '../../../examples/support/ports.ts';
import { createEnsembleNode, type EnsembleNode, type FleetOptions } from '../../../src/index.ts';
import { Lock } from '../../../src/recipes/index.ts';
import { serverWith } from '../../compatibility/releases/release.ts';
import { some } from '../../support/thorough.ts';
import { eventually } from '../../support/waiting.ts';
import { scratch } from '../../unit/operations/archive/server.ts';

/* The start call, evaluated twice in one process. */

const REFUSAL = {
  code: 'DIRECTORY_LOCKED',
  message: expect.stringMatching(/another node of this process, which is not stopping.*globalThis/),
};

type Start = (more?: Partial<FleetOptions>, create?: typeof createEnsembleNode) => Promise<EnsembleNode>;

describe.each(some(['an instance'], ['a single server']))('%s', (kind) => {
  async function starter(dataDir = scratch()('data')): Promise<Start> {
    const [port] = await freePortRanges(1, 3);
    const fleet = kind === 'an instance' && {
      discover: `127.0.0.1:${port}`,
      voters: 1,
      secret: randomBytes(32).toString('hex'),
    };
    return async (more, create = createEnsembleNode) => {
      const node = await create({ dataDir, ...fleet, ...more } as FleetOptions);
      onTestFinished(() => node.stop());
      return node;
    };
  }

  test('is refused while the first node runs, also by another copy of the package', async () => {
    const start = await starter();
    const first = await start();
    vi.resetModules();
    const other = await import('../../../src/index.ts');
    expect(other.createEnsembleNode).not.toBe(createEnsembleNode);
    await Promise.all(
      [start(), start({}, other.createEnsembleNode)].map((it) => expect(it).rejects.toMatchObject(REFUSAL)),
    );
    await first.session.create('/unharmed');
    await first.stop();
    expect((await start()).tree.exists('/unharmed')).toBeDefined();
  });

  test('is refused while the first node starts', async () => {
    const start = await starter();
    const [first, second] = await Promise.allSettled([start(), start()]);
    expect([first.status, second]).toMatchObject(['fulfilled', { reason: REFUSAL }]);
  });

  test('waits for a shutdown that takes longer than a refusal', async () => {
    const start = await starter();
    const first = await start();
    const hold = await new Lock(first.session, '/slow').acquire();
    void first.shutdown({ timeout: 60_000 });
    const second = start();
    // A third start is refused because of the second, which has waited at least as long by then.
    await expect(start()).rejects.toMatchObject(REFUSAL);
    await hold.release();
    expect((await second).serving).toBe(true);
  });

  test('succeeds if the first node begins to stop just afterwards', async () => {
    const start = await starter();
    const first = await start();
    const second = start();
    void first.stop();
    expect((await second).serving).toBe(true);
  });

  test('with releaseTimeout, warns and keeps waiting', async () => {
    const start = await starter();
    const first = await start();
    const warning = vi.spyOn(console, 'error').mockImplementation(() => {});
    onTestFinished(() => warning.mockRestore());
    const second = start({ releaseTimeout: 60_000 });
    await eventually('the warning', () => warning.mock.calls.some(([text]) => `${text}`.includes('globalThis')));
    await first.shutdown();
    expect((await second).serving).toBe(true);
  });
});

test('a link to the directory of a node with a thread is the same directory', async () => {
  const path = scratch();
  mkdirSync(path('data'));
  symlinkSync(path('data'), path('link'), 'junction');
  await using _first = await createEnsembleNode({ dataDir: path('data'), thread: true });
  await expect(createEnsembleNode({ dataDir: path('link') })).rejects.toMatchObject(REFUSAL);
});

test('a start that has failed does not keep the directory', async () => {
  const dataDir = scratch()('data');
  const first = serverWith({ dataDir });
  await first.start();
  await expect(createEnsembleNode({ dataDir, releaseTimeout: 0 })).rejects.toThrow(
    'which is this process: use the node',
  );
  await first.stop();
  await using next = await createEnsembleNode({ dataDir });
  expect(next.serving).toBe(true);
});
