import { freePorts } from '../../examples/support/ports.ts';
import { RpcChild } from '../support/children.ts';
import { Cluster, type Route } from './cluster.ts';
import type { DelayHandlers } from './delay-process.ts';
import type { FloorHandlers } from './floor.ts';
import { hundredths, type Result, type Row } from './report.ts';
import { Rival } from './rival.ts';
import { Side, warmUpSides, writes } from './sides.ts';
import { spread } from './stats.ts';
import { WARM } from './warm-up.ts';

/** One way between two servers, ms. */
const DELAY = 1;
const CONFIG = writes(1);

export const distant: Row = {
  name: 'distant',
  warmth: WARM,
  how:
    `As the row "single" with the client at a follower, but a process between the servers delays their bytes by ${DELAY} ms each way, as between the zones of a region. ` +
    'The floor is one round trip through that process and one sync.',
  run: async ({ folder, quick, isAlone }) => {
    const network = new RpcChild<DelayHandlers>('network', new URL('delay-process.ts', import.meta.url));
    const [echo, probe] = ['echo', 'probe'].map(
      (name) => new RpcChild<FloorHandlers>(name, new URL('floor.ts', import.meta.url)),
    );
    const route: Route = (port) => network.call('open', { port, delay: DELAY });
    let cluster: Cluster | undefined;
    const clients: { what: string; side: Side; port: number }[] = [];
    const addClient = (what: string, ports: readonly number[], leader: number): void =>
      void clients.push({
        what,
        side: new Side(what, [CONFIG]),
        port: ports.find((port) => port !== leader) as number,
      });
    let rival: Rival | null = null;
    try {
      const ports = await freePorts(3);
      cluster = await Cluster.create(folder, 3, [], (id) => ({ clientPort: ports[id - 1], clientHost: '127.0.0.1' }));
      await cluster.reroute(route);
      await cluster.start(...cluster.ids);
      addClient(`p50 of ${CONFIG.what}`, ports, ports[(await cluster.leader()) - 1]);
      rival = isAlone ? null : await Rival.start(folder, route);
      if (rival !== null) addClient('  Apache ZooKeeper', rival.ports, await rival.leaderPort());
      await Promise.all(clients.map(({ side, port }) => side.open([port], 1)));
      await warmUpSides(clients.map(({ side }) => side));
      await probe.call('open', { port: await route(await echo.call('listen', undefined)), folder, size: CONFIG.size });
      const floors: number[] = [];
      while (floors.length < (quick ? 5 : 30)) {
        const { trip, sync } = await probe.call('measure', 100);
        floors.push(trip + sync);
        for (const { side } of clients) await side.measure(0, 0.7, 0.1);
      }
      const apache = rival === null ? undefined : clients.at(-1)?.side;
      return [
        ...clients.map(({ what, side }) => result(what, side, floors, apache)),
        { what: '  the floor', unit: 'ms', value: spread(floors), show: hundredths },
      ];
    } finally {
      await Promise.all([network.kill(), echo.kill(), probe.kill(), ...clients.map(({ side }) => side.close())]);
      await Promise.all([rival?.stop(), cluster?.close()]);
    }
  },
};

function result(what: string, side: Side, floors: readonly number[], apache: Side | undefined): Result {
  const [runs] = side.runs;
  const times = (ratios: readonly number[]): string => `${hundredths(spread(ratios).median)} times`;
  const notes = [`${times(runs.map(({ p50 }, i) => p50 / floors[i]))} the floor`];
  if (apache !== undefined && apache !== side)
    notes.push(`${times(runs.map(({ perSecond }, i) => perSecond / apache.runs[0][i].perSecond))} Apache’s rate`);
  return { what, unit: 'ms', value: spread(runs.map(({ p50 }) => p50)), show: hundredths, note: notes.join(', ') };
}
