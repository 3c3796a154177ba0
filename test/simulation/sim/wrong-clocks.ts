import { txnOf } from '../../../src/server/replica/replica-state.ts';
import { Violation } from '../../../src/testing/probes/probe.ts';
import { Chance } from '../../../src/testing/time/chance.ts';
import { Packet } from '../../../src/zab/messages.ts';
import type { Plan } from './proof.ts';

const HOURS = 7_200_000;

/** RightTime: one wall clock among three steps by hours, leaders come and go, and every proposal has the right time. */
export const wrongClocks: Plan = (seed) => ({
  simulation: { servers: 3 },
  faults: false,
  scenario: async (sim) => {
    const chance = new Chance(seed, 'wrong clocks');
    const wrong = sim.machine(chance.pick(sim.servers));
    const right = sim.machine(sim.servers.find((id) => sim.machine(id) !== wrong) as number).clock;
    for (const id of sim.servers) sim.machine(id).jumpWall(right.wall() - sim.machine(id).clock.wall());
    await sim.advance(2 * sim.tickTime);
    let proposals = 0;
    sim.addProbe({
      received: (from, _to, _link, message) => {
        if (message.type !== Packet.PROPOSAL) return;
        proposals++;
        const error = txnOf(message.entry).header.time - right.wall();
        if (Math.abs(error) > 60_000)
          sim.kernel.fail(new Violation('RightTime', `a proposal of server ${from} is off by ${error} ms`));
      },
    });
    const write = async (): Promise<void> => {
      await sim.run((await sim.openSession(sim.leader as number)).close());
    };
    const settle = (ids: readonly number[]): Promise<unknown> =>
      sim.until(() => ids.every((id) => sim.leader !== undefined && sim.serves(id, sim.leader)));
    for (let round = 0; round < 4; round++) {
      wrong.jumpWall(right.wall() - wrong.clock.wall() + chance.pick([HOURS, -HOURS]));
      await write();
      const leader = sim.leader as number;
      sim.crash(leader);
      await settle(sim.servers.filter((id) => id !== leader));
      await write();
      sim.restart(leader);
      await settle(sim.servers);
      await sim.advance(sim.tickTime);
    }
    // After a cold start without one of the right clocks, no server remembers the time.
    const late = chance.pick(sim.servers.filter((id) => sim.machine(id) !== wrong));
    const early = sim.servers.filter((id) => id !== late);
    for (const id of sim.servers) sim.crash(id);
    for (const id of early) sim.restart(id);
    await settle(early);
    await write();
    sim.restart(late);
    await settle(sim.servers);
    return new Map([['proposals', proposals]]);
  },
});
