import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { createEnsembleNode, type EnsembleNode, restore } from '../../../src/index.ts';
import { runChildSync } from '../../support/children.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { has } from '../../support/prerequisites.ts';
import {
  type ExpectedOrdering,
  eventsOf,
  ORDERING_FILE,
  packOrdering,
  WAITING_KEYS,
  WAITING_VALUES,
} from './ordering.ts';
import { treeOf } from './release.ts';
import { releases } from './releases.ts';

/* The elements with ordering keys of released versions keep their keys, their order, their ids and their attempts. */

const THIS_VERSION = 'this version';
const versions = readdirSync(releases).filter((name) => existsSync(join(releases, name, ORDERING_FILE)));

it('includes the first release that had ordering keys', () => expect(versions).toContain('dbb94588'));

describe.runIf(has('tar')).each([...versions, THIS_VERSION])('the queue of %s', (version) => {
  const file = join(version === THIS_VERSION ? temporaryDirectory('packed') : join(releases, version), ORDERING_FILE);
  beforeAll(async () => {
    if (version === THIS_VERSION) await packOrdering(file);
  });

  // A backup is a snapshot, which does not keep the order of a znode's children.
  describe.each(['directory', 'backup'])('from its %s', (source) => {
    async function start(): Promise<{ readonly node: EnsembleNode; readonly expected: ExpectedOrdering }> {
      const folder = temporaryDirectory('release');
      runChildSync('tar', ['xzf', file, '-C', folder]);
      const dataDir = join(folder, source === 'backup' ? 'restored' : 'data');
      if (source === 'backup') await restore(join(folder, 'backups'), dataDir);
      // The embargo after a restore lasts for half of this timeout.
      const node = await createEnsembleNode({ dataDir, maxSessionTimeout: 4000 });
      onTestFinished(() => node.stop());
      return { node, expected: JSON.parse(readFileSync(join(folder, 'expected.json'), 'utf8')) as ExpectedOrdering };
    }

    it('opens whole, and knows its ids', async () => {
      const { node, expected } = await start();
      const ofQueue = (tree: ExpectedOrdering['tree']): unknown[] =>
        Object.entries(tree)
          .filter(([path]) => path.startsWith('/events'))
          .sort(([a], [b]) => (a < b ? -1 : 1));
      expect(ofQueue(treeOf(node))).toEqual(ofQueue(expected.tree));
      const events = eventsOf(node.session);
      expect(await events.counts()).toEqual({ entries: 42, taken: 0, delayed: 0, setAside: 3 });
      for (const id of ['kept/ü', 'stuck 1', 'retried 2', `${WAITING_KEYS[0]}#10`])
        expect(await events.put('again', { id }), id).toBe(false);
    });

    it('delivers the elements of each key one at a time, in order, and ahead of new ones', async () => {
      const events = eventsOf((await start()).node.session);
      for (const orderingKey of WAITING_KEYS) await events.put('new', { orderingKey });
      const delivered = new Map<string | undefined, string[]>();
      // Only the two elements of the key `stuck` remain.
      while ((await events.counts()).entries > 2) {
        const jobs = await events.takeAll(99);
        expect(new Set(jobs.map(({ orderingKey }) => orderingKey)).size).toBe(jobs.length);
        for (const { orderingKey, value } of jobs) delivered.getOrInsert(orderingKey, []).push(value);
        await Promise.all(jobs.map((job) => job.done()));
      }
      expect(delivered).toEqual(
        new Map<string | undefined, string[]>([
          ...WAITING_KEYS.map((key): [string, string[]] => [key, [...WAITING_VALUES, 'new']]),
          ['retried', ['retried 1', 'retried 2']],
          ['buried', ['buried 4']],
          [undefined, ['plain']],
        ]),
      );

      expect(await events.tryTake()).toBeUndefined();
      expect(await events.remove('stuck 1')).toBe(true);
      expect(await events.run(({ callerId }) => callerId)).toBe('stuck 2');
    });

    it('keeps the attempts and the reasons, and retries dead letters at the end of their key', async () => {
      const events = eventsOf((await start()).node.session);
      expect(await Array.fromAsync(events.deadLetters())).toMatchObject([
        { value: 'buried 1', orderingKey: 'buried', attempts: 2, error: expect.stringContaining('no printer') },
        { value: 'buried 2', orderingKey: 'buried', attempts: 1, error: 'not an address' },
        { value: 'buried 3', orderingKey: 'buried', attempts: 1, error: undefined },
      ]);
      expect(await events.retry('buried 2')).toBe(true);
      expect(await events.restore()).toBe(2);

      const runs: Record<string, string[]> = { buried: [], retried: [] };
      const stopping = new AbortController();
      await events.work(
        ({ orderingKey = '', value }, attempt) => {
          runs[orderingKey]?.push(`${value}, attempt ${attempt}`);
          if (Object.values(runs).flat().length === 6) stopping.abort();
        },
        { attempts: 9, signal: stopping.signal },
      );
      expect(runs).toEqual({
        buried: [4, 2, 1, 3].map((n) => `buried ${n}, attempt 1`),
        retried: ['retried 1, attempt 2', 'retried 2, attempt 1'],
      });
    });
  });
});
