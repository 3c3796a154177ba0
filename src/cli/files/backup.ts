import { resolve } from 'node:path';
import { type Backup, backup, formatZxid, restore } from '../../index.ts';
import { jsonText } from '../shell/text.ts';
import { EXIT, type FileCommand, findHomes, type Output } from './command.ts';

const EXITS = 'Exit codes: 0 done, 1 failed or refused for the reason that is named, 2 a wrong command line or file.\n';

const BACKUP_USAGE = `Usage: zab-ensemble backup [options] <dataDir | zoo.cfg> <folder>

Writes the state of a server to a file snapshot.<zxid> in the folder, and reads it again. The server
may be running, and may be one of Apache ZooKeeper. Checksums and digests are compared on the way.
Prints the file, the last transaction in it, and the digest of its znodes.

  --to MOMENT  the state after an earlier transaction, such as 0x500000123, or at a time, such as
               2026-12-19T08:00Z
  --json       prints JSON

${EXITS}`;

const RESTORE_USAGE = `Usage: zab-ensemble restore [options] <backup> <dataDir | zoo.cfg>

Puts a backup into the empty data directory of a new server, and checks what was written. The backup
is a file of any name, a folder whose newest backup is taken, or a copy of a data directory.
Do this for every server of the new ensemble before one starts.

  --json  prints JSON

${EXITS}`;

export const backupCommand: FileCommand = {
  usage: BACKUP_USAGE,
  options: ['json', 'to'],
  words: 2,
  async run({ words: [place, target], to }, output) {
    const { dataDir, dataLogDir } = await findHomes(place);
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
    const { dataDir, dataLogDir } = await findHomes(place);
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
