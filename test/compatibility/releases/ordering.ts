import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { backup, createEnsembleNode, type Session } from '../../../src/index.ts';
import { Queue, text } from '../../../src/recipes/index.ts';
import { runChildSync } from '../../support/children.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { YEARS } from './records.ts';
import { type Expected, treeOf } from './release.ts';

/** {@link packOrdering} makes this file in the directory of a release. */
export const ORDERING_FILE = 'ordering.tar.gz';

/** The file holds these facts as `expected.json`. */
export interface ExpectedOrdering {
  readonly tree: Expected['tree'];
}

/** The first key needs escapes in the header of an element, and the last one is empty. */
export const WAITING_KEYS: readonly string[] = ['order/"ü"\n', 'order/2', ''];

/** Each of those keys has these values. The even ones have an id, which changes how an element gets its number. */
export const WAITING_VALUES: readonly string[] = Array.from({ length: 12 }, (_, i) => String(i));

export const eventsOf = (session: Session): Queue<string> =>
  new Queue(session, '/events', { codec: text }).on('failed', () => {}).on('deadLetter', () => {});

/**
 * Packs the directory `data` of a single server, and a backup of it in `backups`. The queue `/events` has elements with
 * ordering keys in every state that outlasts a session.
 */
export async function packOrdering(file: string): Promise<void> {
  const folder = temporaryDirectory('release');
  const dataDir = join(folder, 'data');
  await using node = await createEnsembleNode({ dataDir });
  const events = eventsOf(node.session);
  await events.put('completed', { orderingKey: 'kept', id: 'kept/ü', keepId: YEARS });
  await events.run(() => {});
  await bury(events);
  await postpone(events, 'stuck', YEARS);
  await postpone(events, 'retried', 1);
  await events.put('buried 4', { orderingKey: 'buried' });
  await events.put('plain');
  for (const [i, value] of WAITING_VALUES.entries())
    for (const orderingKey of WAITING_KEYS)
      await events.put(value, { orderingKey, ...(i % 2 === 0 && { id: `${orderingKey}#${value}` }) });
  await node.shutdown();
  const expected: ExpectedOrdering = { tree: treeOf(node) };
  writeFileSync(join(folder, 'expected.json'), JSON.stringify(expected));
  await backup(dataDir, join(folder, 'backups'));
  runChildSync('tar', ['czSf', resolve(file), '-C', folder, '.']);
}

/** Makes three dead letters of one key: by its attempts, with a reason, and without one. */
async function bury(events: Queue<string>): Promise<void> {
  for (const value of ['buried 1', 'buried 2', 'buried 3'])
    await events.put(value, { orderingKey: 'buried', id: value });
  const stopping = new AbortController();
  await events.work(
    (job) => {
      if (job.value === 'buried 1') throw new Error('no printer');
      if (job.value === 'buried 2') return job.setAside('not an address');
      return job.setAside().finally(() => stopping.abort());
    },
    { attempts: 2, backoff: () => 0, signal: stopping.signal },
  );
}

/** Leaves two elements of a key. The first has failed once, and has a backoff of `delay` ms. */
async function postpone(events: Queue<string>, orderingKey: string, delay: number): Promise<void> {
  for (const value of [`${orderingKey} 1`, `${orderingKey} 2`]) await events.put(value, { orderingKey, id: value });
  const stopping = new AbortController();
  const backoff = (): number => {
    stopping.abort();
    return delay;
  };
  await events.work(() => Promise.reject(new Error('no printer')), { attempts: 2, backoff, signal: stopping.signal });
}
