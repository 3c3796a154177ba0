import { parseConnectString } from '../../client/remote/address.ts';
import {
  type ConnectOptions,
  digestId,
  type Id,
  type ReadOperation,
  type ReadResult,
  type Session,
  ZabError,
} from '../../index.ts';
import { ignoring } from '../../recipes/runtime/retry.ts';
import { MODE_PATH } from '../../tree/create-mode.ts';
import { inner } from '../../tree/paths.ts';
import { openSession } from '../connection/open.ts';
import { hasCode } from '../has-code.ts';
import { readMode } from './file-format.ts';
import { childPath, isWithin, type Mode, type StoredZnode, SYSTEM_PATH } from './subtree.ts';

/** How many znodes are read concurrently. */
const IN_FLIGHT = 250;

/** The servers decide how large a znode can be. This only bounds the memory of one message. */
const MAX_MESSAGE_BYTES = 1 << 28;

/** Calls `read` for each item, with a bounded number of requests in flight. */
export async function inBatches<T, R>(items: readonly T[], read: (item: T) => Promise<R>): Promise<R[]> {
  const results: R[] = [];
  for (let from = 0; from < items.length; from += IN_FLIGHT)
    results.push(...(await Promise.all(items.slice(from, from + IN_FLIGHT).map(read))));
  return results;
}

export interface WalkOptions {
  /** Whether to read a child of a znode that was read, and then its children. */
  readonly includes: (path: string) => boolean;
  readonly onProgress: (count: number) => void;
}

/** A connection to the ensemble that a subtree is read from or written to. */
export class Ensemble {
  readonly session: Session;
  /** Whether a server did not tell the mode of a znode, which then appears to be persistent. */
  hidesModes = false;
  /** A session without the chroot, for reading the modes of znodes. */
  readonly #rootSession: Session;
  readonly #chroot: string;
  readonly #options: ConnectOptions;

  private constructor(session: Session, rootSession: Session, chroot: string, options: ConnectOptions) {
    this.session = session;
    this.#rootSession = rootSession;
    this.#chroot = chroot;
    this.#options = options;
  }

  /** Connects, runs `work` and closes the connection. */
  static async using<T>(address: string, given: ConnectOptions, work: (ensemble: Ensemble) => Promise<T>): Promise<T> {
    const { servers, chroot } = parseConnectString(address, 'the address');
    const options = { ...given, maxRequestBytes: MAX_MESSAGE_BYTES, maxReplyBytes: MAX_MESSAGE_BYTES };
    const sessions = [await openSession(address, options)];
    try {
      const hosts = servers.map(({ host, port }) => `${host.includes(':') ? `[${host}]` : host}:${port}`);
      if (chroot !== '') sessions.push(await openSession(hosts.join(','), options));
      for (const session of sessions) if (!session.readOnly) await session.sync();
      return await work(new Ensemble(sessions[0], sessions[sessions.length - 1], chroot, options));
    } finally {
      await Promise.allSettled(sessions.map((session) => session.close()));
    }
  }

  isSystemPath(path: string): boolean {
    return isWithin(this.#chroot + path, SYSTEM_PATH);
  }

  /** A znode that the session may not read exists too. */
  exists(path: string): Promise<boolean> {
    return this.session.exists(path).then(Boolean, (error) => hasCode(error, 'NO_AUTH') || Promise.reject(error));
  }

  /** The identities of the session, as an ACL names them. */
  async identities(): Promise<Id[]> {
    // The server reports a digest identity without its hash.
    const digests = (this.#options.auth ?? [])
      .filter(({ scheme }) => scheme === 'digest')
      .map(({ scheme, credential }) => ({ scheme, id: digestId(String(credential)) }));
    return [...digests, ...(await this.session.whoAmI()).filter(({ scheme }) => scheme !== 'digest')];
  }

  /** Reads a znode and its descendants, parents first. A znode that is deleted in the meantime is omitted. */
  async walk(root: string, { includes, onProgress }: WalkOptions): Promise<StoredZnode[]> {
    const znodes: StoredZnode[] = [];
    const paths = [root];
    for (let next = 0; next < paths.length;) {
      const batch = paths.slice(next, next + IN_FLIGHT);
      next += batch.length;
      for (const found of await Promise.all(batch.map((path) => this.#readWithChildren(path)))) {
        if (found === undefined) continue;
        znodes.push(found.znode);
        for (const name of found.children) {
          const path = childPath(found.znode.path, name);
          if (!this.isSystemPath(path) && includes(path)) paths.push(path);
        }
      }
      onProgress(znodes.length);
    }
    return znodes;
  }

  /** Performs reads on one state of the tree. The result for a missing znode is undefined. */
  async readTogether(operations: readonly ReadOperation[]): Promise<(ReadResult | undefined)[]> {
    return (await this.session.multiRead(operations)).map((result) => {
      if (result.type !== 'error') return result;
      if (!hasCode(result.error, 'NO_NODE')) throw result.error;
      return undefined;
    });
  }

  async #readWithChildren(path: string): Promise<{ znode: StoredZnode; children: readonly string[] } | undefined> {
    const znode = await this.read(path);
    if (znode === undefined || znode.stat.numChildren === 0) return znode && { znode, children: [] };
    const listing = await this.session.getChildren(path).catch(ignoring('NO_NODE'));
    if (listing === undefined) return undefined;
    // The sequence counter must be past the children that were created between the two reads.
    const { cversion, numChildren, pzxid } = listing.stat;
    return { znode: { ...znode, stat: { ...znode.stat, cversion, numChildren, pzxid } }, children: listing.children };
  }

  /** Undefined if the znode does not exist. */
  async read(path: string): Promise<StoredZnode | undefined> {
    const { session } = this;
    try {
      const [told, { acl }, { data, stat }] = await Promise.all([
        this.#askMode(path),
        session.getAcl(path),
        session.getData(path),
      ]);
      const isEphemeral = !stat.ephemeralOwner.isZero();
      if (told === undefined && !isEphemeral) this.hidesModes = true;
      const mode: Mode = isEphemeral ? { mode: 'ephemeral' } : (told ?? { mode: 'persistent' });
      return { path, data, acl, ...mode, stat };
    } catch (error) {
      if (hasCode(error, 'NO_NODE')) return undefined;
      if (!hasCode(error, 'NO_AUTH')) throw error;
      throw new ZabError(
        'NO_AUTH',
        `no permission to read ${path}: pass an identity that has it with --auth`,
        'not-done',
        path,
      );
    }
  }

  async #askMode(path: string): Promise<Mode | undefined> {
    try {
      return readMode((await this.#rootSession.getData(MODE_PATH + this.#chroot + inner(path))).json() as object);
    } catch (error) {
      if (hasCode(error, 'NO_NODE')) return undefined;
      throw error;
    }
  }
}
