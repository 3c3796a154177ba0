import { readdir, stat } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { type Backup, backup, formatZxid, restore, systemClock } from '../../index.ts';
import { Disk } from '../../io/storage/disk.ts';
import { nodeFileSystem } from '../../nodejs/disk/file-system.ts';
import { nodeGunzip } from '../../nodejs/disk/gunzip.ts';
import { isServerDirectory } from '../../operations/archive/backup.ts';
import { onlyBackupIn } from '../../operations/archive/only-backup.ts';
import { runToCompletion } from '../../operations/archive/run-steps.ts';
import { secretOf } from '../connection/options.ts';
import { MOMENT_USAGE, readMoment } from '../moments/moment.ts';
import type { Output } from '../output.ts';
import { type OptionValues, UsageError } from '../parse-options.ts';
import { jsonText } from '../shell/text.ts';
import { EXIT, type Subcommand } from '../subcommand.ts';
import { findDirectories } from './directories.ts';
import { FILE_MODE_OPTION, fileModeOf } from './file-mode.ts';
import { isUrl, restoreLive } from './live-restore.ts';
import { progressOn } from './text.ts';
import { unconfirmedState } from './unconfirmed.ts';

const EXITS = 'Exit codes: 0 success, 1 failure (the reason is printed), 2 invalid command line or file.\n';

const BACKUP_USAGE = `Usage: zab-ensemble backup [options] <dataDir | zoo.cfg> <directory>

Writes the state of a server to snapshot.<zxid> in the directory, and verifies it by reading it back.
The server can be running, and can be Apache ZooKeeper. Checksums and digests are verified too.
Prints the file name, its last transaction with its age, and the digest of its znodes.
"unconfirmed after ZXID" means that the later transactions are included, although the files do not
show that they were committed.

  --to MOMENT       back up the state at that moment
  --file-mode MODE  the mode of new files, such as 0640; the default is fileMode in zoo.cfg, or 0600
  --json            print JSON

${MOMENT_USAGE}
${EXITS}`;

const RESTORE_USAGE = `Usage: zab-ensemble restore [options] <backup> <dataDir | zoo.cfg | http://host:port,...>

The backup is a file with any name, or a directory with one backup. If the directory has several,
the command lists them and changes nothing.

Into an empty data directory: verifies what was written, and also takes a copy of a data directory.
A fleet is founded from one such directory. Static members each need one before any of them starts.

Into a running ensemble, which needs the option admin.restore: replaces its whole state. The URLs are
those of admin ports, among which it finds the leader. A name stands for all its addresses.
A fleet takes only a backup that names it, and other ensembles only one that names no fleet.

  --file-mode MODE    the mode of new files, such as 0640; the default is fileMode in zoo.cfg, or 0600
  --secret-file FILE  the client secret, in the first line (default: the variable ZAB_CLIENT_SECRET)
  --auth digest:USER:PASSWORD
                      a super user, if ACLs restrict any znode
  --force             restore a running ensemble from any backup, whichever fleet it names
  --timeout MS        how long to look for the leader (default 60000)
  --json              print JSON

${EXITS}`;

const RESTORE_OPTIONS = {
  ...FILE_MODE_OPTION,
  'secret-file': { type: 'string' },
  auth: { type: 'string' },
  force: { type: 'boolean' },
  timeout: { type: 'string', default: '60000' },
} as const;

const BACKUP_OPTIONS = { to: { type: 'string' }, ...FILE_MODE_OPTION } as const;

export const backupCommand: Subcommand<typeof BACKUP_OPTIONS> = {
  usage: BACKUP_USAGE,
  options: BACKUP_OPTIONS,
  words: [2, 2],
  async run({ words: [place, target], values }, output) {
    const moment = readMoment('--to', values.to, output);
    const { dataDir, dataLogDir, fileMode: key } = await findDirectories(place);
    const fileMode = modeOf(values, key);
    print(
      await backup(dataDir, resolve(target), { dataLogDir, moment, fileMode, onProgress: progressOn(output) }),
      output,
    );
    await output.flush();
    return EXIT.ok;
  },
};

export const restoreCommand: Subcommand<typeof RESTORE_OPTIONS> = {
  usage: RESTORE_USAGE,
  options: RESTORE_OPTIONS,
  words: [2, 2],
  async run({ words: [source, place], values, refuseIneffective }, output) {
    if (isUrl(place)) {
      refuseIneffective(['file-mode'], 'on a restore into a running ensemble');
      return restoreRunning(resolve(source), place, values, output);
    }
    refuseIneffective(['force', 'secret-file', 'auth', 'timeout'], 'on a restore into a directory');
    const { dataDir, dataLogDir, fileMode: key } = await findDirectories(place);
    const fileMode = modeOf(values, key);
    const restored = await restore(resolve(source), dataDir, { dataLogDir, fileMode, onProgress: progressOn(output) });
    print(restored, output);
    if (restored.unconfirmedAfter !== undefined)
      output.note(unconfirmedState(restored.unconfirmedAfter, 'A backup with --to'));
    await output.flush();
    return EXIT.ok;
  },
};

async function restoreRunning(
  source: string,
  urls: string,
  values: OptionValues<typeof RESTORE_OPTIONS>,
  output: Output,
): Promise<number> {
  const timeout = Number(values.timeout);
  if (!/^\d+$/.test(values.timeout)) throw new UsageError(`--timeout must be a number of ms, not ${values.timeout}`);
  const secret = secretOf(values['secret-file'], false, process.env);
  // An ensemble that requires no authentication accepts any digest.
  const given = [secret && `secret ${secret}`, values.auth?.replace(':', ' ')].flatMap((identity) => identity || []);
  const identities = given.length > 0 ? given : ['digest restore:restore'];
  const file = (await stat(source)).isDirectory() ? await backupFileIn(source) : source;
  const leader = await restoreLive({ file, urls, identities, timeout, force: values.force === true }, output);
  output.line(output.isJson ? jsonText({ file, leader }) : `restored ${file} through ${leader}`);
  await output.flush();
  return EXIT.ok;
}

async function backupFileIn(directory: string): Promise<string> {
  const names = await readdir(directory);
  const disk = new Disk(nodeFileSystem(), false, nodeGunzip);
  const only = isServerDirectory(directory, names)
    ? undefined
    : await runToCompletion(systemClock(), onlyBackupIn(disk, directory, names), undefined);
  if (only === undefined)
    throw new UsageError(`${directory} holds no backup: "backup" makes one from a data directory`);
  return join(directory, only.name);
}

const modeOf = (values: { readonly 'file-mode'?: string }, key: string | undefined): number | undefined =>
  fileModeOf(values['file-mode']) ?? fileModeOf(key, 'fileMode');

function print(done: Backup, output: Output): void {
  const { file, zxid, digest, znodes, sessions, unconfirmedAfter, time } = done;
  if (output.isJson) return output.line(jsonText({ ...done, time }));
  output.line(file);
  const doubt = unconfirmedAfter === undefined ? '' : `, unconfirmed after ${formatZxid(unconfirmedAfter)}`;
  output.line(`zxid ${formatZxid(zxid)}, digest ${formatZxid(digest)}, ${znodes} znodes, ${sessions} sessions${doubt}`);
  if (time !== undefined)
    output.line(`the last transaction is from ${time.toISOString()}, ${ageText(Date.now() - time.getTime())} ago`);
}

function ageText(ms: number): string {
  const [unit, size] = (
    [
      ['days', 86_400_000],
      ['hours', 3_600_000],
      ['minutes', 60_000],
    ] as const
  ).find(([, size]) => ms >= 2 * size) ?? ['s', 1000];
  return `${Math.max(0, Math.round(ms / size))} ${unit}`;
}
