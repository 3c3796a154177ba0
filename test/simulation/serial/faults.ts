import type { Simulator } from '../../../src/testing/simulator.ts';
import type { Chance } from '../../../src/testing/time/chance.ts';
import type { ClockStep } from './history.ts';

const HOUR = 3_600_000;
/** The ensemble's time follows a step of the clocks within so many ms. */
const SETTLING = 3000;
/** While only two voters are up and their clocks disagree, the ensemble's time can lag by so many ms. */
const COLD_LAG = 10_000;

const CLOCKS = ['right', 'right', 'right', 'forward', 'back', 'both ways', 'one wrong', 'cold start'] as const;
const KINDS = ['stall', 'stall', 'slow path', 'slow path', 'cut', 'reset', 'lost reply', 'crash'] as const;

/** The faults of one run. They are dense and short, so that they hit calls in flight. Only endings.ts ends sessions. */
export class Faults {
  readonly clocks: (typeof CLOCKS)[number];
  readonly clockSteps: ClockStep[] = [];
  /** A server without an application, if there is one. Only it crashes. */
  readonly bare: number | undefined;
  readonly #sim: Simulator;
  readonly #chance: Chance;
  /** The server whose clock can be wrong. */
  readonly #odd: number;
  #oddOffset = 0;

  constructor(sim: Simulator) {
    const chance = sim.chance.fork('faults');
    const [odd, bare] = chance.shuffle(sim.servers);
    this.#sim = sim;
    this.#chance = chance;
    this.#odd = odd;
    this.clocks = chance.pick(CLOCKS);
    this.bare = this.clocks === 'cold start' || chance.chance(0.3) ? bare : undefined;
  }

  /** For a cold start, restarts two servers of which one has a wrong clock. The third follows after an episode's calls. */
  async prepare(): Promise<void> {
    if (this.clocks !== 'cold start') return;
    const sim = this.#sim;
    await (await sim.openSession(this.#odd)).create('/before');
    for (const id of sim.servers) sim.crash(id);
    sim.machine(this.#odd).jumpWall(this.#chance.pick([-HOUR, -HOUR, HOUR]));
    for (const id of sim.servers) if (id !== this.bare) sim.restart(id);
    await sim.settled();
  }

  /** Injects some kinds of faults until `work` ends, for at most `ms`. Then heals them. */
  async during(work: Promise<void>, ms: number): Promise<void> {
    const [sim, chance] = [this.#sim, this.#chance];
    const kinds = chance.shuffle(KINDS).slice(0, chance.between(1, 3));
    const gap = chance.pick([40, 100, 400]);
    const isCold = !sim.servers.every((id) => sim.isUp(id));
    const inject = (): void => {
      this.#inject(chance.pick(kinds));
      timer = sim.clock.setTimer(chance.between(5, gap), inject);
    };
    let timer = sim.clock.setTimer(chance.below(gap), inject);
    sim.clock.setTimer(chance.below(300), () => this.#stepClocks());
    await Promise.race([work, new Promise<void>((resolve) => sim.clock.setTimer(ms, resolve))]);
    sim.clock.clearTimer(timer);
    sim.heal();
    await sim.start();
    if (isCold) {
      this.clockSteps.push({ from: 0, to: sim.now + SETTLING, ms: COLD_LAG });
      await sim.advance(SETTLING);
    }
    await work;
  }

  get #machines(): number[] {
    return [...this.#sim.servers, ...this.#sim.clients.map(({ id }) => id)];
  }

  /** Delays what a machine sends or what it receives, until the faults are healed. */
  distance(id: number, isOutbound: boolean): void {
    const min = this.#chance.between(10, 40);
    for (const server of this.#sim.servers.filter((other) => other !== id)) {
      const [from, to] = isOutbound ? [id, server] : [server, id];
      this.#sim.network.slow(from, to, { latency: { min, max: min + 2 } });
    }
  }

  #inject(kind: (typeof KINDS)[number]): void {
    const [sim, chance] = [this.#sim, this.#chance];
    const server = (chance.chance(0.6) && sim.leader) || chance.pick(sim.servers);
    const [from, to] = chance.shuffle([server, chance.pick(this.#machines.filter((id) => id !== server))]);
    const ms = chance.between(5, chance.pick([30, 100, 300]));
    if (kind === 'stall') sim.pause(from, ms);
    else if (kind === 'slow path') sim.network.slow(from, to, { latency: { min: ms / 8, max: ms / 6 } });
    else if (kind === 'cut') {
      sim.network.cut(from, to);
      sim.clock.setTimer(ms, () => sim.network.heal(from, to));
    } else if (kind === 'reset') {
      if (chance.chance(0.3)) sim.network.reset(from, to);
    } else if (kind === 'lost reply') this.#loseReplies(ms);
    else if (this.bare !== undefined && chance.chance(0.2)) sim.crash(this.bare);
  }

  /** A client's requests arrive for a while without any reply, and then its connection breaks. */
  #loseReplies(ms: number): void {
    const sim = this.#sim;
    const { id } = this.#chance.pick(sim.clients);
    for (const server of sim.servers) {
      sim.network.cut(server, id);
      sim.clock.setTimer(ms, () => {
        sim.network.reset(server, id);
        sim.network.heal(server, id);
      });
    }
  }

  #stepClocks(): void {
    const [sim, chance, { clocks }] = [this.#sim, this.#chance, this];
    if (clocks === 'right' || clocks === 'cold start') return;
    if (clocks === 'one wrong') {
      const offset = chance.pick([-HOUR, -10_000, 0, 10_000, HOUR]);
      for (const id of [this.#odd, sim.clients[0].id]) sim.machine(id).jumpWall(offset - this.#oddOffset);
      this.#oddOffset = offset;
      return;
    }
    const isBack = clocks === 'back' || (clocks === 'both ways' && chance.chance(0.5));
    const ms = chance.pick([200, 5000, HOUR]) * (isBack ? -1 : 1);
    for (const id of this.#machines) sim.machine(id).jumpWall(ms);
    this.clockSteps.push({ from: sim.now, to: sim.now + SETTLING, ms });
  }
}
