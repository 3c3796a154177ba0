import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Writable } from 'node:stream';
import { describe, expect, it, vi } from 'vitest';
import { backupCommand } from '../../../src/cli/files/backup.ts';
import { runSubcommand } from '../../../src/cli/subcommand.ts';
import { backup } from '../../../src/index.ts';
import { runChild } from '../../support/children.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { unpack, writeFiles } from '../io/storage/datadirs.ts';
import { run } from './in-process.ts';
import { COMMAND } from './server-process.ts';

/* What all commands have in common. */

const folder = temporaryDirectory('conventions');
const dataDir = join(folder, 'data');
writeFiles(dataDir, unpack('standalone-default'));

/** Runs a shell script in which `zab` is the command. */
const script = async (text: string) => {
  const zab = `zab() { '${process.execPath}' '${COMMAND}' "$@"; }`;
  const args = ['-o', 'pipefail', '-c', `${zab}; ${text}`];
  const { code, stdout, stderr } = await runChild('bash', args, { cwd: folder, mayFail: true });
  return { code, stdout, stderr };
};

describe.concurrent('output that cannot be written', () => {
  it.each([
    ['zab history data /app > /dev/full', 'ENOSPC'],
    ['zab --version > /dev/full', 'ENOSPC'],
    // The only write succeeds in part.
    ['ulimit -f 1; zab history -r data /app > cut', 'EFBIG'],
  ])('fails %s', async (text, cause) => {
    const { code, stderr } = await script(text);
    expect([code, stderr]).toEqual([1, expect.stringContaining(`cannot write the output: ${cause}`)]);
  });

  it('is not an error if the reader has closed the pipe', async () => {
    expect(await script('zab history -r data / | true')).toMatchObject({ code: 0, stderr: '' });
  });
});

describe.concurrent('help and typos', () => {
  it('describes a command', async () => {
    expect(await script('zab help import')).toMatchObject({ code: 0, stdout: expect.stringContaining('--dry-run') });
  });

  it('suggests a command', async () => {
    const { code, stderr } = await script('zab hisotry data /app');
    expect([code, stderr]).toEqual([2, expect.stringContaining('unknown command "hisotry". Did you mean "history"?')]);
  });

  it('suggests an option, if one is similar, and does not print its value', async () => {
    expect((await run('import', '--dryrun')).stderr).toContain(
      'Unknown option \'--dryrun\'. Did you mean "--dry-run"?',
    );
    expect((await run('export', '--password=secret')).stderr).toContain("Unknown option '--password'.\n");
  });

  it('still runs a configuration file that has the name of a command', async () => {
    writeFileSync(join(folder, 'copy'), 'tickTime=2000\n');
    expect((await script('zab copy --check')).stderr).toMatch(/copy: .*dataDir/);
    writeFileSync(join(folder, 'shell'), '');
    expect((await script('echo version | zab shell')).stdout).toMatch(/^zab-ensemble \d/);
  });
});

describe('points in time', () => {
  it('are printed as they were parsed', async () => {
    const { stderr } = await run('history', '--from', '2026-11-22 01:00+01', '--to', '0x3', dataDir, '/app');
    expect(stderr).toMatch(/--from is 2026-11-22T00:00:00.000Z.*\n.*--to is the transaction 0x3\n$/);
  });

  it('are part of the one object on standard error with --json', async () => {
    const { stderr } = await run('backup', '--json', '--to', '2999-01-01Z', join(folder, 'none'), join(folder, 'b'));
    expect(JSON.parse(stderr)).toMatchObject({ error: 'BAD_ARGUMENTS', notes: [expect.stringContaining('future')] });
  });
});

describe('progress', () => {
  it.each([true, false])('is shown only on a terminal: %s', async (isTTY) => {
    let [now, shown] = [0, ''];
    vi.stubEnv('TERM', 'xterm');
    const clock = vi.spyOn(performance, 'now').mockImplementation(() => (now += 300));
    const write = (chunk, _encoding, done) => done(void (shown += chunk));
    const streams = { stdout: new Writable({ write }), stderr: new Writable({ write }) };
    for (const stream of Object.values(streams)) Object.assign(stream, { isTTY });
    await runSubcommand(backupCommand, [dataDir, join(folder, `backup-${isTTY}`)], streams);
    clock.mockRestore();
    vi.unstubAllEnvs();
    const [result, ...updates] = shown.split('\r\x1b[K').reverse();
    expect(result).toMatch(/^\/.*snapshot\.\w+\nzxid /);
    expect(updates[0]).toBe(isTTY ? 'read 0 MiB, written 0 MiB' : undefined);
  });

  it('rejects the call whose listener throws', async () => {
    const onProgress = () => {
      throw new Error('listener');
    };
    await expect(backup(dataDir, join(folder, 'thrown'), { onProgress })).rejects.toThrow('listener');
  });
});
