import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import type { ServerSpec } from 'zab-ensemble';
import { loopbackServers } from '../support/ports.ts';
import { bold, count, cyan, dim, green, red, say } from '../support/print.ts';
import { Child, sharedNow, until } from '../support/processes.ts';
import { verify } from './checks.ts';
import type { DemoHandlers, WriteReport } from './replica.ts';

/*
 * Three replicas, each in its own process with its data on disk. While a client on a follower writes, the leader is
 * killed with SIGKILL and restarted. At the end all three replicas must have every acknowledged write, in the same
 * order.
 */

type Replica = Child<DemoHandlers>;

/** Low enough that the killed replica is back before the writes finish. */
const OUTSTANDING = 6;

class Demo {
  readonly servers: readonly ServerSpec[];
  readonly directory: string;
  readonly writes: number;
  readonly #replicas = new Map<number, Replica>();

  constructor(servers: readonly ServerSpec[], directory: string, writes: number) {
    this.servers = servers;
    this.directory = directory;
    this.writes = writes;
  }

  async run(): Promise<boolean> {
    say(`starting ${bold('three replicas')}, data in ${dim(this.directory)}`);
    await Promise.all(this.servers.map(({ id }) => this.#start(id)));
    const { leaderId, epoch } = await this.#replica(1).call('status', undefined);
    if (leaderId === undefined) throw new Error('the ensemble is serving without a leader');
    const [writerId, otherId] = this.servers.map(({ id }) => id).filter((id) => id !== leaderId);
    say(`replica ${bold(String(leaderId))} leads epoch ${epoch}; ${writerId} and ${otherId} follow`);

    const writer = this.#replica(writerId);
    await writer.call('prepareWriter', { count: this.writes });
    say(`a client on replica ${writerId} sends ${bold(count(this.writes))} writes, ${OUTSTANDING} in flight at a time`);
    const writing = writer.call('write', { outstanding: OUTSTANDING });
    const killAt = Math.floor(this.writes * 0.4);
    await Promise.race([writer.call('acknowledged', { at: killAt }), writing]);

    const killed = sharedNow();
    await this.#replica(leaderId).kill();
    const before = await writer.call('done', undefined);
    say(`${red('kill -9')} of the leader, replica ${leaderId}, after ${count(before)} acknowledged writes`);
    const successor = await until('a new leader', () => writer.call('newLeader', { old: leaderId, since: killed }));
    const leaderless = successor.at - killed;
    say(
      `replica ${bold(String(successor.leader))} leads now; a leader was known ${cyan(`${leaderless.toFixed(0)} ms`)} after the kill`,
    );
    // A starting process occupies a core for a while, so measure the outage before the restart.
    await Promise.race([writer.call('acknowledged', { at: before + 1 }), writing]);
    await this.#start(leaderId);
    const { role } = await this.#replica(leaderId).call('status', undefined);
    say(
      `replica ${leaderId} has restarted and is ${role}, after ${count(await writer.call('done', undefined))} acknowledged writes`,
    );

    const report = await writing;
    if (report === undefined) throw new Error('the writer was not prepared');
    this.#report(report, leaderless);
    return this.#check(report);
  }

  async close(): Promise<void> {
    await Promise.all([...this.#replicas.values()].map((replica) => replica.call('stop', undefined).catch(() => {})));
    await Promise.all([...this.#replicas.values()].map((replica) => replica.kill()));
  }

  #replica(id: number): Replica {
    const replica = this.#replicas.get(id);
    if (replica === undefined) throw new Error(`no replica ${id}`);
    return replica;
  }

  async #start(id: number): Promise<void> {
    const replica: Replica = new Child(`replica ${id}`, new URL('replica.ts', import.meta.url));
    this.#replicas.set(id, replica);
    await replica.call('start', { id, servers: this.servers, dataDir: join(this.directory, String(id)) });
  }

  #report(report: WriteReport, leaderless: number): void {
    const rate = (this.writes / report.milliseconds) * 1000;
    say(`all ${count(this.writes)} writes are acknowledged: ${count(rate)} writes/s, including the outage`);
    say('  no call failed, and the client has no retry code');
    say(
      `  without a leader: ${cyan(`${leaderless.toFixed(0)} ms`)}; longest wait between two acknowledgements: ${cyan(`${report.longestWait.toFixed(0)} ms`)}`,
    );
  }

  async #check(report: WriteReport): Promise<boolean> {
    const lists = new Map(
      await Promise.all(
        this.servers.map(async ({ id }) => {
          await this.#replica(id).call('sync', undefined);
          return [id, await this.#replica(id).call('list', undefined)] as const;
        }),
      ),
    );
    const checks = verify(this.writes, report, lists);
    for (const { what, wrong } of checks)
      say(
        wrong.length === 0 ? `${green('ok')}    ${what}` : `${red('WRONG')} ${what}: ${wrong.slice(0, 3).join('; ')}`,
      );
    return checks.every(({ wrong }) => wrong.length === 0);
  }
}

async function main(): Promise<void> {
  const { values } = parseArgs({ options: { writes: { type: 'string', default: '10000' } } });
  const writes = Number(values.writes);
  if (!Number.isInteger(writes) || writes < 100) throw new Error('--writes must be an integer of at least 100');
  const directory = await mkdtemp(join(tmpdir(), 'zab-demo-'));
  const demo = new Demo(await loopbackServers(3), directory, writes);
  try {
    const good = await demo.run();
    say(
      good
        ? green('every acknowledged write is on all three replicas, in the same order')
        : red('something is missing'),
    );
    process.exitCode = good ? 0 : 1;
  } finally {
    await demo.close();
    await rm(directory, { recursive: true, force: true });
  }
}

await main();
