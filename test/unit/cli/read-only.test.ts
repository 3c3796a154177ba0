import { appendFileSync, readdirSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { createEach, logsOf, scratch } from '../operations/archive/server.ts';
import { run as runHere } from './in-process.ts';
import { run } from './server-process.ts';

/** A directory's own time also shows files that were created and deleted again. */
const stateOf = (root: string): string[] =>
  ['', ...readdirSync(root, { recursive: true, encoding: 'utf8' })].map(
    (name) => `${name} ${statSync(join(root, name), { bigint: true }).ctimeNs}`,
  );

test('read-only commands do not repair, move or create files as a startup would', async () => {
  const at = scratch();
  await createEach({ dataDir: at('data') }, '/a');
  const [log] = logsOf(at('data'));
  appendFileSync(log, Uint8Array.of(0, 0, 0, 0, 7));
  writeFileSync(at('data/version-2/tmp.5'), 'unfinished');
  symlinkSync(at('data'), at('link'));
  const members = 'server.1=127.0.0.1:1:2\nserver.2=127.0.0.1:3:4\n';
  for (const name of ['moved', 'link'])
    writeFileSync(at(`${name}.cfg`), `dataDir=${at('data')}\ndataLogDir=${at(name)}\n${members}`);
  const before = stateOf(at(''));
  for (const command of [
    () => run('--check', '--audit-log', at('audit.log'), at('link.cfg')),
    () => run('members', at('moved.cfg'), '1'),
    () => runHere('history', at('moved.cfg'), '/a'),
    () => runHere('show', at('data/version-2/snapshot.0')),
    () => runHere('backup', at('moved.cfg'), scratch()('backups')),
    () => runHere('restore', at('data'), scratch()('new')),
  ]) {
    const { code, stderr } = await command();
    expect(code, stderr).toBe(0);
    expect(stateOf(at('')), String(command)).toEqual(before);
  }
  rmSync(log);
  expect(await run('--check', at('moved.cfg'))).toMatchObject({
    code: 2,
    stdout: '',
    stderr: expect.stringContaining('are missing'),
  });
});
