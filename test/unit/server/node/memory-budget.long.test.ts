import { expect, onTestFinished, test } from 'vitest';
import { hostProcess } from '../../../../src/base/util/host-process.ts';
import { createEnsembleNode, memoryStorage, type Procedure } from '../../../../src/index.ts';
import { Lock, Queue, Schedule, Semaphore, SharedMap, text } from '../../../../src/recipes/index.ts';
import { BudgetWatch } from '../../../../src/server/node/memory/budget-watch.ts';
import { capacityOf } from '../../../../src/server/node/memory/capacity.ts';
import { createTestEnsemble } from '../../../../src/testing/index.ts';
import { ZnodeTree } from '../../../../src/tree/tree.ts';
import { eventually } from '../../../support/waiting.ts';
import { FleetRig } from '../../operations/fleet/fleet-rig.ts';

const MIB = 2 ** 20;
const BUDGET = 200_000;
const REFUSED = { code: 'QUOTA_EXCEEDED', outcome: 'not-done' };

/** Repeats a write until it is refused, and returns how often it succeeded. */
async function fill(write: (i: number) => Promise<unknown>): Promise<number> {
  for (let count = 0; count < 5000; count++) {
    const error = await write(count).then(
      () => undefined,
      (error: unknown) => error,
    );
    if (error === undefined) continue;
    expect(error).toMatchObject(REFUSED);
    return count;
  }
  throw new Error('no write was refused');
}

async function single(options: object = {}) {
  const warnings: string[] = [];
  const logger = (level: string, line: string) => void (level === 'warn' && warnings.push(line));
  const node = await createEnsembleNode({ storage: memoryStorage(), memoryBudget: BUDGET, logger, ...options });
  onTestFinished(() => node.stop());
  return { node, session: node.session, warnings };
}

test('warnings come first, and then a refusal that names the largest subtrees', async () => {
  const grow: Procedure = (tx) => void tx.create('/b', 'x'.repeat(5000));
  const { node, session, warnings } = await single({ procedures: { grow } });
  const write = (i: number) => session.set(`/app/uploads/${i}`, 'x'.repeat(2000));
  for (let i = 0; i < 75; i++) await write(i);
  expect(warnings).toEqual([expect.stringMatching(/^7\d% of the memory budget .* \/app\/uploads \(/)]);
  await fill(write);
  expect(warnings).toHaveLength(2);
  const named = { ...REFUSED, message: expect.stringMatching(/the memory budget.* \/app\/uploads \(\d+ KiB in \d+ /) };
  await expect(write(1000)).rejects.toMatchObject(named);
  await expect(session.multi([{ type: 'create', path: '/b', data: 'x'.repeat(5000) }])).rejects.toMatchObject(named);
  await expect(session.call('grow')).rejects.toMatchObject(named);
  expect(node.metrics().memoryBudget).toBe(BUDGET);
  expect(node.metrics().memoryBudgetUsed).toBeGreaterThan(0.98 * BUDGET);
  await session.delete('/app/uploads/0');
  await write(1000);
});

test('a refusal does not name what its caller may not list', async () => {
  const { session } = await single();
  await session.create('/private', '', { acl: [{ scheme: 'world', id: 'anyone', perms: 4 }] });
  await session.create('/private/secret');
  await fill((i) => session.create(`/private/secret/${i}`, 'x'.repeat(2000)));
  const error = await session.create('/more', 'x'.repeat(5000)).catch((error) => error);
  expect(error.message).toContain('the memory budget');
  expect(error.message).not.toContain('secret');
});

test('recipes that start in a full tree can empty it', async () => {
  await using ensemble = await createTestEnsemble({ fleet: true, memoryBudget: BUDGET });
  const [producer, consumer] = ensemble.nodes.map((node) => node.session);
  const map = await SharedMap.open(producer, '/map', { codec: text });
  for (const key of ['kept', 'deleted']) await map.set(key, 'value');
  const count = await fill((i) =>
    new Queue(producer, '/jobs', { codec: text }).put('x'.repeat(1000), i % 2 === 0 ? { id: `job ${i}` } : {}),
  );
  await fill(() => producer.create('/padding-', '', { mode: 'persistentSequential' }));

  await new Lock(consumer, '/locks/of/cleanup').run(() => {});
  await new Semaphore(consumer, '/semaphore', 2).run(() => {});
  const schedule = new Schedule(consumer, '/schedule', { every: 50 });
  const twice = new AbortController();
  let runs = 0;
  await schedule.run(() => void (++runs === 2 && twice.abort()), { signal: twice.signal });
  expect((await schedule.history()).length).toBeGreaterThan(0);
  await map.set('kept', 'other');
  await expect(map.set('new', 'value')).rejects.toMatchObject(REFUSED);
  await map.delete('deleted');

  const queue = new Queue(consumer, '/jobs', { codec: text });
  const allFailed = new AbortController();
  let dead = 0;
  queue.on('failed', () => {}).on('deadLetter', () => ++dead === count && allFailed.abort());
  // Their records need more than their part of the reserve.
  const fail = () => Promise.reject(new Error('€'.repeat(1000)));
  await queue.work(fail, { attempts: 2, backoff: () => 0, concurrency: 8, signal: allFailed.signal });
  const errors = new Set<string>();
  for await (const { id, error } of queue.deadLetters()) {
    errors.add(typeof error);
    if (errors.size === 1) await queue.discard(id);
  }
  expect(errors).toEqual(new Set(['string', 'undefined']));
  const left = await queue.restore();
  for (let i = 0; i < left; i++) await queue.run(() => {});
  await map.set('new', 'x'.repeat(BUDGET / 2));
});

test.each([false, true])('a simulated fleet keeps its budget when its leader crashes (thread: %s)', async (thread) => {
  using rig = new FleetRig({ seed: 1, voters: 3, thread, writes: true, memoryBudget: 5000 });
  for (let i = 0; i < 3; i++) rig.boot(rig.add());
  for (let round = 0; round < 3; round++) {
    await rig.settle();
    await rig.kernel.sleep(4000);
    const leader = rig.instances.find(({ node }) => node?.role === 'leading')!;
    rig.crash(leader, 'power');
    rig.boot(leader);
  }
  await rig.settle();
  for (const { node } of rig.instances) {
    expect(node!.metrics().memoryBudgetUsed).toBeGreaterThan(4800);
    expect(node!.metrics().memoryBudgetUsed).toBeLessThanOrEqual(5000);
  }
});

test('entries expire in a full tree', async () => {
  const { session } = await single();
  const map = await SharedMap.open(session, '/cache', { codec: text });
  await map.set('short', 'value', { ttl: 500 });
  await fill(() => session.create('/padding-', '', { mode: 'persistentSequential' }));
  await eventually('the expiry', async () => (await session.exists('/cache/short')) === null);
});

test('a stored tree that is over budget opens, warns, and can be emptied under a lock', async () => {
  const storage = memoryStorage();
  const before = await single({ storage, memoryBudget: Number.POSITIVE_INFINITY });
  for (let i = 0; i < 4; i++) await before.session.set(`/big/${i}`, 'x'.repeat(1_000_000));
  expect(before.node.metrics().memoryBudget).toBeUndefined();
  await before.node.stop();
  const { session, warnings } = await single({ storage });
  expect(warnings).toEqual([expect.stringContaining('/big (')]);
  await expect(session.create('/more', 'x')).rejects.toMatchObject(REFUSED);
  await new Lock(session, '/lock').run(() => session.deleteTree('/big'));
  await session.create('/more', 'x');
});

test('a single server has a budget by default, and a static member has none', async () => {
  const { node } = await single({ memoryBudget: undefined });
  expect(node.metrics().memoryBudget).toBeGreaterThan(MIB);
  const servers = [{ id: 1, host: '127.0.0.1', quorumPort: 1, electionPort: 2 }];
  await using member = createEnsembleNode({ id: 1, servers, standalone: true, storage: memoryStorage() });
  await member.start();
  expect(member.metrics().memoryBudget).toBeUndefined();
});

test.each([0, -1, 1.5, Number.NaN, '64M', false])('%s is no budget', async (memoryBudget) => {
  await expect(single({ memoryBudget })).rejects.toThrow('option memoryBudget: must be a positive integer');
});

/** The size in MiB at which a tree stops growing if each of its bytes takes this much heap and this many buffers. */
function settled(heap: number, buffers: number, limits: { heap: number; process: number; trees?: number }): number {
  const empty = { heap: 10 * MIB, buffers: 0 };
  const given = {
    heap: limits.heap * MIB,
    process: limits.process * MIB,
    overhead: 60 * MIB,
    trees: limits.trees ?? 1,
  };
  let size = 0;
  while (capacityOf(size, { heap: empty.heap + heap * size, buffers: buffers * size }, empty, given) > size)
    size += MIB;
  return size / MIB;
}

test('the default follows what a byte costs, the heap and the container', () => {
  const large = { heap: 1000, process: 100_000 };
  expect(settled(1, 0, large)).toBe(345);
  expect(settled(6, 0, large)).toBe(99);
  expect(settled(0, 1, large)).toBeGreaterThan(30_000);
  expect(settled(1, 0, { heap: 4000, process: 500 })).toBe(153);
  expect(settled(1, 0, { heap: 4000, process: 500, trees: 2 })).toBe(77);
  // A container that is nearly full without any tree.
  expect(settled(1, 0, { heap: 4000, process: 64 })).toBe(2);
});

test.each([1, 6, 20])('a tree that has used its reserve stays below the level at which V8 aborts (cost %d)', (cost) => {
  const withReserve = (9 / 8) * settled(cost, 0, { heap: 1000, process: 100_000 });
  expect(10 + cost * withReserve).toBeLessThan(800);
});

test("a store's room lowers the default, and the warnings and the refusal name the host", async () => {
  const small = () => Object.assign(memoryStorage(), { maxTreeBytes: MIB });
  const { node, session, warnings } = await single({ memoryBudget: undefined, storage: small() });
  expect(node.metrics().memoryBudget).toBe(MIB / 4);
  await fill((i) => session.set(`/${i}`, 'x'.repeat(5000)));
  const cause = `the disk of ${hostProcess()?.split(':')[0]} (server ${node.id}). Delete data, or enlarge its volume`;
  expect(warnings).toEqual([expect.stringContaining(cause), expect.stringContaining(cause)]);
  await expect(session.set('/more', 'x'.repeat(5000))).rejects.toThrow(cause);

  const servers = [{ id: 1, host: '127.0.0.1', quorumPort: 1, electionPort: 2 }];
  await using member = createEnsembleNode({ id: 1, servers, standalone: true, storage: small() });
  await member.start();
  expect(member.metrics().memoryBudget).toBeUndefined();
});

test.each([
  [{ id: 7, host: 'app-2', by: 'memory' }, 'the memory of app-2 (server 7). Delete data, or give it more memory'],
  [{ id: 7, host: 'app-2', by: 'option' }, 'app-2 (server 7). Delete data, or raise the option memoryBudget'],
  [{ id: 7 }, 'set by 10.0.0.7 (server 7). Delete data, or give it more memory, or raise'],
])('a refusal explains the limiter %j', (limiter, text) => {
  const control = { tree: new ZnodeTree(), servers: [{ id: 7, host: '10.0.0.7' }], budget: { bytes: 1, limiter } };
  const watch = new BudgetWatch(
    { clock: { now: () => 0 } } as never,
    { control, access: { permits: () => true } } as never,
  );
  expect(watch.explain('/a', [])).toContain(text);
});
