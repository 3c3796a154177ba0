import type { ServerSpec } from '../../../src/api/members.ts';
import { SimDisk } from '../../../src/testing/disk/disk.ts';
import { Chance } from '../../../src/testing/time/chance.ts';
import { serversIn, versionOf } from '../../../src/zab/ensemble-config.ts';
import { Rollout } from './rollout.ts';
import type { SimInstance, World } from './world.ts';

/**
 * Injects the faults of a fleet. It keeps two limits, which are those of the manual:
 *
 * - Discovery: either every successful lookup contains one common instance, or fewer than twice `voters` disks ever
 * exist.
 *   Otherwise a lookup can fail, be slow, be up to 30 s old, and omit any instance.
 * - Disks: a majority of the voters keeps its disks, in every membership that is agreed or proposed.
 */
export class FleetFaults {
  readonly counts = new Map<string, number>();
  readonly #world: World;
  readonly #chance: Chance;
  /** The instance that every lookup contains; null if lookups are arbitrary. */
  #anchor: SimInstance | null;
  /** The addresses that DNS had at each time. */
  readonly #history: { readonly at: number; readonly addresses: readonly string[] }[] = [];
  readonly #freeAddresses: string[] = [];
  readonly #rollout: Rollout | undefined;
  #mix: readonly string[] | undefined;
  #isOver = false;

  constructor(world: World) {
    this.#world = world;
    const chance = world.chance.fork('faults');
    this.#chance = chance;
    const isArbitrary = world.instances.length < 2 * world.voters && chance.chance(0.4);
    this.#anchor = isArbitrary ? null : chance.pick(world.instances);
    const [lag, omitted, failing, delay] = [
      [0, 3000, 30_000],
      [0, 0.3, 0.7],
      [0, 0.3],
      [5, 3000],
    ].map((x) => chance.pick(x));
    const accurate = world.dns;
    world.dnsDelay = () => (this.#isOver ? 1 : chance.below(delay));
    world.dns = (instance) => {
      if (this.#isOver) return accurate(instance);
      if (chance.chance(failing)) return null;
      const asOf = world.kernel.now - chance.below(lag + 1);
      const stale = this.#history.findLast(({ at }) => at <= asOf)?.addresses ?? [];
      return [
        ...new Set([...stale.filter(() => !chance.chance(omitted)), ...(this.#anchor ? [this.#anchor.address] : [])]),
      ];
    };
    const restart = (instance: SimInstance): void => {
      world.crash(instance);
      this.#later(1000, () => this.#boot(instance));
    };
    this.#rollout = chance.chance(0.4) ? new Rollout(world, restart) : undefined;
    for (const instance of world.instances) this.#later(chance.pick([10, 1000, 10_000]), () => this.#boot(instance));
  }

  async run(duration: number): Promise<void> {
    const { kernel, network } = this.#world;
    const gap = this.#chance.pick([1000, 4000, 12_000]);
    const rollout = this.#rollout?.run(duration, (name) => this.#count(name));
    while (kernel.now < duration) {
      await kernel.sleep(this.#chance.below(gap));
      this.#inject();
    }
    await rollout;
    this.#isOver = true;
    network.heal();
    // Shutdowns and pauses are still in progress.
    await kernel.sleep(15_000);
  }

  #inject(): void {
    const world = this.#world;
    const chance = this.#chance;
    const victim = (chance.chance(0.3) ? world.leader : undefined) ?? chance.pick(world.instances);
    const how = chance.pick(['process', 'power'] as const);
    const faults: Record<string, () => unknown> = {
      crash: () => this.#restart(victim, () => world.crash(victim, how)),
      'lost disk': () => this.#replace(victim, how),
      'lost disk of a voter': () =>
        this.#replace(
          world.instances.find(({ node }) => node?.role === 'following'),
          how,
        ),
      shutdown: () => this.#shutDown(victim),
      'all addresses change': () => this.#moveAll(),
      partition: () => this.#partition(),
      pause: () => victim.machine.pause(chance.below(8000)),
      'scale up': () => world.instances.length < 9 && this.#hasSpareDisk && this.#addInstance(),
      'scale down': () => world.instances.length > world.voters && this.#destroy(victim, how),
    };
    // Each run has its own mix, so that frequent outages do not crowd out the faults that need a serving fleet.
    this.#mix ??= chance.shuffle(Object.keys(faults)).slice(0, chance.between(2, 9));
    const name = chance.pick(this.#mix);
    world.kernel.note(0, `fault: ${name}, machine ${victim.machine.id}`);
    if (faults[name]() !== false) this.#count(name);
  }

  #count(name: string): void {
    this.counts.set(name, (this.counts.get(name) ?? 0) + 1);
  }

  #later(within: number, action: () => void): void {
    this.#world.kernel.after(this.#chance.below(within), null, 'fault', action);
  }

  #boot(instance: SimInstance): void {
    const world = this.#world;
    if (!world.instances.includes(instance)) return;
    world.boot(instance);
    const addresses = world.instances.filter(({ machine }) => machine.up).map(({ address }) => address);
    this.#history.push({ at: world.kernel.now, addresses });
  }

  #address(): string {
    const free = this.#freeAddresses;
    if (free.length === 0 || this.#chance.chance(0.3)) return this.#world.newAddress();
    this.#count('reused address');
    return free.splice(this.#chance.below(free.length), 1)[0];
  }

  #restart(instance: SimInstance, end: () => void): void {
    end();
    if (this.#chance.chance(0.4)) {
      const old = instance.address;
      this.#world.move(instance, this.#address());
      this.#freeAddresses.push(old);
    }
    this.#later(this.#chance.pick([100, 4000, 40_000]), () => this.#boot(instance));
  }

  #shutDown(instance: SimInstance): boolean {
    if (!instance.isReady) return false;
    const { life } = instance.machine;
    void instance.node!.shutdown().then(() => {
      if (instance.machine.life !== life) return;
      this.#world.crash(instance);
      if (this.#isOver || this.#chance.chance(0.5) || !this.#replace(instance, 'process'))
        this.#restart(instance, () => {});
    });
    return true;
  }

  #moveAll(): void {
    const world = this.#world;
    const isShuffled = this.#chance.chance(0.6);
    const addresses = this.#chance.shuffle(
      world.instances.map(({ address }) => (isShuffled ? address : world.newAddress())),
    );
    for (const [i, instance] of world.instances.entries()) {
      world.crash(instance, 'power');
      world.move(instance, addresses[i]);
      this.#later(5000, () => this.#boot(instance));
    }
  }

  #partition(): void {
    const { instances, network } = this.#world;
    const ids = this.#chance.shuffle(instances.map(({ machine }) => machine.id));
    const side = ids.splice(0, this.#chance.between(1, Math.ceil(ids.length / 2)));
    network.partition(side, ids, { oneWay: this.#chance.chance(0.2) });
    this.#later(this.#chance.pick([3000, 15_000, 60_000]), () => network.heal());
  }

  get #hasSpareDisk(): boolean {
    return this.#anchor !== null || this.#world.machines + 1 < 2 * this.#world.voters;
  }

  #addInstance(): void {
    const instance = this.#world.add(this.#address());
    this.#later(this.#chance.pick([100, 10_000]), () => this.#boot(instance));
  }

  #replace(instance: SimInstance | undefined, how: 'process' | 'power'): boolean {
    if (instance === undefined || !this.#hasSpareDisk || !this.#destroy(instance, how)) return false;
    this.#addInstance();
    return true;
  }

  #destroy(instance: SimInstance, how: 'process' | 'power'): boolean {
    const world = this.#world;
    const others = world.instances.filter((other) => other !== instance);
    // Lookups can switch to any instance that has joined.
    const anchor = this.#anchor === instance ? others.find((other) => storedBy(other).record?.ensemble) : this.#anchor;
    if (anchor === undefined || !this.#survivesWithout(instance, others)) return false;
    this.#anchor = anchor;
    const { record } = storedBy(instance);
    if (record !== undefined) world.lostIds.add(record.id);
    this.#freeAddresses.push(world.destroy(instance, how));
    return true;
  }

  #survivesWithout(instance: SimInstance, others: readonly SimInstance[]): boolean {
    const world = this.#world;
    // One or two voters tolerate no loss, not even of an instance that is about to get a vote.
    if (world.voters < 3 && (instance.machine.up || world.kernel.now - instance.downSince < 20_000)) return false;
    const stored = world.instances.map(storedBy);
    const lost = new Set([...world.lostIds, stored[world.instances.indexOf(instance)].record?.id]);
    const texts = others
      .map((other) => stored[world.instances.indexOf(other)].config)
      .filter((text) => text !== undefined);
    const version = (text: string): bigint => BigInt(versionOf(text)!.toString());
    const [agreed] = texts.sort((a, b) => Number(version(b) - version(a)));
    const plans = stored.flatMap(({ record }) => record?.accepted?.plan.config ?? record?.ensemble?.config ?? []);
    const memberships: (readonly ServerSpec[])[] = [
      ...(agreed === undefined ? plans : [agreed]).map((text) => serversIn(text)!),
      ...world.proposals.filter(({ after }) => agreed === undefined || after >= version(agreed)).map((p) => p.servers),
    ];
    return memberships.every((servers) => {
      const voters = servers.filter(({ role }) => role !== 'observer');
      return voters.filter(({ id }) => !lost.has(id)).length > voters.length / 2;
    });
  }
}

/** The record that an instance has written, and the membership that would survive a power loss. */
function storedBy({ disk, machine }: SimInstance) {
  const textOf = (bytes?: Uint8Array) => bytes && new TextDecoder().decode(bytes);
  const record = textOf(disk.get('/data/zab-ensemble.copy'));
  return {
    record: record === undefined ? undefined : JSON.parse(record.split('\n')[0]),
    config: textOf(new SimDisk(machine, new Chance(0, 'image'), disk.image()).get('/data/zab-ensemble.config')),
  };
}
