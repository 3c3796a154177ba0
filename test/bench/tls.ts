import { freePorts } from '../../examples/support/ports.ts';
import { Authority } from '../unit/io/tls/certificates.ts';
import { PemFolder } from '../unit/io/tls/pem-folder.ts';
import { Cluster } from './cluster.ts';
import { type Result, type Row, whole } from './report.ts';
import { Rival } from './rival.ts';
import { type Config, note, rate, reads, Side, writes } from './sides.ts';

const CONFIGS: readonly Config[] = [writes(30), writes(1000), writes(1000, 1024), reads(30), reads(1000)];

/** What TLS may cost: the share of the speed without it. */
const LEAST_OF_PLAIN = 0.7;
const LEAST_OF_APACHE = 2;

export const tls: Row = {
  name: 'tls',
  how:
    'Three processes with a port for TLS beside the plain one, and three servers of Apache ZooKeeper with TLS, if Debian’s packages are there. The load generator of the row "port" drives ' +
    'the three in turns, with certificates of ECDSA P-256, each side with the newest protocol that it has (ours TLS 1.3, Apache’s 1.2).',
  run: async ({ folder, quick, isAlone }) => {
    const ports = await freePorts(9);
    const [plain, secure, theirs] = [ports.slice(0, 3), ports.slice(3, 6), ports.slice(6)];
    const certificate = new Authority('authority').sign();
    const files = new PemFolder();
    const cluster = await Cluster.create(folder, 3, [], (id) => ({
      clientPort: plain[id - 1],
      clientHost: '127.0.0.1',
      secureClientPort: secure[id - 1],
      secureClientHost: '127.0.0.1',
      clientTls: { ...certificate, clientAuth: 'none' },
    }));
    const keyStore = files.identity('server', certificate);
    const secured = (id: number) => ({
      serverCnxnFactory: 'org.apache.zookeeper.server.NettyServerCnxnFactory',
      secureClientPort: theirs[id - 1],
      secureClientPortAddress: '127.0.0.1',
      'ssl.keyStore.location': keyStore,
      'ssl.clientAuth': 'none',
    });
    const rival = isAlone ? null : await Rival.start(folder, 0, secured);
    const sides = ['our', 'our plain', ...(rival === null ? [] : ['Apache’s'])].map((name) => new Side(name, CONFIGS));
    try {
      await cluster.start(...cluster.ids);
      await sides[0].open(secure, quick ? 2 : 5, true);
      await sides[1].open(plain, quick ? 2 : 5);
      await sides[2]?.open(theirs, quick ? 5 : 12, true);
      for (let round = 0; round < (quick ? 1 : 3); round++) {
        for (const at of CONFIGS.keys()) {
          // Servers are busy for a while after a load, so another side comes first each time.
          for (const i of sides.keys()) await sides[(i + at + round) % sides.length].measure(at, quick ? 1.5 : 4);
        }
      }
      return CONFIGS.flatMap((config, at) => results(config, sides, at));
    } finally {
      await Promise.all(sides.map((side) => side.close()));
      await rival?.stop();
      await cluster.close();
      files.remove();
    }
  },
};

function results({ what, outstanding }: Config, sides: readonly Side[], at: number): Result[] {
  const runs = sides.map((side) => side.runs[at]);
  const [own, ...others] = runs.map(rate);
  const shares = others.map(({ median }) => own.median / median);
  const verdict = (share: number, least: number): string =>
    `${share.toFixed(2)} times${share < least ? `: BELOW ${least}` : ''}`;
  const [plain, apache] = shares;
  const compared = `plain ${verdict(plain, LEAST_OF_PLAIN)}${apache === undefined ? '' : `, Apache’s ${verdict(apache, LEAST_OF_APACHE)}`}`;
  const line = (name: string, i: number): Result => ({
    what: name,
    unit: 'per s',
    value: rate(runs[i]),
    show: whole,
    note: note(runs[i]),
  });
  const first = line(`${what}, ${outstanding} outstanding`, 0);
  const rest = ['  without TLS', '  Apache ZooKeeper over TLS'].slice(0, others.length);
  return [{ ...first, note: `${first.note}; ${compared}` }, ...rest.map((name, i) => line(name, i + 1))];
}
