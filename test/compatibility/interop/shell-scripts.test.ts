import { afterAll, beforeAll, expect, test } from 'vitest';
import { connect } from '../../../src/index.ts';
import { runChild } from '../../support/children.ts';
import { type Server, startServer, stopServers } from '../../unit/operations/admin/http.ts';
import { apacheClassPath, requirePackages } from './apache.ts';
import { COMMAND } from './build.ts';
import { JAVA_FLAGS } from './matrix/tools.ts';
import { scriptOf } from './shell-lines.ts';

/*
 * The same scripts run in zkCli and in our shell, each on its own server and each script in its own chroot. The trees
 * and the standard output must be equal. `SEEDS=2000` runs more scripts.
 */

const SEEDS = Number(process.env.SEEDS ?? 25);

/** The deliberate differences of docs/zookeeper/differences.md: a script, and the output of its last line. */
const DIFFERENCES: readonly (readonly [script: string, zkCli: string, ours: string])[] = [
  ['create /a x; set /a -5; get /a', 'x', '-5'],
  ['create /a x; set --s /a y; get /a', 'x', 'y'],
  ['create /a "x\u2028y"; get /a', '"x\u2028y"', 'x\u2028y'],
  ['create /a x world:anyone:rx; ls /', '[a]', '[]'],
  ['create /a x junk,world:anyone:r; ls /', '[a]', '[]'],
  ['create /a; create /a/b x; setAcl -R /a world:anyone:a; get /a/b', 'x', ''],
  ['create /a; setquota -n 5 -b 5 /a; ls /', '[a]', '[a, zookeeper]'],
  ['create /a x; set /a back at noon; get /a', 'back', 'x'],
  ['create /a x; set /a y 3; get /a', 'y', 'x'],
  ['create /a x; set -v 0 -v 1 /a y; get /a', 'y', 'x'],
  ['create /a x; set /a "y; get /a', 'y', 'x'],
  ['create /a x; set /a "y"z; get /a', 'y', 'x'],
  ['create /a x; get /a /b', 'x', ''],
  ['ls -R -s /', '/', ''],
  ['create /a; deleteall /; ls /', '', '[a]'],
  ['create /a x; close; get /a', 'Not connected', 'x'],
];

const SCRIPTS = [
  ...Array.from({ length: SEEDS }, (_, seed) => scriptOf(seed)),
  ...DIFFERENCES.map(([script]) => script.split('; ')),
];

/** A command that prints a known line, to separate the output of the others. */
const SEPARATOR = { command: 'printwatches', output: /printwatches is off\n(?:Not connected\n)?/ };

interface Run {
  readonly server: Server;
  /** The standard output of each line of each script. */
  readonly output: readonly string[][];
}

async function runScripts(command: string, args: readonly string[]): Promise<Run> {
  const server = await startServer({ extendedTypes: true, containerCheckInterval: 3_600_000, audit: undefined });
  await using session = await connect(server.clients);
  await Promise.all(SCRIPTS.map((_, n) => session.create(`/${n}`)));
  const input = SCRIPTS.flatMap((lines, n) => [
    `connect ${server.clients}/${n}`,
    ...lines.flatMap((line, i) => [
      SEPARATOR.command,
      line,
      // Each script of the seeds repeats one line. Every line before it has a separator in the history.
      ...(n < SEEDS && i === 20 ? [`redo ${n * (2 * lines.length + 3) + 2 * i + 3}`] : []),
    ]),
    SEPARATOR.command,
  ]);
  const { stdout } = await runChild(command, [...args, '-server', server.clients], {
    input: ['printwatches off', ...input, `connect ${server.clients}`, 'sync /', 'quit', ''].join('\n'),
  });
  const parts = stdout.replaceAll(/(?<=(?:Zxid|time|ephemeralOwner) = )(?!0x0\n).*/g, '*').split(SEPARATOR.output);
  return { server, output: SCRIPTS.map((lines) => parts.splice(0, lines.length + 1).slice(1)) };
}

function treeOf({ server: { node } }: Run, root: string): string[] {
  const rows = [...node.tree.walk(root)].map(([path, { data, stat }]) => {
    const { version, cversion, aversion, ephemeralOwner } = stat;
    const fields = [path, data && Buffer.from(data).toString('hex'), node.tree.getAcl(path)?.acl];
    return JSON.stringify([...fields, version, cversion, aversion, String(ephemeralOwner)]);
  });
  return rows.sort();
}

let theirs: Run;
let ours: Run;
beforeAll(async () => {
  requirePackages('/usr/bin/java');
  const java = [...JAVA_FLAGS, '-Dfile.encoding=UTF-8', '-Dstdout.encoding=UTF-8', '-cp', apacheClassPath];
  [theirs, ours] = await Promise.all([
    runScripts('java', [...java, 'org.apache.zookeeper.ZooKeeperMain']),
    runScripts(process.execPath, [COMMAND, 'shell', '--continue-on-error']),
  ]);
});
afterAll(stopServers);

test('generated scripts print the same and leave the same trees', () => {
  let znodes = 0;
  for (let seed = 0; seed < SEEDS; seed++) {
    // zkCli prints the errors of `setAcl -R` to standard output.
    const transcript = ({ output }: Run): string[] =>
      SCRIPTS[seed].map((line, i) => `${line} => ${/setAcl.*\s-R/.test(line) ? '' : output[seed][i]}`);
    expect.soft(transcript(ours), `seed ${seed}`).toEqual(transcript(theirs));
    const tree = treeOf(theirs, `/${seed}`);
    expect.soft(treeOf(ours, `/${seed}`), `seed ${seed}:\n${SCRIPTS[seed].join('\n')}`).toEqual(tree);
    znodes += tree.length;
  }
  expect(znodes).toBeGreaterThan(4 * SEEDS);
});

test('the deliberate differences are as documented', () => {
  const lastOutput = ({ output }: Run, n: number): string => output[SEEDS + n].at(-1)!.trimEnd();
  expect(DIFFERENCES.map(([script], n) => [script, lastOutput(theirs, n), lastOutput(ours, n)])).toEqual(DIFFERENCES);
});
