import { expect, test } from 'vitest';
import type { ServerSpec, Session } from '../../../src/index.ts';
import type { Simulator } from '../../../src/testing/simulator.ts';
import { bring, stage } from './kit.ts';

/*
 * How long the writes of a client wait while servers stop, start, join and leave. Network and disks take the same short
 * time for each step, so only a pause could make a write wait for long.
 */

const quick = { latency: [0.2, 0.2], diskLatency: [0.5, 0.5] } as const;
const ensemble = { reconfigEnabled: true, standaloneEnabled: false };

/** Writes without a pause. `gap` is the longest time without an acknowledgement, ms. */
class Writer {
  gap = 0;
  #last: number;

  constructor(
    readonly sim: Simulator,
    readonly session: Session,
  ) {
    this.#last = sim.now;
    void this.#write();
  }

  /** Returns the longest time without an acknowledgement until some writes after the work. */
  async gapOf(work: () => Promise<unknown>): Promise<number> {
    this.gap = 0;
    await work();
    const end = this.sim.now;
    await this.sim.until(() => this.#last > end + 20);
    return this.gap;
  }

  async #write(): Promise<void> {
    for (let k = 0; ; k++) {
      while (!(await this.#create(`/${k}`)));
      this.gap = Math.max(this.gap, this.sim.now - this.#last);
      this.#last = this.sim.now;
    }
  }

  async #create(path: string): Promise<boolean> {
    try {
      await this.session.create(path);
      return true;
    } catch (error) {
      const { code } = error as { code: string };
      if (code === 'CONNECTION_LOSS') await this.session.ready();
      return code === 'NODE_EXISTS';
    }
  }
}

test.each([2, 3])('seed %i: less than 10 ms while three servers restart one by one', async (seed) => {
  const { sim } = stage({ seed, ensemble, ...quick });
  await bring(sim, 1, 2, 3);
  const writer = new Writer(sim, await sim.connect({ followMembers: true }));
  for (const id of [1, 2, 3]) {
    const gap = await writer.gapOf(async () => {
      await sim.stop(id, { node: true });
      sim.restart(id);
      await sim.settled();
    });
    expect(gap, `server ${id}`).toBeLessThan(10);
  }
});

test.each([2, 3])(
  'seed %i: less than 10 ms while three servers are replaced, and while all but one leave',
  async (seed) => {
    const { sim } = stage({ seed, ensemble, ...quick });
    await bring(sim, 1, 2, 3);
    const writer = new Writer(sim, await sim.connect({ followMembers: true }));
    const join = async (id: number): Promise<void> => {
      const server: ServerSpec = { ...sim.addServer({ id }), client: { host: `server${id}`, port: 2181 } };
      await sim.settled();
      await sim.node(id).reconfigure({ add: [server] });
    };
    const leaders = new Set([sim.leader]);
    const leave = async (id: number): Promise<void> => {
      await sim.run(sim.node(id).leave());
      await sim.settled();
      leaders.add(sim.leader);
    };
    for (const id of [1, 2, 3]) {
      // A write takes 1.7 ms, and can arrive just as the three syncs begin that store the membership.
      expect(await writer.gapOf(() => join(id + 3)), `server ${id + 3} joins`).toBeLessThan(3.5);
      expect(await writer.gapOf(() => leave(id)), `server ${id} leaves`).toBeLessThan(10);
    }
    for (const id of [4, 5]) expect(await writer.gapOf(() => leave(id)), `server ${id} leaves`).toBeLessThan(10);
    // Each next leader is one of the last to leave.
    expect(leaders.size).toBeLessThan(4);
  },
);
