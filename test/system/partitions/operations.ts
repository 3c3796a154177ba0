import { openSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { RunningChild } from '../../support/children.ts';
import { eventually } from '../../support/waiting.ts';
import { longestGap } from './cluster.ts';
import { dropPackets, type Host, type Network } from './hosts.ts';
import { call, type Status, type System } from './systems.ts';

/* What only a fleet can go through: it has more instances than voters, and they end for good. */

interface Instance {
  readonly host: Host;
  /** Its HTTP port. */
  readonly port: number;
  readonly process: RunningChild;
}

/** Instances that get ten writes a second in total. */
class Fleet {
  instances: Instance[] = [];
  readonly acknowledged: { readonly key: string; readonly at: number }[] = [];
  readonly #load: NodeJS.Timeout;

  constructor(
    readonly system: System,
    readonly network: Network,
    readonly directory: string,
  ) {
    let writes = 0;
    this.#load = setInterval(() => {
      const key = `key${writes++}`;
      const { host, port } = this.instances[writes % this.instances.length] ?? {};
      const acknowledge = (): unknown => this.acknowledged.push({ key, at: performance.now() });
      if (host !== undefined) call(host, port, `/put/${key}`).then(acknowledge, () => {});
    }, 100);
  }

  /** Starts `workers` instances on each of `hosts`, and resolves to the leader when all are in place. */
  async add(hosts: readonly Host[], workers: number, known = hosts): Promise<Instance> {
    const slots = Array.from({ length: workers }, (_, i) => i);
    const name = known.flatMap(({ address }) => slots.map((i) => `${address}:${2880 + 3 * i}`)).join();
    for (const host of hosts) {
      for (const i of slots) {
        const dataDir = join(this.directory, `${host.address}-${i}`);
        const [program, ...args] = this.system.command({ host, hosts, name, dataDir });
        const process = host.spawn(program, [...args, `${8080 + i}`], openSync(`${dataDir}.log`, 'a'));
        this.instances.push({ host, port: 8080 + i, process });
      }
    }
    let statuses: (Status | undefined)[] = [];
    await eventually('a whole fleet', async () => {
      const asked = this.instances.map(({ host, port }) => call<Status>(host, port, '/status').catch(() => undefined));
      statuses = await Promise.all(asked);
      return statuses.every((status) => status?.isWhole) && statuses.some((status) => status?.leads);
    });
    return this.instances[statuses.findIndex((status) => status?.leads)];
  }

  async end(hosts: readonly Host[], signal: NodeJS.Signals): Promise<void> {
    const ending = this.instances.filter(({ host }) => hosts.includes(host));
    this.instances = this.instances.filter((instance) => !ending.includes(instance));
    await Promise.all(ending.map(({ process }) => process.stop(signal)));
  }

  /** Resolves to the number of acknowledged writes that an instance lacks. */
  async stop(): Promise<number> {
    clearInterval(this.#load);
    const keys = this.acknowledged.map(({ key }) => key);
    const stored = await Promise.all(
      this.instances.map(({ host, port }) => call<string[]>(host, port, '/keys').catch(() => [])),
    );
    await this.end(
      this.instances.map(({ host }) => host),
      'SIGKILL',
    );
    return keys.filter((key) => stored.some((list) => !list.includes(key))).length;
  }
}

/** Each starts a fleet, and resolves to the fault. */
export const OPERATIONS: Readonly<Record<string, (fleet: Fleet) => Promise<() => Promise<void>>>> = {
  async "the leader's machine is lost, one of three with four instances each"(fleet) {
    const { host } = await fleet.add(fleet.network.addHosts('machines.test', 3), 4);
    return async () => {
      await dropPackets('machines', [`ip saddr ${host.address}`, `ip daddr ${host.address}`]);
      await fleet.end([host], 'SIGKILL');
    };
  },
  async 'blue/green from three instances to three'(fleet) {
    const [blue, green] = ['blue', 'green'].map((name) => fleet.network.addHosts(`${name}.test`, 3));
    await fleet.add(blue, 1);
    await fleet.add(green, 1, [...blue, ...green]);
    return () => fleet.end(blue, 'SIGTERM');
  },
};

/** The longest gap between writes in the `lasting` ms after the fault, and how many acknowledged writes are lost. */
export async function operate(name: string, lasting: number, ...parts: [System, Network, string]) {
  const fleet = new Fleet(...parts);
  const inject = await OPERATIONS[name](fleet);
  const began = performance.now();
  await Promise.all([inject(), sleep(lasting)]);
  return { gap: longestGap(fleet.acknowledged, began, performance.now()), lost: await fleet.stop() };
}
