import { openSync } from 'node:fs';
import { join } from 'node:path';
import type { RunningChild } from '../../support/children.ts';
import { eventually } from '../../support/waiting.ts';
import { dropPackets, type Host } from './hosts.ts';
import type { Status, System } from './systems.ts';

/** How often each member gets a new write, whether or not it has answered the earlier ones, ms. */
const WRITE_INTERVAL = 100;
/** How long a cluster without faults has to become whole, ms. */
const PATIENCE = 120_000;

interface Acknowledgement {
  readonly host: Host;
  readonly key: string;
  readonly at: number;
}

const setOf = (hosts: readonly Host[]): string => `{ ${hosts.map(({ address }) => address)} }`;
const between = (from: readonly Host[], to: readonly Host[]): string => `ip saddr ${setOf(from)} ip daddr ${setOf(to)}`;

export function longestGap(acknowledged: readonly { readonly at: number }[], from: number, to: number): number {
  const times = [from, ...acknowledged.map(({ at }) => at).filter((at) => at > from && at < to), to];
  const gaps = times.slice(1).map((at, i) => at - times[i]);
  return gaps.at(-1)! > (to - from) / 2 ? Infinity : Math.max(...gaps);
}

/** The members of one system, under a steady load of writes, with their faults. */
export class Cluster {
  readonly #processes = new Map<Host, RunningChild>();
  #dropped: string[] = [];
  readonly #acknowledged: Acknowledgement[] = [];
  #load: NodeJS.Timeout | undefined;

  /** `name` resolves to the hosts. The members' data and logs are in `directory`. */
  constructor(
    readonly system: System,
    readonly name: string,
    readonly hosts: readonly Host[],
    readonly directory: string,
  ) {}

  async start(): Promise<void> {
    await this.heal();
    let writes = 0;
    this.#load = setInterval(() => {
      const [host, key] = [this.hosts[writes % this.hosts.length], `key${writes++}`];
      this.system.put(host, key).then(
        () => this.#acknowledged.push({ host, key, at: performance.now() }),
        () => {},
      );
    }, WRITE_INTERVAL / this.hosts.length);
    await this.whole();
  }

  async stop(): Promise<void> {
    clearInterval(this.#load);
    await Promise.all(this.hosts.map((host) => this.kill(host)));
  }

  // ---- faults ----

  /** Drops what any of `from` sends to any of `to`. */
  cut(from: readonly Host[], to: readonly Host[]): Promise<void> {
    return this.#drop(between(from, to));
  }

  separate(a: readonly Host[], b: readonly Host[]): Promise<void> {
    return this.#drop(between(a, b), between(b, a));
  }

  block(host: Host, port: number): Promise<void> {
    return this.#drop(`ip daddr ${host.address} tcp dport ${port}`);
  }

  #drop(...matches: string[]): Promise<void> {
    this.#dropped.push(...matches);
    return dropPackets(this.name, this.#dropped);
  }

  async kill(host: Host): Promise<void> {
    const member = this.#processes.get(host);
    this.#processes.delete(host);
    await member?.stop();
  }

  /** Ends the dropping of packets, and starts the members that were killed. */
  async heal(): Promise<void> {
    this.#dropped = [];
    await this.#drop();
    for (const host of this.hosts.filter((member) => !this.#processes.has(member))) {
      const dataDir = join(this.directory, host.address);
      const [program, ...args] = this.system.command({ host, hosts: this.hosts, name: this.name, dataDir });
      this.#processes.set(host, host.spawn(program, args, openSync(`${dataDir}.log`, 'a')));
    }
  }

  // ---- observations ----

  #statuses(): Promise<(Status | undefined)[]> {
    return Promise.all(this.hosts.map((host) => this.system.status(host).catch(() => undefined)));
  }

  async epoch(): Promise<number> {
    return Math.max(...(await this.#statuses()).map((status) => status?.epoch ?? 0));
  }

  /** Waits until every member has written again and all voters are in place. Resolves to the leader. */
  async whole(): Promise<Host> {
    const began = performance.now();
    const leaderOfAll = async (): Promise<Host | false> => {
      if (this.allWriteAfter(began) === Infinity) return false;
      const statuses = await this.#statuses();
      const leaders = this.hosts.filter((_, i) => statuses[i]?.leads);
      return leaders.length === 1 && statuses.every((status) => status?.isWhole) && leaders[0];
    };
    return eventually(`${this.system.name} is whole without faults`, leaderOfAll, { timeout: PATIENCE, interval: 200 });
  }

  /** The longest time without an acknowledged write at any member, ms. Infinity if writes had not resumed by `to`. */
  longestGap(from: number, to: number): number {
    return longestGap(this.#acknowledged, from, to);
  }

  /** How long after `from` the last member had a write acknowledged, ms. Infinity if one has had none. */
  allWriteAfter(from: number): number {
    const firstAt = (host: Host): number =>
      this.#acknowledged.find((write) => write.at > from && write.host === host)?.at ?? Infinity;
    return Math.max(...this.hosts.map(firstAt)) - from;
  }

  /** Counts the acknowledged writes, and those that any member lacks. */
  async audit(): Promise<{ acknowledged: number; lost: number }> {
    const keys = this.#acknowledged.map(({ key }) => key);
    const stored = await Promise.all(this.hosts.map(async (host) => new Set(await this.system.keys(host))));
    return { acknowledged: keys.length, lost: keys.filter((key) => stored.some((set) => !set.has(key))).length };
  }
}
