import { readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import { configFromZooCfg, createEnsembleNode } from '../../../../src/index.ts';
import { parseZooCfg } from '../../../../src/operations/zoo-cfg/zoo-cfg.ts';
import { temporaryDirectory } from '../../../support/directories.ts';

/*
 * What ZooKeeper 3.8.0 makes of files of the kinds that people have, from its source and from trying them. Where a
 * newer one reads more, that counts.
 */

const textOf = (name: string): string => readFileSync(new URL(`files/${name}.cfg`, import.meta.url), 'latin1');
const read = (name: string, myid?: string) => parseZooCfg(textOf(name), { myid });

describe('server ids', () => {
  test.each([
    ['numbered-from-0', '0', [0, 1, 2]],
    ['numbered-from-1001', '1257', [1001, 1002, 1003, 1257]],
  ])('%s', (name, myid, ids) => {
    const { options, warnings } = read(name, myid);
    expect([options.id, options.standalone, options.servers.map(({ id }) => id)]).toEqual([Number(myid), false, ids]);
    expect(warnings).toEqual([]);
    expect(createEnsembleNode(options).id).toBe(Number(myid));
  });

  test('a standalone server may have a different id than its only server line', () => {
    const { options, warnings } = parseZooCfg(
      'dataDir=/d\nclientPort=1\nautopurge.purgeInterval=1\nserver.0=h:1:2;2181',
      { myid: '7' },
    );
    expect(options).toMatchObject({ id: 7, standalone: true, servers: [{ id: 7, host: 'h' }], clientPort: 1 });
    expect(warnings).toEqual([]);
  });
});

test('values that do not mean what they appear to', () => {
  const { options, warnings } = read('meant-otherwise');
  // Minutes came with 3.10; before, ZooKeeper refused them.
  expect(options).toMatchObject({ skipAcl: false, extendedTypes: false, maxClientCnxns: 0, minSessionTimeout: 1 });
  expect(options.snapRetainCount).toBeUndefined();
  expect(options.snapCount).toBeUndefined();
  expect(warnings.map((warning) => warning.slice(0, warning.indexOf(':')))).toEqual([
    'line 4',
    'line 5',
    'line 6',
    'line 7',
  ]);
  expect(createEnsembleNode(options).id).toBe(1);
});

test('secrets', () => {
  const { options, warnings } = read('secrets');
  expect(options.superDigest).toBeUndefined();
  expect(warnings).toHaveLength(1);
  expect(warnings.join('\n')).not.toContain('not-for-logs');
});

test('a lone server with standaloneEnabled=false', () => {
  expect(read('lone-leader', '1').options).toMatchObject({ id: 1, standalone: false, clientPort: 2181 });
});

test('server lines with a secure client port', () => {
  const { options, warnings } = read('second-client-part', '1');
  expect(options.servers.map(({ client }) => client?.port)).toEqual([2181, 2181, undefined]);
  expect([options.clientPort, warnings]).toEqual([2181, []]);
  const second = read('second-client-part', '2');
  expect(second.options).toMatchObject({ clientPort: 2181, secureClientPort: 2281 });
  const third = read('second-client-part', '3');
  expect([third.options.clientPort, third.options.secureClientPort]).toEqual([undefined, 2281]);
  expect([second.warnings, third.warnings]).toEqual([[], []]);
});

describe('files as Windows saves them', () => {
  let folder: string;
  beforeEach(() => {
    folder = temporaryDirectory('cfg');
  });

  const swapped = (text: string): Buffer => Buffer.from(text, 'utf16le').swap16();
  const forms: [string, (text: string) => Buffer, string | null][] = [
    ['a byte-order mark', (text) => Buffer.from(`\ufeff${text}`, 'utf8'), 'UTF-8 with a byte-order mark'],
    ['PowerShell’s UTF-16', (text) => Buffer.from(`\ufeff${text}`, 'utf16le'), 'UTF-16'],
    ['UTF-16BE', (text) => swapped(`\ufeff${text}`), 'UTF-16'],
    ['UTF-16 without a BOM', (text) => Buffer.from(text, 'utf16le'), 'UTF-16'],
    ['UTF-16BE without a BOM', (text) => swapped(text), 'UTF-16'],
    ['CRLF line endings', (text) => Buffer.from(text, 'latin1'), null],
  ];

  test.each(forms)('%s', async (_, encoded, form) => {
    const write = async (name: string, text: string): Promise<string> => {
      await writeFile(join(folder, name), encoded(text.replaceAll('\n', '\r\n')));
      return join(folder, name);
    };
    await write('myid', '2\n');
    const dynamic = await write('members', 'server.1=a:1:2;2181\nserver.2=b:1:2;2182\nserver.3=c:1:2;2183\n');
    const path = await write(
      'zoo.cfg',
      `tickTime=1234\ndataDir=${folder}\nautopurge.purgeInterval=1\ndynamicConfigFile=${dynamic}\n`,
    );
    const { options, warnings } = await configFromZooCfg(path);
    expect(options).toMatchObject({
      id: 2,
      tickTime: 1234,
      dataDir: folder,
      clientPort: 2182,
      servers: [{ id: 1 }, { id: 2 }, { id: 3 }],
    });
    const warning = (name: string): string =>
      `${name} is ${form}: this server reads it, but ZooKeeper does not. Save it as ASCII`;
    expect(warnings).toEqual(form === null ? [] : ['this file', 'myid', 'the dynamic file'].map(warning));

    // The data directory reads its id in the same way.
    const node = createEnsembleNode({ id: 2, standalone: true, servers: [options.servers[1]], dataDir: folder });
    await node.start();
    await node.stop();
  });
});
