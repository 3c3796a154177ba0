import * as fs from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { MembershipStore } from '../../node/join.ts';
import { CONFIG_FILE, PROPOSED_ID_FILE, readServerId } from '../../storage/layout.ts';
import { storageError } from '../../storage/storage-error.ts';
import { serversIn, versionOf } from '../../zab/ensemble-config.ts';
import { renameFile } from '../disk/busy-files.ts';

/** The id and membership that an earlier run stored in a data directory. As in ZooKeeper, the id is in `myid`. */
export function membershipStore(dataDir: string): MembershipStore {
  const myid = join(dataDir, 'myid');
  const proposed = join(dataDir, PROPOSED_ID_FILE);
  const proposeId = async (id: number): Promise<void> => {
    if (readServerId(await textOf(proposed)) !== id) await writeFile(proposed, `${id}\n`, { flush: true }).catch(fail);
  };
  return {
    async read() {
      const text = await textOf(join(dataDir, CONFIG_FILE));
      const servers = serversIn(text);
      const version = versionOf(text);
      const members = servers === null || version === undefined ? undefined : { version, servers };
      return { id: readServerId(await textOf(myid)), proposedId: readServerId(await textOf(proposed)), members };
    },
    proposeId,
    async commitId(id) {
      await proposeId(id);
      await promisify(renameFile)(fs, proposed, myid).catch(fail);
    },
  };
}

/** Empty if there is no such file. */
async function textOf(path: string): Promise<string> {
  try {
    return await readFile(path, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return '';
    fail(error as Error);
  }
}

function fail(error: Error): never {
  throw storageError(error);
}
