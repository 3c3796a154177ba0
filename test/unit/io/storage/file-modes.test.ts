import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import { freePorts } from '../../../../examples/support/ports.ts';
import { LineFile } from '../../../../src/cli/line-file.ts';
import { backup, configFromZooCfg, createEnsembleNode, fileStorage } from '../../../../src/index.ts';
import { temporaryDirectory } from '../../../support/directories.ts';
import { eventually, passes } from '../../../support/waiting.ts';
import { run } from '../../cli/in-process.ts';

let folder: string;
const at = (name: string): string => join(folder, name);
beforeEach(() => {
  folder = temporaryDirectory('modes');
});

const modeOf = (path: string): string => (statSync(path).mode & 0o777).toString(8);
const below = (path: string): string[] =>
  readdirSync(path, { recursive: true, encoding: 'utf8' }).map((name) => join(path, name));
const modesBelow = (path: string): string[] => [...new Set(below(path).map(modeOf))].sort();
/** What the umask leaves of a mode. */
function masked(mode: number): string {
  mkdirSync(at(`probe-${mode}`), { recursive: true, mode });
  return modeOf(at(`probe-${mode}`));
}

async function serve(options: { dataDir: string; dataLogDir?: string; fileMode?: number }): Promise<void> {
  const node = await createEnsembleNode({ ...options, logger() {} });
  const session = await node.openSession();
  await session.create('/a', '', { mode: (await session.exists('/a')) ? 'persistentSequential' : 'persistent' });
  await session.close();
  await node.stop();
}

describe.runIf(process.platform !== 'win32')('modes', () => {
  test.each([
    [undefined, '600', '700'],
    [0o660, '660', '770'],
  ])('new directories with fileMode %s', async (fileMode, file, directory) => {
    await serve({ dataDir: at('parent/data'), dataLogDir: at('parent/log'), fileMode });
    expect(modesBelow(at('parent'))).toEqual([file, directory]);
    expect(modeOf(at('parent'))).toBe(masked(0o777));
  });

  test('a fleet keeps its files private', async () => {
    const [port] = await freePorts(3);
    const node = await createEnsembleNode({
      name: 'shop',
      discover: `127.0.0.1:${port}`,
      voters: 1,
      dataDir: at('p/data'),
      logger() {},
    });
    await node.stop();
    expect(modesBelow(at('p'))).toEqual(['600', '700']);
  });

  test('an empty volume keeps its mode, and its data is private', async () => {
    mkdirSync(at('data/version-2'), { recursive: true });
    for (const name of ['data', 'data/version-2']) chmodSync(at(name), 0o755);
    await serve({ dataDir: at('data') });
    expect([modeOf(at('data')), modeOf(at('data/version-2'))]).toEqual(['755', '755']);
    expect(modesBelow(at('data/version-2'))).toEqual(['600']);
  });

  test('new files follow the existing data', async () => {
    await serve({ dataDir: at('data'), fileMode: 0o640 });
    const before = below(at('data'));
    await serve({ dataDir: at('data') });
    const added = below(at('data')).filter((path) => !before.includes(path));
    expect([...new Set(added.map(modeOf))]).toEqual([masked(0o640)]);
    expect([...new Set(before.filter(existsSync).map(modeOf))].sort()).toEqual(['640', '750']);
  });

  test('backups, restored directories and exports', async () => {
    await serve({ dataDir: at('data'), fileMode: 0o644 });
    writeFileSync(at('zoo.cfg'), `dataDir=${at('shared/data')}\nfileMode=0660\n`);
    expect((await configFromZooCfg(at('zoo.cfg'))).options.fileMode).toBe(0o660);
    const { file } = await backup(at('data'), at('private/backups'));
    await run('restore', file, at('private/data'));
    await run('export', at('data'), '/a', '-o', at('private/a.json'));
    expect(modesBelow(at('private'))).toEqual(['600', '700']);
    await run('backup', '--file-mode', '660', at('data'), at('shared/backups'));
    await run('restore', file, at('zoo.cfg'));
    await run('export', '--file-mode', '0660', at('data'), '/a', '-o', at('shared/a.json'));
    expect(readdirSync(at('shared')).sort()).toEqual(['a.json', 'backups', 'data']);
    expect(modesBelow(at('shared'))).toEqual(['660', '770']);
    // Files that are replaced keep their modes.
    await backup(at('data'), at('shared/backups'));
    await run('export', at('data'), '/a', '-o', at('shared/a.json'));
    expect(modesBelow(at('shared'))).toEqual(['660', '770']);
  });

  test('an audit log is private, and keeps a changed mode through a rotation', async () => {
    const file = new LineFile(at('audit'), (error) => expect.unreachable(error.message));
    const add = (line: string): Promise<true> => {
      file.add(line);
      return eventually(
        'the audit line',
        passes(() => expect(readFileSync(at('audit'), 'utf8')).toBe(`${line}\n`)),
        { timeout: 20_000 },
      );
    };
    expect(modeOf(at('audit'))).toBe('600');
    chmodSync(at('audit'), 0o660);
    await add('one');
    renameSync(at('audit'), at('audit.1'));
    await add('two');
    expect(modeOf(at('audit'))).toBe('660');
  });
});

test.each([640, 0o400, 0o750, -1, '0640'])('refuses the mode %j', async (given) => {
  const fileMode = given as number;
  expect(() => fileStorage({ dataDir: folder, fileMode })).toThrow('option fileMode: must be an octal mode');
  await expect(backup(folder, folder, { fileMode })).rejects.toThrow('fileMode must be an octal mode');
});
