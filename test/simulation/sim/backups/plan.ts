import { backup } from '../../../../src/operations/archive/backup.ts';
import type { OwnRunOptions } from '../../../../src/testing/explore/run.ts';
import { RESTORE_TIME } from '../../../../src/testing/fleet/fleet.ts';
import { Violation } from '../../../../src/testing/probes/probe.ts';
import { DATA_DIR } from '../../../../src/testing/server.ts';
import type { Simulator } from '../../../../src/testing/simulator.ts';
import { Chance } from '../../../../src/testing/time/chance.ts';
import { singleServerFiles } from '../../../unit/operations/fleet/data.ts';
import { Past } from '../../scenarios/past.ts';
import { idsOf } from '../fleet/environment.ts';
import { BackupRules } from './rules.ts';
import { Site, type World } from './site.ts';
import { BREACHES, SimStore, STORE_FAULTS } from './store.ts';

/** Beyond every epoch that a restore takes from the simulated clock. */
const STAGING_EPOCH = 0x3000000;

/**
 * A fleet shares a faulty store with another, and loses its disks again and again. Besides {@link BackupRules}:
 *
 * - Restores: all instances serve once the faults have ended.
 * - BacksUp: the fleet then reports a backup.
 * - KeepsRunning: no start is refused, and no node fails.
 */
export function backups(seed: number): OwnRunOptions {
  const chance = new Chance(seed, 'backups');
  const threadLatency = chance.chance(0.1) ? ([0.05, 2] as const) : undefined;
  // Pings would be most of the events.
  const ensemble = chance.chance(0.1) ? {} : { leaderTimeout: 4000 };
  return {
    simulation: { fleet: true, servers: [], threadLatency, ensemble, story: 20_000 },
    faults: false,
    isUnsupervised: true,
    start: async () => {},
    scenario: (sim) => new Disasters(sim).run(),
    finale: async () => {},
  };
}

class Disasters implements World {
  readonly store: SimStore;
  readonly rules: BackupRules;
  readonly ids: number[];
  readonly #chance: Chance;
  readonly #staging: Site;
  #production: Site;

  constructor(readonly sim: Simulator) {
    const { chance, kernel } = sim;
    const every = chance.pick([1000, 2000, 2000, 2000, 3000, 3000, 3000, 4000, 5000, 15_000]);
    const backups = { every, keep: chance.pick([1, 1, 2, 3]) };
    this.#chance = chance;
    this.ids = idsOf(sim.seed);
    this.rules = new BackupRules(kernel, 3 * Math.min(Math.max(every, 3000), 10_000));
    this.store = new SimStore(kernel, chance.fork('store'), this.rules);
    this.#production = new Site(this, {
      owner: 'production',
      name: 'shop',
      voters: chance.pick([1, 1, 1, 3, 3]),
      backups,
    });
    const name = chance.pick(['staging', 'shop.eu', 'shop-2']);
    this.#staging = new Site(this, { owner: 'staging', name, voters: 1, backups: { every: 10_000, keep: 1 } });
  }

  async run(): Promise<Map<string, number>> {
    const chance = this.#chance;
    const disasters = {
      'all at once': async () => this.#production.lose(),
      'in turn': () => this.#loseInTurn(),
      'during a restore': () => this.#interruptRestore(),
      partition: () => this.#partition(),
      'with a rename': () => this.#loseAndRename(),
    };
    this.#staging.add(singleServerFiles(new Past(), STAGING_EPOCH, '/staging-0'));
    await this.#recover();
    for (let left = chance.pick(this.#production.options.voters > 1 ? [1, 1, 1, 2] : [1, 1, 2, 3]); left > 0; left--) {
      await this.#operate();
      const [name, strike] = chance.pick(Object.entries(disasters));
      this.sim.note(`disaster: ${name}`);
      this.rules.count(`disaster: ${name}`);
      if (chance.chance(0.5)) this.#drawFaults();
      await strike();
      await this.#recover();
    }
    if (chance.chance(0.3)) {
      this.#drawFaults();
      await this.#pass(chance.below(10_000));
    }
    const last = this.rules.reported.get('production');
    await this.#require('BacksUp', this.#production, () => this.rules.reported.get('production') !== last);
    return this.rules.counts;
  }

  #drawFaults(): void {
    const chance = this.#chance;
    const { faults } = this.store;
    faults.clear();
    if (chance.chance(0.3)) faults.set('write lags', 1);
    for (const fault of chance.shuffle(STORE_FAULTS).slice(0, chance.below(5)))
      faults.set(fault, chance.pick([0.2, 0.5, 1]));
    this.sim.note(`the faults of the store: ${[...faults].join('; ')}`);
  }

  /** Lets production write for `ms`, or until the condition holds. */
  async #pass(ms: number, isDone = () => false): Promise<void> {
    const { sim } = this;
    for (const end = sim.now + ms; sim.now < end && !isDone();) {
      this.#production.write();
      await sim.until(isDone, Math.min(2000, end - sim.now + 1)).catch(() => {});
    }
  }

  /** Ends the faults of the store, after which the condition must come true. */
  async #require(rule: string, site: Site, holds: () => boolean): Promise<void> {
    const { sim } = this;
    for (const deadline = sim.now + RESTORE_TIME; !holds(); await this.#pass(2000, holds)) {
      this.store.faults.clear();
      if (sim.now > deadline) throw new Violation(rule, `not within ${RESTORE_TIME} ms: ${site.lines.at(-1)}`);
      if (site.holders.length === 0) this.#intervene(site);
    }
  }

  get #isHopeless(): boolean {
    return this.rules.intact('production').every(({ ensemble }) => this.rules.abandoned.has(ensemble));
  }

  /** Does what is left to an operator if the store has unrelated histories, or no intact backup. */
  #intervene(site: Site): void {
    const { rules, store } = this;
    const isHopeless = this.#isHopeless;
    for (const { name, owner, ensemble } of rules.entries.values()) {
      if (owner !== 'production' || !(rules.abandoned.has(ensemble) || (isHopeless && name.startsWith('backup.'))))
        continue;
      this.sim.note(`an operator moves ${name} away`);
      rules.moveAway(name);
      store.set(name, undefined);
    }
    if (!isHopeless || !site.lines.some((line) => line.includes('To start without data'))) return;
    rules.count('fleets that an operator has emptied');
    site.lines.length = 0;
    site.lose();
    rules.mayStartEmpty = true;
    site.fill();
  }

  async #recover(site = this.#production): Promise<void> {
    site.fill();
    await this.#pass(this.#chance.below(2 * this.rules.patience), () => site.serves);
    await this.#require('Restores', site, () => site.serves);
    this.rules.partitionedAt = undefined;
    this.rules.mayStartEmpty = false;
  }

  /** The time between two disasters, which can be too short for a backup. */
  async #operate(): Promise<void> {
    const chance = this.#chance;
    const site = this.#production;
    if (chance.chance(0.7)) await this.#pass(300);
    this.#drawFaults();
    if (chance.chance(0.15)) return;
    await this.#pass(chance.below(5000));
    for (const source of [this.#staging, site]) if (chance.chance(0.2)) await this.#backUpByHand(source);
    if (chance.chance(0.1)) await this.#breachContract();
    if (chance.chance(0.15)) await this.#rehearse();
    await this.#pass(chance.below(5000));
  }

  /** The fleet returns without its disks and under another name, until an operator corrects that. */
  async #loseAndRename(): Promise<void> {
    const hasBackup = this.rules.intact('production').some(({ shownAt }) => shownAt <= this.sim.now);
    this.#production.lose();
    if (!hasBackup) return;
    const site = new Site(this, { ...this.#production.options, name: 'renamed' });
    site.fill();
    await this.#pass(25_000);
    site.lose();
  }

  async #backUpByHand(site: Site): Promise<void> {
    if (!site.serves) return;
    const source = this.#chance.pick(site.instances);
    const { file } = await backup(DATA_DIR, '/by-hand', { fs: source.disk, clock: source.machine.clock });
    const name = file.slice('/by-hand/'.length);
    // The command refuses to replace the backup of another ensemble.
    if (this.rules.entries.has(name)) return;
    this.sim.note(`an operator saves ${name} of ${site.options.owner}`);
    this.rules.count('backups by hand');
    this.rules.record(this.store.set(name, source.disk.get(file)), source);
  }

  async #breachContract(): Promise<void> {
    const { store } = this;
    const breach = this.#chance.pick(BREACHES);
    store.faults.set(breach, this.#chance.pick([0.5, 1]));
    await this.#pass(this.#chance.between(3000, 15_000));
    store.faults.delete(breach);
    await this.#pass(store.currentAt - this.sim.now);
  }

  async #rehearse(): Promise<void> {
    // A rehearsal waits for a backup.
    if (this.#isHopeless) return;
    const { options } = this.#production;
    const backups = { ...options.backups, readOnly: true };
    const site = new Site(this, { ...options, owner: 'rehearsal', voters: 1, backups });
    this.rules.count('rehearsals');
    await this.#recover(site);
    site.write();
    await this.#pass(3000);
    site.lose();
  }

  /** Replacements can get the data in time, so the losses grow until no instance has any. */
  async #loseInTurn(): Promise<void> {
    const chance = this.#chance;
    const site = this.#production;
    for (let turn = 0; site.holders.length > 0; turn++) {
      site.lose(chance.shuffle(site.holders).slice(0, chance.between(1, 2) + (turn >> 1)));
      if (chance.chance(0.8)) site.fill();
      if (site.instances.length > 0 && chance.chance(0.2)) await site.reboot(chance.pick(site.instances));
      await this.#pass(site.holders.length > 0 ? chance.below(4000) : 100);
    }
  }

  async #interruptRestore(): Promise<void> {
    const chance = this.#chance;
    const site = this.#production;
    site.lose();
    site.fill();
    const from = site.lines.length;
    const hasNode = (): boolean => site.instances.some(({ node }) => node !== null);
    const hasBegun = chance.pick([
      () => site.instances.some((instance) => this.store.downloaders.has(instance)),
      () => site.lines.slice(from).some((line) => line.includes('founded from')),
      hasNode,
    ]);
    await this.#pass(3 * this.rules.patience, () => hasBegun() || hasNode());
    await this.sim.advance(chance.below(chance.pick([10, 100, 1500])));
    // The instance with the lowest id restores.
    const victim = chance.pick([site.instances.toSorted((a, b) => a.id - b.id)[0], chance.pick(site.instances)]);
    if (chance.chance(0.3)) return site.reboot(victim);
    site.lose([victim]);
    site.fill();
    await this.#pass(100);
    await this.#loseInTurn();
  }

  /** Empty instances start where neither discovery nor the network leads to the fleet. */
  async #partition(): Promise<void> {
    const { sim, rules } = this;
    const chance = this.#chance;
    const live = this.#production;
    const empty = new Site(this, live.options);
    const idsAt = ({ instances }: Site): number[] => instances.map(({ id }) => id);
    rules.partitionedAt = sim.now;
    empty.fill();
    sim.partition(idsAt(live), idsAt(empty));
    if (live.instances.length > 1 && chance.chance(0.3)) await live.reboot(chance.pick(live.instances));
    await this.#pass(rules.patience + chance.between(3000, 10_000), () => empty.serves);
    sim.heal();
    if (rules.wasInvisible) return empty.lose();
    if (chance.chance(0.5)) {
      live.lose();
      this.#production = empty;
      return;
    }
    [live.peer, empty.peer] = [empty, live];
    await this.#require('Restores', empty, () => empty.serves);
    empty.lose();
    live.lose();
  }
}
