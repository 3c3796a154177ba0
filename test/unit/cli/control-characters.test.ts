import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { runShell } from '../../../src/cli/shell/shell.ts';
import { connect, lineLogger } from '../../../src/index.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { type Server, startServer, stopServers } from '../operations/admin/http.ts';
import { run } from './in-process.ts';
import { Capture } from './shell-rig.ts';

/* What a client has chosen reaches logs and terminals as text. */

const HOSTILE = 'bob\x1b[31m\x9b\x7f\u202e\r\nforged\tline';
const ESCAPED = 'bob\\u001b[31m\\u009b\\u007f\\u202e\\r\\nforged\\tline';
const expectText = (text: string) => expect([...'\x1b\x9b\x7f\u202e\r'].filter((c) => text.includes(c))).toEqual([]);

const directory = temporaryDirectory('control');
let server: Server;

beforeAll(async () => {
  server = await startServer({ dataDir: directory });
  const session = await connect(server.clients, { auth: [{ scheme: 'digest', credential: `${HOSTILE}:pw` }] });
  await session.create('/a', HOSTILE);
  await session.setAcl('/a', [
    { scheme: 'auth', id: '', perms: 31 },
    { scheme: 'world', id: 'anyone', perms: 1 },
  ]);
  await session.close();
});

afterAll(async () => {
  await stopServers();
});

test('in the audit log', () => {
  expect(server.audit.at(-1)!.split('\t')).toEqual(
    expect.arrayContaining([`user=127.0.0.1,${ESCAPED}`, 'result=success']),
  );
  expectText(server.audit.join(''));
});

test('in the log, as text and as JSON', () => {
  const lines: string[] = [];
  for (const format of ['text', 'json'] as const)
    lineLogger({ format, write: (line) => lines.push(line) })('info', HOSTILE, { user: HOSTILE });
  expectText(lines.join(''));
  expect(lines.join('')).not.toContain('\n');
  expect(JSON.parse(lines[1])).toMatchObject({ message: HOSTILE, user: HOSTILE });
});

test('in history and show', async () => {
  const log = readdirSync(join(directory, 'version-2')).find((name) => name.startsWith('log.'))!;
  for (const form of [[], ['--json']]) {
    for (const { stdout } of [
      await run('history', ...form, directory, '/a'),
      await run('show', ...form, join(directory, 'version-2', log)),
    ]) {
      expectText(stdout);
      expect(stdout.split(ESCAPED)).toHaveLength(3);
    }
  }
});

async function shell(isTTY: boolean, ...args: string[]): Promise<string> {
  const stdout = new Capture(isTTY);
  expect(await runShell([server.clients, ...args], '', { stdin: new PassThrough(), stdout, stderr: stdout })).toBe(0);
  return stdout.text;
}

test('in the shell, whose data a pipe gets unchanged', async () => {
  expect(await shell(true, 'get', '/a')).toBe('bob\\u001b[31m\\u009b\\u007f\\u202e\\r\nforged\tline\n');
  expect(await shell(false, 'get', '/a')).toBe(`${HOSTILE}\n`);
  expect(await shell(false, 'getAcl', '/a')).toContain(ESCAPED);
  const json = await shell(true, '--json', 'get', '/a');
  expectText(json);
  expect(JSON.parse(json).data).toBe(HOSTILE);
});
