import { beforeAll, describe, expect, it } from 'vitest';
import { type Session, ZabError } from 'zab-ensemble';
import {
  Barrier,
  type BarrierOptions,
  CountdownLatch,
  DoubleBarrier,
  keepSession,
  type Participation,
} from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import type { Simulator } from '../../../../src/testing/simulator.ts';
import { replaced } from '../support/old-server.ts';

let sim: Simulator;
let options: BarrierOptions;
beforeAll(async () => {
  sim = createSimulation({ seed: 5 });
  await sim.start();
  options = { clock: sim.machine(1).clock };
});

const open = (): Promise<Session> => sim.openSession(1);
const tree = () => sim.node(1).tree;

/** Ends a session as if it had been silent for its timeout. */
async function expire({ id, password }: Session): Promise<void> {
  const other = await sim.node(1).openSession({ resume: { id, password } });
  await other.close();
}

/** Whether a promise is still pending when everything has had time to happen. */
async function waits(promise: Promise<unknown>): Promise<boolean> {
  let isPending = true;
  const settled = () => {
    isPending = false;
  };
  promise.then(settled, settled);
  await sim.advance(500);
  return isPending;
}

describe('a barrier', () => {
  it('blocks all waiters until it is removed', async () => {
    const [a, b] = [new Barrier(await open(), '/gates/a', options), new Barrier(await open(), '/gates/a', options)];
    await sim.run(b.wait());
    await sim.run(a.set());
    await sim.run(b.set());
    const waiting = [a.wait(), b.wait(), b.wait()];
    expect(await Promise.all(waiting.map(waits))).toEqual([true, true, true]);
    await sim.run(b.remove());
    await sim.run(Promise.all(waiting));
    await sim.run(a.remove());
  });

  it('is removed with the session that has set it, if it is ephemeral', async () => {
    const [owner, other] = [await open(), await open()];
    await sim.run(new Barrier(owner, '/gates/b', options).set({ ephemeral: true }));
    const waiting = new Barrier(other, '/gates/b', options).wait();
    expect(await waits(waiting)).toBe(true);
    await sim.run(owner.close());
    await sim.run(waiting);
  });

  it('ends a wait that is aborted, and one whose session has ended', async () => {
    const session = await open();
    const barrier = new Barrier(session, '/gates/c', options);
    await sim.run(barrier.set());
    await expect(sim.run(barrier.wait({ timeout: 100 }))).rejects.toMatchObject({ code: 'OPERATION_TIMEOUT' });
    const waiting = barrier.wait();
    expect(await waits(waiting)).toBe(true);
    await Promise.all([
      expect(sim.run(waiting)).rejects.toMatchObject({ code: 'SESSION_EXPIRED' }),
      sim.run(expire(session)),
    ]);
  });
});

const three = async (path: string) => {
  const sessions = [await open(), await open(), await open()];
  return { sessions, members: sessions.map((session) => new DoubleBarrier(session, path, 3, options)) };
};
const enterAll = (members: readonly DoubleBarrier[]): Promise<Participation[]> =>
  sim.run(Promise.all(members.map((member) => member.enter())));

describe('a double barrier', () => {
  it('is entered together and left together, repeatedly', async () => {
    const { members } = await three('/double/a');
    for (let round = 0; round < 3; round++) {
      const early = members.slice(1).map((member) => member.enter());
      expect(await Promise.all(early.map(waits))).toEqual([true, true]);
      const all = await sim.run(Promise.all([members[0].enter(), ...early]));
      expect(all.map(({ signal }) => signal.aborted)).toEqual([false, false, false]);
      const leaving = all.slice(round % 2, 2 + (round % 2)).map((one) => one.leave());
      expect(await Promise.all(leaving.map(waits))).toEqual([true, true]);
      await sim.run(Promise.all(all.map((one) => one.leave())));
      expect(all.map(({ lost }) => lost.aborted)).toEqual([true, true, true]);
      expect(tree().getChildren('/double/a')).toEqual([]);
    }
  });

  it('lets a member that arrives during a round wait for the next one', async () => {
    const { members } = await three('/double/b');
    const [first, second, third] = await enterAll(members);
    const next = members.map((member) => member.enter());
    expect(await waits(next[0])).toBe(true);
    await sim.run(Promise.all([first.leave(), second.leave(), third.leave()]));
    await sim.run(Promise.all((await sim.run(Promise.all(next))).map((one) => one.leave())));
  });

  it.each([0, 1, 2])('is left without member %i, which has died', async (dead) => {
    const { sessions, members } = await three(`/double/dead${dead}`);
    const all = await enterAll(members);
    const living = all.filter((_, i) => i !== dead);
    const leaving = living.map((one) => one.leave());
    expect(await Promise.all(leaving.map(waits))).toEqual([true, true]);
    await sim.run(expire(sessions[dead]));
    await sim.run(Promise.all(leaving));
    expect(all[dead].lost.aborted).toBe(true);
    // What the dead member has left behind does not open the next round.
    const fresh = new DoubleBarrier(await open(), `/double/dead${dead}`, 3, options);
    const next = living.map((_, i) => members.filter((_, n) => n !== dead)[i].enter());
    expect(await Promise.all(next.map(waits))).toEqual([true, true]);
    const again = await sim.run(Promise.all([...next, fresh.enter()]));
    await sim.run(Promise.all(again.map((one) => one.leave())));
  });
});

describe('a large double barrier', () => {
  /** The requests, their parts and the listed names of each member in three rounds. */
  async function workAt(size: number, isShared: boolean): Promise<number> {
    let work = 0;
    const counted = (session: Session): Session => {
      const count = (name: 'exists' | 'getData' | 'getChildren' | 'multi') => async (first: never, second: never) => {
        work += name === 'multi' ? (first as unknown[]).length : 1;
        const result: unknown = await session[name](first, second);
        if (name === 'getChildren') work += (result as { children: string[] }).children.length;
        return result;
      };
      const names = ['exists', 'getData', 'getChildren', 'multi'] as const;
      return replaced(session, Object.fromEntries(names.map((name) => [name, count(name)])));
    };
    const sessions = (await sim.run(Promise.all(Array.from({ length: isShared ? 1 : size }, open)))).map(counted);
    const participate = async (_: unknown, i: number): Promise<void> => {
      const barrier = new DoubleBarrier(sessions[i % sessions.length], `/large/${size}-${isShared}`, size, options);
      for (let round = 0; round < 3; round++) await barrier.run(() => {});
    };
    await sim.run(Promise.all(Array.from({ length: size }, participate)));
    await sim.run(Promise.all(sessions.map((session) => session.close())));
    return work / size / 3;
  }

  it.each([true, false])('costs each member a fixed amount of work (one session: %s)', async (isShared) => {
    expect(await workAt(150, isShared)).toBeLessThan(40);
  });
});

describe('the round of a double barrier', () => {
  it('is opened by another member if the latest one does not', async () => {
    const session = await open();
    await session.createPath('/double/silent');
    const entering = [1, 2].map(() => new DoubleBarrier(session, '/double/silent', 3, options).enter());
    // This member joins right behind the others, and never reads.
    await sim.run(session.sync('/'));
    void session.create('/double/silent/member-silent', '', { mode: 'ephemeral' });
    await sim.run(Promise.all(entering));
  });

  it.each(['', 'member-gone', '../no name'])('is left together if `ready` has the data "%s"', async (data) => {
    const path = `/double/data-${data.length}`;
    const { members, sessions } = await three(path);
    const all = await enterAll(members);
    await sessions[0].setData(`${path}/ready`, data);
    const leaving = all.slice(1).map((one) => one.leave());
    expect(await Promise.all(leaving.map(waits))).toEqual([true, true]);
    await sim.run(Promise.all([all[0].leave(), ...leaving]));
    expect(tree().getChildren(path)).toEqual([]);
  });

  it('is opened in a full tree', async () => {
    await using full = createSimulation({ seed: 5, ensemble: { memoryBudget: 10_000 } });
    await full.start();
    const session = await full.openSession(1);
    const fill = async (): Promise<void> => {
      for (;;) await session.create('/data-', 'x', { mode: 'persistentSequential' });
    };
    await expect(full.run(fill())).rejects.toMatchObject({ code: 'QUOTA_EXCEEDED' });
    await full.run(Promise.all([1, 2].map(() => new DoubleBarrier(session, '/full', 2).run(() => {}))));
  });
});

describe('a member of a double barrier', () => {
  it('leaves nothing behind when its wait is aborted', async () => {
    const { members } = await three('/double/c');
    await expect(sim.run(members[0].enter({ timeout: 100 }))).rejects.toMatchObject({ code: 'OPERATION_TIMEOUT' });
    await sim.until(() => tree().getChildren('/double/c')?.length === 0);
    const [first, second, third] = await enterAll(members);
    await expect(sim.run(first.leave({ timeout: 100 }))).rejects.toMatchObject({ code: 'OPERATION_TIMEOUT' });
    await sim.run(Promise.all([second.leave(), third.leave()]));
    expect(first.lost.aborted).toBe(true);
  });

  it('leaves in the next session when a kept one has ended', async () => {
    const kept = keepSession((signal) => sim.node(1).openSession({ signal }), options);
    const [own, other] = [
      new DoubleBarrier(kept, '/double/d', 2, options),
      new DoubleBarrier(await open(), '/double/d', 2, options),
    ];
    const [mine, theirs] = await enterAll([own, other]);
    await sim.run(expire(kept.current!));
    const leaving = mine.leave();
    expect(await waits(leaving)).toBe(true);
    await sim.run(theirs.leave());
    await sim.run(leaving);
    await sim.run(kept.close());
  });

  it('leaves at once when its work has failed', async () => {
    const { members } = await three('/double/e');
    const work = (n: number) => async () => {
      if (n === 1) throw new Error('a mistake of the application');
      return n;
    };
    const results = await sim.run(Promise.allSettled(members.map((member, n) => member.run(work(n)))));
    expect(results.map((result) => (result.status === 'fulfilled' ? result.value : result.reason.message))).toEqual([
      0,
      'a mistake of the application',
      2,
    ]);
  });

  it('removes `ready` before the first member of kazoo waits for it', async () => {
    const session = await open();
    const [first, second] = ['0', '1'].map((digit) => `/double/f/${digit.repeat(32)}`);
    for (const path of [first, second]) await session.createPath(path, 'python', { mode: 'ephemeral' });
    const own = await sim.run(new DoubleBarrier(session, '/double/f', 3, options).enter());
    expect(tree().exists('/double/f/ready')).toBeDefined();
    const leaving = own.leave();
    expect(await waits(leaving)).toBe(true);
    expect(tree().getChildren('/double/f')).toHaveLength(2);
    await session.delete(second);
    expect(await waits(leaving)).toBe(true);
    await session.delete(first);
    await sim.run(leaving);
  });

  it('creates no entry in the directory of another recipe', async () => {
    const session = await open();
    await session.createPath('/double/g/_c_1-lock-', '', { mode: 'ephemeralSequential' });
    const entering = new DoubleBarrier(session, '/double/g', 1, options).enter();
    await expect(sim.run(entering)).rejects.toMatchObject({
      code: 'BAD_ARGUMENTS',
      message: expect.stringContaining('another recipe'),
    });
    await sim.until(() => tree().getChildren('/double/g')?.length === 1);
  });
});

describe('a latch', () => {
  it('opens when everything was counted, each name once', async () => {
    const [a, b] = [
      new CountdownLatch(await open(), '/latches/a', 3, options),
      new CountdownLatch(await open(), '/latches/a', 3, options),
    ];
    const waiting = b.wait();
    expect(await sim.run(a.left())).toBe(3);
    expect(await sim.run(a.countDown({ name: 'east' }))).toBe(2);
    expect(await sim.run(b.countDown({ name: 'east' }))).toBe(2);
    expect(await sim.run(Promise.all([a.countDown(), b.left()]))).toEqual([1, 2]);
    expect(await waits(waiting)).toBe(true);
    expect(await sim.run(b.countDown())).toBe(0);
    await sim.run(waiting);
    await sim.run(a.wait());
    expect(await sim.run(a.countDown())).toBe(0);
  });

  it('reports an unknown outcome if a countdown is aborted after a lost reply', async () => {
    const [session, abort] = [await open(), new AbortController()];
    const multi: Session['multi'] = async (operations) => {
      await session.multi(operations);
      abort.abort();
      throw new ZabError('CONNECTION_LOSS', 'the reply was lost', 'unknown');
    };
    await sim.run(new CountdownLatch(session, '/latches/lost', 3, options).countDown());
    const latch = new CountdownLatch(replaced(session, { multi }), '/latches/lost', 3, options);
    await expect(sim.run(latch.countDown({ signal: abort.signal }))).rejects.toMatchObject({ outcome: 'unknown' });
    expect(await sim.run(latch.left())).toBe(1);
  });

  it('handles many concurrent countdowns', async () => {
    const latch = new CountdownLatch(await open(), '/latches/b', 10, options);
    const left = await sim.run(Promise.all(Array.from({ length: 10 }, () => latch.countDown())));
    expect(left.sort((a, b) => a - b)).toEqual(Array.from({ length: 10 }, (_, n) => n));
    await sim.run(latch.wait());
  });

  it('rejects a znode that is a different latch, or not a latch', async () => {
    const session = await open();
    await sim.run(new CountdownLatch(session, '/latches/c', 2, options).countDown());
    const other = new CountdownLatch(session, '/latches/c', 3, options);
    const expected = { code: 'BAD_ARGUMENTS', message: expect.stringContaining('a count of 2, not 3') };
    for (const call of [other.wait(), other.countDown(), other.left()])
      await expect(sim.run(call)).rejects.toMatchObject(expected);
    const none = new CountdownLatch(session, '/latches', 3, options);
    await expect(sim.run(none.countDown())).rejects.toMatchObject({ message: expect.stringContaining('not a latch') });
  });
});

it('rejects invalid barrier arguments', async () => {
  const session = await open();
  for (const size of [0, 1.5, Number.NaN, '2' as never]) {
    expect(() => new DoubleBarrier(session, '/x', size)).toThrow('the size must be');
    expect(() => new CountdownLatch(session, '/x', size)).toThrow('the count must be');
  }
  for (const Recipe of [Barrier, DoubleBarrier, CountdownLatch] as const) {
    expect(() => new Recipe({} as never, '/x', 1 as never)).toThrow('must be a session');
    expect(() => new Recipe(session, 'x', (Recipe === Barrier ? {} : 1) as never)).toThrow('path');
    expect(() => new Recipe(session, '/x', 1 as never, 500 as never)).toThrow('the options must be an object');
  }
  const latch = new CountdownLatch(session, '/x', 1, options);
  await expect(latch.countDown({ name: 'a/b' })).rejects.toMatchObject({ code: 'BAD_ARGUMENTS' });
  expect(tree().exists('/x')).toBeUndefined();
});
