import type { KeptSession } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import type { ZabError } from '../../base/model/errors.ts';
import { MAP_INTERNALS } from '../../base/model/recipe-names.ts';
import { internalsOf, nodeOf } from '../../client/session/internals.ts';
import { depthProblem, outer, parentsOf } from '../../tree/paths.ts';
import { OpenMaps } from '../map/open-maps.ts';
import { errorAt } from '../runtime/errors.ts';
import { hasCode } from '../runtime/retry.ts';
import { runtimeOf } from '../runtime/runtime.ts';
import { RecentPaths } from '../runtime/znodes/parents.ts';
import { statAt } from '../runtime/znodes/reads.ts';

/*
 * Every child of a map's znode is an entry, and an entry with children cannot be deleted or expire. So a wait queue or a
 * topic is refused at the path of a map and below it. A map is recognised by its `.map` znode, which its first write creates, or
 * by being open on the same node or session.
 */

/** How an error names a kind of recipe, and the parent that it suggests. */
interface Kind {
  readonly name: string;
  readonly home: string;
}

const LOCKS: Kind = { name: 'a lock, a semaphore or an election', home: '/locks' };

/** The paths that a network session has found to be no maps. */
class NoMaps extends RecentPaths {}

/**
 * Throws BAD_ARGUMENTS if a recipe at `path` would be part of a map. At its first use of a path, a network session
 * returns a promise instead, whose reads the caller can send together with its own.
 */
export function checkOutsideMaps(
  source: Session | KeptSession,
  session: Session,
  path: string,
  signal: AbortSignal,
  kind: Kind = LOCKS,
): Promise<void> | undefined {
  const places = placesAround(path);
  const open = runtimeOf(nodeOf(source) ?? source).one(OpenMaps);
  const { hasZnode } = internalsOf(session);
  for (const place of places)
    if (open.has(outer(place)) || hasZnode?.(`${place}/${MAP_INTERNALS}`)) throw insideMap(path, place, kind);
  if (hasZnode !== undefined) return undefined;
  const known = runtimeOf(session).one(NoMaps);
  const unknown = places.findIndex((place) => !known.has(place));
  if (unknown === -1) return void known.use(places);
  // The last known place gets a new child, and might have become a map since it was read.
  const read = places.slice(Math.max(0, unknown - 1));
  return Promise.allSettled(read.map((place) => statAt(session, `${place}/${MAP_INTERNALS}`, signal))).then(
    (results) => {
      const at = results.findIndex((one) =>
        one.status === 'fulfilled' ? one.value !== null : isProtected(one.reason),
      );
      if (at !== -1) throw insideMap(path, read[at], kind);
      if (results.every(({ status }) => status === 'fulfilled')) known.use(places);
    },
  );
}

/** The paths at which a map would contain `path`, with '' for the root. A name that starts with a dot is no entry. */
function placesAround(path: string): string[] {
  if (depthProblem(path) !== null) return [];
  return (path === '/' ? [''] : ['', ...parentsOf(path), path]).filter((place) => path[place.length + 1] !== '.');
}

/** Only a znode that exists can refuse `exists`. */
const isProtected = (error: unknown): boolean => hasCode(error, 'NO_AUTH');

function insideMap(path: string, map: string, { name, home }: Kind): ZabError {
  const why = `${name} cannot be inside the map ${outer(map)}, which would take its znodes for entries`;
  return errorAt('BAD_ARGUMENTS', path, `${why}. Give it a path outside the map, such as ${home}${path}`);
}
