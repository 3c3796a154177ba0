import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { type Session, ZabError } from 'zab-ensemble';
import {
  type Acquirable,
  Barrier,
  CountdownLatch,
  DoubleBarrier,
  Election,
  type Held,
  Lock,
  type LockOptions,
  Membership,
  MultiLock,
  ReadWriteLock,
  Semaphore,
} from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import { createOnce } from '../../../../src/recipes/runtime/znodes/own-znode.ts';
import type { Simulator } from '../../../../src/testing/simulator.ts';

/* Locks and barriers when znodes are deleted, directories are nested or removed, and the quorum is lost. */

let sim: Simulator;
let options: LockOptions;
let a: Session;
let b: Session;
let c: Session;
beforeEach(async () => {
  sim = createSimulation({ seed: 30, ensemble: { containerCheckInterval: 1000 }, maxEvents: 200_000 });
  await sim.start();
  options = { clock: sim.machine(1).clock };
  [a, b, c] = [await sim.openSession(1), await sim.openSession(1), await sim.openSession(1)];
});
afterEach(() => sim.close());

const tree = () => sim.node(1).tree;
const labelled = (label: string): LockOptions => ({ ...options, label });
const pathOf = (label: string): string | undefined =>
  [...tree().walk('/')].find(([, znode]) => znode.text() === label)?.[0];

/** Whether a promise is still pending when everything has had time to happen. */
async function waits(promise: Promise<unknown>): Promise<boolean> {
  let isPending = true;
  promise.finally(() => (isPending = false)).catch(() => {});
  await sim.advance(500);
  return isPending;
}

const EXCLUSIVE: Readonly<Record<string, (session: Session, path: string, options: LockOptions) => Acquirable<Held>>> =
  {
    Lock: (session, path, options) => new Lock(session, path, options),
    ReadWriteLock: (session, path, options) => new ReadWriteLock(session, path, options).write,
    MultiLock: (session, path, options) => new MultiLock(session, [path], options),
    Semaphore: (session, path, options) => new Semaphore(session, path, 1, options),
  };

describe.each(Object.entries(EXCLUSIVE))('%s', (_name, make) => {
  const of = (session: Session, label: string) => make(session, '/app/x', labelled(label));

  it('puts a waiter whose znode was deleted at the end of the queue', async () => {
    const first = await sim.run(of(a, 'a').acquire());
    const second = of(b, 'b').acquire();
    expect(await waits(second)).toBe(true);
    const third = of(c, 'c').acquire();
    expect(await waits(third)).toBe(true);
    await sim.run(a.delete(pathOf('b')!));
    expect([await waits(second), await waits(third)]).toEqual([true, true]);
    expect((await sim.run(of(a, '').contenders())).map(({ label }) => label)).toEqual(['a', 'c', 'b']);
    await sim.run(first.release());
    expect([await waits(second), await waits(third)]).toEqual([true, false]);
    await sim.run((await third).release());
    expect((await sim.run(second)).signal.aborted).toBe(false);
  });

  it('has one holder after the whole directory was deleted', async () => {
    const first = await sim.run(of(a, 'a').acquire());
    const remote = await sim.connect();
    const waiting = [remote, b, b].map((session) => of(session, 'waiter').acquire());
    await sim.advance(500);
    await sim.run(c.deleteTree('/app'));
    await sim.advance(500);
    expect(first.lost.aborted).toBe(true);
    const holds: Held[] = [];
    for (const one of waiting) one.then((hold) => holds.push(hold));
    for (let i = 0; i < 3; i++) {
      await sim.advance(500);
      expect(holds.map(({ signal }) => signal.aborted)).toEqual([...Array(i).fill(true), false]);
      await sim.run(holds[i].release());
    }
  });

  it('grants no lock to a waiter that was deleted together with the holder', async () => {
    await sim.run(of(a, 'a').acquire());
    const second = of(await sim.connect(), 'b').acquire();
    expect(await waits(second)).toBe(true);
    const paths = [pathOf('a')!, pathOf('b')!];
    // The event of the holder's znode arrives before that of the waiter's.
    sim.network.segment = 16;
    await sim.run(c.multi(paths.map((path) => ({ type: 'delete', path }))));
    const hold = await sim.run(second);
    await sim.advance(500);
    expect(hold.signal.aborted).toBe(false);
    expect(pathOf('b')).toBeDefined();
  });
});

describe.each(Object.entries(EXCLUSIVE))('%s: cleanup', (_name, make) => {
  it('leaves no directory behind, but keeps one that it has not created', async () => {
    await sim.run(a.create('/kept', 'data'));
    for (const path of ['/gone/1/x', '/gone/2/x', '/kept']) await sim.run(make(a, path, options).run(() => {}));
    await sim.until(() => tree().exists('/gone') === undefined && tree().getChildren('/kept')?.length === 0);
    await sim.advance(3000);
    expect(tree().getData('/kept')?.text()).toBe('data');
  });

  it('leaves no directory behind when the wait is aborted at any point', async () => {
    for (let timeout = 0; timeout < 20; timeout++) {
      await sim.run(make(a, `/gone/${timeout}/x`, options).run(() => {}, { timeout })).catch(() => {});
    }
    await sim.until(() => tree().exists('/gone') === undefined);
  });

  it.each(['curator', 'kazoo'] as const)(
    'ignores the directories of other locks in the layout of %s',
    async (layout) => {
      const hex = '0'.repeat(32);
      const names = [
        '1766650000000',
        'lock-0000000000',
        '_c_1-lock-0000000000',
        `${hex}__lock__0000000000`,
        'x__WRIT__0000000000',
        hex,
      ];
      for (const name of names) await sim.run(new Lock(c, `/orders/${name}`, options).acquire());
      const [one, other] = [a, b].map((session) => make(session, '/orders', { ...options, layout }));
      const hold = (await sim.run(one.tryAcquire()))!;
      expect(await sim.run(other.tryAcquire())).toBeUndefined();
      const next = other.acquire();
      expect(await waits(next)).toBe(true);
      expect((await sim.run(one.contenders())).map(({ holds }) => holds)).toEqual([true, false]);
      await sim.run(hold.release());
      await sim.run((await sim.run(next)).release());
      await sim.run(one.run(() => {}, { timeout: 1000 }));
    },
  );
});

describe.each(Object.entries(EXCLUSIVE))('the waits of %s', (_name, make) => {
  const of = (session: Session, label: string) => make(session, '/app/x', labelled(label));

  it('name the path and the obstacle in a timeout', async () => {
    await sim.run(of(a, 'host-7').acquire());
    const message = expect.stringMatching(
      /\/app\/x: timed out after 500 ms: (queued behind "host-7"|all 1 permits are taken)/,
    );
    await expect(sim.run(of(b, 'b').acquire({ timeout: 500 }))).rejects.toMatchObject({ path: '/app/x', message });
  });

  it('end `run` soon after its signal without a quorum', async () => {
    const leaving = new AbortController();
    const work = () => new Promise((resolve) => leaving.signal.addEventListener('abort', () => resolve('stopped')));
    const running = of(a, 'a').run(work, { signal: leaving.signal });
    expect(await waits(running)).toBe(true);
    for (const id of [2, 3]) sim.crash(id);
    await sim.until(() => a.state === 'suspended');
    leaving.abort();
    await sim.advance(1000);
    expect([await waits(running), await running]).toEqual([false, 'stopped']);
  });

  it('end `tryAcquire` within its timeout when the queue cannot be left', async () => {
    await sim.run(of(a, 'a').acquire());
    vi.spyOn(b, 'delete').mockReturnValue(new Promise(() => {}));
    expect(await waits(of(b, 'b').tryAcquire({ timeout: 100 }))).toBe(false);
  });

  it('refuse options that are not an object', async () => {
    for (const wrong of [500, AbortSignal.abort()] as never[]) {
      expect(() => make(a, '/x', wrong)).toThrow('the options must be an object');
      const lock = of(a, 'a');
      for (const call of [
        lock.acquire(wrong),
        lock.tryAcquire(wrong),
        lock.run(() => {}, wrong),
        lock.contenders(wrong),
      ]) {
        await expect(call).rejects.toMatchObject({ code: 'BAD_ARGUMENTS' });
      }
    }
  });
});

describe('a lock', () => {
  it('never starts work with an aborted signal, whenever the session is closed', async () => {
    const begun = new Set<boolean>();
    for (let steps = 0; steps < 60; steps++) {
      const session = await sim.openSession(1);
      const lock = new Lock(session, '/closed', options);
      const first = await sim.run(lock.acquire());
      const second = lock.run(({ signal }) => void begun.add(signal.aborted));
      await sim.advance(50);
      const released = first.release();
      for (let i = 0; i < steps; i++) await null;
      await sim.run(Promise.allSettled([session.close(), released, second]));
    }
    expect(begun).toEqual(new Set([false]));
  });

  it('waits for a persistent entry of kazoo', async () => {
    const { path } = await sim.run(a.createPath(`/py/${'a'.repeat(32)}__lock__`, '', { mode: 'persistentSequential' }));
    const waiting = new Lock(b, '/py', { ...options, layout: 'kazoo' }).acquire();
    expect(await waits(waiting)).toBe(true);
    await sim.run(a.delete(path));
    await sim.run(waiting);
  });

  it('is refused by an entry of another layout behind a directory', async () => {
    await sim.run(a.createPath('/mixed/lock-0000000000'));
    await sim.run(new Lock(a, '/mixed', { ...options, layout: 'kazoo' }).acquire());
    await expect(sim.run(new Lock(b, '/mixed', options).acquire())).rejects.toMatchObject({ code: 'BAD_ARGUMENTS' });
  });

  it('makes persistent directories for kazoo, and at a server without containers', async () => {
    const multi = a.multi.bind(a);
    vi.spyOn(a, 'multi').mockImplementation((operations, limits) =>
      JSON.stringify(operations).includes('container')
        ? Promise.reject(new ZabError('UNIMPLEMENTED', 'no containers'))
        : multi(operations, limits),
    );
    const hold = await sim.run(new Lock(a, '/old/x', labelled('old')).acquire());
    expect(hold.token.equals(tree().exists(pathOf('old')!)!.czxid)).toBe(true);
    await sim.run(hold.release());
    await sim.run(new Lock(b, '/py/x', { ...options, layout: 'kazoo' }).run(() => {}));
    await sim.advance(3000);
    expect([tree().getChildren('/old'), tree().getChildren('/py')]).toEqual([['x'], ['x']]);
  });

  it('shows tokens that compare by value', async () => {
    await sim.run(new Lock(a, '/token', options).acquire());
    const [{ token }] = await sim.run(new Lock(a, '/token', options).contenders());
    expect(Reflect.get(token, Symbol.toPrimitive).call(token, 'number')).toBe(token.toNumber());
  });
});

describe('several locks', () => {
  it('are all taken again when an earlier one is deleted during the wait', async () => {
    const last = await sim.run(new Lock(a, '/m/2', options).acquire());
    const both = new MultiLock(b, ['/m/1', '/m/2'], options).acquire();
    expect(await waits(both)).toBe(true);
    const rival = new Lock(c, '/m/1', labelled('rival')).acquire();
    expect(await waits(rival)).toBe(true);
    await sim.run(
      a.delete(
        `/m/1/${tree()
          .getChildren('/m/1')!
          .find((name) => name.endsWith('0000'))}`,
      ),
    );
    await sim.run(rival);
    await sim.run(last.release());
    expect(await waits(both)).toBe(true);
    await sim.run((await rival).release());
    expect((await sim.run(both)).signal.aborted).toBe(false);
  });

  it('keep their queue positions across a lost connection, and have a signal that is not aborted', async () => {
    const last = await sim.run(new Lock(a, '/m/2', options).acquire());
    const remote = await sim.connect({ servers: [2] });
    const both = new MultiLock(remote, ['/m/1', '/m/2'], options).acquire();
    expect(await waits(both)).toBe(true);
    const names = tree().getChildren('/m/1');
    sim.crash(2);
    await sim.until(() => remote.state === 'suspended');
    sim.restart(2);
    await sim.settled();
    await sim.run(last.release());
    expect((await sim.run(both)).signal.aborted).toBe(false);
    expect(tree().getChildren('/m/1')).toEqual(names);
  });
});

it('ends `lead` soon after its signal without a quorum', async () => {
  const leaving = new AbortController();
  const leading = new Election(a, '/lead', options).lead(
    ({ signal }) => new Promise((resolve) => signal.addEventListener('abort', resolve)),
    { signal: leaving.signal },
  );
  expect(await waits(leading)).toBe(true);
  for (const id of [2, 3]) sim.crash(id);
  await sim.until(() => a.state === 'suspended');
  leaving.abort();
  await sim.advance(1000);
  expect(await waits(leading)).toBe(false);
});

describe('a double barrier', () => {
  const of = (session: Session, label = '') => new DoubleBarrier(session, '/app/step', 2, labelled(label));

  it.each(['member', 'directory'])('is entered after the %s was deleted during the wait', async (what) => {
    const first = of(a, 'first').enter();
    expect(await waits(first)).toBe(true);
    await sim.run(c.deleteTree(what === 'member' ? pathOf('first')! : '/app'));
    expect(await waits(first)).toBe(true);
    const both = await sim.run(Promise.all([first, of(b).enter()]));
    await sim.advance(500);
    expect(both.map(({ signal }) => signal.aborted)).toEqual([false, false]);
  });

  it('neither counts nor refuses the directories of locks', async () => {
    for (const name of ['x', 'lock-0000000000', '0'.repeat(32)])
      await sim.run(new Lock(c, `/app/step/${name}`, options).acquire());
    const first = of(a).run(() => {});
    expect(await waits(first)).toBe(true);
    await sim.run(Promise.all([first, of(b).run(() => {})]));
  });

  it('leaves no directory behind, even when the work of all has failed', async () => {
    await sim.run(
      Promise.allSettled([a, b].map((session) => of(session).run(() => Promise.reject(new Error('failed'))))),
    );
    await sim.until(() => tree().exists('/app') === undefined);
  });
});

describe('a latch', () => {
  it('stays open when `open` is deleted', async () => {
    const latch = new CountdownLatch(a, '/latch', 1, options);
    await sim.run(latch.countDown());
    await sim.run(b.delete('/latch/open'));
    await sim.run(latch.wait({ timeout: 1000 }));
  });

  it('takes one transaction for each count of a session', async () => {
    const latch = new CountdownLatch(a, '/latch', 50, options);
    const multi = vi.spyOn(a, 'multi');
    await sim.run(Promise.all(Array.from({ length: 50 }, () => latch.countDown())));
    expect(multi).toHaveBeenCalledTimes(50);
  });
});

it('checks the options of elections and barriers, and explains their timeouts', async () => {
  const [barrier, double] = [new Barrier(a, '/gate', options), new DoubleBarrier(a, '/step', 2, options)];
  const [latch, election] = [new CountdownLatch(a, '/latch', 2, options), new Election(a, '/lead', options)];
  const wrong = 500 as never;
  for (const call of [
    () => barrier.set(wrong),
    () => latch.countDown(wrong),
    () => double.enter(wrong),
    () => election.lead(() => {}, wrong),
  ]) {
    await expect(call()).rejects.toMatchObject({ code: 'BAD_ARGUMENTS' });
  }
  expect(() => election.observe(wrong)).toThrow('BAD_ARGUMENTS');
  await sim.run(barrier.set());
  await expect(sim.run(barrier.wait({ timeout: 100 }))).rejects.toThrow(
    '/gate: timed out after 100 ms: the barrier is set',
  );
  await expect(sim.run(double.enter({ timeout: 100 }))).rejects.toThrow(
    '/step: timed out after 100 ms: waiting for 2 members',
  );
  await expect(sim.run(latch.wait({ timeout: 100 }))).rejects.toThrow(
    '/latch: timed out after 100 ms: fewer than 2 counts',
  );
});

it('does not mistake a znode with a longer name for the result of a lost create', async () => {
  await sim.run(a.createPath('/names/member-10', '', { mode: 'ephemeral' }));
  vi.spyOn(a, 'create').mockRejectedValueOnce(new ZabError('CONNECTION_LOSS', 'lost', 'unknown'));
  expect(await sim.run(createOnce(a, '/names/member-1', '', { mode: 'ephemeral' }))).toMatchObject({
    path: '/names/member-1',
  });
});

describe('containers', () => {
  it.each(['/shop/stock/lock', '/shop/stock', '/shop'])('keep data that is stored at %s', async (path) => {
    const lock = new Lock(a, '/shop/stock/lock', options);
    await sim.run(lock.run(() => b.setData(path, '12')));
    await sim.run(lock.run(() => {}));
    await sim.run(a.close());
    await sim.advance(5000);
    expect(tree().getData(path)?.text()).toBe('12');
    expect(tree().exists('/shop/stock/lock') !== undefined).toBe(path === '/shop/stock/lock');
  });

  it('of a group are deleted with its last member', async () => {
    const member = new Membership(a, '/rooms/7', 'a', { clock: options.clock });
    await sim.run(member.ready());
    await sim.run(member.close());
    await sim.until(() => tree().exists('/rooms') === undefined);
  });
});
