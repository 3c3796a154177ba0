import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { freePorts } from '../../examples/support/ports.ts';
import { Arguments, wordsOf } from '../../src/cli/shell/words.ts';
import { connect, createEnsembleNode, type EnsembleNode, memoryStorage, type Session } from '../../src/index.ts';
import { COMMAND, run } from './server-process.ts';

vi.setConfig({ testTimeout: 120_000 });

describe('a line', () => {
  it('has words and quoted words', () => {
    expect(wordsOf(`  set /a "two words" 'and "more"' ""  x`)).toEqual([
      'set',
      '/a',
      'two words',
      'and "more"',
      '',
      'x',
    ]);
    expect(wordsOf('   ')).toEqual([]);
  });

  it('has options anywhere', () => {
    const form = { usage: '[-s] [-v version] path', flags: 's', values: 'v', words: [1, 1] } as const;
    const args = new Arguments('x', form, ['/a', '-v', '-1', '-s']);
    expect([args.words, args.has('s'), args.number('v'), args.number('t')]).toEqual([['/a'], true, -1, undefined]);
    expect(() => new Arguments('x', form, ['/a', '-z'])).toThrow('Unrecognized option: -z');
    expect(() => new Arguments('x', form, ['/a', '-v'])).toThrow('Missing argument for option: v');
    expect(() => new Arguments('x', form, [])).toThrow('x [-s] [-v version] path');
    expect(() => new Arguments('x', form, ['/a', '/b'])).toThrow('x [-s] [-v version] path');
    expect(() => new Arguments('x', form, ['/a', '-v', 'one']).number('v')).toThrow('-v must be an integer, not one');
  });
});

describe('against a server', () => {
  let node: EnsembleNode;
  let session: Session;
  let host: string;
  beforeAll(async () => {
    const [clientPort] = await freePorts(1);
    host = `127.0.0.1:${clientPort}`;
    const servers = [{ id: 1, host: '127.0.0.1', quorumPort: 1, electionPort: 2 }];
    node = createEnsembleNode({
      id: 1,
      servers,
      standalone: true,
      storage: memoryStorage(),
      clientPort,
      clientHost: '127.0.0.1',
    });
    await node.start();
    session = await connect(host);
    await session.create('/a', 'one');
    await session.create('/a/b', Uint8Array.of(0xff, 0));
  });
  afterAll(async () => {
    await session?.close();
    await node?.stop();
  });

  it('runs one command, with text or JSON output', async () => {
    expect(await run('shell', host, 'get', '/a')).toMatchObject({ code: 0, stdout: 'one\n', stderr: '' });
    const { stdout } = await run('shell', host, '--json', 'get', '/a');
    expect(JSON.parse(stdout)).toMatchObject({
      path: '/a',
      data: 'one',
      stat: { version: 0, numChildren: 1, ephemeralOwner: '0x0' },
    });
    const binary = await run('shell', host, '--json', 'get', '/a/b');
    expect(JSON.parse(binary.stdout).data).toEqual({ base64: '/wA=' });
  });

  it('reports the result in its exit code', async () => {
    expect(await run('shell', host, 'get', '/none')).toMatchObject({
      code: 1,
      stdout: '',
      stderr: 'Node does not exist: /none\n',
    });
    const { code, stderr } = await run('shell', host, '--json', 'get', '/none');
    expect([code, JSON.parse(stderr)]).toEqual([1, { error: 'NO_NODE', message: 'Node does not exist: /none' }]);
    expect(await run('shell', host, 'nonsense')).toMatchObject({ code: 127 });
    expect(await run('shell', host, '--nonsense')).toMatchObject({ code: 2 });
    expect(await run('shell', '127.0.0.1:1', '--timeout', '200', 'ls', '/')).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('ECONNREFUSED'),
    });
  });

  it('reads commands and prints events', async () => {
    const shell = spawn(process.execPath, [COMMAND, 'shell', host]);
    let printed = '';
    const changed = new Promise<void>((resolve) => {
      shell.stdout.on('data', (chunk) => {
        printed += chunk;
        if (printed.includes('one\n')) void session.setData('/a', 'two');
        if (printed.includes('type:NodeDataChanged path:/a')) resolve();
      });
    });
    shell.stdin.write('get -w /a\n');
    await changed;
    shell.stdin.end('get /a\nredo 1\nget /none\n');
    expect(await once(shell, 'close')).toEqual([1, null]);
    expect(printed).toBe(
      'one\n\nWATCHER::\n\nWatchedEvent state:SyncConnected type:NodeDataChanged path:/a\ntwo\ntwo\n',
    );
  });
});
