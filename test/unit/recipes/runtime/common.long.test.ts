import { describe, expect, it, vi } from 'vitest';
import type { Session } from 'zab-ensemble';
import { keepSession, Lock, Registration } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import type { Simulator } from '../../../../src/testing/simulator.ts';
import { ACTIVITIES, aborted, EXCLUSIVE, expected, type Part } from '../support/activities.ts';

/* What holds for every recipe. */

const TIMEOUT = 4000;

async function started(): Promise<{ sim: Simulator; follower: number; leader: number }> {
  const sim = createSimulation({ seed: 30 });
  await sim.start();
  const leader = sim.leader!;
  return { sim, leader, follower: sim.servers.find((id) => id !== leader)! };
}

/** The ways to open a session at a server. */
const PLACES = Object.entries<(sim: Simulator, server: number, signal?: AbortSignal) => Promise<Session>>({
  'in process': (sim, server, signal) => sim.node(server).openSession({ timeout: TIMEOUT, signal }),
  'with transparent failover': (sim, server, signal) =>
    sim.node(server).openSession({ timeout: TIMEOUT, signal, transparentFailover: true }),
  'over the wire': (sim, server, signal) => sim.client('near').connect({ servers: [server], timeout: TIMEOUT, signal }),
});

describe.each(PLACES)('doubt %s', (_place, open) => {
  it.each(['both ways', 'towards the leader'])(
    'every hold is in doubt before it is gone when its server is cut off %s',
    async (how) => {
      const { sim, follower, leader } = await started();
      const { clock } = sim;
      const source = keepSession((signal) => open(sim, follower, signal), { clock });
      const holds = new Map<string, AbortSignal>();
      const work: Part['work'] = async (resource, { signal }) => {
        holds.set(resource, signal);
        await aborted(signal);
      };
      for (const [name, activity] of Object.entries(EXCLUSIVE)) {
        activity({ source, clock, label: 'a', path: `/${name}`, signal: new AbortController().signal, work }).catch(
          expected,
        );
      }
      const entry = new Registration(source, '/entry', '', { clock });
      await sim.advance(10 * TIMEOUT);
      const session = source.current!;
      const held = [...holds.values()];
      expect(
        Object.keys(EXCLUSIVE).filter((name) => ![...holds.keys()].some((key) => key.startsWith(`/${name}`))),
      ).toEqual([]);
      expect([held.some((signal) => signal.aborted), entry.state]).toEqual([false, 'registered']);
      const others = sim.servers.filter((id) => id !== follower);
      sim.partition([follower], others, { oneWay: how === 'towards the leader' });
      await sim.until(() => held.every((signal) => signal.aborted) && entry.state === 'doubtful');
      expect([session.state, sim.treeOf(leader).sessions.has(session.id)]).toEqual(['connected', true]);
      expect(held[0].reason).toMatchObject({
        code: 'CONNECTION_LOSS',
        message: expect.stringContaining('the leader has not confirmed'),
      });
    },
  );

  it('a hold is in doubt as soon as its session is being closed, and costs no request after its release', async () => {
    const { sim, follower } = await started();
    const session = await open(sim, follower);
    const lock = new Lock(session, '/lock', { clock: sim.clock });
    await sim.run(lock.run(() => sim.advance(TIMEOUT)));
    const sync = vi.spyOn(Object.getPrototypeOf(session), 'sync');
    await sim.advance(TIMEOUT);
    const hold = await sim.run(lock.acquire());
    expect(sync).not.toHaveBeenCalled();
    await sim.advance(TIMEOUT);
    expect(sync).toHaveBeenCalled();
    sync.mockRestore();
    const closing = session.close();
    expect([hold.signal.aborted, hold.lost.aborted]).toEqual([true, false]);
    await closing;
  });
});

describe.each(PLACES)('no quorum %s', (_place, open) => {
  it.each(['abort', 'close'])('every recipe ends without a quorum after %s', async (how) => {
    const { sim, follower } = await started();
    const { clock } = sim;
    const source = keepSession((signal) => open(sim, follower, signal), { clock });
    const leaving = new AbortController();
    const { signal } = leaving;
    const work: Part['work'] = async () => void (await aborted(signal));
    const running = new Set<string>();
    for (const [name, activity] of Object.entries(ACTIVITIES)) {
      // One holds, and one waits.
      for (const label of ['a', 'b']) {
        running.add(`${name} ${label}`);
        const ended = activity({ source, clock, label, path: `/${name}`, signal, work }).catch(expected);
        ended.then(() => running.delete(`${name} ${label}`));
      }
    }
    await sim.advance(2000);
    for (const id of sim.servers) if (id !== follower) sim.crash(id);
    await sim.until(() => source.current?.state === 'suspended');
    if (how === 'close') await sim.run(source.close());
    leaving.abort();
    await sim.advance(how === 'close' ? 0 : TIMEOUT + 1);
    expect([...running]).toEqual([]);
  });

  it('a timeout names the path and why there is no ensemble', async () => {
    const { sim, follower } = await started();
    const session = await open(sim, follower);
    for (const id of sim.servers) if (id !== follower) sim.crash(id);
    await sim.until(() => session.state === 'suspended');
    await expect(
      sim.run(new Lock(session, '/lock', { clock: sim.clock }).acquire({ timeout: 500 })),
    ).rejects.toMatchObject({
      code: 'OPERATION_TIMEOUT',
      path: '/lock',
      message: expect.stringMatching(
        /^OPERATION_TIMEOUT \/lock: timed out after 500 ms: (the replica has no quorum|no server is reachable)/,
      ),
    });
  });
});

it('a hold outlasts a blocked event loop if its session does', async () => {
  const { sim, leader } = await started();
  const session = await sim.openSession(leader, { timeout: TIMEOUT });
  const hold = await sim.run(new Lock(session, '/lock', { clock: sim.clock }).acquire());
  sim.pause(leader, 0.9 * TIMEOUT);
  await sim.advance(3 * TIMEOUT);
  expect(hold.signal.aborted).toBe(false);
});
