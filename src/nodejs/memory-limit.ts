import { readFileSync } from 'node:fs';
import { totalmem } from 'node:os';
import { orUndefined } from '../base/util/exceptions.ts';

const UNLIMITED = Number.POSITIVE_INFINITY;

/** What the limit is derived from. Each call can throw, because a runtime's permissions can forbid it. */
export interface LimitSources {
  machine(): number;
  /** What the runtime takes for the limit. Without one this is 0, undefined or 2^64, depending on the version. */
  constrained(): number | undefined;
  read(path: string): string;
}

const HOST: LimitSources = {
  machine: () => totalmem(),
  constrained: () => process.constrainedMemory?.(),
  read: (path) => (process.platform === 'linux' ? readFileSync(path, 'utf8') : ''),
};

/**
 * The memory that this process can use, in bytes: the least of the machine's and of the limits of its cgroup and that
 * group's ancestors. Infinity if the process may learn none of them. In cgroups v2, the kernel does not reveal a limit
 * above the mounted part of the hierarchy.
 */
export function memoryLimit(sources: LimitSources = HOST): number {
  const read = (path: string): string => orUndefined(() => sources.read(path)) ?? '';
  const valuesOf = (groups: string[], file: string) => groups.map((group) => bytesOf(read(`${group}/${file}`)));
  const { v1, v2 } = visibleGroups(read('/proc/self/cgroup'), read('/proc/self/mountinfo'));

  // Before Linux 5.11, a group could choose not to be charged for its descendants.
  const charged = [...v1.own, ...v1.above.filter((group) => read(`${group}/memory.use_hierarchy`).trim() !== '0')];
  // This figure includes the ancestors that a container cannot see.
  const inherited = charged.map((group) => /^hierarchical_memory_limit (\d+)$/m.exec(read(`${group}/memory.stat`)));
  // libuv reports the soft limit of v1 too. That is a reservation, which a process can exceed for as long as it likes.
  const constrained = bytesOf(orUndefined(() => sources.constrained()));
  const isReservation = valuesOf([...v1.own, ...v1.above], 'memory.soft_limit_in_bytes').includes(constrained);

  return Math.min(
    bytesOf(orUndefined(() => sources.machine())),
    isReservation ? UNLIMITED : constrained,
    ...valuesOf(charged, 'memory.limit_in_bytes'),
    ...inherited.map((match) => bytesOf(match?.[1])),
    // Above `memory.high` nothing is killed, but a process whose memory cannot be reclaimed almost stands still.
    ...['memory.max', 'memory.high'].flatMap((file) => valuesOf([...v2.own, ...v2.above], file)),
  );
}

/** The memory from which Node.js derives the size of the heap, in bytes. It knows no limit of a parent cgroup. */
export const runtimeMemory = (): number =>
  Math.min(bytesOf(orUndefined(HOST.machine)), bytesOf(orUndefined(HOST.constrained)));

/** The directories of the process's group and of its ancestors. A hierarchy can be mounted more than once. */
interface Groups {
  readonly own: string[];
  readonly above: string[];
}

function visibleGroups(memberships: string, mounts: string): Record<'v1' | 'v2', Groups> {
  const paths = {
    v1: /^\d+:(?:[^:\n]*,)?memory(?:,[^:\n]*)?:(.+)$/m.exec(memberships)?.[1],
    v2: /^0::(.+)$/m.exec(memberships)?.[1],
  };
  const groups: Record<'v1' | 'v2', Groups> = { v1: { own: [], above: [] }, v2: { own: [], above: [] } };
  for (const [point, { version, root }] of memoryMounts(mounts)) {
    const path = paths[version];
    if (path === undefined) continue;
    const [names, rootNames] = [namesOf(path), namesOf(root)];
    const below = names.slice(rootNames.length);
    if (below.includes('..')) continue;
    const { own, above } = groups[version];
    if (rootNames.every((name, depth) => name === names[depth])) {
      own.push([point, ...below].join('/'));
      above.push(...below.map((_, depth) => [point, ...below.slice(0, depth)].join('/')));
    } else if (rootNames.every((name) => name === '..')) {
      // The mount starts above the process's cgroup namespace, which hides the names of the groups in between.
      above.push(point);
    }
  }
  return groups;
}

/** The mounts that can have the memory controller, by mount point. `root` is the group that appears there. */
function memoryMounts(mountinfo: string): Map<string, { version: 'v1' | 'v2'; root: string }> {
  const mounts: ReturnType<typeof memoryMounts> = new Map();
  for (const line of mountinfo.split('\n')) {
    const match = /^\S+ \S+ \S+ (\S+) (\S+) .* - (cgroup2?) \S* (\S+)/.exec(line);
    if (match === null) continue;
    const [, root, point, type, options] = match;
    if (type === 'cgroup' && !options.split(',').includes('memory')) continue;
    // A later mount covers an earlier one at the same point.
    mounts.set(unescaped(point), { version: type === 'cgroup' ? 'v1' : 'v2', root: unescaped(root) });
  }
  return mounts;
}

const namesOf = (path: string): string[] => path.split('/').filter((name) => name !== '');

const unescaped = (field: string): string =>
  field.replace(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(Number.parseInt(octal, 8)));

/** No limit is spelled as `max`, as 0, or as a number near 2^63 or 2^64. */
function bytesOf(value: string | number | undefined): number {
  const bytes = Number(value);
  return Number.isSafeInteger(bytes) && bytes > 0 ? bytes : UNLIMITED;
}
