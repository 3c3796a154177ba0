import assert from 'node:assert/strict';
import { parseArgs } from 'node:util';
import { freePortRanges } from '../../../examples/support/ports.ts';
import { sendRequests } from '../../support/busy-application.mjs';
import { eventually } from '../../support/waiting.ts';
import { LimitedFleet } from './fleet.ts';

const USAGE = `npm run limits -- [--instances 3,5] [--thread false,true] [--memory 256] [--parent] [--leader-timeout 10000] [--heap MIB] [--job BYTES] [--only PATTERN] [--node PATH] [--verbose]

Runs fleets whose instances each have a cgroup of --memory MiB, fills their budget with values of 100 KB, and causes faults under load.
A second fleet fills it with small jobs that each have an ordering key, and then completes them.
Prints the most memory that any instance has used during each fault, and fails if a process ends. Needs Linux and root.
With --parent, the limit is on the parent of each instance's cgroup.
With --heap, each application keeps that much, and the leader must keep its role while it serves uploads and writes.
With --job, the fleet instead fills its budget with jobs of that size, and then completes them.`;

const { values } = parseArgs({
  options: {
    instances: { type: 'string', default: '3,5' },
    thread: { type: 'string', default: 'false,true' },
    memory: { type: 'string', default: '256' },
    'leader-timeout': { type: 'string', default: '10000' },
    heap: { type: 'string', default: '0' },
    job: { type: 'string' },
    only: { type: 'string', default: '' },
    node: { type: 'string', default: process.execPath },
    parent: { type: 'boolean', default: false },
    verbose: { type: 'boolean' },
    help: { type: 'boolean' },
  },
});
if (values.help) {
  console.log(USAGE);
  process.exit(0);
}

const MIB = 1 << 20;
/** A fault lasts for more writes than the memory could hold, in MB. */
const LOAD = 1.1 * Number(values.memory);
const inMib = (bytes: number): string => `${Math.round(bytes / MIB)} MiB`;

const FAULTS: Record<string, (fleet: LimitedFleet) => Promise<void>> = {
  async 'a paused follower'(fleet) {
    const [leader, ...followers] = await fleet.settled();
    const minority = followers.slice(0, followers.length / 2);
    for (const { pid } of minority) process.kill(pid, 'SIGSTOP');
    await fleet.overwrite(leader.i, LOAD);
    for (const { pid } of minority) process.kill(pid, 'SIGCONT');
  },
  /** Of three instances, the second leaves only after the writes, which need it for their quorum. */
  async 'two that return'(fleet) {
    const [leader, first, second, ...rest] = await fleet.settled();
    for (const { i } of rest.length === 0 ? [first] : [first, second]) await fleet.instances[i].kill();
    await fleet.overwrite(leader.i, 60);
    await fleet.instances[second.i].kill();
    for (const { i } of [first, second]) fleet.start(i);
    await fleet.overwrite(leader.i, 60);
  },
  async 'a hung disk'(fleet) {
    for (const position of [1, 0]) {
      const all = await fleet.settled();
      const resume = fleet.hangDisk(all[position].i);
      await fleet.overwrite(all[2].i, LOAD);
      resume();
    }
  },
  async 'a flood of calls'(fleet) {
    for (const outcomes of await Promise.all(fleet.instances.map((instance) => instance.call('flood')))) {
      if (values.verbose) console.log(outcomes);
      assert.ok(outcomes.done > 0 && outcomes.OVERLOADED > 0, JSON.stringify(outcomes));
    }
  },
};

async function run(fleet: LimitedFleet): Promise<void> {
  await fleet.settled();
  console.log(`  empty: ${inMib(fleet.peak)}`);
  // The budget is an estimate, which can rise after a refusal.
  for (const instance of fleet.instances) await instance.call('fill');
  const report = async (name: string): Promise<void> => {
    const [{ memoryBudgetUsed, memoryBudget }] = await fleet.settled();
    console.log(`  ${name}: ${inMib(fleet.peak)} (tree ${inMib(memoryBudgetUsed)}, budget ${inMib(memoryBudget)})`);
    fleet.peak = 0;
  };
  await report('filling');
  for (const [name, fault] of Object.entries(FAULTS)) {
    if (!name.match(values.only)) continue;
    await fault(fleet);
    await report(name);
  }
}

async function serveUploads(fleet: LimitedFleet): Promise<void> {
  const [before] = await fleet.settled();
  const leader = fleet.instances[before.i];
  const port = await leader.call('serve');
  for (const megabytes of [0, 200]) {
    await Promise.all([sendRequests(port, 'uploads', 3000), fleet.overwrite(before.i, megabytes)]);
    const [[after], { forced }] = [await fleet.settled(), await leader.call('collector')];
    const counts = `${forced} forced collections, ${after.epoch - before.epoch} elections`;
    console.log(`  3,000 uploads and ${megabytes} MB of writes: ${inMib(fleet.peak)}, ${counts}`);
    assert.deepEqual([after.i, after.epoch], [before.i, before.epoch], 'the leader has lost its role');
  }
}

async function completeBacklog(fleet: LimitedFleet, bytes: number, hasKeys: boolean): Promise<void> {
  await fleet.settled();
  let count = 0;
  for (let added = -1; added !== 0; count += added) added = await fleet.instances[0].call('putJobs', bytes, hasKeys);
  console.log(`  ${count} jobs${hasKeys ? ' with keys' : ''} fit: ${inMib(fleet.peak)}`);
  fleet.peak = 0;
  await Promise.all(fleet.instances.map((instance) => instance.call('work')));
  const completed = async (): Promise<number> =>
    (await Promise.all(fleet.instances.map((instance) => instance.call('completed')))).reduce((a, b) => a + b);
  for (let done = 0; done < count; done = await completed()) {
    const goal = Math.min(count, done + 5000);
    await eventually(`${goal} jobs`, async () => (await completed()) >= goal, { timeout: 120_000 });
    if (values.verbose) console.log(`  ${goal} jobs: ${inMib(fleet.peak)}`);
  }
  console.log(`  completing them: ${inMib(fleet.peak)}`);
}

const [heap, leaderTimeout] = [Number(values.heap), Number(values['leader-timeout'])];

function scenarios(): ((fleet: LimitedFleet) => Promise<void>)[] {
  if (values.job !== undefined) return [(fleet) => completeBacklog(fleet, Number(values.job), false)];
  if (heap > 0) return [serveUploads];
  if (!'a backlog of keys'.match(values.only)) return [run];
  const keys = (fleet: LimitedFleet): Promise<void> => completeBacklog(fleet, 4, true);
  return Object.keys(FAULTS).some((name) => name.match(values.only)) ? [run, keys] : [keys];
}

for (const size of values.instances.split(',').map(Number))
  for (const thread of values.thread.split(',').map((word) => word === 'true')) {
    console.log(`${size} instances of ${values.memory} MiB, ${thread ? 'with' : 'without'} thread`);
    for (const scenario of scenarios()) {
      const ports = await freePortRanges(size, 3);
      const fleet = new LimitedFleet({
        ...values,
        ports,
        thread,
        heap,
        leaderTimeout,
        memory: Number(values.memory) * MIB,
      });
      await scenario(fleet).catch((error) => {
        console.log(`  FAILED at ${inMib(fleet.peak)}: ${error.message}`);
        process.exitCode = 1;
      });
      if (values.verbose) for (const { log } of fleet.instances) console.error(`${log}\n`);
      await fleet.close();
    }
  }
