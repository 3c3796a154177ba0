import { chmodSync, lstatSync, readdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import Long from 'long';
import { beforeEach, expect, test } from 'vitest';
import { configFromZooCfg, keepMembers, type ServerSpec } from '../../../../src/index.ts';
import { temporaryDirectory } from '../../../support/directories.ts';

let folder: string;
beforeEach(() => {
  folder = temporaryDirectory('dynamic');
});

const member = (id: number, more: Partial<ServerSpec> = {}): ServerSpec => ({
  id,
  host: '::1',
  quorumPort: 10 + id,
  electionPort: 20 + id,
  ...more,
});
const version = (hex: string): Long => Long.fromString(hex, true, 16);

test('the members go to a file named after the version, which the next start reads', async () => {
  const file = join(folder, 'zoo.cfg');
  const dynamic = join(folder, 'zoo.cfg.dynamic');
  writeFileSync(dynamic, 'server.1=a:1:2\n');
  writeFileSync(join(folder, 'myid'), '2');
  const lines = [
    '# my server',
    `dataDir=${folder}`,
    'dynamicConfigFile = old',
    `  dynamicConfigFile: ${dynamic}.100000000 `,
    'tickTime=1234',
  ];
  writeFileSync(file, lines.join('\n'));
  const servers = [
    member(1, { group: 1, weight: 2 }),
    member(2, { group: 1, client: { host: '10.0.0.1', port: 2181 } }),
    member(9, { role: 'observer' }),
  ];
  expect(await keepMembers(file, version('10000000a'), servers)).toBe(`${dynamic}.10000000a`);
  expect(readFileSync(file, 'utf8').split('\n')).toEqual([
    ...lines.slice(0, 3),
    `dynamicConfigFile=${dynamic}.10000000a`,
    'tickTime=1234',
  ]);
  const { options } = await configFromZooCfg(file);
  expect(options).toMatchObject({ id: 2, tickTime: 1234, clientPort: 2181, configVersion: version('10000000a') });
  expect(options.servers).toMatchObject([
    { id: 1, host: '::1', quorumPort: 11, electionPort: 21, role: 'participant', group: 1, weight: 2 },
    { id: 2, role: 'participant', group: 1, weight: 1 },
    { id: 9, role: 'observer' },
  ]);
  await keepMembers(file, version('200000001'), servers);
  expect(readdirSync(folder).sort()).toEqual([
    'myid',
    'zoo.cfg',
    'zoo.cfg.dynamic',
    'zoo.cfg.dynamic.10000000a',
    'zoo.cfg.dynamic.200000001',
  ]);
});

test('the client port is left to the line of this server, if that has one', async () => {
  const file = join(folder, 'zoo.cfg');
  const lines = (port: string) => [`dataDir=${folder}`, port, `dynamicConfigFile=${join(folder, 'd')}`].filter(Boolean);
  const servers = [member(1, { client: { host: '0.0.0.0', port: 2191 } }), member(2)];
  for (const [id, port] of [
    [1, ''],
    [2, 'clientPort=2181'],
  ] as const) {
    writeFileSync(file, lines('clientPort=2181').join('\n'));
    await keepMembers(file, version('5'), servers, id);
    expect(readFileSync(file, 'utf8')).toBe(`${lines(port).join('\n')}.5`);
  }
});

test('server lines are replaced by a dynamic file, and what they implied is preserved', async () => {
  const file = join(folder, 'zoo.cfg');
  writeFileSync(join(folder, 'myid'), '1');
  writeFileSync(file, `server.1=a:1:2;2181;2281\n# kept\nserver.2=b:1:2\ngroup.1=1:2\nweight.1=1\ndataDir=${folder}\n`);
  expect(await keepMembers(file, version('100000005'), [member(1)], 1)).toBe(`${file}.dynamic.100000005`);
  const implied =
    'reconfigEnabled=false\nstandaloneEnabled=false\nsecureClientPort=2281\nsecureClientPortAddress=0.0.0.0';
  expect(readFileSync(file, 'utf8')).toBe(
    `${implied}\ndynamicConfigFile=${file}.dynamic.100000005\n# kept\ndataDir=${folder}\n`,
  );
  expect(readFileSync(`${file}.dynamic.100000005`, 'utf8')).toBe('server.1=[::1]:11:21:participant\n');
});

test.each([0o600, 0o664])('the file keeps its mode %d, and a link to it stays a link', async (mode) => {
  const [file, link] = [join(folder, 'real.cfg'), join(folder, 'zoo.cfg')];
  writeFileSync(file, `dynamicConfigFile=${folder}/members\n`);
  chmodSync(file, mode);
  symlinkSync(file, link);
  const dynamic = await keepMembers(link, version('5'), [member(1)]);
  expect([link, dynamic!].map((path) => statSync(path).mode & 0o777)).toEqual([mode, mode]);
  expect([lstatSync(link).isSymbolicLink(), readFileSync(file, 'utf8')]).toEqual([
    true,
    `dynamicConfigFile=${dynamic}\n`,
  ]);
});

test('server lines stay while no reconfiguration has happened', async () => {
  const file = join(folder, 'zoo.cfg');
  writeFileSync(file, 'dataDir=/d\nserver.1=a:1:2\n');
  expect(await keepMembers(file, version('100000000'), [member(1)])).toBeUndefined();
  expect(readFileSync(file, 'utf8')).toBe('dataDir=/d\nserver.1=a:1:2\n');
});

test.each([
  [
    'over several lines',
    (path: string) => `${path.slice(0, 6)}\\\n    ${path.slice(6, 9)}\\\n  ${path.slice(9)}`,
    '\n',
  ],
  ['over several lines with CRLF endings', (path: string) => `${path.slice(0, 6)}\\\r\n    ${path.slice(6)}`, '\r\n'],
  ['in a file with CRLF line endings', (path: string) => path, '\r\n'],
  ['in a file with CR line endings', (path: string) => path, '\r'],
])('the name of the dynamic file %s is replaced as a whole', async (_, written, end) => {
  const file = join(folder, 'zoo.cfg');
  const dynamic = join(folder, 'members');
  writeFileSync(dynamic, 'server.1=a:1:2\n');
  writeFileSync(join(folder, 'myid'), '1');
  writeFileSync(
    file,
    ['tickTime=1234', `dynamicConfigFile=${written(dynamic)}`, `dataDir=${folder}`, 'syncLimit=7', ''].join(end),
  );
  expect((await configFromZooCfg(file)).options.servers).toMatchObject([{ id: 1, host: 'a' }]);
  expect(await keepMembers(file, version('2a'), [member(1)])).toBe(`${dynamic}.2a`);
  expect(readFileSync(file, 'utf8').split('\n')).toEqual([
    'tickTime=1234',
    `dynamicConfigFile=${dynamic}.2a`,
    `dataDir=${folder}`,
    'syncLimit=7',
    '',
  ]);
  const { options } = await configFromZooCfg(file);
  expect(options).toMatchObject({
    tickTime: 1234,
    syncLimit: 7,
    configVersion: version('2a'),
    servers: [{ id: 1, host: '::1' }],
  });
});

test('members go beside the configuration if the working directory no longer has the dynamic file', async () => {
  const file = join(folder, 'zoo.cfg');
  writeFileSync(file, 'dynamicConfigFile=conf/members');
  expect(await keepMembers(file, version('10000000a'), [member(1)])).toBe(`${file}.dynamic.10000000a`);
});
