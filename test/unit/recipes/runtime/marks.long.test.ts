import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Clock, type MultiOperation, type Session, ZabError } from 'zab-ensemble';
import { Counter, SharedMap, text } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import { INTERNALS } from '../../../../src/client/session/internals.ts';
import { exactlyOnce } from '../../../../src/recipes/runtime/writer/exactly-once.ts';
import type { Simulator } from '../../../../src/testing/simulator.ts';
import { replaced } from '../support/old-server.ts';

let sim: Simulator;
let clock: Clock;
beforeAll(async () => {
  sim = createSimulation({ seed: 3, servers: 1 });
  await sim.start();
  clock = sim.machine(1).clock;
});
afterAll(() => sim.close());

const marksOf = (session: Session): Promise<string[]> => sim.run(session.getEphemerals());
const times = <T>(length: number, make: (n: number) => T): T[] => Array.from({ length }, (_, n) => make(n));

describe('the marks of a session', () => {
  it.each([
    ['short', 1200, ''],
    ['long', 100, 'x'.repeat(4000)],
  ])(
    'are bounded while it writes many %s paths at once, and all but the latest are deleted when they are idle',
    async (name, count, padding) => {
      const session = await sim.openSession(1);
      const [marks, most] = [new Set<string>(), { count: 0, bytes: 0 }];
      let bytes = 0;
      const stop = session.watch(
        `/${name}`,
        ({ type, path }) => {
          if (!path.includes('/mark-')) return;
          if (type === 'created' && marks.add(path)) bytes += path.length;
          if (type === 'deleted' && marks.delete(path)) bytes -= path.length;
          Object.assign(most, { count: Math.max(most.count, marks.size), bytes: Math.max(most.bytes, bytes) });
        },
        { recursive: true },
      );
      const sums = await sim.run(
        Promise.all(times(count, (n) => new Counter(session, `/${name}/${padding}${n}`, { clock }).add())),
      );
      expect(sums).toEqual(times(count, () => 1));
      expect(most.count).toBeGreaterThan(10);
      expect(most.count).toBeLessThanOrEqual(1024);
      expect(most.bytes).toBeLessThan(135 * 1024);
      await sim.advance(10_000);
      expect(marks.size).toBeLessThanOrEqual(128);
      expect(marks.size).toBeGreaterThan(0);
      await sim.run(session.delete(`/${name}/${padding}0`));
      stop();
    },
  );

  it('cost a hot counter nothing', async () => {
    const counter = new Counter(await sim.openSession(1), '/hot', { clock });
    await sim.run(counter.add());
    const before = sim.node(1).tree.lastZxid;
    for (let i = 0; i < 20; i++) await sim.advance(1000).then(() => sim.run(counter.add()));
    expect(sim.node(1).tree.lastZxid.subtract(before).toNumber()).toBe(20);
  });
});

describe('a kept marker', () => {
  const lastZxid = () => sim.node(1).tree.lastZxid;

  it('lets a write after an hour take one transaction, and costs none meanwhile', async () => {
    const counter = new Counter(await sim.openSession(1), '/quiet', { clock });
    await sim.run(counter.add());
    await sim.advance(20_000);
    const before = lastZxid();
    await sim.advance(3_600_000);
    expect(await sim.run(counter.add())).toBe(2);
    expect(lastZxid().subtract(before).toNumber()).toBe(1);
  });

  it('is one of two that remain of a burst', async () => {
    const session = await sim.openSession(1);
    await sim.run(Promise.all(times(20, () => exactlyOnce(session, { parent: '/burst', data: '', clock }, []))));
    expect((await marksOf(session)).length).toBeGreaterThan(2);
    await sim.advance(6000);
    expect(await marksOf(session)).toHaveLength(2);
  });

  it('does not keep a znode with a TTL from expiring', async () => {
    const session = await sim.openSession(1);
    await sim.run(session.create('/ttl', '0', { mode: 'persistentTtl', ttl: 60_000 }));
    await sim.run(new Counter(session, '/ttl', { clock }).add());
    await sim.until(() => !sim.treeOf(1).has('/ttl'), 200_000);
  });

  it('goes when its map is closed', async () => {
    const session = await sim.openSession(1);
    const map = await sim.run(SharedMap.open(session, '/closed', { codec: text }));
    await sim.run(map.set('key', 'value'));
    await sim.advance(6000);
    expect(await marksOf(session)).toHaveLength(1);
    await sim.run(map.close());
    await sim.advance(6000);
    expect(await marksOf(session)).toEqual([]);
  });

  it.each(['in process', 'over the network'])('is deleted by the next handle of its session, %s', async (how) => {
    const open = (resume?: Pick<Session, 'id' | 'password'>) =>
      how === 'in process' ? sim.openSession(1, { resume }) : sim.run(sim.connect({ resume }));
    let session = await open();
    await sim.run(session.create(`/own ${how}`, null, { mode: 'ephemeral' }));
    for (let handle = 0; handle < 3; handle++) {
      await sim.run(new Counter(session, '/resumed').add());
      await sim.advance(6000);
      expect(await marksOf(session)).toHaveLength(2);
      const { id, password } = session;
      await sim.run(session.detach());
      session = await open({ id, password });
    }
  });

  it('is not used after its recipe was deleted, so that a lost request is still repeated', async () => {
    const session = await sim.openSession(1);
    let losses = 0;
    const multi = (operations: MultiOperation[]) =>
      losses-- > 0
        ? Promise.reject(new ZabError('CONNECTION_LOSS', 'it is lost', 'unknown'))
        : session.multi(operations);
    const counter = new Counter(replaced(session, { multi }), '/deleted', { clock });
    await sim.run(counter.add());
    await sim.advance(6000);
    await sim.run(session.deleteTree('/deleted'));
    losses = 1;
    expect(await sim.run(counter.add())).toBe(1);
  });
});

describe('marks', () => {
  it('are available for other paths while the writes to one are stuck', async () => {
    const session = await sim.openSession(1);
    const multi = (operations: MultiOperation[]) =>
      operations[0].path.startsWith('/stuck') ? new Promise(() => {}) : session.multi(operations);
    const stalling = replaced(session, { multi });
    for (const path of ['/stuck', `/stuck${'x'.repeat(8000)}`])
      times(1100, () => exactlyOnce(stalling, { parent: path, data: '', clock }, []));
    expect(await sim.run(new Counter(stalling, '/beside', { clock }).add(1, { timeout: 1000 }))).toBe(1);
  });

  it('rotate among the paths when busy ones hold them all', async () => {
    const session = await sim.openSession(1);
    let done = 0;
    const write = (path: string) => exactlyOnce(session, { parent: path, data: '', clock }, []).then(() => ++done);
    const busy = times(10, (n) => times(20, () => write(`/busy${'x'.repeat(8000)}${n}`))).flat();
    await sim.until(() => done > 20);
    expect(await sim.run(write('/late'))).toBeLessThan(100);
    await sim.run(Promise.all(busy));
  });

  it('keep the order of the calls', async () => {
    const session = await sim.openSession(1);
    const create = (n: number) =>
      exactlyOnce(session, { parent: '/ordered', data: '', clock }, [
        { type: 'create', path: '/ordered/n', data: `${n}`, mode: 'persistentSequential' },
      ]);
    await sim.run(Promise.all(times(100, create)));
    const { tree } = sim.node(1);
    const names = tree.getChildren('/ordered')!.filter((name) => name.startsWith('n'));
    expect(names.sort().map((name) => tree.getData(`/ordered/${name}`)!.text())).toEqual(times(100, String));
  });

  it('leave the outcome unknown if they are deleted after a lost answer', async () => {
    const session = await sim.openSession(1);
    let isFirst = true;
    const multi = async (operations: MultiOperation[]) => {
      const results = await session.multi(operations);
      if (!isFirst) return results;
      isFirst = false;
      await session.delete(operations[0].path);
      throw new ZabError('CONNECTION_LOSS', 'the answer is lost', 'unknown');
    };
    const counter = new Counter(replaced(session, { multi }), '/lost', { clock });
    await expect(sim.run(counter.add())).rejects.toMatchObject({ code: 'NO_NODE', outcome: 'unknown' });
    expect(await sim.run(counter.get())).toBe(1);
  });

  it('are reused if they may not be deleted', async () => {
    const session = await sim.openSession(1);
    await sim.run(session.create('/no-delete', '0', { acl: [{ perms: 7, scheme: 'world', id: 'anyone' }] }));
    const counter = new Counter(session, '/no-delete', { clock });
    for (let i = 0; i < 3; i++) await sim.run(counter.add()).then(() => sim.advance(6000));
    expect(await marksOf(session)).toHaveLength(1);
  });

  it('leave no timer when the session ends', async () => {
    const session = await sim.openSession(1);
    const timers = new Set<unknown>();
    const setTimer = (ms: number, fn: () => void): unknown => {
      const timer = clock.setTimer(ms, () => timers.delete(timer) && fn());
      timers.add(timer);
      return timer;
    };
    const clearTimer = (timer: unknown) => timers.delete(timer) && clock.clearTimer(timer);
    const counting = replaced(session, { [INTERNALS]: { clock: replaced(clock, { setTimer, clearTimer }) } });
    await sim.run(new Counter(counting, '/timers', { clock }).add());
    expect(timers.size).toBe(1);
    await sim.run(session.close());
    expect(timers.size).toBe(0);
  });
});
