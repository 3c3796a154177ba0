import { freePorts } from '../../examples/support/ports.ts';
import { Cluster } from './cluster.ts';
import { type Result, type Row, TURN, whole } from './report.ts';
import { Rival } from './rival.ts';
import { type Config, note, type Run, rate, reads, Side, warmUpSides, writes } from './sides.ts';
import { WARM } from './warm-up.ts';

const CONFIGS: readonly Config[] = [
  ...[1, 30, 300, 1000, 3000].map((outstanding) => writes(outstanding)),
  writes(1000, 1024),
  reads(300),
  reads(1000),
  { what: '90 % reads 100 B', outstanding: 1000, size: 100, reads: 90 },
];
export const port: Row = {
  name: 'port',
  warmth: WARM,
  how:
    'Three processes with client ports on loopback, file storage with fsync; 30 sessions of a lean load generator spread over the three, 1000 znodes, in a closed loop. Where Debian’s ' +
    'packages are there the same load goes to three servers of Apache ZooKeeper (1 GiB of heap each, default collector), in turns with ours; the ratio is that of the medians.',
  run: async ({ folder, quick }) => {
    const ports = await freePorts(3);
    const cluster = await clusterAt(folder, ports);
    const rival = await Rival.start(folder);
    const sides = [new Side('our', CONFIGS), ...(rival === null ? [] : [new Side('Apache’s', CONFIGS)])];
    try {
      await cluster.start(...cluster.ids);
      await sides[0].open(ports);
      await sides[1]?.open(rival!.ports);
      await warmUpSides(sides);
      for (let round = 0; round < (quick ? 1 : 3); round++) {
        for (const at of CONFIGS.keys()) for (const side of sides) await side.measure(at, quick ? 1.5 : 4);
      }
      return CONFIGS.flatMap((config, at) =>
        results(
          config,
          sides.map(({ runs }) => runs[at]),
        ),
      );
    } finally {
      await Promise.all(sides.map((side) => side.close()));
      await rival?.stop();
      await cluster.close();
    }
  },
  async *turns({ folder }) {
    const ports = await freePorts(3);
    const cluster = await clusterAt(folder, ports);
    const side = new Side('our', CONFIGS);
    try {
      await cluster.start(...cluster.ids);
      await side.open(ports);
      await warmUpSides([side]);
      for (let turn = 0; turn < TURN.count; turn++) {
        for (const [at, config] of CONFIGS.entries()) {
          await side.measure(at, TURN.seconds, TURN.leadIn);
          yield* results(config, [side.runs[at].slice(-1)]);
        }
      }
    } finally {
      await side.close();
      await cluster.close();
    }
  },
};

const clusterAt = (folder: string, ports: readonly number[]): Promise<Cluster> =>
  Cluster.create(folder, 3, [], (id) => ({ clientPort: ports[id - 1], clientHost: '127.0.0.1' }));

function results({ what, outstanding }: Config, [ours, theirs]: readonly (readonly Run[])[]): Result[] {
  const name = `${what}, ${outstanding} outstanding`;
  const own = rate(ours);
  const first: Result = { what: name, unit: 'per s', value: own, show: whole, note: note(ours) };
  if (theirs === undefined) return [{ ...first, note: `${first.note}; without Apache ZooKeeper` }];
  const other = rate(theirs);
  const ratio = own.median / other.median;
  return [
    { ...first, note: `${first.note}; ${ratio.toFixed(2)} times Apache’s${ratio < 1 ? ': BEHIND' : ''}` },
    { what: '  Apache ZooKeeper', unit: 'per s', value: other, show: whole, note: note(theirs) },
  ];
}
