import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect, type Session, ZabError } from 'zab-ensemble';
import { freePorts } from '../support/ports.ts';
import { bold, count, cyan, green, red, say } from '../support/print.ts';
import { Child } from '../support/processes.ts';
import type { ElasticHandlers } from './elastic-replica.ts';
import { nameOf, PARENT } from './names.ts';

/*
 * While a client writes, an ensemble grows from one replica to three and five, moves to three other processes, restarts
 * them, and shrinks to one. Each step prints the longest gap between acknowledged writes; on a busy machine that is
 * mostly time spent waiting for a CPU. At the end the remaining replica must have every acknowledged write.
 */

const WRITERS = 4;
/**
 * Node.js compiles a function on its first call, and a failover is the first call of many. This flag compiles them all
 * at startup.
 */
const NODE_OPTIONS = ['--no-lazy'];

/** Continuously creates numbered znodes, retrying each until it is acknowledged. */
class Load {
  readonly session: Session;
  readonly acknowledged: string[] = [];
  #next = 0;
  #last = performance.now();
  #gap = 0;
  #isOver = false;
  readonly #writers: Promise<void>[];

  constructor(session: Session) {
    this.session = session;
    this.#writers = Array.from({ length: WRITERS }, () => this.#write());
  }

  /** The longest time without an acknowledgement since the last call, ms. */
  takeGap(): number {
    const gap = Math.max(this.#gap, performance.now() - this.#last);
    this.#gap = 0;
    return gap;
  }

  async end(): Promise<void> {
    this.#isOver = true;
    await Promise.all(this.#writers);
  }

  async #write(): Promise<void> {
    while (!this.#isOver) {
      const name = nameOf(this.#next++);
      while (!(await this.#create(`${PARENT}/${name}`)));
      const now = performance.now();
      this.#gap = Math.max(this.#gap, now - this.#last);
      this.#last = now;
      this.acknowledged.push(name);
    }
  }

  /** Returns whether the znode exists. */
  async #create(path: string): Promise<boolean> {
    try {
      await this.session.create(path);
      return true;
    } catch (error) {
      if (!(error instanceof ZabError)) throw error;
      // An earlier attempt succeeded, but its reply was lost.
      if (error.code === 'NODE_EXISTS') return true;
      if (error.code !== 'CONNECTION_LOSS') throw error;
      await this.session.ready();
      return false;
    }
  }
}

interface Replica {
  readonly process: Child<ElasticHandlers>;
  readonly electionPort: number;
  readonly clientPort: number;
}

class Elastic {
  readonly directory: string;
  /** The oldest first. */
  readonly #members: Replica[] = [];
  readonly #all: Replica[] = [];

  constructor(directory: string) {
    this.directory = directory;
  }

  async run(): Promise<boolean> {
    const [first] = await this.#start(1);
    const client = await connect(`127.0.0.1:${first.clientPort}`, { followMembers: true, timeout: 30_000 });
    await client.create(PARENT);
    const load = new Load(client);
    say('A client writes continuously. Each line ends with the longest gap between its replies.');
    await this.#step(load, 'baseline', async () => {});
    for (const howMany of [2, 2, 3]) {
      const next = await this.#start(howMany);
      await this.#step(load, `${howMany} more processes join`, () => this.#join(next));
    }
    await this.#step(load, 'the first 5 leave, one by one', () => this.#leave(5));
    await this.#step(load, 'the other 3 restart, one by one', async () => {
      for (const { process } of this.#members) await process.call('restart', undefined);
    });
    await this.#step(load, '2 of them leave', () => this.#leave(2));
    await load.end();
    await client.close();

    const names = new Set(await this.#members[0].process.call('names', undefined));
    const missing = load.acknowledged.filter((name) => !names.has(name));
    const { length } = load.acknowledged;
    say(
      missing.length === 0
        ? green(`all ${count(length)} acknowledged writes are present`)
        : red(`${missing.length} of ${length} are missing`),
    );
    return missing.length === 0;
  }

  async close(): Promise<void> {
    for (const { process } of this.#members) await process.call('stop', undefined).catch(() => {});
    for (const { process } of this.#all) await process.kill();
  }

  async #step(load: Load, what: string, work: () => Promise<void>): Promise<void> {
    load.takeGap();
    await work();
    const before = load.acknowledged.length;
    while (load.acknowledged.length < before + 500) await new Promise((resolve) => setTimeout(resolve, 5));
    const gap = `${load.takeGap().toFixed(0)} ms`;
    const members = await this.#members[0].process.call('members', undefined);
    say(`${bold(what.padEnd(32))} ${members} ${members === 1 ? 'member ' : 'members'} ${cyan(gap.padStart(8))}`);
  }

  /** Starts processes. The very first one founds the ensemble. */
  async #start(howMany: number): Promise<Replica[]> {
    const replicas: Replica[] = [];
    for (let k = 0; k < howMany; k++) {
      const [electionPort, clientPort] = await freePorts(2);
      const process = new Child<ElasticHandlers>(
        `replica at ${clientPort}`,
        new URL('elastic-replica.ts', import.meta.url),
        NODE_OPTIONS,
      );
      replicas.push({ process, electionPort, clientPort });
    }
    this.#all.push(...replicas);
    await Promise.all(replicas.map(({ process }) => process.call('loaded', undefined)));
    if (this.#members.length > 0) return replicas;
    const [{ process, electionPort, clientPort }] = replicas;
    const client = { host: '127.0.0.1', port: clientPort };
    const servers = [{ id: 1, ...(await this.#address(electionPort)), client }];
    await process.call('begin', {
      id: 1,
      servers,
      reconfigEnabled: true,
      clientPort,
      dataDir: join(this.directory, String(clientPort)),
    });
    this.#members.push(replicas[0]);
    return replicas;
  }

  async #address(electionPort: number) {
    const [quorumPort] = await freePorts(1);
    return { host: '127.0.0.1', quorumPort, electionPort };
  }

  async #join(replicas: readonly Replica[]): Promise<void> {
    const member = `127.0.0.1:${this.#members[0].electionPort}`;
    await Promise.all(
      replicas.map(async ({ process, electionPort, clientPort }) => {
        const self = await this.#address(electionPort);
        await process.call('join', {
          join: member,
          self,
          clientPort,
          dataDir: join(this.directory, String(clientPort)),
        });
      }),
    );
    this.#members.push(...replicas);
  }

  async #leave(howMany: number): Promise<void> {
    for (const { process } of this.#members.splice(0, howMany)) await process.call('leave', undefined);
  }
}

const directory = await mkdtemp(join(tmpdir(), 'zab-elastic-'));
const demo = new Elastic(directory);
try {
  process.exitCode = (await demo.run()) ? 0 : 1;
} finally {
  await demo.close();
  await rm(directory, { recursive: true, force: true });
}
