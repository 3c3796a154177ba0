import { readFile, statfs } from 'node:fs/promises';
import { arch, cpus, platform, release, tmpdir, totalmem } from 'node:os';
import { parseArgs } from 'node:util';
import { bold, dim, red } from '../../examples/support/print.ts';
import { big } from './big.ts';
import { blocked } from './blocked.ts';
import { changes } from './changes.ts';
import { crowd } from './crowd.ts';
import { distant } from './distant.ts';
import { compare } from './earlier.ts';
import { everyday, ordered } from './everyday.ts';
import { failover } from './failover.ts';
import { fleet, secret } from './fleet.ts';
import { endurance, flood } from './flood.ts';
import { functions } from './functions.ts';
import { host } from './host.ts';
import { map } from './map.ts';
import { commits, heap, reads } from './memory.ts';
import { pauses } from './pauses.ts';
import { port } from './port.ts';
import { queue } from './queue.ts';
import { exceeded, line, type Row, type Settings } from './report.ts';
import { scale } from './scale.ts';
import { silent } from './silent.ts';
import { single } from './single.ts';
import { testEnsemble } from './test-ensemble.ts';
import { topic } from './topic.ts';
import { trips } from './trips.ts';
import { versus } from './versus.ts';
import { width } from './width/row.ts';
import { writes } from './writes.ts';
import { zones } from './zones.ts';

const ROWS: readonly Row[] = [
  zones,
  trips,
  everyday,
  ordered,
  topic,
  writes,
  single,
  versus,
  distant,
  blocked,
  flood,
  crowd,
  endurance,
  port,
  commits,
  reads,
  heap,
  failover,
  silent,
  fleet,
  secret,
  big,
  pauses,
  queue,
  map,
  functions,
  scale,
  host,
  changes,
  testEnsemble,
  width,
];

const USAGE = `npm run bench -- [--quick] [--only NAME] [--cases PATTERN] [--znodes NUMBER] [--dir DIR] [--against DIR] [--rounds NUMBER]

  --quick          one short run of each, after the same warm-up
  --only NAME      one row: ${ROWS.map((row) => row.name).join(', ')}; may be given more than once
  --cases PATTERN  a regular expression that selects cases of "width", "everyday", "ordered", "zones" and "trips", such as "^queue.*network"
  --znodes NUMBER  tree size of the row "big" (default: 1000000)
  --dir DIR        where the replicas keep their data (default: the temporary directory)
  --against DIR    a checkout of an earlier release after "npm ci && npm run build"; alternates between both builds
  --rounds NUMBER  rounds of --against; even, so that each build starts first equally often (default: 6)`;

const FILE_SYSTEMS: Readonly<Record<number, string>> = {
  61267: 'ext4',
  16914836: 'tmpfs (NOT durable)',
  1481003842: 'xfs',
  2435016766: 'btrfs',
};

async function describe(folder: string): Promise<string> {
  const { version } = JSON.parse(await readFile(new URL('../../package.json', import.meta.url), 'utf8')) as {
    version: string;
  };
  const processors = cpus();
  const { type } = await statfs(folder);
  return [
    `zab-ensemble ${version}, Node ${process.version}, V8 ${process.versions.v8}, ${platform()} ${release()} ${arch()}`,
    `${processors.length} x ${processors[0]?.model.trim() ?? 'unknown processor'}, ${(totalmem() / 2 ** 30).toFixed(0)} GiB`,
    `data on ${FILE_SYSTEMS[type] ?? `file system ${type.toString(16)}`} below ${folder}; replicas and clients share this machine`,
    'Figures: min / median / max of n runs.',
  ].join('\n');
}

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: {
      quick: { type: 'boolean', default: false },
      only: { type: 'string', multiple: true },
      cases: { type: 'string' },
      znodes: { type: 'string' },
      dir: { type: 'string', default: tmpdir() },
      against: { type: 'string' },
      rounds: { type: 'string', default: '6' },
      help: { type: 'boolean', default: false },
    },
  });
  if (values.help) return console.log(USAGE);
  const unknown = (values.only ?? []).filter((name) => !ROWS.some((row) => row.name === name));
  if (unknown.length > 0) throw new Error(`no row ${unknown.join(', ')}\n${USAGE}`);
  const rounds = Number(values.rounds);
  if (rounds < 2 || rounds % 2 !== 0) throw new Error(`--rounds must be a positive even number\n${USAGE}`);
  const settings: Settings = {
    folder: values.dir,
    quick: values.quick,
    cases: values.cases === undefined ? undefined : new RegExp(values.cases, 'i'),
    znodes: values.znodes === undefined ? undefined : Number(values.znodes),
  };
  console.log(`${await describe(values.dir)}\n`);
  for (const row of ROWS.filter(({ name }) => values.only?.includes(name) ?? true)) {
    console.log(`${bold(row.name)}  ${dim(row.how)}\n  ${dim(row.warmth)}`);
    if (values.against !== undefined) {
      await compare(row, settings, values.against, rounds);
      console.log();
      continue;
    }
    const results = await row.run(settings);
    for (const result of results) console.log(line(result));
    for (const result of results.filter(exceeded)) {
      console.log(red(`  ${result.what}: the median is past ${result.limit} ${result.unit}`));
      process.exitCode = 1;
    }
    console.log();
  }
}

await main();
