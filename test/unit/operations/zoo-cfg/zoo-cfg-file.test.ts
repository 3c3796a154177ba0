import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { findDirectories } from '../../../../src/cli/files/directories.ts';
import { configFromZooCfg } from '../../../../src/index.ts';
import { temporaryDirectory } from '../../../support/directories.ts';

let folder: string;
beforeEach(() => {
  folder = temporaryDirectory('cfg');
});

async function file(name: string, text: string | Uint8Array): Promise<string> {
  await writeFile(join(folder, name), text);
  return join(folder, name);
}

const SERVERS = 'server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\n';

test('reads myid in the data directory', async () => {
  await file('myid', '3\n');
  const path = await file('zoo.cfg', `dataDir=${folder}\nclientPort=2181\nautopurge.purgeInterval=1\n${SERVERS}`);
  const { options, warnings } = await configFromZooCfg(path);
  expect(options).toMatchObject({ id: 3, dataDir: folder, standalone: false });
  expect(options.servers).toHaveLength(3);
  expect(warnings).toEqual([]);
});

test('refuses a directory with a comment or quotation marks, unless it exists under that name', async () => {
  const path = await file('zoo.cfg', `dataDir=${folder}/data # main\n`);
  await expect(configFromZooCfg(path)).rejects.toThrow(`line 1: dataDir=${folder}/data # main: no such directory`);
  const quoted = await file('quoted.cfg', `dataDir=${folder}\ndataLogDir="${folder}"\n`);
  await expect(configFromZooCfg(quoted)).rejects.toThrow('line 2: dataLogDir=');
  await mkdir(join(folder, 'data # main'));
  expect((await configFromZooCfg(path)).options.dataDir).toBe(`${folder}/data # main`);
});

test('the commands that read files name a dataDir in the wrong case', async () => {
  await expect(findDirectories(await file('zoo.cfg', `datadir=${folder}\n`))).rejects.toThrow(
    'line 1: datadir has no effect: keys are case-sensitive, so write dataDir',
  );
});

test('reads the dynamic file', async () => {
  await file('myid', '2\n');
  const dynamic = await file('zoo.cfg.dynamic.100000000', SERVERS.replace('b:1:2', 'b:1:2:observer;2182'));
  const path = await file('zoo.cfg', `dataDir=${folder}\ndynamicConfigFile=${dynamic}\n`);
  const { options } = await configFromZooCfg(path);
  expect(options).toMatchObject({ id: 2, clientPort: 2182 });
  expect(options.servers.map(({ role }) => role)).toEqual(['participant', 'observer', 'participant']);
});

test('names the file in each line of an error', async () => {
  const path = await file('zoo.cfg', `dataDir=${folder}\ntickTime=x\n${SERVERS}`);
  await expect(configFromZooCfg(path)).rejects.toMatchObject({
    code: 'BAD_OPTIONS',
    message:
      `${path}: line 2: tickTime=x: must be an integer from 1 to 3600000\n` +
      `${path}: myid: the file does not exist in dataDir. It must contain the id of this server`,
  });
});

test.each([
  ['no such file', 'none.cfg', /none\.cfg: no such file$/],
  ['a folder', '.', /: EISDIR: expected a configuration file/],
])('%s', async (_, name, message) => {
  await expect(configFromZooCfg(join(folder, name))).rejects.toMatchObject({
    code: 'BAD_OPTIONS',
    message: expect.stringMatching(message),
  });
});

test('a missing dynamic file', async () => {
  const path = await file('zoo.cfg', `dataDir=${folder}\ndynamicConfigFile=${folder}/none\n`);
  await expect(configFromZooCfg(path)).rejects.toThrow(`${path}: dynamicConfigFile: no such file`);
});

test('datadir.autocreate=false requires both directories', async () => {
  const text = `dataDir=${folder}/data\ndataLogDir=${folder}/log\ndatadir.autocreate=false\n`;
  const path = await file('zoo.cfg', text);
  const refusal = (name: string) => `${path}: ${folder}/${name}: no such directory, and datadir.autocreate=false`;
  await expect(configFromZooCfg(path)).rejects.toThrow(refusal('data'));
  await mkdir(join(folder, 'data'));
  await expect(configFromZooCfg(path)).rejects.toThrow(refusal('log'));
  await mkdir(join(folder, 'log'));
  expect((await configFromZooCfg(path)).options.dataLogDir).toBe(`${folder}/log`);
});
