import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { freePorts } from '../../../../examples/support/ports.ts';
import { RunningChild, runChild } from '../../../support/children.ts';
import { apacheClassPath, requirePackages } from '../apache.ts';
import { eventsApart, play } from '../matrix/shell.ts';
import { JAVA_FLAGS } from '../matrix/tools.ts';
import { MixedEnsemble, SUPER } from '../mixed.ts';

/* The clients that administrators use get the same answers from our ensemble as from Apache's. */

interface Side {
  readonly ensemble: MixedEnsemble;
  /** The client port of a follower that stays a member. */
  readonly port: string;
  /** The line of each server, by id; 4 to 7 do not run. */
  readonly lines: readonly string[];
}

const sides: Side[] = [];

async function start(servers: string): Promise<void> {
  const settings = { reconfigEnabled: 'true', standaloneEnabled: 'false' };
  const ensemble = await MixedEnsemble.make({ servers, apache: { config: settings }, ours: { reconfigEnabled: true } });
  const { members } = ensemble;
  const ports = await freePorts(8);
  // The members' own lines are those of their files, with client ports.
  const addresses = ensemble.servers.map(({ quorumPort, electionPort }, i) => [
    quorumPort,
    electionPort,
    members[i].clientPort,
  ]);
  for (let i = 0; i < 4; i++) addresses.push([ports[2 * i], ports[2 * i + 1], 1000 + i]);
  const lines = addresses.map(
    ([quorum, election, client], i) =>
      `server.${i + 1}=127.0.0.1:${quorum}:${election}:participant;127.0.0.1:${client}`,
  );
  sides.push({ ensemble, port: String(members[1].clientPort), lines: ['', ...lines] });
  // The last one leads, because the first comes later.
  await Promise.all([members[1].start(), members[2].start()]);
  expect((await ensemble.settled(members.slice(1))).id).toBe(3);
  await members[0].start();
  await ensemble.settled();
}

beforeAll(async () => {
  requirePackages('/usr/bin/java', '/usr/lib/python3/dist-packages/kazoo');
  for (const servers of ['aaa', 'ooo']) await start(servers);
});

afterAll(async () => {
  await Promise.all(sides.map(({ ensemble }) => ensemble.end()));
});

/** Zxids named in the order in which they come, addresses by the server's id, and the lines of servers in order. */
function comparable(text: string, { lines }: Side): string[] {
  const zxids: string[] = [];
  const named = (_: string, label: string, hex: string): string => {
    if (/^0+$/.test(hex)) return `${label}0`;
    if (!zxids.includes(hex)) zxids.push(hex);
    return `${label}zxid ${zxids.indexOf(hex)}`;
  };
  let plain = text;
  for (const [id, line] of lines.entries()) {
    const [, address, client] = /=(.*):participant;(.*)/.exec(line) ?? [];
    if (line !== '') plain = plain.replaceAll(address, `<address ${id}>`).replaceAll(client, `<client ${id}>`);
  }
  return (
    plain
      .replaceAll(/(version=|[cmp]Zxid = 0x|[cmp]zxid=)([0-9a-f]+)/g, named)
      // `config -c` begins with the version.
      .replaceAll(/^()([0-9a-f]+)(?= <client)/gm, named)
      .replaceAll(/^(mtime = ).*$/gm, '$1a time')
      .replaceAll(/^dataLength = .*$/gm, 'dataLength')
      .replaceAll(/(?:^server\..*\n)+/gm, (servers) => `${servers.trimEnd().split('\n').sort().join('\n')}\n`)
      .split('\n')
  );
}

async function atBoth(run: (side: Side) => Promise<string>): Promise<string> {
  const printed = await Promise.all(sides.map(run));
  const [apache, ours] = printed.map((text, i) => comparable(text, sides[i]));
  expect(ours).toEqual(apache);
  return apache.join('\n');
}

/** What the Java client and kazoo ask for: `joining|leaving|all members|version`. */
const steps = ({ lines }: Side): string[] => [
  'get',
  '|1||-1',
  `auth ${SUPER}`,
  '|1||-1',
  'get',
  `${lines[1]}|||-1`,
  `${lines[1].replace('participant', 'observer')}|||-1`,
  `${lines[1]}|||-1`,
  '|9||-1',
  '|1||5',
  '|1,2,3||-1',
  `${lines.slice(4).join(',')}|||-1`,
  'server.4=127.0.0.1:1|||-1',
  `||${lines.slice(2, 4).join(',')}|-1`,
  `||${lines.slice(1, 4).join('\n')}|-1`,
  '|||-1',
  'get',
];

const source = (name: string): string => join(import.meta.dirname, name);

test('the Java admin client', async () => {
  const flags = [...JAVA_FLAGS, '-cp', apacheClassPath, source('Calls.java')];
  const printed = await atBoth(async (side) => (await runChild('java', [...flags, side.port, ...steps(side)])).stdout);
  for (const answer of ['NOAUTH', 'BADVERSION', 'NEWCONFIGNOQUORUM', 'BADARGUMENTS', ':observer;'])
    expect(printed).toContain(answer);
});

test('kazoo', async () => {
  const printed = await atBoth(
    async (side) => (await runChild('/usr/bin/python3', [source('calls.py'), side.port, ...steps(side)])).stdout,
  );
  for (const answer of ['NoAuthError', 'BadVersionError', 'BadArgumentsError', ':observer;'])
    expect(printed).toContain(answer);
});

test('zkCli', async () => {
  const printed = await atBoth(async ({ ensemble, port, lines }) => {
    const file = join(ensemble.folder, 'members');
    writeFileSync(file, `${lines.slice(1, 4).join('\n')}\n`);
    const log = join(ensemble.folder, 'log4j.properties');
    writeFileSync(log, 'log4j.rootLogger=OFF\n');
    const commands = [
      'config',
      'reconfig -remove 1',
      `addauth digest ${SUPER}`,
      'config -w',
      'reconfig -remove 1',
      'config -s',
      'config -c',
      `reconfig -s -add ${lines[1].replace('participant', 'observer')}`,
      `reconfig -add ${lines[1]}`,
      'reconfig -remove 9',
      'reconfig -v 5 -remove 1',
      'reconfig -remove 1,2,3',
      `reconfig -add ${lines.slice(4).join(',')}`,
      `reconfig -members ${lines.slice(2, 4).join(',')}`,
      `reconfig -file ${file}`,
      'reconfig -add x',
      'reconfig',
      'config',
      'create /end-of-the-script',
    ];
    const flags = [
      ...JAVA_FLAGS,
      `-Dlog4j.configuration=file:${log}`,
      '-cp',
      apacheClassPath,
      'org.apache.zookeeper.ZooKeeperMain',
    ];
    const shell = new RunningChild('java', [...flags, '-server', `127.0.0.1:${port}`]);
    return (await play(shell, commands, 'Created /end-of-the-script')).map(eventsApart).join('\n');
  });
  expect(printed).toContain('Committed new configuration');
});
