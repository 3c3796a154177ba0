import { connect, type Session } from 'zab-ensemble';
import { freePorts } from '../../examples/support/ports.ts';
import { Cluster } from './cluster.ts';
import { processorTime } from './processor-time.ts';
import { type Result, type Row, whole } from './report.ts';
import { Rival } from './rival.ts';
import { spread } from './stats.ts';

const WATCHERS = 3000;
const CHILDREN = 10_000;
const SESSION = { timeout: 40_000 };

/** An ensemble with its clients. */
interface Site {
  readonly pids: readonly number[];
  readonly session: Session;
  readonly watchers: readonly Session[];
}

/** Runs `count` tasks, `width` at a time. */
async function pooled(count: number, width: number, task: (i: number) => Promise<unknown>): Promise<void> {
  let next = 0;
  const worker = async (): Promise<void> => {
    while (next < count) await task(next++);
  };
  await Promise.all(Array.from({ length: width }, worker));
}

async function changeAndReadAgain({ session, watchers }: Site): Promise<void> {
  for (let change = 0; change < 20; change++) {
    const reads: Promise<unknown>[] = [];
    const events = watchers.map(
      (watcher) => new Promise((watch) => reads.push(watcher.getData('/watched', { watch }))),
    );
    await Promise.all(reads);
    await session.setData('/watched', `${change}`);
    await Promise.all(events);
  }
}

const LARGE = new Uint8Array(500_000).fill(120);

const WORKLOADS: Readonly<Record<string, (site: Site) => Promise<void>>> = {
  '1,000 listings of 10,000 children': ({ session }) => pooled(1000, 4, () => session.getChildren('/listed')),
  '400 writes of 500 KB': ({ session }) => pooled(400, 4, () => session.setData('/large', LARGE)),
  '20 changes, 3,000 watchers read again': changeAndReadAgain,
};

async function open(ports: readonly number[], pids: readonly number[]): Promise<Site> {
  const addresses = ports.map((port) => `127.0.0.1:${port}`);
  const session = await connect(addresses[0], SESSION);
  for (const path of ['/watched', '/listed', '/large']) await session.create(path);
  await pooled(CHILDREN, 500, (i) => session.create(`/listed/child-${`${i}`.padStart(10, '0')}`));
  const watchers: Session[] = [];
  await pooled(WATCHERS, 40, async (i) => watchers.push(await connect(addresses[i % addresses.length], SESSION)));
  return { pids, session, watchers };
}

async function measure(site: Site, work: (site: Site) => Promise<void>): Promise<{ time: number; cpu: number }> {
  const used = async (): Promise<number> => (await Promise.all(site.pids.map(processorTime))).reduce((a, b) => a + b);
  const [cpu, begin] = [await used(), performance.now()];
  await work(site);
  return { time: performance.now() - begin, cpu: (await used()) - cpu };
}

async function compare(what: string, sites: readonly Site[], rounds: number): Promise<Result[]> {
  const runs = sites.map((): { time: number; cpu: number }[] => []);
  for (let round = 0; round <= rounds; round++)
    for (const [i, site] of sites.entries()) runs[i].push(await measure(site, WORKLOADS[what]));
  const figures = runs.map(([_warmUp, ...rest]) => ({
    time: spread(rest.map(({ time }) => time)),
    cpu: spread(rest.map(({ cpu }) => cpu)).median,
  }));
  return figures.map(({ time, cpu }, i) => {
    const share = i === 0 && figures.length > 1 ? `, ${(cpu / figures[1].cpu).toFixed(2)} times Apache’s` : '';
    return {
      what: i === 0 ? what : '  Apache ZooKeeper',
      unit: 'ms',
      value: time,
      show: whole,
      note: `server CPU ${whole(cpu)} ms${share}`,
    };
  });
}

export const crowd: Row = {
  name: 'crowd',
  how:
    'Large replies, large writes and many watchers over the client port, at three servers of ours and, where it is installed, three of Apache ZooKeeper, in turns ' +
    'after a warm-up. The clients are those of this library. Server CPU is the sum of the three processes.',
  run: async ({ folder, quick, isAlone }) => {
    const ports = await freePorts(3);
    const options = (id: number) => ({ clientPort: ports[id - 1], clientHost: '127.0.0.1', maxClientCnxns: 0 });
    const cluster = await Cluster.create(folder, 3, [], options);
    const rival = isAlone ? null : await Rival.start(folder, 0, () => ({ maxClientCnxns: 0 }));
    const sites: Site[] = [];
    try {
      await cluster.start(...cluster.ids);
      const pids = cluster.ids.map((id) => cluster.get(id).pid);
      sites.push(await open(ports, pids));
      const theirs = rival?.servers.map(({ pid }) => pid as number) ?? [];
      if (rival !== null) sites.push(await open(rival.ports, theirs));
      const results: Result[] = [];
      for (const what of Object.keys(WORKLOADS)) results.push(...(await compare(what, sites, quick ? 1 : 3)));
      return results;
    } finally {
      await Promise.all(
        sites.flatMap(({ session, watchers }) => [session, ...watchers].map((client) => client.close())),
      );
      await rival?.stop();
      await cluster.close();
    }
  },
};
