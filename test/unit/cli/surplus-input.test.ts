import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parseServerCommand } from '../../../src/cli/server-command.ts';
import { SYNTAXES } from '../../../src/cli/shell/help.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { type Server, startServer, stopServers } from '../operations/admin/http.ts';
import { COMMANDS, run } from './in-process.ts';
import { run as runProcess } from './server-process.ts';
import { shell } from './shell-rig.ts';

/* No command drops a part of what was typed. */

const folder = temporaryDirectory('surplus');
let server: Server;
beforeAll(async () => {
  server = await startServer({ reconfigEnabled: true });
  await server.node.session.create('/a', 'one');
  writeFileSync(join(folder, 'groups'), 'server.1=127.0.0.1:1:2\ngroup.1=1\n');
});
afterAll(stopServers);

const wordsOf = (line: string): string[] =>
  line.split(' ').map((word) => word.replace('HOST', server.clients).replace('DIR', folder).replace('""', ''));

const namesIn = (list = ''): string[] => list.match(/\S+/g) ?? [];

describe('a command of the shell', () => {
  async function expectRefusal(line: string, message: string): Promise<void> {
    const before = server.audit.length;
    const { code, stdout, stderr } = await shell([server.clients], line.replace('DIR', folder));
    expect({ code, stdout, stderr }).toEqual({ code: 1, stdout: '', stderr: expect.stringContaining(message) });
    expect(server.audit.slice(before)).toEqual([]);
  }

  test.each(Object.entries(SYNTAXES))('%s refuses an extra argument and a second value', async (name, syntax) => {
    const { usage, words: [min, max] = [0, 0], values, lists } = syntax;
    const form = `The usage is: ${name} ${usage}`.trimEnd();
    await expectRefusal(name + ' /a'.repeat(max + 1), form);
    for (const option of namesIn(values).filter((one) => !namesIn(lists).includes(one)))
      await expectRefusal(`${name} -${option} 1 -${option} 2${' /a'.repeat(min)}`, `only one value. ${form}`);
  });

  test.each([
    ['set /a back at noon', 'set got 2 extra arguments. Put quotes around data with blanks'],
    ['set /a two 3', 'set [-s] [-v version]'],
    ['get /a false', 'an extra argument'],
    ['get /a true x', '2 extra arguments'],
    ['set /a "two', 'the " in column 8 is not closed at the end of a word. Write "two words"'],
    ["set /a 'two words", "the ' in column 8"],
    ['create "/a"/b', 'the " in column 8'],
    ['connect ""', 'the first argument of connect is empty'],
    ['printwatches of', 'printwatches on|off'],
    ['redo 0x', 'Command index out of range'],
    ['create -b /b', '-b has no effect without data'],
    ['create /b x world:anyone:r -file DIR/groups', '-file cannot be combined with data'],
    ['create -c -s /b', '-c cannot be combined'],
    ['create -e -t 5 /b', 'TTLs cannot be used'],
    ['get -raw -s /a', '-raw cannot be combined with -s'],
    ['get -raw -b /a', '-raw cannot be combined with -b'],
    ['ls -R -s /a', '-R cannot be combined with -s'],
    ['setAcl -R -s /a world:anyone:r', '-R cannot be combined with -s'],
    ['removewatches /a -c -d', '-c cannot be combined with -d'],
    ['removewatches /a -d -a', '-a cannot be combined with -d'],
    ['reconfig -file DIR/groups -members 1=127.0.0.1:1:2', '-file cannot be combined with -members'],
    ['reconfig -members 1=127.0.0.1:1:2 -remove 2', '-members cannot be combined with -remove'],
    ['reconfig -file DIR/groups', 'group.1=1 does not have the form'],
    ['reconfig -add "" -remove 2', '-add is empty'],
    ['reconfig -remove 2 -v 10000000g', '-v must be a hexadecimal version such as 100000000'],
    ['reconfig -remove 1e1', '-remove must be a list of ids such as 1,4'],
    ['delete -v 0x /a', '-v must be an integer'],
    ['delete -v 4294967296 /a', 'version'],
    ['create -t 5s /b', '-t must be an integer'],
    ['deleteall -b 1k /a', '-b must be an integer'],
    ['setquota -b 10MB /a', '-b must be an integer'],
    ['setquota -b 9007199254740993 /a', '-b must be an integer'],
    ['setquota -n 5 /', 'cannot set a quota on /'],
  ])('%s is refused', expectRefusal);

  test.each(['get /a true', 'get -s -s /a', 'set -v -1 -v -1 /a "one"', '  # set /a "two'])(
    '%s works',
    async (line) => {
      expect((await shell([server.clients], line)).code).toBe(0);
    },
  );
});

test.each([
  ['--timeout 1000 -timeout 2000 HOST ls /', 2, '--timeout can have only one value'],
  ['-server HOST -server HOST/a ls /', 2, '--server can have only one value'],
  ['HOST --timeout 1e4 ls /', 2, '--timeout must be a positive integer'],
  ['HOST --servername "" ls /', 2, '--servername is empty'],
  ['HOST -- --json ls /', 2, 'the options must precede --'],
  ['HOST --continue-on-error ls /', 2, '--continue-on-error has no effect on a single command'],
  ['HOST --insecure --ca DIR/groups ls /', 2, '--ca has no effect with --insecure'],
  ['HOST --passphrase-file DIR/groups ls /', 2, '--passphrase-file requires --ca or --cert'],
  ['HOST --json get -raw /a', 1, '-raw cannot be combined with --json'],
  ['HOST get -w /a', 1, 'a watch has no effect on a single command'],
  ['HOST addWatch /a', 1, 'a watch has no effect on a single command'],
  ['HOST set /a back at noon', 1, 'set got 2 extra arguments'],
])('shell %s is refused', async (line, code, message) => {
  expect(await shell(wordsOf(line))).toMatchObject({ code, stdout: '', stderr: expect.stringContaining(message) });
});

describe('a subcommand', () => {
  async function expectRefusal(line: string, message: string): Promise<void> {
    const [name, ...args] = wordsOf(line);
    const { code, stderr } = await run(name as keyof typeof COMMANDS, ...args);
    expect([code, stderr]).toEqual([2, expect.stringContaining(message)]);
    expect(stderr).toContain(`Usage: zab-ensemble ${name}`);
  }

  test.each(Object.entries(COMMANDS))(
    '%s refuses an extra or empty argument and a second value',
    async (name, command) => {
      const [min, max] = command.words;
      await expectRefusal(name + ' DIR'.repeat(max + 1), `got ${max + 1}`);
      await expectRefusal(`${name}${' DIR'.repeat(min - 1)} ""`, `argument ${min} is empty`);
      for (const [option, { type, multiple }] of Object.entries<{ type: string; multiple?: boolean }>(
        command.options,
      )) {
        if (type !== 'string' || multiple) continue;
        await expectRefusal(
          `${name}${' DIR'.repeat(min)} --${option} 1 --${option}=2`,
          `--${option} can have only one value`,
        );
      }
    },
  );

  test.each([
    ['export HOST /a --at 0x1', 'a past moment is read from files'],
    ['export HOST /a --timeout 0x10', '--timeout must be a positive integer'],
    ['import DIR/x HOST --sequence-limit 1e3', '--sequence-limit must be a whole number'],
    ['import DIR/x HOST --overwrite --keep-existing', 'exclude each other'],
    ['backup DIR DIR/x --file-mode 0640x', '--file-mode must'],
    ['restore DIR/x DIR/y --force', '--force has no effect'],
    ['restore DIR/x DIR/y --auth digest:a:b', '--auth has no effect on a restore into a directory'],
    ['restore DIR/x DIR/y --secret-file DIR/groups', '--secret-file has no effect'],
    ['restore DIR/x DIR/y --timeout 5', '--timeout has no effect'],
    ['restore DIR/x http://HOST --file-mode 0640', '--file-mode has no effect'],
    ['restore DIR/x http://HOST --timeout 1e3', '--timeout must be a number of ms'],
    ['export HOST /a --file-mode 0640', '--file-mode has no effect without --output FILE'],
    ['export DIR /a --auth digest:a:b', '--auth has no effect on files'],
    ['copy DIR /a HOST --auth digest:a:b --target-read-only', '--auth has no effect on files'],
  ])('%s is refused', expectRefusal);
});

describe('the command of a server', () => {
  test.each([
    ['zoo.cfg other.cfg', 'expected one configuration file'],
    ['zoo.cfg --audit-log a --audit-log b', '--audit-log can have only one value'],
    ['-v zoo.cfg', '--version takes no other arguments'],
    ['members zoo.cfg 1 2', 'must be one list'],
    ['members zoo.cfg 1 --force --check', '--check has no effect on the command "members"'],
    ['members zoo.cfg --audit-log a', '--audit-log has no effect'],
  ])('%s is refused', (line, message) => {
    expect(() => parseServerCommand(wordsOf(line))).toThrow(message);
  });

  test.each(['version x', 'help show x'])('%s is refused', async (line) => {
    expect(await runProcess(...wordsOf(line))).toMatchObject({ code: 2, stdout: '' });
  });
});
