import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { createEnsembleNode, type EnsembleNode } from '../../../src/index.ts';
import { Counter, int, Queue, SharedMap, text } from '../../../src/recipes/index.ts';
import { runChildSync } from '../../support/children.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { eventually } from '../../support/waiting.ts';
import { YEARS } from './records.ts';
import { type Expected, treeOf } from './release.ts';

/** {@link packJobs} makes this file in the directory of a release. */
export const JOBS_FILE = 'jobs.tar.gz';

/** The file holds these facts as `expected.json`. */
export interface ExpectedJobs {
  /** The map `/counts` has these entries, according to the calls that were acknowledged. */
  readonly counts: Readonly<Record<string, number>>;
  readonly tree: Expected['tree'];
}

function logHas(dataDir: string, pattern: RegExp): boolean {
  const folder = join(dataDir, 'version-2');
  return readdirSync(folder)
    .filter((name) => name.startsWith('log.'))
    .some((name) => pattern.test(readFileSync(join(folder, name), 'latin1')));
}

export const hasRefusedSection = (dataDir: string): boolean =>
  logHas(dataDir, /zab-ensemble sections \+?[\d,]+ refused /);

export const hasIncrement = (dataDir: string): boolean =>
  logHas(dataDir, /zab-ensemble sections \+?[\d,]* ?counted \d/);

/**
 * Packs the directory `data` of a single server. Its log has transactions with refused sections, and increments that the
 * leader has computed. The job in `/jobs` has failed once, and a shutdown has refunded its second attempt.
 */
export async function packJobs(file: string): Promise<void> {
  const folder = temporaryDirectory('release');
  const dataDir = join(folder, 'data');
  await using node = await createEnsembleNode({ dataDir });
  const counts = await contend(node, dataDir);
  await count(node);
  await interruptSecondAttempt(node);
  const expected: ExpectedJobs = { counts, tree: treeOf(node) };
  writeFileSync(join(folder, 'expected.json'), JSON.stringify(expected));
  runChildSync('tar', ['czSf', resolve(file), '-C', folder, '.']);
}

/** Two sessions increment a shared key and keys of their own, so that a batch is refused only in part. */
async function contend(node: EnsembleNode, dataDir: string): Promise<ExpectedJobs['counts']> {
  const sessions = [await node.openSession(), await node.openSession()];
  const maps = await Promise.all(sessions.map((session) => SharedMap.open(session, '/counts', { codec: int })));
  const counts: Record<string, number> = {};
  const increment = async (map: SharedMap<number>, key: string): Promise<void> => {
    await map.update(key, (n = 0) => n + 1);
    counts[key] = (counts[key] ?? 0) + 1;
  };
  await eventually('a refused section', async () => {
    await Promise.all(maps.flatMap((map, i) => [`a${i}`, 'shared', `b${i}`].map((key) => increment(map, key))));
    return hasRefusedSection(dataDir);
  });
  await Promise.all(maps.map((map) => map.close()));
  await Promise.all(sessions.map((session) => session.close()));
  return counts;
}

/** Counts to 42 in `/counter` and in two keys of `/hits`, of which `window` has kept its first deadline. */
async function count(node: EnsembleNode): Promise<void> {
  const counter = new Counter(node.session, '/counter');
  await using hits = await SharedMap.open(node, '/hits', { codec: int });
  for (const [amount, ttl] of [
    [50, YEARS],
    [-8, 1],
  ])
    await Promise.all([
      counter.add(amount),
      hits.increment('total/ü', amount),
      hits.increment('window', amount, { ttl, keepTtl: true }),
    ]);
}

async function interruptSecondAttempt(node: EnsembleNode): Promise<void> {
  const jobs = new Queue(node.session, '/jobs', { codec: text });
  jobs.on('failed', () => {});
  await jobs.put('interrupted');
  let isRunning = false;
  const working = jobs.work(
    async ({ signal }, attempt) => {
      if (attempt === 1) throw new Error('no printer');
      isRunning = true;
      await new Promise((resolve) => signal.addEventListener('abort', resolve));
      signal.throwIfAborted();
    },
    { attempts: 2, backoff: () => 0 },
  );
  await eventually('the second attempt', () => isRunning);
  await Promise.all([node.shutdown(), working]);
}
