import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { beforeEach, describe, expect, test } from 'vitest';
import { findDirectories } from '../../../../src/cli/files/directories.ts';
import { scriptLines } from '../../../../src/cli/shell/input.ts';
import { backup, configFromZooCfg, createEnsembleNode, keepMembers } from '../../../../src/index.ts';
import { withPasswordIn } from '../../../../src/nodejs/zoo-cfg/password-file.ts';
import { temporaryDirectory } from '../../../support/directories.ts';

let folder: string;
beforeEach(() => {
  folder = temporaryDirectory('encodings').replaceAll('\\', '/');
});

function file(name: string, content: string | Buffer): string {
  writeFileSync(`${folder}/${name}`, content);
  return `${folder}/${name}`;
}

const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');
const utf32 = (text: string): Buffer => Buffer.from(Uint32Array.from(text, (letter) => letter.codePointAt(0)!).buffer);
const UNICODE: Record<string, (text: string) => Buffer> = {
  'UTF-8': (text) => Buffer.from(text),
  'UTF-8 with a BOM': (text) => Buffer.from(`\ufeff${text}`),
  'UTF-16LE': utf16,
  'UTF-16LE with a BOM': (text) => utf16(`\ufeff${text}`),
  'UTF-16BE': (text) => utf16(text).swap16(),
  'UTF-16BE with a BOM': (text) => utf16(`\ufeff${text}`).swap16(),
  'UTF-32LE with a BOM': (text) => utf32(`\ufeff${text}`),
  'UTF-32BE with a BOM': (text) => utf32(`\ufeff${text}`).swap32(),
};
const windows = (text: string): Buffer => Buffer.from(text.replaceAll('€', '\x80'), 'latin1');
const jaas = (password: string): string =>
  `Server {\r\n org.apache.zookeeper.server.auth.DigestLoginModule required\r\n user_bob="${password}";\r\n};\r\n`;
const opensWith = (right: string) => (given: string) => (given === right ? 'open' : expect.unreachable('wrong'));

describe.each(Object.entries({ ...UNICODE, 'Windows-1252': windows }))('%s', (_, encode) => {
  test('zoo.cfg, myid and JAAS are read as typed, also after a reconfiguration', async () => {
    const dataDir = `${folder}/€ voilà`;
    mkdirSync(dataDir);
    file('€ voilà/myid', encode('2\r\n'));
    const dynamic = file('é.dynamic', encode('server.1=a:1:2\r\nserver.2=b:1:2\r\n'));
    const login = file('ü.conf', encode(jaas('süß€')));
    const lines = [`dataDir=${dataDir}`, `dynamicConfigFile=${dynamic}`, `java.security.auth.login.config=${login}`];
    const path = file('zoo.cfg', encode(lines.join('\r\n')));
    const expected = { id: 2, dataDir, saslUsers: { bob: 'süß€' } };
    const { options } = await configFromZooCfg(path);
    expect(options).toMatchObject(expected);
    expect(await keepMembers(path, 3n, options.servers)).toBe(`${dynamic}.3`);
    expect((await configFromZooCfg(path)).options).toMatchObject(expected);
  });

  test('a password file is read as typed', () => {
    expect(withPasswordIn(encode('süß€\r\n'), opensWith('süß€'))).toBe('open');
  });
});

test.each(Object.entries(UNICODE))('a script in %s can arrive byte by byte', async (_, encode) => {
  const lines: string[] = [];
  const input = Readable.from([...encode('ls /\r\nset /é 😀')].map((byte) => Buffer.of(byte)));
  for await (const line of scriptLines(input)) if (line !== '') lines.push(line);
  expect(lines).toEqual(['ls /', 'set /é 😀']);
});

test('data under the ISO 8859-1 reading of a name stays in use', async () => {
  const path = file('zoo.cfg', `dataDir=${folder}/été\n`);
  expect((await configFromZooCfg(path)).warnings[0]).toMatch(/^line 1: dataDir is read as UTF-8, but .* ISO 8859-1/);
  for (const name of ['Ã©tÃ©', 'été']) mkdirSync(`${folder}/${name}/version-2`, { recursive: true });
  const { options, warnings } = await configFromZooCfg(path);
  expect(options.dataDir).toBe(`${folder}/Ã©tÃ©`);
  expect(warnings[0]).toMatch(/^line 1: dataDir is read as ISO 8859-1/);
  expect((await findDirectories(path)).dataDir).toBe(join(folder, 'Ã©tÃ©'));
});

test('a password whose reading has changed is named, but not shown', async () => {
  const login = file('jaas.conf', windows(jaas('süß')));
  const keys = `java.security.auth.login.config=${login}\nSASLAuthenticationProvider.superPassword=süß`;
  const said = (await configFromZooCfg(file('zoo.cfg', `dataDir=${folder}\n${keys}`))).warnings.join('\n');
  expect(said).toMatch(/line 3 is read as UTF-8.*read as Windows-1252.*user_bob in section Server/s);
  expect(said).not.toContain('süß');
});

test('a password can include the byte-order mark of its file, and a wrong one names the encoding', () => {
  expect(withPasswordIn(Buffer.from('\ufeffpw\n'), opensWith('\ufeffpw'))).toBe('open');
  expect(() => withPasswordIn(utf16('pw'), opensWith('other'))).toThrow('read as UTF-16');
});

test('a data directory finds a dataLogDir with an accent', async () => {
  const dataDir = `${folder}/données`;
  const node = await createEnsembleNode({ dataDir, dataLogDir: `${folder}/journée`, logger() {} });
  await (await node.openSession()).createPath('/a');
  await node.stop();
  await expect(backup(dataDir, `${folder}/backups`)).resolves.toHaveProperty('file');
});
