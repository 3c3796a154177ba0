import { expect, it } from 'vitest';
import { HeldHandshakes, HOLD_TIME } from '../../../../src/server/client-port/held-handshakes.ts';
import { createSimulation } from '../../../../src/testing/index.ts';
import type { WireProbe } from '../../../../src/testing/probes/wire-tap.ts';
import type { Simulator } from '../../../../src/testing/simulator.ts';
import { FakeClock } from '../../client/remote/fake-servers.ts';

/** Notes the first frames of a client, and what became of them, with the time. */
class Attempts implements WireProbe {
  readonly all: { readonly from: number; until: number; served: boolean }[] = [];
  constructor(readonly simulation: Simulator) {}

  asks(): void {
    this.all.push({ from: this.simulation.now, until: Number.NaN, served: false });
  }
  answered(): void {
    this.#done(true);
  }
  ended(): void {
    if (this.all.at(-1)?.served === false) this.#done(false);
  }
  sent(): void {}
  replied(): void {}
  told(): void {}

  #done(served: boolean): void {
    Object.assign(this.all.at(-1)!, { until: this.simulation.now, served });
  }
}

it.each([1, 2, 3, 4])(
  'serves a client that connects during an election without a reconnect (seed %i)',
  async (seed) => {
    using simulation = createSimulation({ seed, ensemble: { clientPort: 2181 } });
    await simulation.start();
    const leader = simulation.leader!;
    const follower = simulation.servers.find((id) => id !== leader)!;
    simulation.crash(leader);
    await simulation.until(() => !simulation.node(follower).serving);
    const attempts = new Attempts(simulation);
    const session = await simulation.client().connect({ servers: [follower], wire: attempts });
    expect(session.state).toBe('connected');
    expect(attempts.all).toMatchObject([{ served: true }]);
  },
);

it('rejects waiting clients after a second without a quorum, and new ones immediately', async () => {
  using simulation = createSimulation({ seed: 1, ensemble: { clientPort: 2181 } });
  await simulation.start();
  const [alone, ...others] = simulation.servers;
  for (const id of others) simulation.crash(id);
  await simulation.until(() => !simulation.node(alone).serving);
  const lost = simulation.now;
  const attempts = new Attempts(simulation);
  await expect(simulation.client().connect({ servers: [alone], wire: attempts, timeout: 10_000 })).rejects.toThrow();
  const [first, ...later] = attempts.all;
  expect(first.served).toBe(false);
  expect(first.until - lost).toBeGreaterThan(HOLD_TIME - 100);
  expect(first.until - lost).toBeLessThan(HOLD_TIME + 100);
  expect(later.length).toBeGreaterThan(3);
  for (const { from, until } of later) expect(until - from).toBeLessThan(100);
});

it('limits the number of held handshakes, and holds none unnecessarily', async () => {
  const clock = new FakeClock();
  const refused: number[] = [];
  const held = new HeldHandshakes<number>(clock, (client) => refused.push(client));
  expect(held.hold(0)).toBe(false);
  held.begin();
  let count = 0;
  while (held.hold(++count));
  expect(count).toBe(10_001);
  held.forget(1);
  expect(held.hold(count)).toBe(true);
  // A leader, and the next election: a client that connects now is held for a full second.
  await clock.advance(HOLD_TIME / 2);
  expect(held.takeAll()).toHaveLength(10_000);
  held.begin();
  expect(held.hold(7)).toBe(true);
  await clock.advance(HOLD_TIME - 1);
  expect(refused).toEqual([]);
  await clock.advance(1);
  expect(refused).toEqual([7]);
  expect([held.hold(8), clock.timers.size]).toEqual([false, 0]);
});
