import dns from 'node:dns';
import { writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { PassThrough, Readable, Writable } from 'node:stream';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { freePorts } from '../../../examples/support/ports.ts';
import { Progress } from '../../../src/cli/progress.ts';
import { Arguments } from '../../../src/cli/shell/arguments.ts';
import { type Calls, callsOf, Writes } from '../../../src/cli/shell/calls.ts';
import { COMMANDS } from '../../../src/cli/shell/commands.ts';
import { scriptLines } from '../../../src/cli/shell/input.ts';
import { deleteAll, setAclOfTree, walk } from '../../../src/cli/shell/recursive.ts';
import { runShell } from '../../../src/cli/shell/shell.ts';
import { wordsOf } from '../../../src/cli/shell/words.ts';
import { connect, type Session } from '../../../src/index.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { eventually } from '../../support/waiting.ts';
import { startServer, stopServers } from '../operations/admin/http.ts';
import { ServerProcess } from './server-process.ts';
import { Capture, StallingProxy, shell, TerminalShell } from './shell-rig.ts';

const BINARY = Buffer.from([0xff, 0, 0x0a, 0xc3, 0x28, 0x0d]);

let session: Session;
let host: string;
let closedPort: string;
beforeAll(async () => {
  host = (await startServer()).clients;
  closedPort = `127.0.0.1:${(await freePorts(1))[0]}`;
  session = await connect(host);
  await session.create('/a', 'one');
  await session.create('/a/b', BINARY);
});
afterAll(async () => {
  await session?.close();
  await stopServers();
});

const run = (...args: string[]) => shell([host, ...args]);
const dataOf = async (path: string): Promise<Buffer> => Buffer.from((await session.getData(path)).data!);

describe('a line', () => {
  it.each([
    [`  set /a "two words" 'and "more"' ""  x`, ['set', '/a', 'two words', 'and "more"', '', 'x']],
    [`/o'brien {"a":1} 5" a\\ b`, ["/o'brien", '{"a":1}', '5"', 'a\\', 'b']],
    ['"a"\tc\u00a0d', ['a', 'c\u00a0d']],
    ['   ', []],
  ])('%j is split as in zkCli', (line, words) => {
    expect(wordsOf(line)).toEqual(words);
  });

  const set = (line: string): Arguments => new Arguments('set', COMMANDS.set, line.split(' '));

  it.each(['/a -v -1 x -s', '-sv-1 /a x', '/a -v=-1 --s x', '-v -1 -v -1 -s -- /a x'])('set %s has options', (line) => {
    const args = set(line);
    expect([args.words, args.has('s'), args.number('v'), args.number('t')]).toEqual([['/a', 'x'], true, -1, undefined]);
  });

  it.each(['-5', '-', '--', '-very-long', '-b64', '--a=b', '-- -s'])('set /a %s has data', (data) => {
    expect(set(`/a ${data}`).words).toEqual(['/a', data.split(' ').at(-1)]);
  });

  it.each([
    ['/a -z', 'Unrecognized option: -z. Put -- before data that begins with a hyphen.'],
    ['-flie f /a', 'Unrecognized option: -flie. Did you mean "-file"?'],
    ['-S /a x', 'Did you mean "-s"?'],
    ['/a -x1 x', /^Unrecognized option: -x1$/],
    ['/a x -v', 'Missing argument for option: v'],
    ['-s', 'set [-s] [-v version]'],
    ['/a x -v one', '-v must be an integer, not one'],
  ])('set %s is rejected', (line, message) => {
    expect(() => set(line).number('v')).toThrow(message);
  });
});

describe('the command line', () => {
  it('runs one command, with text or JSON output', async () => {
    expect(await run('get', '/a')).toMatchObject({ code: 0, stdout: 'one\n', stderr: '' });
    expect(JSON.parse((await run('--json', 'get', '/a')).stdout)).toMatchObject({
      path: '/a',
      data: 'one',
      stat: { version: 0, numChildren: 1, ephemeralOwner: '0x0' },
    });
    expect(JSON.parse((await run('--json', 'get', '/a/b')).stdout).data).toEqual({ base64: '/wAKwygN' });
  });

  it('reports the result in its exit code', async () => {
    expect(await run('get', '/none')).toMatchObject({ code: 1, stdout: '', stderr: 'Node does not exist: /none\n' });
    const { code, stderr } = await run('--json', 'get', '/none');
    expect([code, JSON.parse(stderr)]).toEqual([1, { error: 'NO_NODE', message: 'Node does not exist: /none' }]);
    expect(await run('deleteall', '')).toMatchObject({ code: 1, stderr: 'the first argument of deleteall is empty\n' });
    expect(await run('nonsense')).toMatchObject({ code: 127, stderr: expect.not.stringContaining('mean') });
    expect(await run('--nonsense')).toMatchObject({ code: 2, stderr: expect.not.stringContaining('mean') });
    expect(await shell([host, '--continue-on-error'], 'get /none\nredo 0\nexit\nget /a')).toMatchObject({
      code: 1,
      stdout: '',
    });
  });

  it("accepts zkCli's options", async () => {
    expect(await shell(['-timeout', '5000', '-r', '-server', host, 'get', '/a'])).toMatchObject({ stdout: 'one\n' });
    expect(await run('-timeout', 'soon')).toMatchObject({ code: 2, stderr: expect.stringContaining('not soon') });
    expect(await run('-server', host)).toMatchObject({ code: 2, stderr: expect.stringContaining('two addresses') });
  });

  it('reports closed ports without waiting for the timeout, unless asked to wait', async () => {
    const servers = `${closedPort},${closedPort.replace('127.0.0.1', 'localhost')}`;
    expect(await shell([servers, '--timeout', '3600000', 'ls', '/'])).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/cannot connect to .*ECONNREFUSED/),
    });
    expect(await shell([closedPort, '-waitforconnection', '--timeout', '300', 'ls', '/'])).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/no session within 300 ms .*ECONNREFUSED/),
    });
    const connects = 'connect\n'.repeat(10);
    expect(await shell([`${closedPort},${host}`], connects)).toMatchObject({ code: 0, stderr: '' });
  });

  it('reports an unknown host name without waiting for the timeout', async () => {
    const notFound = (name: string, _options: unknown, done: (error: Error) => void): void =>
      done(new Error(`getaddrinfo ENOTFOUND ${name}`));
    const lookup = vi.spyOn(dns, 'lookup').mockImplementation(notFound as never);
    syncBuiltinESMExports();
    onTestFinished(() => {
      lookup.mockRestore();
      syncBuiltinESMExports();
    });
    const { stderr } = await shell([`localhost:1,${closedPort}`, '--timeout', '3600000', 'ls', '/']);
    expect(stderr).toMatch(/cannot connect to .*ENOTFOUND localhost; .*ECONNREFUSED/);
  });

  it.each([
    ['craete', 'create'],
    ['getacl', 'getAcl'],
    ['deletall', 'deleteall'],
    ['rmr', 'deleteall'],
    ['lss', 'ls'],
    ['--jsno', '--json'],
    ['-json', '--json'],
  ])('suggests a correction for %s', async (typed, meant) => {
    expect((await shell([typed, '/a'])).stderr).toContain(`Did you mean "${meant}"?`);
  });

  it('describes every command and option without a server', async () => {
    const help = async (...name: string[]): Promise<string> => (await shell([closedPort, 'help', ...name])).stdout;
    expect(await help()).toContain('\texit\n\tget [-s]');
    expect(await help('delete')).toMatch(/^delete \[-v version\] path\nDeletes .*\n {2}-v {2}fail unless/);
    for (const [name, command] of Object.entries(COMMANDS)) {
      const { flags = '', values = '' } = command as { flags?: string; values?: string };
      const description = (await help(name)).replace(/^.*\n/, '');
      for (const option of `${flags} ${values}`.match(/\S+/g) ?? []) expect(description).toContain(` -${option}`);
    }
    expect(await shell([closedPort, 'help', 'gett'])).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('"get"'),
    });
  });
});

it('takes a quota of -1 to mean none, and rejects a lower one', async () => {
  await session.create('/limited');
  await run('setquota', '-n', '0', '-b', '7', '/limited');
  await run('setquota', '-b', '-1', '/limited');
  expect((await run('setquota', '-n', '-2', '/limited')).code).toBe(1);
  expect((await session.getData('/zookeeper/quota/limited/zookeeper_limits')).text()).toMatch(/^count=0,bytes=-1/);
});

it('removes a quota that has only one of its znodes', async () => {
  await session.createPath('/zookeeper/quota/half/zookeeper_limits');
  expect(await run('delquota', '/half')).toMatchObject({ code: 0, stdout: '' });
  expect(await session.exists('/zookeeper/quota/half')).toBeNull();
});

it('keeps a persistent watch if only the watches on children are removed', async () => {
  const script = 'create /kept\naddWatch /kept\nls -w /kept\nremovewatches /kept -c\nset /kept x\nsync /';
  expect((await shell([host], script)).stdout).toContain('NodeDataChanged');
});

describe('a script', () => {
  it('prints events', async () => {
    const [stdin, stdout] = [new PassThrough(), new Capture()];
    await session.create('/watched', 'one');
    const ended = runShell([host], '', { stdin, stdout, stderr: new Capture() });
    stdin.write('get /watched true\n');
    await eventually('the data', () => stdout.text !== '');
    await session.setData('/watched', 'two');
    await eventually('the event', () => stdout.text.includes('WATCHER'));
    stdin.end('get /watched\nredo 1\nget /none\n');
    expect(await ended).toBe(1);
    expect(stdout.text).toBe(
      'one\n\nWATCHER::\n\nWatchedEvent state:SyncConnected type:NodeDataChanged path:/watched\ntwo\ntwo\n',
    );
  });

  const MOVE = '# Move it.\r\n\r\nsync /\rcreate /none/new x\ndelete /old\n';

  it('stops at its first failure, and says at which line', async () => {
    await session.set('/old', 'x');
    expect(await shell([host], MOVE)).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(
        /^Node does not exist: .*\nThe script has stopped at line 4\. --continue-on-error /,
      ),
    });
    expect(JSON.parse((await shell([host, '--json'], MOVE)).stderr)).toMatchObject({ error: 'NO_NODE', line: 4 });
    expect(await shell([host], 'craete /new\ndelete /old')).toMatchObject({
      code: 127,
      stderr: expect.stringContaining('line 1.'),
    });
    expect(await session.exists('/old')).not.toBeNull();
  });

  it('counts a line once if its CRLF arrives in halves', async () => {
    const chunks = Readable.from(['a\r', '\nb\r', 'c\n', '\nd'].map((text) => Buffer.from(text)));
    expect(await Array.fromAsync(scriptLines(chunks))).toEqual(['a', 'b', 'c', '', 'd']);
  });

  it('continues with the flag, and has the exit code of its last command', async () => {
    await session.set('/old', 'x');
    expect(await shell([host, '--continue-on-error'], MOVE)).toMatchObject({
      code: 0,
      stderr: 'Node does not exist: /none/new\n',
    });
    expect(await session.exists('/old')).toBeNull();
  });

  it('is not what is typed on a terminal, even if the output is a pipe', async () => {
    const [stdin, stdout] = [
      Object.assign(new PassThrough().end('get /none\nget /a\n'), { isTTY: true }),
      new Capture(),
    ];
    expect([await runShell([host], '', { stdin, stdout, stderr: new Capture() }), stdout.text]).toEqual([0, 'one\n']);
  });

  it('stops at the first line whose output cannot be written', async () => {
    const stdout = new Writable({ write: (_chunk, _encoding, done) => done(new Error('ENOSPC')) }).on(
      'error',
      () => {},
    );
    const stdin = new PassThrough().end('create /before\nget /a\ncreate /after\n');
    expect(await runShell([host], '', { stdin, stdout, stderr: new Capture() })).toBe(1);
    expect([await session.exists('/before'), await session.exists('/after')]).toEqual([expect.anything(), null]);
  });
});

describe('binary data', () => {
  it('is written to a pipe unchanged', async () => {
    expect((await run('get', '/a/b')).bytes).toEqual(BINARY);
    expect((await run('get', '-raw', '/a')).stdout).toBe('one');
    expect((await run('get', '-b', '/a/b')).stdout).toBe('/wAKwygN\n');
    expect((await shell([host], 'get /a/b\nget /a')).bytes).toEqual(Buffer.concat([BINARY, Buffer.from('\none\n')]));
    await session.create('/bom', '\ufeffx');
    expect((await run('get', '/bom')).stdout).toBe('\ufeffx\n');
    expect(JSON.parse((await run('--json', 'get', '/bom')).stdout).data).toBe('\ufeffx');
  });

  it('is read from standard input, a file, base64 or a script', async () => {
    const directory = temporaryDirectory('shell');
    writeFileSync(join(directory, 'data'), BINARY);
    await shell([host, 'create', '/piped', '-file', '-', 'world:anyone:r'], BINARY);
    await shell([host], `create /file\nset -file "${join(directory, 'data')}" /file\ncreate -b /base64 /wAKwygN`);
    await shell([host, 'create', '-b', '-file', '-', '/wrapped'], '/wAK\nwygN\n');
    for (const path of ['/piped', '/file', '/base64', '/wrapped']) expect(await dataOf(path), path).toEqual(BINARY);
    expect((await session.getAcl('/piped')).acl).toMatchObject([{ perms: 1 }]);
    const word = Buffer.concat([Buffer.of(0xe9, 0x20, 0xa0, 0xff), Buffer.from('x😀\u{10080}')]);
    await shell([host], Buffer.concat([Buffer.from('create /é "'), word, Buffer.from('"')]));
    expect(await dataOf('/é')).toEqual(word);
  });

  it.each([
    [['set', '-b', '/a', 'not base64!'], '', 'not valid base64'],
    [['set', '/a', '-file', '/no/such/file'], '', '-file /no/such/file: ENOENT'],
    [['set', '/a', '-file', '-'], 'x'.repeat(1 << 20), 'exceeds the limit'],
    [['set', '/a', 'x', '-file', '-'], '', 'set [-s]'],
    [[], 'set /a -file -\n', 'while commands are read from standard input'],
  ])('%j changes nothing', async (args, input, message) => {
    expect(await shell([host, ...args], input)).toMatchObject({ code: 1, stderr: expect.stringContaining(message) });
    expect(String(await dataOf('/a'))).toBe('one');
  });
});

describe('a recursive command', () => {
  const READ_ONLY = [{ scheme: 'world', id: 'anyone', perms: 1 }];

  /** Creates a subtree, and returns calls during which another client runs `change` after each listing of `a`. */
  async function changing(root: string, change: () => Promise<unknown>): Promise<Calls> {
    for (const path of ['a/x', 'a/y', 'b/z']) await session.createPath(`${root}/${path}`);
    const calls = callsOf(session, new AbortController().signal, new Writes());
    const getChildren: Calls['getChildren'] = async (path) => {
      const listing = await calls.getChildren(path);
      if (path === `${root}/a`) await change();
      return listing;
    };
    return { ...calls, getChildren };
  }

  it("lists in zkCli's order although a znode disappears", async () => {
    const paths: string[] = [];
    for await (const found of walk(await changing('/l', () => session.delete('/l/a/x')), '/l')) paths.push(...found);
    expect(paths).toEqual(['/l', '/l/a', '/l/b', '/l/a/x', '/l/a/y', '/l/b/z']);
  });

  it('sets ACLs although a znode disappears', async () => {
    const calls = await changing('/s', () => session.delete('/s/a/x'));
    await setAclOfTree(calls, '/s', READ_ONLY, -1, () => {});
    expect((await session.getAcl('/s/b/z')).acl).toEqual(READ_ONLY);
  });

  it('deletes although every listing is out of date', async () => {
    let isFirst = true;
    const calls = await changing('/d', async () => {
      const [name] = (await session.getChildren('/d/a')).children;
      await session.delete(`/d/a/${name}`);
      if (isFirst) await session.create('/d/a/new');
      isFirst = false;
    });
    const reports: string[] = [];
    await deleteAll(calls, '/d', 1000, (text) => reports.push(text));
    expect(await session.exists('/d')).toBeNull();
    expect(reports.at(-1)).toMatch(/^deleteall: deleted (\d+) of \1 znodes$/);
  });

  it('says how far it got when it is denied', async () => {
    for (const path of ['/p/a/x', '/p/b']) await session.createPath(path);
    await session.setAcl('/p', READ_ONLY);
    expect(await run('setAcl', '-R', '/p', 'world:anyone:rda')).toMatchObject({
      code: 1,
      stderr: 'Insufficient permission : /p\nIncomplete: 3 changes were applied\n',
    });
    expect(await run('deleteall', '/p', '-b', '1')).toMatchObject({
      code: 1,
      stderr: 'Insufficient permission : /p/b\nIncomplete: 1 change was applied\n',
    });
  });

  it('shows progress late, on one line, and only on a terminal', async () => {
    vi.stubEnv('TERM', 'xterm');
    onTestFinished(() => void vi.unstubAllEnvs());
    const [terminal, pipe] = [new Capture(true), new Capture()];
    const lines = [new Progress(pipe), new Progress(terminal)];
    for (const text of ['first', `\n${'漢'.repeat(50)}`]) for (const line of lines) line.update(text);
    await eventually('the line', () => terminal.text !== '');
    for (const line of lines) line.end();
    expect([terminal.text, pipe.text]).toEqual([`\r\x1b[K\\n${'漢'.repeat(38)}\r\x1b[K`, '']);
  });
});

describe('on a terminal', () => {
  it('the prompt names the server and the state, and Tab completes', async () => {
    const terminal = new TerminalShell(closedPort);
    await terminal.type('', 'ECONNREFUSED', `${closedPort} (closed)> `);
    await terminal.type(`connect ${host}\r`, `${host}> `);
    await session.create('/a/c d');
    onTestFinished(() => session.delete('/a/c d'));
    await terminal.type('get /a/', '/a/');
    await terminal.type('\t', 'b');
    await terminal.type('\r', 'not UTF-8', `${host}> `);
    await terminal.type('get /none\r', 'Node does not exist: /none\n', `${host}> `);
    await terminal.type('close\r', `${host} (closed)> `);
    await terminal.type('exit\r');
    expect(await terminal.ended).toBe(0);
  });

  it('Ctrl-C cancels a wait and what was typed ahead, clears a line, and then ends the shell', async () => {
    using proxy = await StallingProxy.before(host);
    const prompt = `${proxy.address}> `;
    proxy.isStalled = true;
    const terminal = new TerminalShell(proxy.address);
    await terminal.type('\x03', 'Cancelled: nothing was changed', '(closed)> ');
    proxy.isStalled = false;
    await terminal.type('connect\r', prompt);
    proxy.isStalled = true;
    await terminal.type('create /stalled\rcreate /typed-ahead\r');
    await eventually('the request', () => proxy.dropped.includes('/stalled'));
    await terminal.type('\x03', 'Cancelled: 1 change was sent and might still be applied', prompt);
    proxy.isStalled = false;
    proxy.disconnect();
    await terminal.type('', '(reconnecting)> ');
    await terminal.type('create /cleared\x03get /a\r', 'one\n', prompt);
    await terminal.type('\x03');
    expect(await terminal.ended).toBe(0);
    expect(proxy.dropped).not.toContain('/typed-ahead');
    expect(await session.exists('/typed-ahead')).toBeNull();
  });
});

it('SIGINT ends a process that waits for a server', async () => {
  using proxy = await StallingProxy.before(host);
  proxy.isStalled = true;
  await using waiting = new ServerProcess('shell', proxy.address, '--timeout', '3600000', 'set', '/a', 'x');
  await eventually('the handshake', () => proxy.dropped !== '');
  expect(await waiting.stop('SIGINT')).toMatchObject({ signal: 'SIGINT', stderr: 'Cancelled: nothing was changed\n' });
});
