import { existsSync } from 'node:fs';
import { type ConnectOptions, compareZxid, formatZxid, Long, openAt, ZabError } from '../../index.ts';
import { findDirectories } from '../files/directories.ts';
import { progressOn } from '../files/text.ts';
import { unconfirmedState } from '../files/unconfirmed.ts';
import type { Output } from '../output.ts';
import { UsageError } from '../parse-options.ts';
import { findDeletions } from './deletion.ts';
import { Ensemble, inBatches } from './ensemble.ts';
import { type StatsOf, subtreeOf } from './exported.ts';
import { hasHiddenDigest, readMode } from './file-format.ts';
import { liveWalk } from './live-walk.ts';
import { type MomentOptions, pastMoment } from './past-moment.ts';
import { counted, isWithin, type StoredZnode, type Subtree, SYSTEM_PATH, withoutAcls } from './subtree.ts';

/** Where to read a subtree, as the command line gives it. */
export interface Source extends MomentOptions {
  /** The address of an ensemble, a data directory or a configuration file. */
  readonly place: string;
  readonly path: string;
  readonly ignoresAcls: boolean;
  readonly connection: ConnectOptions;
}

/** An address needs a port, so that a mistyped directory is not looked up as a host. */
export const isAddress = (place: string): boolean => /^[^/\\]*:\d+(?:[,/]|$)/.test(place) && !existsSync(place);

export async function readSource(source: Source, output: Output): Promise<Subtree> {
  const { place, at, before, ignoresAcls, connection } = source;
  if (at !== undefined && before !== undefined) throw new UsageError('--at and --before exclude each other');
  if (isAddress(place) && (at ?? before) !== undefined)
    throw new UsageError('a past moment is read from files: pass the data directory of a server, not its address');
  if (!isAddress(place) && !existsSync(place))
    throw new UsageError(`${place} is neither an address such as localhost:2181 nor a data directory`);
  const subtree = isAddress(place)
    ? await Ensemble.using(place, connection, (ensemble) => readEnsemble(ensemble, source, output))
    : await readFiles(source, output);
  return ignoresAcls ? withoutAcls(subtree) : subtree;
}

const systemPathError = (): ZabError =>
  new ZabError('BAD_ARGUMENTS', `${SYSTEM_PATH} is maintained by the servers and cannot be exported`);

async function readEnsemble(ensemble: Ensemble, { path, ignoresAcls }: Source, output: Output): Promise<Subtree> {
  if (ensemble.isSystemPath(path)) throw systemPathError();
  // Any reply carries the server's last zxid. A denied read is reported by the walk.
  await ensemble.exists(path);
  const { session } = ensemble;
  const zxid = session.lastZxid;
  const onProgress = (count: number): void => output.progress(`read ${counted(count)}`);
  const znodes = await liveWalk(ensemble, path, { includes: () => true, onProgress });
  if (znodes.length === 0) throw new ZabError('NO_NODE', `${path} does not exist`);
  const hidden = ignoresAcls ? undefined : znodes.find(({ acl = [] }) => hasHiddenDigest(acl));
  if (hidden !== undefined) {
    const advice = 'pass an identity with ADMIN permission, read a data directory, or use --ignore-acls';
    throw new ZabError('NO_AUTH', `the server hides the digests in the ACL of ${hidden.path}: ${advice}`);
  }
  if (ensemble.hidesModes) {
    output.note(
      'warning: the server does not report modes, so containers and TTL znodes appear as persistent. ' +
        'Read its data directory to keep them',
    );
  }
  const changed = znodes.filter(({ stat }) => [stat.mzxid, stat.pzxid].some((last) => compareZxid(last, zxid) > 0));
  if (changed.length > 0) {
    output.note(
      `warning: ${counted(changed.length)} changed while the subtree was read, such as ${changed[0].path}. ` +
        'Read a data directory to get the state of one moment',
    );
  }
  const statsOf: StatsOf = (paths) => inBatches(paths, (one) => session.exists(one));
  return subtreeOf(path, zxid, znodes, statsOf);
}

async function readFiles(source: Source, output: Output): Promise<Subtree> {
  const root = source.path;
  if (isWithin(root, SYSTEM_PATH)) throw systemPathError();
  const { dataDir, dataLogDir } = await findDirectories(source.place);
  const options = { dataLogDir, onProgress: progressOn(output) };
  const moment = await pastMoment(source, () => findDeletions(dataDir, root, options), output);
  const tree = await openAt(dataDir, moment ?? { zxid: Long.MAX_UNSIGNED_VALUE }, options);
  const last = formatZxid(tree.lastZxid);
  if (tree.damage !== undefined) throw new Error(`${tree.damage}. The last readable state is --at ${last}`);
  if (moment !== undefined) output.note(`the last transaction up to that moment is ${last}`);
  if (tree.unconfirmedAfter !== undefined) output.note(unconfirmedState(tree.unconfirmedAfter, '--at'));
  const znodes: StoredZnode[] = [];
  for (const [path, { data, stat }] of tree.walk(root)) {
    if (isWithin(path, SYSTEM_PATH)) continue;
    znodes.push({ path, data, acl: tree.getAcl(path)?.acl, ...readMode(tree.getMode(path) ?? {}), stat });
  }
  const advice = moment === undefined ? '. If it was deleted, pass --before deletion' : '';
  if (znodes.length === 0) throw new ZabError('NO_NODE', `${root} does not exist as of ${last}${advice}`);
  return subtreeOf(root, tree.lastZxid, znodes, async (paths) => paths.map((path) => tree.exists(path)));
}
