import { Queue, Schedule, text } from '../../../src/recipes/index.ts';
import type { SimulationOptions } from '../../../src/testing/simulation-options.ts';
import { useBackups } from '../../unit/operations/fleet/data.ts';
import { MINUTE, type WatchedFleet } from './watched-fleet.ts';

/** Something that happens to a healthy fleet, and the signals that must show it. Spaces separate their names. */
export interface Condition {
  readonly options?: SimulationOptions['ensemble'];
  /** Runs before the healthy fleet is measured. */
  prepare?(fleet: WatchedFleet): Promise<unknown>;
  cause(fleet: WatchedFleet): Promise<unknown>;
  /** Metrics of `node.metrics()` or of `/metrics`. */
  readonly rises?: string;
  readonly falls?: string;
  readonly events?: string;
  readonly warning?: RegExp;
  /** All alerts that fire if the condition lasts. */
  readonly alerts?: string;
}

const ignore = (): void => {};
const fail = () => Promise.reject(new Error('the job has failed'));
const queueOf = ({ node }: WatchedFleet) => new Queue(node.session, '/mails', { codec: text });

async function write({ node }: WatchedFleet, count: number, bytes = 10): Promise<void> {
  for (let i = 0; i < count; i++) await node.session.create(`/n-${i}`, new Uint8Array(bytes));
}

/** Runs a schedule for one due time. */
async function runOnce({ node, sim }: WatchedFleet, job: () => unknown = ignore): Promise<void> {
  const stop = new AbortController();
  let hasRun = false;
  const schedule = new Schedule(node.session, '/report', { every: 10_000 }).on('failed', ignore);
  const ended = schedule.run(async () => void ((hasRun = true) && (await job())), { signal: stop.signal });
  await sim.until(() => hasRun);
  await sim.advance(500);
  stop.abort();
  await ended;
}

async function restartAll({ sim }: WatchedFleet): Promise<void> {
  for (const id of sim.servers) sim.crash(id);
  for (const id of sim.servers) sim.restart(id);
  await sim.advance(15_000);
}

/** The simulator would stop at a wrong tree, so it is that of an outsider. */
async function spoilTree({ outsiders, sim }: WatchedFleet): Promise<void> {
  const withRole = (role: string) => outsiders.find(({ node }) => node!.role === role)!;
  withRole('following').replica!.tree.sum!.add(1);
  await withRole('leading').node!.session.create('/a');
  await sim.advance(5000);
}

export const CONDITIONS: Readonly<Record<string, Condition>> = {
  'the application writes and watches': {
    async cause(fleet) {
      (await fleet.node.openSession()).watch('/n-0', ignore);
      await write(fleet, 20);
    },
    rises: `committed znodes sessions localSessions watches watchEvents znode_count approximate_data_size
      global_sessions commit_count quorum_ack_latency fsynctime`,
  },
  'a client writes and watches': {
    async cause({ sim }) {
      const session = await sim.connect();
      session.watch('/a', ignore);
      await session.create('/a');
    },
    rises: 'clientConnections clientSessions clientWatches clientRequests clientEvents',
  },
  'a client has too many connections': {
    options: { maxClientCnxns: 1 },
    async cause({ sim }) {
      const client = sim.client();
      for (let i = 0; i < 4; i++) client.connect().catch(ignore);
      await sim.advance(1000);
    },
    rises: 'clientsRefused',
  },
  'writes arrive faster than the disks take them': {
    async cause({ sim, node }) {
      const [remote, local] = [await sim.connect(), await node.openSession()];
      for (const id of sim.servers) sim.disk(id).hang();
      remote.create('/a').catch(ignore);
      for (let i = 0; i < 40; i++) local.setData('/', new Uint8Array(1_000_000)).catch(ignore);
      await sim.advance(200);
    },
    rises: 'outstanding queued callsUnderWay clientRequestsUnderWay',
  },
  'the leader loses power': {
    async cause({ sim, node }) {
      sim.crash(node.id, { power: true });
      await sim.advance(15_000);
    },
    rises: 'elections looking_count unavailable_time linksClosed',
    falls: 'failuresTolerated failures_tolerated',
    events: 'role leader serving failuresTolerated',
    alerts: 'FleetCannotLoseAVoter',
  },
  'the quorum is lost': {
    async cause({ sim }) {
      for (const id of sim.servers.slice(1)) sim.crash(id);
      await sim.advance(20_000);
    },
    warning: /has had no quorum for 15 s/,
    alerts: 'FleetCannotLoseAVoter BackupIsOld',
  },
  'two voters share a machine': {
    cause(fleet) {
      fleet.instances[0].placement = fleet.instances[1].placement;
      return restartAll(fleet);
    },
    rises: 'majorityInOneDomain majority_in_one_domain',
    alerts: 'FleetCannotLoseAMachine',
  },
  'an instance joins late': {
    options: { snapCount: 10, commitLogCount: 5 },
    prepare: (fleet) => write(fleet, 100),
    async cause({ sim, fleet }) {
      sim.restart(fleet.provision().id);
      await fleet.restored();
    },
    rises: 'snapshotsSent',
    events: 'config',
  },
  'a disk hangs': {
    async cause({ sim, follower }) {
      follower.disk.hang();
      await sim.advance(20_000);
    },
    rises: 'overdueWrite overdue_write_ms',
    warning: /the disk is stalled/,
    alerts: 'FleetCannotLoseAVoter',
  },
  'a disk fails': {
    async cause({ sim, follower }) {
      follower.disk.failNext('EIO');
      await sim.advance(5000);
    },
    events: 'fatal',
  },
  'a snapshot fails': {
    options: { snapCount: 10 },
    cause(fleet) {
      fleet.follower.disk.failOn(/snapshot/, 'ENOSPC');
      return write(fleet, 30);
    },
    warning: /snapshot.*ENOSPC/,
  },
  'a tree diverges': {
    options: { digest: true, selfRepair: false },
    prepare: (fleet) => fleet.foundAnother(),
    cause: spoilTree,
    rises: 'digestMismatches digest_mismatches_count divergences divergences_count',
    events: 'dataError',
  },
  'an instance repairs itself': {
    options: { digest: true },
    prepare: (fleet) => fleet.foundAnother(),
    cause: spoilTree,
    rises: 'repairs repairs_count',
  },
  'the tree nears its budget': {
    options: { memoryBudget: 2 ** 20 },
    async cause(fleet) {
      await write(fleet, 17, 50_000);
      await fleet.sim.advance(5000);
    },
    rises: 'memoryBudgetUsed memory_budget_used_bytes',
    warning: /budget/,
    alerts: 'TreeIsNearItsBudget',
  },
  'the store fails for hours': {
    cause(fleet) {
      fleet.store.broken.add('write');
      return fleet.skip(250 * MINUTE).then(() => fleet.sim.advance(MINUTE));
    },
    rises: 'backupAge backup_age_seconds',
    warning: /a backup has failed/,
    alerts: 'BackupIsOld',
  },
  'a deployment drops the option backups': {
    cause(fleet) {
      useBackups(fleet.sim, undefined);
      return restartAll(fleet);
    },
    alerts: 'BackupIsOld',
  },
  'nobody consumes a queue': {
    prepare: (fleet) => queueOf(fleet).put('a'),
    cause: (fleet) =>
      queueOf(fleet)
        .put('b')
        .then(() => fleet.skip(11 * MINUTE)),
    rises: 'queue_depth queue_oldest_age_seconds',
    alerts: 'QueueIsBackedUp',
  },
  'a job uses up its attempts': {
    prepare: (fleet) => queueOf(fleet).put('a'),
    async cause(fleet) {
      const stop = new AbortController();
      await queueOf(fleet)
        .on('deadLetter', () => stop.abort())
        .work(fail, { attempts: 1, signal: stop.signal });
      await fleet.sim.advance(500);
    },
    rises: 'queue_dead_letters',
    alerts: 'QueueHasDeadLetters',
  },
  'a scheduled job succeeds': { prepare: runOnce, cause: runOnce, rises: 'schedule_last_success_timestamp_seconds' },
  'a scheduled job fails': {
    prepare: runOnce,
    cause: (fleet) => runOnce(fleet, fail),
    rises: 'schedule_last_run_failed',
    alerts: 'ScheduledJobFailed',
  },
  'nobody runs a schedule': {
    prepare: runOnce,
    cause: (fleet) => fleet.skip(11 * MINUTE),
    rises: 'schedule_overdue_seconds',
    alerts: 'ScheduledJobIsOverdue',
  },
};
