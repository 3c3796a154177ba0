import { resolve } from 'node:path';
import { type Backup, backup, formatZxid, restore } from '../../index.ts';
import { MOMENT_USAGE, readMoment } from '../moments/moment.ts';
import type { Output } from '../output.ts';
import { jsonText } from '../shell/text.ts';
import { EXIT, type Subcommand } from '../subcommand.ts';
import { findDirectories } from './directories.ts';
import { FILE_MODE_OPTION, fileModeOf } from './file-mode.ts';
import { progressOn } from './text.ts';
import { unconfirmedState } from './unconfirmed.ts';

const EXITS = 'Exit codes: 0 success, 1 failure (the reason is printed), 2 invalid command line or file.\n';

const BACKUP_USAGE = `Usage: zab-ensemble backup [options] <dataDir | zoo.cfg> <directory>

Writes the state of a server to snapshot.<zxid> in the directory, and verifies it by reading it back.
The server can be running, and can be Apache ZooKeeper. Checksums and digests are verified too.
Prints the file name, its last transaction and the digest of its znodes. "unconfirmed after ZXID"
means that the later transactions are included, although the files do not show that they were committed.

  --to MOMENT       back up the state at that moment
  --file-mode MODE  the mode of new files, such as 0640; the default is fileMode in zoo.cfg, or 0600
  --json            print JSON

${MOMENT_USAGE}
${EXITS}`;

const RESTORE_USAGE = `Usage: zab-ensemble restore [options] <backup> <dataDir | zoo.cfg>

Restores a backup into the empty data directory of a new server, and verifies what was written. The
backup is a file with any name, a directory (its newest backup is used) or a copy of a data directory.
Run this for every server of the new ensemble before starting any of them.

  --file-mode MODE  the mode of new files, such as 0640; the default is fileMode in zoo.cfg, or 0600
  --json            print JSON

${EXITS}`;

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

export const restoreCommand: Subcommand<typeof FILE_MODE_OPTION> = {
  usage: RESTORE_USAGE,
  options: FILE_MODE_OPTION,
  words: [2, 2],
  async run({ words: [source, place], values }, output) {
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

const modeOf = (values: { readonly 'file-mode'?: string }, key: string | undefined): number | undefined =>
  fileModeOf(values['file-mode']) ?? fileModeOf(key, 'fileMode');

function print(done: Backup, output: Output): void {
  const { file, zxid, digest, znodes, sessions, unconfirmedAfter } = done;
  if (output.isJson) return output.line(jsonText(done));
  output.line(file);
  const doubt = unconfirmedAfter === undefined ? '' : `, unconfirmed after ${formatZxid(unconfirmedAfter)}`;
  output.line(`zxid ${formatZxid(zxid)}, digest ${formatZxid(digest)}, ${znodes} znodes, ${sessions} sessions${doubt}`);
}
