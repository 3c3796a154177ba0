import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { RunningChild } from '../../../support/children.ts';
import { temporaryDirectory } from '../../../support/directories.ts';
import { apacheClassPath, requirePackages } from '../apache.ts';
import { apacheAlone, ourAlone, type RunningEnsemble } from './servers.ts';
import { comparable, play } from './shell.ts';
import { JAVA_FLAGS } from './tools.ts';

/* The command lines of the packages, zkCli (Java) and cli_mt (C), print the same at our server as at Apache's. */

const CLI_MT = '/usr/lib/zookeeper/bin/cli_mt';

const dir = temporaryDirectory('shells');
let ensembles: RunningEnsemble[] = [];

beforeAll(async () => {
  requirePackages('/usr/bin/java', CLI_MT);
  const started = await Promise.allSettled([apacheAlone(join(dir, 'apache')), ourAlone(join(dir, 'ours'))]);
  ensembles = started.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []));
  for (const result of started) if (result.status === 'rejected') throw result.reason;
});

afterAll(async () => {
  await Promise.all(ensembles.map((ensemble) => ensemble.stop()));
});

async function atBoth(
  start: (host: string) => RunningChild,
  commands: readonly string[],
  last: string,
  first?: string,
): Promise<void> {
  const [apache, ours] = await Promise.all(
    ensembles.map(({ ports }) => play(start(`127.0.0.1:${ports[0]}`), commands, last, first)),
  );
  expect(ours.map(comparable)).toEqual(apache.map(comparable));
}

const ZK_CLI = `
ls /
create /a one
create -s -e /a/e- two
create /a/c three
create -c /cont x
create -t 100000 /ttl x
create /a again
create /none/x x
ls -s /a
ls -R /a
get -s /a
set /a four
set -v 0 /a five
stat /a
stat /none
addauth digest alice:secret
setAcl /a/c auth::cdrwa
getAcl -s /a/c
whoami
setquota -n 5 /a
listquota /a
delquota /a
getEphemerals
getAllChildrenNumber /a
sync /a
delete /a
deleteall /a
get /zookeeper/config
reconfig -remove 3
ls -w /
create /w x
get -w /w
set /w y
addWatch -m PERSISTENT_RECURSIVE /w
create /w/below x
removewatches /w
delete /w/below
delete /w
create /end-of-the-script x
get -w /end-of-the-script
set /end-of-the-script y
`;

const CLI_C = `
create /c-a
create +e /c-b
create +s /c-s
create2 /c-c
create +c /c-cont
create /c-none/x
create /c-a
set /c-a hello
get /c-a
set /c-a again
ls /
ls2 /
exists /c-a
exists /c-none
wexists /c-coming
create /c-coming
sync /c-a
delete /c-none
delete /c-b
reconfig -remove 3
create /c-end-of-the-script
`;

const lines = (script: string): string[] => script.trim().split('\n');

test('zkCli prints the same', async () => {
  const log = join(dir, 'log4j.properties');
  mkdirSync(dir, { recursive: true });
  writeFileSync(log, 'log4j.rootLogger=OFF\n');
  const args = [
    ...JAVA_FLAGS,
    `-Dlog4j.configuration=file:${log}`,
    '-cp',
    apacheClassPath,
    'org.apache.zookeeper.ZooKeeperMain',
  ];
  await atBoth(
    (host) => new RunningChild('java', [...args, '-server', host]),
    lines(ZK_CLI),
    'type:NodeDataChanged path:/end-of-the-script',
  );
});

test('cli_mt prints the same', async () => {
  // It also takes commands before it is connected, and then prints both in any order.
  await atBoth(
    (host) => new RunningChild(CLI_MT, ['-h', host]),
    lines(CLI_C),
    'name = /c-end-of-the-script',
    'Got a new session id',
  );
});
