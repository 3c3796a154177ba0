import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { runChildSync } from '../../support/children.ts';
import { removeDirectory, temporaryDirectory } from '../../support/directories.ts';
import { Cluster } from './cluster.ts';
import { FAULTS, type Fault } from './faults.ts';
import { Network } from './hosts.ts';
import { OPERATIONS, operate } from './operations.ts';
import { etcd, fleet } from './systems.ts';

const USAGE = `Runs a fleet and etcd through the same faults on a real network, and prints the gaps between writes.
Needs Linux, root or user namespaces, and Debian's iproute2, nftables, dnsmasq-base and etcd-server.

npm run partitions -- [--only TEXT] [--outage SECONDS] [--lasting SECONDS]

--only     the faults whose names contain the text
--outage   how long the whole network is down (30)
--lasting  how long every other fault lasts (12)`;

/** The bounds of a fleet, ms: for a gap while a quorum is connected, and for every instance after a heal. */
const [DESPITE_FAULT, AFTER_HEAL] = [5000, 3000];

const { values } = parseArgs({
  options: {
    only: { type: 'string', default: '' },
    outage: { type: 'string', default: '30' },
    lasting: { type: 'string', default: '12' },
    inside: { type: 'boolean' },
    help: { type: 'boolean' },
  },
});

/** What one fault did to one system. Times are in ms. */
interface Outcome {
  readonly lasted: number;
  readonly gap: number;
  readonly afterHeal: number;
  /** How many epochs began later than the bound. */
  readonly lateElections: number;
}

if (values.help) console.log(USAGE);
else process.exit(values.inside ? await compare() : enterNamespaces());

/** Runs this program again in namespaces of its own. Its processes, mounts and interfaces all end with it. */
function enterNamespaces(): number {
  process.env.PATH += ':/usr/sbin:/sbin';
  const missing = ['unshare', 'ip', 'nft', 'dnsmasq', 'etcd'].filter(
    (name) => runChildSync(name, ['--version'], { mayFail: true }).error,
  );
  if (missing.length > 0) throw new Error(`not installed: ${missing.join(', ')}\n${USAGE}`);
  const user = process.getuid?.() === 0 ? [] : ['--map-root-user'];
  const namespaces = [...user, '--net', '--mount', '--pid', '--mount-proc', '--fork', '--kill-child'];
  const self = [process.execPath, ...process.execArgv, ...process.argv.slice(1), '--inside'];
  return runChildSync('unshare', [...namespaces, ...self], { stdio: 'inherit', mayFail: true }).code ?? 1;
}

async function compare(): Promise<number> {
  // This is process 1 of its namespace, which ignores a signal without a handler.
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1));
  const faults = FAULTS.filter(({ name }) => name.includes(values.only));
  const operations = Object.keys(OPERATIONS).filter((name) => name.includes(values.only));
  if (faults.length + operations.length === 0) throw new RangeError(`no fault has "${values.only}" in its name`);
  // The data and logs stay after a failure.
  const directory = temporaryDirectory('partitions', { scope: null });
  const network = new Network(directory);
  const systems = [await fleet(), etcd()];
  const pairs = [...new Set(faults.map(({ voters }) => voters))].map((voters) =>
    systems.map((system, i) => {
      const name = `system${i}-of-${voters}.test`;
      return new Cluster(system, name, network.addHosts(name, voters), directory);
    }),
  );
  network.serveNames();
  console.log(`Data and logs are in ${directory}. A cell has the longest gap between writes during the fault,`);
  console.log('and the time from the heal until every member has written.\n');
  console.log(`| fault | voters | ${systems.map(({ name }) => name).join(' | ')} |\n| --- | --- | --- | --- |`);
  const [problems, totals]: string[][] = [[], []];
  for (const clusters of pairs) {
    await Promise.all(clusters.map((cluster) => cluster.start()));
    for (const fault of faults.filter(({ voters }) => voters === clusters[0].hosts.length)) {
      const outcomes = await Promise.all(clusters.map((cluster) => measure(cluster, fault)));
      console.log(`| ${fault.name} | ${fault.voters} | ${outcomes.map(cellOf).join(' | ')} |`);
      problems.push(...missedBounds(fault, outcomes[0]!).map((bound) => `${fault.name}: ${bound}`));
    }
    for (const cluster of clusters) {
      const { acknowledged, lost } = await cluster.audit();
      const total = `${cluster.system.name}, ${cluster.hosts.length} voters: ${lost} of ${acknowledged} acknowledged writes lost`;
      (lost > 0 ? problems : totals).push(total);
      await cluster.stop();
    }
  }
  for (const name of operations) {
    const { gap, lost } = await operate(name, 1000 * Number(values.lasting), systems[0], network, directory);
    console.log(`| ${name} | 3 | ${seconds(gap)} | has no autopilot |`);
    if (gap > DESPITE_FAULT) problems.push(`${name}: no write for more than ${seconds(DESPITE_FAULT)}`);
    if (lost > 0) problems.push(`${name}: ${lost} acknowledged writes lost`);
  }
  console.log(['', ...totals, ...problems.map((problem) => `FAILED: ${problem}`)].join('\n'));
  if (problems.length > 0) return 1;
  removeDirectory(directory);
  return 0;
}

/** Null if the fault does not apply to the system. */
async function measure(cluster: Cluster, fault: Fault): Promise<Outcome | null> {
  if (fault.needs !== undefined && cluster.system.ports[fault.needs] === undefined) return null;
  const leader = await cluster.whole();
  const lasted = 1000 * Number(fault.kind === 'outage' ? values.outage : values.lasting);
  const began = performance.now();
  await fault.inject(
    cluster,
    leader,
    cluster.hosts.filter((host) => host !== leader),
  );
  const over = sleep(lasted);
  await sleep(Math.min(DESPITE_FAULT, lasted));
  const epoch = await cluster.epoch();
  await over;
  const lateElections = (await cluster.epoch()) - epoch;
  const gap = cluster.longestGap(began, performance.now());
  await cluster.heal();
  const healedAt = performance.now();
  await cluster.whole();
  return { lasted, gap, afterHeal: cluster.allWriteAfter(healedAt), lateElections };
}

function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`;
}

function cellOf(outcome: Outcome | null): string {
  if (outcome === null) return 'has no such port';
  const { lasted, gap, afterHeal, lateElections } = outcome;
  const elections = lateElections > 0 ? `, ${lateElections} late elections` : '';
  return `${gap === Infinity ? `down for all ${lasted / 1000} s` : seconds(gap)} / ${seconds(afterHeal)}${elections}`;
}

function missedBounds({ kind }: Fault, { gap, afterHeal, lateElections }: Outcome): string[] {
  return [
    kind !== 'outage' && gap > DESPITE_FAULT && `no write for more than ${seconds(DESPITE_FAULT)}`,
    kind !== 'outage' && lateElections > 0 && `an election after more than ${seconds(DESPITE_FAULT)}`,
    kind !== 'kill' && afterHeal > AFTER_HEAL && `an instance wrote only ${seconds(afterHeal)} after the heal`,
  ].filter((missed) => missed !== false);
}
