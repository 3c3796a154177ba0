import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { afterAll, afterEach, beforeAll, expect, test, vi } from 'vitest';
import { freePorts } from '../../../examples/support/ports.ts';
import { configFromZooCfg, connect } from '../../../src/index.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { startServer, stopServers } from '../operations/admin/http.ts';
import { run } from './in-process.ts';
import { ServerProcess } from './server-process.ts';
import { shell } from './shell-rig.ts';

const [secret, other] = ['7c1f09be52a4d8e6613b', 'e90a44d17bc2f5386d0e'];
const directory = temporaryDirectory('secret');

function file(name: string, content: string | Uint8Array): string {
  writeFileSync(join(directory, name), content);
  return join(directory, name);
}

const secretFile = file('secret', `${secret}\n${other}\n`);
const otherFile = file('other', Buffer.from(`\ufeff${other}\r\n`));
let first: string;
let second: string;
let open: string;

beforeAll(async () => {
  const servers = await Promise.all([secret, other, undefined].map((clientSecret) => startServer({ clientSecret })));
  [first, second, open] = servers.map(({ clients }) => clients);
  await using session = await servers[0].node.openSession();
  await session.create('/app', 'value');
});
afterEach(() => void vi.unstubAllEnvs());
afterAll(async () => {
  await stopServers();
});

test('the shell takes the secret from a file, or else from the environment', async () => {
  vi.stubEnv('ZAB_CLIENT_SECRET', other);
  for (const wait of [[], ['--wait']])
    expect(await shell([first, ...wait, '--secret-file', secretFile, 'get', '/app'])).toMatchObject({
      code: 0,
      stdout: 'value\n',
    });
  expect(await shell([second, 'ls', '/'])).toMatchObject({ code: 0 });
  expect(await shell([first, 'ls', '/'])).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('has a different secret'),
  });
});

test('a command without a secret is told how to pass one', async () => {
  vi.stubEnv('ZAB_CLIENT_SECRET', '');
  const told = { code: 1, stderr: expect.stringContaining('(--secret-file or ZAB_CLIENT_SECRET)') };
  expect(await shell([first, 'ls', '/'])).toMatchObject(told);
  expect(await shell([first, '--wait', 'ls', '/'])).toMatchObject(told);
  expect(await run('export', first, '/app')).toMatchObject(told);
});

test('a command with a secret gives up on a closed port', async () => {
  const [port] = await freePorts(1);
  const { stderr } = await run('export', '--secret-file', secretFile, '--timeout', '600000', `127.0.0.1:${port}`, '/');
  expect(stderr).toContain('cannot connect to');
});

test.each([
  [['--secret-file', secret], '--secret-file: cannot read the file (ENOENT)'],
  [['--secret-file', file('blank', ' \n')], '--secret-file: the file contains no secret'],
  [['--secret-file', secretFile, '--tls'], '--secret-file cannot be combined with TLS options'],
  [['--secret', secret], "'--secret'"],
])('an invalid command line shows no secret: %#', async (args, message) => {
  for (const { code, stderr } of [await shell([first, ...args, 'ls', '/']), await run('export', ...args, first, '/')]) {
    expect([code, stderr]).toEqual([2, expect.stringContaining(message)]);
    expect(stderr).not.toContain(secret);
  }
});

test('export, import and both ends of copy take a secret', async () => {
  const exported = join(directory, 'app.json');
  expect(await run('export', '--secret-file', secretFile, '-o', exported, first, '/app')).toMatchObject({ code: 0 });
  expect(await run('import', '--secret-file', otherFile, exported, second, '/imported')).toMatchObject({ code: 0 });
  vi.stubEnv('ZAB_CLIENT_SECRET', secret);
  expect(await run('copy', first, '/app', '/same')).toMatchObject({ code: 0 });
  expect(await run('copy', '--target-secret-file', otherFile, first, '/app', second, '/copied')).toMatchObject({
    code: 0,
  });
  expect(await run('copy', '--target-timeout', '30000', first, '/app', open)).toMatchObject({ code: 0 });
  expect((await shell([second, '--secret-file', otherFile, 'ls', '/'])).stdout).toBe('[copied, imported, zookeeper]\n');
});

const config = (lines: string, port = 2181): string =>
  file(
    'zoo.cfg',
    `dataDir=${directory}/data\nclientPort=${port}\nclientPortAddress=127.0.0.1\nautopurge.purgeInterval=1\n${lines}`,
  );

test('clientSecretFile closes the port of the server command', async () => {
  const [port] = await freePorts(1);
  await using server = new ServerProcess('--strict', config(`clientSecretFile=${secretFile}`, port));
  await server.says(/serving/);
  await expect(connect(`127.0.0.1:${port}`)).rejects.toMatchObject({ code: 'AUTH_FAILED' });
  for (const one of [secret, other]) await (await connect(`127.0.0.1:${port}`, { secret: one })).close();
  await server.says(/uses secret 2 of clientSecret/, 'stderr');
});

test.each([
  [`clientSecret=${secret}`, 'use clientSecretFile=FILE'],
  [`clientSecretFile=${secret}`, 'clientSecretFile: cannot read the file (ENOENT)'],
  ['clientSecretFile=', 'clientSecretFile='],
])('a configuration that would leave the port open is an error: %#', async (line, message) => {
  const error = await configFromZooCfg(config(line)).catch((reason) => reason);
  expect(error).toMatchObject({ code: 'BAD_OPTIONS', message: expect.stringContaining(message) });
  expect(inspect(error)).not.toContain(secret);
});

test('a weak secret is a warning about the file', async () => {
  const { warnings } = await configFromZooCfg(config(`clientSecretFile=${file('weak', 'hunter2')}`));
  expect(warnings).toEqual([expect.stringContaining('clientSecretFile has fewer than 16 characters')]);
});
