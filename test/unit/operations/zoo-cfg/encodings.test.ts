import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { beforeEach, describe, expect, test } from 'vitest';
import { passwordIn } from '../../../../src/base/util/text-file.ts';
import { credentialsOf } from '../../../../src/cli/connection/sasl-options.ts';
import { tlsOf } from '../../../../src/cli/connection/tls-options.ts';
import { findDirectories } from '../../../../src/cli/files/directories.ts';
import { scriptLines } from '../../../../src/cli/shell/input.ts';
import { backup, configFromZooCfg, createEnsembleNode, keepMembers } from '../../../../src/index.ts';
import { temporaryDirectory } from '../../../support/directories.ts';
import { shell } from '../../cli/shell-rig.ts';

let folder: string;
beforeEach(() => {
  folder = temporaryDirectory('encodings').replaceAll('\\', '/');
});

function file(name: string, content: string | Buffer): string {
  writeFileSync(`${folder}/${name}`, content);
  return `${folder}/${name}`;
}

const latin1 = (text: string): Buffer => Buffer.from(text, 'latin1');
const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');
const utf32 = (text: string): Buffer => Buffer.from(Uint32Array.from(text, (letter) => letter.codePointAt(0)!).buffer);
const UTF8 = { 'UTF-8': (text) => Buffer.from(text), 'UTF-8 with a BOM': (text) => Buffer.from(`\ufeff${text}`) };
const WIDE = {
  'UTF-16LE': utf16,
  'UTF-16LE with a BOM': (text) => utf16(`\ufeff${text}`),
  'UTF-16BE': (text) => utf16(text).swap16(),
  'UTF-16BE with a BOM': (text) => utf16(`\ufeff${text}`).swap16(),
  'UTF-32LE with a BOM': (text) => utf32(`\ufeff${text}`),
};
const NOT_UTF8 = 'is not UTF-8 text: save the file as UTF-8';
const jaas = (password: string): string =>
  `Server {\r\n org.apache.zookeeper.server.auth.DigestLoginModule required\r\n user_bob="${password}";\r\n};\r\n`;

async function refusalOf(path: string): Promise<string> {
  const error = await configFromZooCfg(path).catch((error) => error);
  expect(error.code).toBe('BAD_OPTIONS');
  return error.message;
}

describe.each(Object.entries(UTF8))('%s', (_, encode) => {
  test('zoo.cfg, myid and JAAS are read as typed and without a warning, also after a reconfiguration', async () => {
    const dataDir = `${folder}/€ voilà`;
    mkdirSync(dataDir);
    file('€ voilà/myid', encode('2\r\n'));
    const dynamic = file('é.dynamic', encode('server.1=a:1:2\r\nserver.2=b:1:2\r\nserver.3=c:1:2\r\n'));
    const login = file('ü.conf', encode(jaas('süß€')));
    const lines = [`dataDir=${dataDir}`, `dynamicConfigFile=${dynamic}`, `java.security.auth.login.config=${login}`];
    const path = file('zoo.cfg', encode([...lines, 'autopurge.purgeInterval=1', 'clientPort=2181'].join('\r\n')));
    const expected = { options: { id: 2, dataDir, saslUsers: { bob: 'süß€' } }, warnings: [] };
    const config = await configFromZooCfg(path);
    expect(config).toMatchObject(expected);
    expect(await keepMembers(path, 3n, config.options.servers)).toBe(`${dynamic}.3`);
    expect(await configFromZooCfg(path)).toMatchObject(expected);

    const node = createEnsembleNode({ id: 2, standalone: true, servers: [config.options.servers[1]], dataDir });
    await node.start();
    await node.stop();
  });

  test('a password file is read as typed', () => {
    expect(passwordIn(encode('süß€\r\n'))).toBe('süß€');
  });

  test('a script can arrive byte by byte', async () => {
    const lines: string[] = [];
    const input = Readable.from([...encode('ls /\r\nset /é 😀')].map((byte) => Buffer.of(byte)));
    for await (const line of scriptLines(input)) if (line !== '') lines.push(line);
    expect(lines).toEqual(['ls /', 'set /é 😀']);
  });
});

test('a comment can have Latin-1 bytes, and keeps them in a reconfiguration', async () => {
  const dynamic = file('members', latin1('# Zürich\nserver.1=a:1:2\n'));
  file('myid', '1');
  const path = file('zoo.cfg', latin1(`# café\ndataDir=${folder}\n  ! süß\ndynamicConfigFile=${dynamic}\n`));
  await keepMembers(path, 3n, (await configFromZooCfg(path)).options.servers);
  expect(readFileSync(path, 'latin1')).toBe(`# café\ndataDir=${folder}\n  ! süß\ndynamicConfigFile=${dynamic}.3\n`);
});

describe.each(Object.entries({ ...WIDE, 'Latin-1': latin1 }))(
  '%s is refused with the file and the cause',
  (_, encode) => {
    test('in zoo.cfg, by each of its readers', async () => {
      const path = file('zoo.cfg', encode(`# a comment\ndataDir=${folder}\nssl.keyStore.password=süß\n`));
      const refusal = await refusalOf(path);
      expect(refusal.replace(/line \d/, 'line N')).toBe(
        `${path}: line N ${NOT_UTF8}, or in ASCII with \\uXXXX escapes`,
      );
      await expect(findDirectories(path)).rejects.toThrow(refusal);
      await expect(keepMembers(path, 3n, [])).rejects.toThrow(refusal);
    });

    test('in the files that zoo.cfg names', async () => {
      const naming = (line: string) => refusalOf(file('zoo.cfg', `dataDir=${folder}\n${line}\n`));
      const dynamic = file('members', encode('server.1=é:1:2\n'));
      expect(await naming(`dynamicConfigFile=${dynamic}`)).toContain(`${dynamic}: line 1 ${NOT_UTF8}`);
      const login = file('jaas.conf', encode(jaas('süß')));
      expect(await naming(`java.security.auth.login.config=${login}`)).toContain(`${login}: it ${NOT_UTF8}`);
      const secret = file('secret', encode('süß\n'));
      expect(await naming(`clientSecretFile=${secret}`)).toContain(`clientSecretFile: ${secret} ${NOT_UTF8}`);
      const tls = `secureClientPort=2281\nssl.keyStore.location=${login}\nssl.keyStore.passwordPath=${secret}`;
      expect(await naming(tls)).toContain(`${secret}: it ${NOT_UTF8}`);
    });

    test('in the files of the command line', () => {
      const path = file('jaas.conf', encode(jaas('süß')));
      expect(() => credentialsOf([], path)).toThrow(`${path}: it ${NOT_UTF8}`);
      expect(() => tlsOf({ tls: true, insecure: false, ca: path, 'passphrase-file': path })).toThrow(
        `--passphrase-file ${path}: it ${NOT_UTF8}`,
      );
    });
  },
);

describe.each(Object.entries(WIDE))('%s is refused', (name, encode) => {
  test('in myid, with and without a zoo.cfg', async () => {
    file('myid', encode('2\r\n'));
    const path = file('zoo.cfg', `dataDir=${folder}\nserver.1=a:1:2\nserver.2=b:1:2\n`);
    expect(await refusalOf(path)).toBe(`${path}: ${folder}/myid ${NOT_UTF8}`);
    const servers = [{ id: 2, host: '127.0.0.1', quorumPort: 1, electionPort: 2 }];
    const node = createEnsembleNode({ id: 2, standalone: true, servers, dataDir: folder, logger() {} });
    await expect(node.start()).rejects.toThrow(`${folder}/myid ${NOT_UTF8}`);
  });

  test('in a password that has only ASCII', () => {
    expect(() => passwordIn(encode('plain\n'))).toThrow(NOT_UTF8);
  });

  test('in a script, once', async () => {
    const { code, stderr } = await shell([], encode('help\r\nhelp\r\n'));
    expect([code, stderr]).toEqual([2, `standard input ${NOT_UTF8}\n`]);
  });

  if (name.startsWith('UTF-16')) {
    test.each(['ca', 'cert', 'key'])('in the PEM file of --%s', (flag) => {
      const path = file('wide.pem', encode('-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n'));
      const values = { tls: true, insecure: false, ...(flag === 'key' && { cert: file('c.pem', '') }), [flag]: path };
      expect(() => tlsOf(values)).toThrow(`${path}: the PEM file ${NOT_UTF8}`);
    });
  }
});

test('a replacement character that was typed is no sign of another encoding', async () => {
  const { options } = await configFromZooCfg(file('zoo.cfg', `dataDir=${folder}/\ufffd\n`));
  expect(options.dataDir).toBe(`${folder}/\ufffd`);
});

test('a Latin-1 path is refused with the advice to check its directory', async () => {
  expect(await refusalOf(file('zoo.cfg', latin1(`dataDir=${folder}/été\n`)))).toMatch(
    /line 1 is not UTF-8 text: .*, and check that dataDir then names the directory that has the data$/,
  );
});

describe.each(['dataDir', 'dataLogDir'])('a %s under the ISO 8859-1 reading of its name', (key) => {
  const configWith = (line: string): string => file('zoo.cfg', `\ufeff# é\ndataDir=${folder}\n${line}\n`);

  test.each([[['Ã©tÃ©']], [['Ã©tÃ©', 'été']]])(
    'is not passed over among %j, and the advice opens it',
    async (names) => {
      for (const name of names) mkdirSync(`${folder}/${name}/version-2`, { recursive: true });
      const path = configWith(`${key}=${folder}/été`);
      const refusal = await refusalOf(path);
      expect(refusal).toContain(`${path}: line 3: ${key} is ${folder}/été, but ${folder}/Ã©tÃ© is in use`);
      await expect(findDirectories(path)).rejects.toThrow(refusal);

      configWith(/Write (\S+) to/.exec(refusal)![1]);
      expect((await configFromZooCfg(path)).options[key]).toBe(`${folder}/Ã©tÃ©`);
      expect((await findDirectories(path))[key]).toBe(join(folder, 'Ã©tÃ©'));
    },
  );

  test('keeps the no-break space at its end', async () => {
    mkdirSync(`${folder}/voilÃ\xa0/version-2`, { recursive: true });
    const path = configWith(/Write (\S+) to/.exec(await refusalOf(configWith(`${key}=${folder}/voilà`)))![1]);
    expect((await findDirectories(path))[key]).toBe(join(folder, 'voilÃ\xa0'));
  });

  test('does not count if it is empty and the typed one exists', async () => {
    for (const name of ['Ã©tÃ©', 'été/version-2']) mkdirSync(`${folder}/${name}`, { recursive: true });
    expect((await configFromZooCfg(configWith(`${key}=${folder}/été`))).options[key]).toBe(`${folder}/été`);
  });

  test('does not concern a name with escapes', async () => {
    mkdirSync(`${folder}/Ã©tÃ©/version-2`, { recursive: true });
    const { options } = await configFromZooCfg(configWith(`${key}=${folder}/\\u00e9t\\u00e9`));
    expect(options[key]).toBe(`${folder}/été`);
  });
});

test('a data directory finds a dataLogDir with an accent', async () => {
  const dataDir = `${folder}/données`;
  const node = await createEnsembleNode({ dataDir, dataLogDir: `${folder}/journée`, logger() {} });
  await (await node.openSession()).createPath('/a');
  await node.stop();
  await expect(backup(dataDir, `${folder}/backups`)).resolves.toHaveProperty('file');
});
