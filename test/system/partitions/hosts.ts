import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { RunningChild, runChild, runChildSync } from '../../support/children.ts';

/*
 * Hosts on a bridge, each a network namespace. This process must have network and mount namespaces of its own, so that
 * nothing here is visible to the machine and no packet leaves it.
 */

const SUBNET = '10.77.0';
/** The address of this process and of the DNS server. No fault affects it. */
const HUB = `${SUBNET}.254`;

const run = (command: string, input?: string): void => {
  const [program, ...args] = command.split(' ');
  runChildSync(program, args, { input });
};

export class Host {
  readonly address: string;
  readonly #name: string;

  constructor(number: number) {
    const name = `host${number}`;
    this.#name = name;
    this.address = `${SUBNET}.${number}`;
    run(`ip netns add ${name}`);
    run(`ip link add ${name} up master hub type veth peer name eth0 netns ${name}`);
    run(`ip -netns ${name} -batch -`, `address add ${this.address}/24 dev eth0\nlink set eth0 up\nlink set lo up\n`);
  }

  spawn(program: string, args: readonly string[], log: number): RunningChild {
    return new RunningChild('ip', ['netns', 'exec', this.#name, program, ...args], { stdio: ['ignore', log, log] });
  }
}

/**
 * Replaces the rules of one table in a single step. The bridge then drops the packets that match any of the
 * expressions, so that neither sender nor receiver learns of it.
 */
export async function dropPackets(table: string, matches: readonly string[]): Promise<void> {
  const rules = matches.map((match) => `${match} drop; `).join('');
  const chain = `chain forward { type filter hook forward priority 0; ${rules}}`;
  await runChild('nft', [
    `add table bridge ${table}; flush table bridge ${table}; table bridge ${table} { ${chain}; }`,
  ]);
}

export class Network {
  readonly #directory: string;
  readonly #records: string[] = [];
  #hosts = 0;

  constructor(directory: string) {
    this.#directory = directory;
    run('mount --types tmpfs tmpfs /run');
    run('ip -batch -', `link set lo up\nlink add hub up type bridge\naddress add ${HUB}/24 dev hub\n`);
  }

  /** Adds hosts. The name resolves to all of them. */
  addHosts(name: string, count: number): Host[] {
    const hosts = Array.from({ length: count }, () => new Host(++this.#hosts));
    this.#records.push(...hosts.map(({ address }) => `${address} ${name}\n`));
    return hosts;
  }

  /** Starts the DNS server for the hosts that were added, and makes it the resolver of all. */
  serveNames(): void {
    const [records, resolver] = [join(this.#directory, 'hosts'), join(this.#directory, 'resolv.conf')];
    writeFileSync(records, this.#records.join(''));
    writeFileSync(resolver, `nameserver ${HUB}\n`);
    runChildSync('mount', ['--bind', resolver, '/etc/resolv.conf']);
    const flags = [
      'no-daemon',
      'conf-file=/dev/null',
      'no-resolv',
      'no-hosts',
      `addn-hosts=${records}`,
      'local=/test/',
    ];
    new RunningChild(
      'dnsmasq',
      flags.map((flag) => `--${flag}`),
      { stdio: 'ignore' },
    );
  }
}
