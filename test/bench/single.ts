import { freePorts } from '../../examples/support/ports.ts';
import { RpcChild } from '../support/children.ts';
import { Cluster } from './cluster.ts';
import type { Floor, FloorHandlers } from './floor.ts';
import { Relay } from './relay.ts';
import { hundredths, type Result, type Row } from './report.ts';
import { Rival } from './rival.ts';
import { type Run, Side, warmUpSides, writes } from './sides.ts';
import { spread } from './stats.ts';
import { WARM } from './warm-up.ts';

/** A place for the client, and how many round trips a write takes from there until it is answered. */
const PLACES = [
  { name: 'at a follower', trips: 3 },
  { name: 'at the leader', trips: 2 },
];
const CONFIG = writes(1);

export const single: Row = {
  name: 'single',
  warmth: WARM,
  how:
    'Three processes with client ports on loopback, file storage with fsync, and one session that has one write in flight. The same at three servers of Apache ZooKeeper, if Debian’s packages ' +
    'are there, in many short turns. In each turn the floor is measured too: a round trip of as many bytes between two processes of Node, and one write with O_DSYNC to the same file system. ' +
    'And the same write by three processes of Node that only pass on its bytes as replicas do, and write them to their disks.',
  run: async ({ folder, quick, isAlone }) => {
    const ports = await freePorts(3);
    const cluster = await Cluster.create(folder, 3, [], (id) => ({
      clientPort: ports[id - 1],
      clientHost: '127.0.0.1',
    }));
    const rival = isAlone ? null : await Rival.start(folder);
    const [echo, probe] = ['echo', 'probe'].map(
      (name) => new RpcChild<FloorHandlers>(name, new URL('floor.ts', import.meta.url)),
    );
    const sides: Side[][] = [];
    const floors: Floor[] = [];
    const relay = new Relay();
    const relayed: number[][] = PLACES.map(() => []);
    const open = async (name: string, all: readonly number[], leader: number): Promise<void> => {
      const targets = [all.find((port) => port !== leader) as number, leader];
      const own = targets.map((_, at) => new Side(`${name} ${PLACES[at].name}`, [CONFIG]));
      sides.push(own);
      await Promise.all(own.map((side, at) => side.open([targets[at]], 1)));
    };
    try {
      await cluster.start(...cluster.ids);
      const leader = ports[(await cluster.leader()) - 1];
      await Promise.all([
        open('our', ports, leader),
        rival === null ? null : open('Apache’s', rival.ports, await rival.leaderPort()),
      ]);
      await warmUpSides(sides.flat());
      await probe.call('open', { port: await echo.call('listen', undefined), folder, size: CONFIG.size });
      await relay.start(folder);
      for (let round = 0; round < (quick ? 5 : 30); round++) {
        floors.push(await probe.call('measure', 500));
        for (const at of PLACES.keys()) {
          relayed[at].push(await relay.measure(at, 500));
          for (const side of sides) await side[at].measure(0, 0.7, 0.1);
        }
      }
      return PLACES.flatMap((_, at) =>
        results(
          at,
          sides.map((side) => side[at].runs[0]),
          floors,
          relayed[at],
        ),
      );
    } finally {
      await Promise.all([relay.close(), echo.kill(), probe.kill(), ...sides.flat().map((side) => side.close())]);
      await rival?.stop();
      await cluster.close();
    }
  },
};

function results(
  place: number,
  [ours, theirs]: readonly (readonly Run[])[],
  floors: readonly Floor[],
  relayed: readonly number[],
): Result[] {
  const { name, trips } = PLACES[place];
  const floor = floors.map(({ trip, sync }) => trips * trip + sync);
  // Of the same turn, because other work on the machine changes all of them alike.
  const median = (values: readonly number[]): string => hundredths(spread(values).median);
  const times = (runs: readonly Run[]): string => `${median(runs.map(({ p50 }, i) => p50 / floor[i]))} times the floor`;
  const line = (what: string, values: readonly number[], note: string): Result => ({
    what,
    unit: 'ms',
    value: spread(values),
    show: hundredths,
    note,
  });
  const p50 = (runs: readonly Run[]): number[] => runs.map((run) => run.p50);
  const faster =
    theirs === undefined
      ? ''
      : `, ${median(ours.map(({ perSecond }, i) => perSecond / theirs[i].perSecond))} times Apache’s rate`;
  const parts = `${trips} round trips of ${median(floors.map(({ trip }) => trip))} ms and a sync of ${median(floors.map(({ sync }) => sync))} ms`;
  return [
    line(`p50 of ${CONFIG.what}, client ${name}`, p50(ours), `${times(ours)}${faster}`),
    ...(theirs === undefined ? [] : [line('  Apache ZooKeeper', p50(theirs), times(theirs))]),
    line(
      '  processes of Node that only pass it on',
      relayed,
      `${median(ours.map((run, i) => run.p50 / relayed[i]))} times that`,
    ),
    line('  the floor', floor, parts),
  ];
}
