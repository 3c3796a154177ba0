import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { RunningChild } from '../../support/children.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { apacheClassPath, requirePackages } from './apache.ts';
import { COMMAND } from './build.ts';
import { apacheAlone, type RunningEnsemble } from './matrix/servers.ts';
import { comparable, play } from './matrix/shell.ts';
import { JAVA_FLAGS } from './matrix/tools.ts';

/*
 * `zab-ensemble shell` prints what zkCli prints, at a server of ZooKeeper. docs/zookeeper/differences.md lists what
 * differs.
 */

const SCRIPT = `
create /a one
create /a/b "two words"
create -s /a/s- x
create -e /a/e y
create -c /c
create -t 100000 /t x
create /n
create /a again
create /none/x
ls /
ls -s /a
ls -R /a
get /a
get -s /a
get /n
get /none
set /a four
set -s /a five
set -v 0 /a six
stat /a
stat /none
getAcl /a
create /d data digest:alice:abc=:cr,world:anyone:r
getAcl -s /n
setAcl -s /n world:anyone:cdrwa,ip:127.0.0.1:r
getAcl /n
addauth digest alice:secret
whoami
getAllChildrenNumber /a
getEphemerals
getEphemerals /a
setquota -n 5 /a
setquota -b 7 /a
setquota -N 9 /a
listquota /a
get /zookeeper/quota/a/zookeeper_limits
setquota -n 5 /a/b
setquota -n 5 /none
delquota -b /a
listquota /a
delquota /a
delquota /a
ls /zookeeper/quota
sync /a
config
delete /a
delete /none
delete -v 7 /a/b
create -t 5 -e /y
deleteall /a
deleteall /none
history
get -w /c
set /c x
create /end-of-the-script x
get -w /end-of-the-script
set /end-of-the-script y
`;
const lines = SCRIPT.trim().split('\n');

/** What zkCli says besides: its greeting, what it is about to do, and its usage before a command fails. */
const TALK =
  /^(?:Connecting to|Welcome to ZooKeeper|JLine support|absolute path is|Acl is not valid|log4j:|WatchedEvent .*type:None).*\n?/gm;

const dir = temporaryDirectory('shell');
const servers: RunningEnsemble[] = [];
beforeAll(async () => {
  requirePackages('/usr/bin/java');
  for (const name of ['theirs', 'ours']) servers.push(await apacheAlone(join(dir, name)));
});
afterAll(async () => {
  await Promise.all(servers.map((server) => server.stop()));
});

async function played(server: RunningEnsemble, command: string, args: readonly string[]): Promise<string[][]> {
  const shell = new RunningChild(command, [...args, `127.0.0.1:${server.ports[0]}`]);
  const printed = await play(shell, lines, 'type:NodeDataChanged path:/end-of-the-script');
  return printed.map((text) => comparable(text.replaceAll(TALK, '')));
}

test('a script of zkCli prints the same', async () => {
  const log = join(dir, 'log4j.properties');
  writeFileSync(log, 'log4j.rootLogger=OFF\n');
  const zkCli = [
    ...JAVA_FLAGS,
    `-Dlog4j.configuration=file:${log}`,
    '-cp',
    apacheClassPath,
    'org.apache.zookeeper.ZooKeeperMain',
    '-server',
  ];
  const theirs = await played(servers[0], 'java', zkCli);
  expect(await played(servers[1], process.execPath, [COMMAND, 'shell', '--continue-on-error'])).toEqual(theirs);
});
