import { open, readFile, stat } from 'node:fs/promises';
import { resolve } from 'node:path';
import { propertiesFileOf } from '../../nodejs/zoo-cfg/properties-file.ts';
import { UsageError } from '../parse-options.ts';

/** How a snapshot (plain, gzip or Snappy) and a log begin, in Latin-1. */
const DATA_FILE_STARTS = ['ZKSN', '\x1f\x8b', '\x82SNA', 'ZKLG'];

/**
 * Resolves the directories of a server from its data directory or its configuration file. Only three keys of the file are
 * read, so it can be a file that this server would reject.
 */
export async function findDirectories(
  path: string,
): Promise<{ readonly dataDir: string; readonly dataLogDir?: string; readonly fileMode?: string }> {
  const found = await stat(path).catch(() => undefined);
  if (!found?.isFile()) return { dataDir: resolve(path) };
  if (await isDataFile(path)) {
    throw new UsageError(
      `${path} is a snapshot or a log, not a data directory. To read a backup, restore it into an empty directory`,
    );
  }
  const { properties } = propertiesFileOf(path, await readFile(path));
  const values = new Map(properties.map(({ key, value }) => [key, value]));
  const [dataDir, dataLogDir] = [values.get('dataDir'), values.get('dataLogDir')];
  if (!dataDir) {
    const miscased = properties.find(({ key }) => key !== 'dataDir' && key.toLowerCase() === 'datadir');
    const cause =
      miscased && `line ${miscased.line}: ${miscased.key} has no effect: keys are case-sensitive, so write dataDir`;
    throw new UsageError(`${path}: ${cause ?? 'dataDir is not set'}`);
  }
  return {
    dataDir: resolve(dataDir),
    dataLogDir: dataLogDir ? resolve(dataLogDir) : undefined,
    fileMode: values.get('fileMode'),
  };
}

async function isDataFile(path: string): Promise<boolean> {
  const file = await open(path);
  try {
    const start = (await file.read(Buffer.alloc(4))).buffer.toString('latin1');
    return DATA_FILE_STARTS.some((magic) => start.startsWith(magic));
  } finally {
    await file.close();
  }
}
