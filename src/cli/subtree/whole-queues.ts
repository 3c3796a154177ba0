import { QUEUE } from '../../base/model/recipe-names.ts';
import { ZabError } from '../../index.ts';
import { indexPath, tagPath } from '../../recipes/queues/ids.ts';
import { entryOf, failuresOf, isRetry, parentsOf, type QueueParents } from '../../recipes/queues/layout.ts';
import { split } from '../../recipes/runtime/znodes/own-znode.ts';
import { fieldsIn } from '../../recipes/values/records.ts';
import { type Ensemble, inBatches } from './ensemble.ts';
import { roleOf } from './recipe-units.ts';
import { byPath, childPath, parentPath, type StoredZnode, textOf } from './subtree.ts';

/*
 * A retry, a delay and a dead letter give an element another path, so a walk can find it in neither place, or in both.
 * The elements of an export are therefore those of one later listing, which needs only the new ones to be read.
 */

/** A listing is useless if one of its new elements is gone before it has been read. */
const MAX_LISTINGS = 100;

type Znodes = Map<string, StoredZnode>;

/** The znodes of a walk, with the elements that each queue had at one moment. */
export async function withWholeQueues(ensemble: Ensemble, walked: readonly StoredZnode[]): Promise<StoredZnode[]> {
  const znodes = byPath(walked);
  const marks = walked.slice(1).filter(({ path }) => split(path)[1] === QUEUE.marks);
  const listings = new Map<string, ReadonlySet<string>>();
  for (const queue of marks.map(({ path }) => parentPath(path)))
    listings.set(queue, await readElements(ensemble, queue, znodes));
  return [...znodes.values()].filter((znode) => {
    const role = znode.stat.numChildren === 0 ? roleOf(znode) : undefined;
    return role?.kind !== 'element' || (listings.get(role.recipe)?.has(znode.path) ?? true);
  });
}

/** Adds the missing elements of a listing to `znodes`, and resolves to that listing. */
async function readElements(ensemble: Ensemble, queue: string, znodes: Znodes): Promise<Set<string>> {
  const parents = parentsOf(queue);
  const directories = [parents.entries, parents.delayed, parents.deadLetters];
  for (let round = 0; round < MAX_LISTINGS; round++) {
    const results = await ensemble.readTogether(directories.map((path) => ({ type: 'getChildren', path })));
    const listed = results.flatMap((result, i) =>
      result?.type === 'getChildren'
        ? result.children.filter(entryOf).map((name) => childPath(directories[i], name))
        : [],
    );
    const missing = listed.filter((path) => !znodes.has(path));
    if ((await inBatches(missing, (path) => readElement(ensemble, parents, path, znodes))).includes(false)) continue;
    // The sequence counters must be past the new elements.
    for (const path of directories) await read(ensemble, path, znodes);
    return new Set(listed);
  }
  const problem = `the jobs of ${queue} move faster than they can be read`;
  throw new ZabError(
    'BAD_VERSION',
    `${problem}: pause its workers, or export from a data directory`,
    'not-done',
    queue,
  );
}

/** Resolves to false if the element is gone. It is read last, because its companions hold for as long as it exists. */
async function readElement(ensemble: Ensemble, parents: QueueParents, path: string, znodes: Znodes): Promise<boolean> {
  const [directory, name] = split(path);
  const { id } = fieldsIn(textOf((await read(ensemble, tagPath(parents, path), znodes))?.data ?? null));
  if (typeof id === 'string') await read(ensemble, indexPath(parents, id), znodes);
  if (directory === parents.deadLetters || isRetry(name))
    await read(ensemble, childPath(failuresOf(parents), name), znodes);
  return (await read(ensemble, path, znodes)) !== undefined;
}

/** Adds a znode to `znodes`, with the parents that were created after the walk. */
async function read(ensemble: Ensemble, path: string, znodes: Znodes): Promise<StoredZnode | undefined> {
  const znode = await ensemble.read(path);
  const parent = parentPath(path);
  if (znode === undefined || !(znodes.has(parent) || (await read(ensemble, parent, znodes)))) return undefined;
  znodes.set(path, znode);
  return znode;
}
