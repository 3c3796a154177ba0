import { totalmem } from 'node:os';
import { describe, expect, onTestFinished, test } from 'vitest';
import { memoryLimit } from '../../../src/nodejs/memory-limit.ts';

const MACHINE = 8000;
const V1_UNLIMITED = '9223372036854771712';

const v1 = (root = '/', point = '/m') => `40 36 0:36 ${root} ${point} rw shared:9 master:2 - cgroup cgroup rw,memory`;
const v2 = (root = '/', point = '/u') => `46 36 0:42 ${root} ${point} rw,relatime - cgroup2 none rw,nsdelegate`;

function refuse(): never {
  throw new Error('not available');
}

function limitOf(groups: string, mounts: string[], files: Record<string, string | number>, constrained?: number) {
  const all: typeof files = { '/proc/self/cgroup': groups, '/proc/self/mountinfo': mounts.join('\n'), ...files };
  return memoryLimit({
    machine: () => MACHINE,
    constrained: () => constrained,
    read: (path) => `${all[path] ?? refuse()}\n`,
  });
}

describe('the memory limit in cgroups v2', () => {
  const files = ['/u', '/u/a', '/u/a/b'].flatMap((group) => [`${group}/memory.max`, `${group}/memory.high`]);

  test.each(files)('follows %s', (file) => {
    const others = Object.fromEntries(files.map((other, i) => [other, i % 3 === 0 ? 512 : 'max']));
    expect(limitOf('0::/a/b', [v2()], { ...others, '/u/a/c/memory.max': 1, [file]: 256 })).toBe(256);
  });

  test.each([
    ['a namespace', '/', '/', 256],
    ['a mount of the own group', '/a', '/a', 256],
    ['a group below the mounted one', '/pod/a', '/pod', 128],
    ['a mount from above the namespace', '/a', '/../..', 256],
    ['a process that has left its namespace', '/../a', '/', MACHINE],
    ['a process and a mount outside the namespace', '/../a', '/..', 128],
    ['a mount of another group', '/pod2/a', '/pod', MACHINE],
  ])('handles %s', (_, group, root, limit) => {
    expect(limitOf(`0::${group}`, [v2(root)], { '/u/memory.max': 256, '/u/a/memory.max': 128 })).toBe(limit);
  });

  test('reads names with spaces, backslashes and colons', () => {
    const mount = v2('/a\\134x2db.slice', '/my\\040groups');
    expect(limitOf('0::/a\\x2db.slice/cri:1', [mount], { '/my groups/cri:1/memory.max': 256 })).toBe(256);
  });

  test('uses every mount that is not covered', () => {
    const mounts = [v2(), v2('/a/b'), v2('/', '/host')];
    expect(limitOf('0::/a/b', mounts, { '/u/a/memory.max': 1, '/host/a/memory.max': 256 })).toBe(256);
  });
});

describe('the memory limit in cgroups v1', () => {
  test('includes the ancestors that a container cannot see', () => {
    const files = {
      '/m/memory.limit_in_bytes': V1_UNLIMITED,
      '/m/memory.stat': 'rss 1\nhierarchical_memory_limit 256\nhierarchical_memsw_limit 512',
    };
    expect(limitOf('4:memory:/ecs/task/app', [v1('/ecs/task/app')], files)).toBe(256);
  });

  test.each([
    [1, 256],
    [0, 512],
  ])('respects a use_hierarchy of %i', (flag, limit) => {
    const files = {
      '/m/a/memory.use_hierarchy': flag,
      '/m/a/memory.limit_in_bytes': 256,
      '/m/a/b/memory.use_hierarchy': flag,
      '/m/a/b/memory.limit_in_bytes': 512,
    };
    expect(limitOf('4:memory:/a/b', [v1()], files)).toBe(limit);
  });

  test('finds the controller in a hybrid layout', () => {
    const mounts = [v2(), '37 36 0:33 / /c rw - cgroup cgroup rw,cpu', `${v1()},pids`];
    const files = {
      '/m/a/memory.limit_in_bytes': 256,
      '/m/b/memory.limit_in_bytes': 1,
      '/c/a/memory.limit_in_bytes': 1,
    };
    expect(limitOf('9:name=memory:/b\n5:cpu:/b\n4:memory,pids:/a\n0::/b', mounts, files)).toBe(256);
  });

  test.each([512, 64])('is the hard limit of %i when the runtime reports the soft one', (hard) => {
    const files = { '/m/memory.limit_in_bytes': hard, '/m/memory.soft_limit_in_bytes': 64 };
    expect(limitOf('4:memory:/', [v1()], files, 64)).toBe(hard);
  });
});

describe('the memory limit without cgroups', () => {
  test.each([0, undefined, 2 ** 64, 2 * MACHINE])("is the machine's if the runtime reports %s", (constrained) => {
    expect(limitOf('garbage', ['garbage'], {}, constrained)).toBe(MACHINE);
  });

  test('uses whatever the process may read', () => {
    expect(memoryLimit({ machine: refuse, constrained: () => 256, read: refuse })).toBe(256);
    expect(memoryLimit({ machine: refuse, constrained: refuse, read: refuse })).toBe(Number.POSITIVE_INFINITY);
  });

  test('asks the runtime at each call', () => {
    const { constrainedMemory } = process;
    onTestFinished(() => void Object.assign(process, { constrainedMemory }));
    expect(memoryLimit()).toBeLessThanOrEqual(totalmem());
    process.constrainedMemory = () => 12_345;
    expect(memoryLimit()).toBe(12_345);
  });
});
