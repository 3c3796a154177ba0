import type { Simulator } from '../../../../src/testing/simulator.ts';
import type { Chance } from '../../../../src/testing/time/chance.ts';

/** Whom a server reaches. `deaf` and `mute` lose one direction of every link, and `some` any direction of any. */
export type Reach = 'all' | 'none' | 'one' | 'some' | 'deaf' | 'mute';

export type Ailment =
  'none' | 'quorum port' | 'election port' | 'killed' | 'no power' | 'reboot' | 'crash loop' | 'hung';

/** Faults that last until the end of a run. Each method adds one, and {@link begin} starts them all at once. */
export class LastingFaults {
  readonly #sim: Simulator;
  readonly #chance: Chance;
  readonly #cuts: [from: number, to: number][] = [];
  readonly #ailments = new Map<number, Ailment>();
  #isOver = false;

  constructor(sim: Simulator, chance: Chance) {
    this.#sim = sim;
    this.#chance = chance;
  }

  /** Drops what `from` sends to `to`. */
  cut(from: number, to: number): void {
    this.#cuts.push([from, to]);
  }

  separate(a: number, b: number): void {
    this.cut(a, b);
    this.cut(b, a);
  }

  limit(id: number, reach: Reach): void {
    const others = this.#chance.shuffle(this.#sim.servers.filter((other) => other !== id));
    for (const other of reach === 'one' ? others.slice(1) : others) {
      const link = reach === 'some' ? this.#chance.pick<Reach>(['all', 'none', 'deaf', 'mute']) : reach;
      if (link !== 'all' && link !== 'deaf') this.cut(id, other);
      if (link !== 'all' && link !== 'mute') this.cut(other, id);
    }
  }

  afflict(id: number, ailment: Ailment): void {
    if (ailment !== 'none') this.#ailments.set(id, ailment);
  }

  has(ailment: Ailment): boolean {
    return [...this.#ailments.values()].includes(ailment);
  }

  /** @param calmExcept ends all other faults, and keeps the supervisor from restarting the given servers */
  begin(calmExcept: (dead: readonly number[]) => void): void {
    const sim = this.#sim;
    const dying: Ailment[] = ['killed', 'no power', 'reboot', 'crash loop'];
    for (const [id, ailment] of this.#ailments)
      if (ailment === 'no power' || ailment === 'reboot') sim.crash(id, { power: true });
    calmExcept([...this.#ailments].filter(([, ailment]) => dying.includes(ailment)).map(([id]) => id));
    for (const [from, to] of this.#cuts) sim.network.cut(from, to);
    for (const { id, quorumPort, electionPort } of sim.specs) {
      const ailment = this.#ailments.get(id);
      if (ailment === 'quorum port') sim.network.block(id, quorumPort);
      else if (ailment === 'election port') sim.network.block(id, electionPort);
      else if (ailment === 'hung') sim.disk(id).hang();
      else if (ailment === 'reboot') this.#after(this.#chance.below(8000), () => sim.restart(id));
      else if (ailment === 'crash loop') this.#crashLoop(id, this.#chance.pick([300, 1500, 4000]));
    }
  }

  /** Stops the crash loops. The other faults end like any others. */
  end(): void {
    this.#isOver = true;
  }

  #crashLoop(id: number, longest: number): void {
    this.#after(this.#chance.between(100, 2000), () => {
      this.#sim.restart(id);
      this.#after(this.#chance.below(longest), () => {
        this.#sim.crash(id, { power: this.#chance.chance(0.2) });
        this.#crashLoop(id, longest);
      });
    });
  }

  #after(ms: number, run: () => void): void {
    this.#sim.clock.setTimer(ms, () => this.#isOver || run());
  }

  toString(): string {
    const isCut = (from: number, to: number): boolean => this.#cuts.some(([a, b]) => a === from && b === to);
    const { servers } = this.#sim;
    const links = servers.flatMap((a) =>
      servers.filter((b) => isCut(a, b) && (a < b || !isCut(b, a))).map((b) => `${a}${isCut(b, a) ? '|' : '-/->'}${b}`),
    );
    return [...links, ...[...this.#ailments].map(([id, ailment]) => `${id}: ${ailment}`)].join(', ') || 'no fault';
  }
}
