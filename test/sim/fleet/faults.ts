import type { ServerSpec } from '../../../src/api/members.ts';
import { SimDisk } from '../../../src/testing/disk/disk.ts';
import { Chance } from '../../../src/testing/time/chance.ts';
import { serversIn, versionOf } from '../../../src/zab/ensemble-config.ts';
import { Rollout } from './rollout.ts';
import type { SimCopy, World } from './world.ts';

/**
 * Injects the faults of a fleet. It keeps two limits, which are those of the manual:
 *
 * - Discovery: either every successful lookup contains one common copy, or fewer than twice `voters` disks ever exist.
 *   Otherwise a lookup can fail, be slow, be up to 30 s old, and omit any copy.
 * - Disks: a majority of the voters keeps its disks, in every membership that is agreed or proposed.
 */
export class FleetFaults {
  readonly counts = new Map<string, number>();
  readonly #world: World;
  readonly #chance: Chance;
  /** The copy that every lookup contains; null if lookups are arbitrary. */
  #anchor: SimCopy | null;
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
    const isArbitrary = world.copies.length < 2 * world.voters && chance.chance(0.4);
    this.#anchor = isArbitrary ? null : chance.pick(world.copies);
    const [lag, omitted, failing, delay] = [
      [0, 3000, 30_000],
      [0, 0.3, 0.7],
      [0, 0.3],
      [5, 3000],
    ].map((x) => chance.pick(x));
    const accurate = world.dns;
    world.dnsDelay = () => (this.#isOver ? 1 : chance.below(delay));
    world.dns = (copy) => {
      if (this.#isOver) return accurate(copy);
      if (chance.chance(failing)) return null;
      const asOf = world.kernel.now - chance.below(lag + 1);
      const stale = this.#history.findLast(({ at }) => at <= asOf)?.addresses ?? [];
      return [
        ...new Set([...stale.filter(() => !chance.chance(omitted)), ...(this.#anchor ? [this.#anchor.address] : [])]),
      ];
    };
    const restart = (copy: SimCopy): void => {
      world.crash(copy);
      this.#later(1000, () => this.#boot(copy));
    };
    this.#rollout = chance.chance(0.4) ? new Rollout(world, restart) : undefined;
    for (const copy of world.copies) this.#later(chance.pick([10, 1000, 10_000]), () => this.#boot(copy));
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
    const victim = (chance.chance(0.3) ? world.leader : undefined) ?? chance.pick(world.copies);
    const how = chance.pick(['process', 'power'] as const);
    const faults: Record<string, () => unknown> = {
      crash: () => this.#restart(victim, () => world.crash(victim, how)),
      'lost disk': () => this.#replace(victim, how),
      'lost disk of a voter': () =>
        this.#replace(
          world.copies.find(({ node }) => node?.role === 'following'),
          how,
        ),
      shutdown: () => this.#shutDown(victim),
      'all addresses change': () => this.#moveAll(),
      partition: () => this.#partition(),
      pause: () => victim.machine.pause(chance.below(8000)),
      'scale up': () => world.copies.length < 9 && this.#hasSpareDisk && this.#addCopy(),
      'scale down': () => world.copies.length > world.voters && this.#destroy(victim, how),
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

  #boot(copy: SimCopy): void {
    const world = this.#world;
    if (!world.copies.includes(copy)) return;
    world.boot(copy);
    const addresses = world.copies.filter(({ machine }) => machine.up).map(({ address }) => address);
    this.#history.push({ at: world.kernel.now, addresses });
  }

  #address(): string {
    const free = this.#freeAddresses;
    if (free.length === 0 || this.#chance.chance(0.3)) return this.#world.newAddress();
    this.#count('reused address');
    return free.splice(this.#chance.below(free.length), 1)[0];
  }

  #restart(copy: SimCopy, end: () => void): void {
    end();
    if (this.#chance.chance(0.4)) {
      const old = copy.address;
      this.#world.move(copy, this.#address());
      this.#freeAddresses.push(old);
    }
    this.#later(this.#chance.pick([100, 4000, 40_000]), () => this.#boot(copy));
  }

  #shutDown(copy: SimCopy): boolean {
    if (!copy.isReady) return false;
    const { life } = copy.machine;
    void copy.node!.shutdown().then(() => {
      if (copy.machine.life !== life) return;
      this.#world.crash(copy);
      if (this.#isOver || this.#chance.chance(0.5) || !this.#replace(copy, 'process')) this.#restart(copy, () => {});
    });
    return true;
  }

  #moveAll(): void {
    const world = this.#world;
    const isShuffled = this.#chance.chance(0.6);
    const addresses = this.#chance.shuffle(
      world.copies.map(({ address }) => (isShuffled ? address : world.newAddress())),
    );
    for (const [i, copy] of world.copies.entries()) {
      world.crash(copy, 'power');
      world.move(copy, addresses[i]);
      this.#later(5000, () => this.#boot(copy));
    }
  }

  #partition(): void {
    const { copies, network } = this.#world;
    const ids = this.#chance.shuffle(copies.map(({ machine }) => machine.id));
    const side = ids.splice(0, this.#chance.between(1, Math.ceil(ids.length / 2)));
    network.partition(side, ids, { oneWay: this.#chance.chance(0.2) });
    this.#later(this.#chance.pick([3000, 15_000, 60_000]), () => network.heal());
  }

  get #hasSpareDisk(): boolean {
    return this.#anchor !== null || this.#world.machines + 1 < 2 * this.#world.voters;
  }

  #addCopy(): void {
    const copy = this.#world.add(this.#address());
    this.#later(this.#chance.pick([100, 10_000]), () => this.#boot(copy));
  }

  #replace(copy: SimCopy | undefined, how: 'process' | 'power'): boolean {
    if (copy === undefined || !this.#hasSpareDisk || !this.#destroy(copy, how)) return false;
    this.#addCopy();
    return true;
  }

  #destroy(copy: SimCopy, how: 'process' | 'power'): boolean {
    const world = this.#world;
    const others = world.copies.filter((other) => other !== copy);
    // Lookups can switch to any copy that has joined.
    const anchor = this.#anchor === copy ? others.find((other) => storedBy(other).record?.ensemble) : this.#anchor;
    if (anchor === undefined || !this.#survivesWithout(copy, others)) return false;
    this.#anchor = anchor;
    const { record } = storedBy(copy);
    if (record !== undefined) world.lostIds.add(record.id);
    this.#freeAddresses.push(world.destroy(copy, how));
    return true;
  }

  #survivesWithout(copy: SimCopy, others: readonly SimCopy[]): boolean {
    const world = this.#world;
    // One or two voters tolerate no loss, not even of a copy that is about to get a vote.
    if (world.voters < 3 && (copy.machine.up || world.kernel.now - copy.downSince < 20_000)) return false;
    const stored = world.copies.map(storedBy);
    const lost = new Set([...world.lostIds, stored[world.copies.indexOf(copy)].record?.id]);
    const texts = others
      .map((other) => stored[world.copies.indexOf(other)].config)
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

/** The record that a copy has written, and the membership that would survive a power loss. */
function storedBy({ disk, machine }: SimCopy) {
  const textOf = (bytes?: Uint8Array) => bytes && new TextDecoder().decode(bytes);
  const record = textOf(disk.get('/data/zab-ensemble.copy'));
  return {
    record: record === undefined ? undefined : JSON.parse(record.split('\n')[0]),
    config: textOf(new SimDisk(machine, new Chance(0, 'image'), disk.image()).get('/data/zab-ensemble.config')),
  };
}
