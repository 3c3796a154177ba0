import { setTimeout as sleep } from 'node:timers/promises';
import { eventually } from '../support/waiting.ts';
import { Cluster } from './cluster.ts';
import { EtcdCluster, etcdVersion } from './etcd.ts';
import { acknowledged } from './failover.ts';
import { type Result, type Row, whole } from './report.ts';
import { spread } from './stats.ts';

/** etcd drops a write that it has sent to a silent leader, so its client starts another one this often, ms. */
const ETCD_RETRY = 20;

export const silent: Row = {
  name: 'silent',
  warmth: 'Cold: timeouts decide the result.',
  how:
    'Three processes with `thread: true` and default timing. The leader is frozen with SIGSTOP, so its sockets stay open; the gap is the ' +
    'longest wait of a writer at a follower. The same with three members of etcd, if it is installed.',
  run: async ({ folder, quick, isAlone }) => {
    const runs = quick ? 2 : 7;
    const result = (what: string, gaps: number[]): Result => ({ what, unit: 'ms', value: spread(gaps), show: whole });
    const own = result('write gap with a silent leader', await ownGaps(folder, runs));
    if (isAlone) return [own];
    const version = etcdVersion();
    if (version === undefined) return [{ ...own, note: 'no comparison: etcd is not installed' }];
    const rival = result(`the same with etcd ${version}`, await etcdGaps(folder, runs));
    return [{ ...own, target: { value: rival.value.median, better: 'less' } }, rival];
  },
};

async function whileFrozen<T>(pid: number, work: () => Promise<T>): Promise<T> {
  process.kill(pid, 'SIGSTOP');
  try {
    return await work();
  } finally {
    process.kill(pid, 'SIGCONT');
  }
}

async function ownGaps(folder: string, runs: number): Promise<number[]> {
  const cluster = await Cluster.create(folder, 3, [], () => ({ thread: true }));
  try {
    await cluster.start(...cluster.ids);
    await cluster.get(1).call('prepare', undefined);
    const gaps: number[] = [];
    while (gaps.length < runs) gaps.push(await ownGap(cluster));
    return gaps;
  } finally {
    await cluster.close();
  }
}

async function ownGap(cluster: Cluster): Promise<number> {
  const id = await cluster.leader();
  const [leader, writer] = [cluster.get(id), cluster.get((id % 3) + 1)];
  await writer.call('startWriter', { outstanding: 1, pausePerWrite: 0 });
  await acknowledged(writer, 100);
  await writer.call('longestWait', undefined);
  const gap = await whileFrozen(leader.pid, async () => {
    await acknowledged(writer, (await writer.call('written', undefined)) + 100);
    return writer.call('longestWait', undefined);
  });
  await writer.call('stopWriter', undefined);
  await eventually(
    'the return of the old leader',
    async () => (await leader.call('status', undefined)).role === 'following',
    { interval: 5 },
  );
  return gap;
}

async function etcdGaps(folder: string, runs: number): Promise<number[]> {
  const cluster = await EtcdCluster.start(folder);
  try {
    const gaps: number[] = [];
    while (gaps.length < runs) gaps.push(await etcdGap(cluster));
    return gaps;
  } finally {
    await cluster.close();
  }
}

async function etcdGap(cluster: EtcdCluster): Promise<number> {
  const leader = await cluster.leader();
  const [writer] = cluster.members.filter((member) => member !== leader);
  await eventually('a write to etcd', () => cluster.put(writer, 1000), { interval: 5 });
  return whileFrozen(leader.process.pid as number, async () => {
    const since = performance.now();
    let gap: number | undefined;
    return eventually(
      'a write to etcd without its leader',
      async () => {
        cluster.put(writer, 500).then((isDone) => {
          if (isDone) gap ??= performance.now() - since;
        });
        await sleep(ETCD_RETRY);
        return gap;
      },
      { interval: 5 },
    );
  });
}
