import { resolve } from 'node:path';
import { type Backup, backup, formatZxid, restore } from '../../index.ts';
import { jsonText } from '../shell/text.ts';
import { EXIT, type FileCommand, findDirectories, type Output } from './command.ts';

const EXITS = 'Exit codes: 0 success, 1 failure (the reason is printed), 2 invalid command line or file.\n';

const BACKUP_USAGE = `Usage: zab-ensemble backup [options] <dataDir | zoo.cfg> <directory>

Writes the state of a server to snapshot.<zxid> in the directory, and verifies it by reading it back.
The server can be running, and can be Apache ZooKeeper. Checksums and digests are verified too.
Prints the file name, its last transaction and the digest of its znodes.

  --to MOMENT  point-in-time backup: after a transaction, such as 0x500000123, or at a time, such as
               2026-12-19T08:00Z
  --json       print JSON

${EXITS}`;

const RESTORE_USAGE = `Usage: zab-ensemble restore [options] <backup> <dataDir | zoo.cfg>

Restores a backup into the empty data directory of a new server, and verifies what was written. The
backup is a file with any name, a directory (its newest backup is used) or a copy of a data directory.
Run this for every server of the new ensemble before starting any of them.

  --json  print JSON

${EXITS}`;

export const backupCommand: FileCommand = {
  usage: BACKUP_USAGE,
  options: ['json', 'to'],
  words: 2,
  async run({ words: [place, target], to }, output) {
    const { dataDir, dataLogDir } = await findDirectories(place);
    print(await backup(dataDir, resolve(target), { dataLogDir, moment: to }), output);
    await output.flush();
    return EXIT.ok;
  },
};

export const restoreCommand: FileCommand = {
  usage: RESTORE_USAGE,
  options: ['json'],
  words: 2,
  async run({ words: [source, place] }, output) {
    const { dataDir, dataLogDir } = await findDirectories(place);
    print(await restore(resolve(source), dataDir, { dataLogDir }), output);
    await output.flush();
    return EXIT.ok;
  },
};

function print(done: Backup, output: Output): void {
  const { file, zxid, digest, znodes, sessions } = done;
  if (output.isJson) return output.line(jsonText(done));
  output.line(file);
  output.line(`zxid ${formatZxid(zxid)}, digest ${formatZxid(digest)}, ${znodes} znodes, ${sessions} sessions`);
}
