import * as fs from 'node:fs';
import { open, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Members } from '../../api/members.ts';
import { decodeText } from '../../base/util/text-file.ts';
import { CONFIG_FILE, IDENTITY_FILE, LOCK_FILE, PROPOSED_ID_FILE, readServerId } from '../../io/storage/layout.ts';
import { storageError } from '../../io/storage/storage-error.ts';
import type { MembershipStore } from '../../server/node/joining/join.ts';
import { serversIn, versionOf } from '../../zab/ensemble-config.ts';
import { type IdentityRecord, parseIdentity } from '../../zab/identity.ts';
import { renameFile } from '../disk/busy-files.ts';
import { FileModes } from '../disk/file-modes.ts';
import { pooledCalls } from '../disk/pooled-calls.ts';
import { takeLock } from '../disk/process-lock.ts';

/** The id and membership that an earlier run stored in a data directory. As in ZooKeeper, the id is in `myid`. */
export function membershipStore(dataDir: string, fileMode?: number): MembershipStore {
  const modes = new FileModes(() => fs, { roots: [dataDir], fileMode });
  const myid = join(dataDir, 'myid');
  const proposed = join(dataDir, PROPOSED_ID_FILE);
  const proposeId = async (id: number): Promise<void> => {
    if (readServerId(await textOf(proposed)) !== id) await writeDurably(proposed, `${id}\n`, modes).catch(fail);
  };
  return {
    async read() {
      if (fs.existsSync(dataDir)) await checkUnlocked(dataDir).catch(fail);
      const { members, identity } = await storedEnsemble(dataDir);
      const ids = { id: readServerId(await textOf(myid)), proposedId: readServerId(await textOf(proposed)) };
      return { ...ids, members, isAlone: identity?.isAlone };
    },
    proposeId,
    async commitId(id) {
      await proposeId(id);
      await promisify(renameFile)(fs, proposed, myid).catch(fail);
    },
  };
}

/** The agreed members and the identity in a data directory, as far as it has them. */
export async function storedEnsemble(
  dataDir: string,
): Promise<{ readonly members?: Members; readonly identity?: IdentityRecord }> {
  const text = await textOf(join(dataDir, CONFIG_FILE));
  const servers = serversIn(text);
  const version = versionOf(text);
  const members = servers === null || version === undefined ? undefined : { version, servers };
  const [identity] = (await textOf(join(dataDir, 'version-2', IDENTITY_FILE))).split('\n');
  return { members, identity: parseIdentity(identity) };
}

function checkUnlocked(dataDir: string): Promise<void> {
  return new Promise((resolve, reject) =>
    takeLock(`${dataDir}/${LOCK_FILE}`, (error, unlock) =>
      unlock === undefined ? reject(error) : unlock(() => resolve()),
    ),
  );
}

async function writeDurably(path: string, text: string, modes: FileModes): Promise<void> {
  await using file = await open(path, 'w', await modes.modeOf(path));
  await file.writeFile(text);
  await promisify(pooledCalls.fsync)(file.fd);
  await modes.created(path);
}

/** Empty if there is no such file. */
async function textOf(path: string): Promise<string> {
  try {
    return decodeText(await readFile(path));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return '';
    fail(error as Error);
  }
}

function fail(error: Error): never {
  throw storageError(error);
}
