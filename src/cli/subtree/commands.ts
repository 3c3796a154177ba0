import { type ConnectOptions, formatZxid } from '../../index.ts';
import { pathProblem } from '../../tree/paths.ts';
import { FlagError } from '../connection/flag-error.ts';
import {
  CONNECTION_OPTIONS,
  CONNECTION_USAGE,
  type ConnectionValues,
  connectOptionsOf,
} from '../connection/options.ts';
import { FILE_MODE_OPTION, fileModeOf } from '../files/file-mode.ts';
import { MOMENT_USAGE } from '../moments/moment.ts';
import { type OptionValues, parseOptions, UsageError } from '../parse-options.ts';
import { EXIT, type Subcommand } from '../subcommand.ts';
import { Ensemble } from './ensemble.ts';
import { exportChunks, readSubtreeFile, writeExport } from './file.ts';
import { type ImportOptions, importSubtree } from './import.ts';
import { isAddress, readSource, type Source } from './source.ts';
import { counted, isWithin, movedTo, withoutAcls } from './subtree.ts';

/* The command lines of `export`, `import` and `copy`. */

const SHARED_OPTIONS = { 'ignore-acls': { type: 'boolean', default: false }, ...CONNECTION_OPTIONS } as const;

const SOURCE_OPTIONS = { at: { type: 'string' }, before: { type: 'string' }, ...SHARED_OPTIONS } as const;

const SOURCE_USAGE = `  --at MOMENT         read the state at that moment; the source must be a server's files
  --before MOMENT     read the state just before it; "--before deletion" finds where the last
                      deletion of the subtree began
`;

const IMPORT_OPTIONS = {
  'dry-run': { type: 'boolean', short: 'n', default: false },
  overwrite: { type: 'boolean', default: false },
  'keep-existing': { type: 'boolean', default: false },
  delete: { type: 'boolean', default: false },
  'sequence-limit': { type: 'string', default: '1000000' },
  ...SHARED_OPTIONS,
} as const;

const IMPORT_USAGE = `  -n, --dry-run       print the differences and change nothing
  --overwrite         replace the data and ACL of existing znodes that differ
  --keep-existing     leave those znodes as they are; without one of these two, nothing is changed
  --delete            delete znodes that only the target has, except ephemeral ones
  --sequence-limit N  by how much sequence counters may be advanced in total (default 1000000)
  --ignore-acls       make new znodes open to everybody, and keep the ACLs of existing ones
  --json              print results and errors as JSON, one line each
`;

const EXITS = 'Exit codes: 0 success, 1 failure (the reason is printed), 2 invalid command line';

const EXPORT_OPTIONS = { output: { type: 'string', short: 'o' }, ...FILE_MODE_OPTION, ...SOURCE_OPTIONS } as const;

export const exportCommand: Subcommand<typeof EXPORT_OPTIONS> = {
  usage: `Usage: zab-ensemble export [options] <host:port,...[/chroot] | dataDir | zoo.cfg> <path>

Prints a znode and its descendants as JSON, with their data, ACLs and modes. The source is an
ensemble or the files of a server, which can be running.

  -o, --output FILE   write to this file; if it is new, only its owner can read it
  --file-mode MODE    give that file this mode instead, such as 0640
${SOURCE_USAGE}  --ignore-acls       omit the ACLs
  --json              print errors as JSON too
${CONNECTION_USAGE}
${MOMENT_USAGE}
${EXITS}.
`,
  options: EXPORT_OPTIONS,
  words: [2, 2],
  async run({ words: [place, path], values, refuseIneffective }, output) {
    if ((values.output ?? '-') === '-') refuseIneffective(['file-mode'], 'without --output FILE');
    if (!isAddress(place)) refuseIneffective(Object.keys(CONNECTION_OPTIONS), `on files, and ${place} is no address`);
    const fileMode = fileModeOf(values['file-mode']);
    const subtree = await readSource(sourceOf(place, path, values), output);
    const chunks = exportChunks(subtree);
    if (values.output !== undefined && values.output !== '-') await writeExport(values.output, chunks, fileMode);
    else for (const chunk of chunks) if (!(await output.write(chunk))) return EXIT.failed;
    const zxid = subtree.zxid === undefined ? '' : ` as of ${formatZxid(subtree.zxid)}`;
    output.note(`exported ${counted(subtree.znodes.length)}${zxid}`);
    return EXIT.ok;
  },
};

export const importCommand: Subcommand<typeof IMPORT_OPTIONS> = {
  usage: `Usage: zab-ensemble import [options] <file | -> <host:port,...[/chroot]> [<path>]

Creates the znodes of an export, at the path that they came from or at another one. Ephemeral znodes
are skipped. The file and every request are checked before anything is changed.

${IMPORT_USAGE}${CONNECTION_USAGE}
${EXITS}, 130 interrupted.
`,
  options: IMPORT_OPTIONS,
  words: [2, 3],
  async run({ words: [file, address, path], values }, output) {
    const [options, connection] = [importOptionsOf(values), connectionOf(values)];
    checkTarget(address, path);
    const read = await readSubtreeFile(file);
    const subtree = movedTo(path ?? read.path, values['ignore-acls'] ? withoutAcls(read) : read);
    await Ensemble.using(address, connection, (target) => importSubtree(subtree, target, options, output));
    return EXIT.ok;
  },
};

const TARGET_PREFIX = 'target-';

/** The connection options again for the target, without defaults, so that it shows whether any was given. */
const TARGET_OPTIONS = Object.fromEntries(
  Object.entries(CONNECTION_OPTIONS).map(([name, option]) => [
    TARGET_PREFIX + name,
    { type: option.type, multiple: 'multiple' in option },
  ]),
) as Record<never, never>;

const COPY_OPTIONS = { ...SOURCE_OPTIONS, ...IMPORT_OPTIONS, ...TARGET_OPTIONS } as const;

export const copyCommand: Subcommand<typeof COPY_OPTIONS> = {
  usage: `Usage: zab-ensemble copy [options] <host:port> <path> <new path>
       zab-ensemble copy [options] <host:port | dataDir | zoo.cfg> <path> <host:port> [<new path>]

Exports a subtree and imports it, within one ensemble or into another.

${SOURCE_USAGE}${IMPORT_USAGE}${CONNECTION_USAGE}
The connection options apply to both sides. If any is given with the prefix "target-", such as
--target-auth or --target-ca, then the target gets only those and --timeout.

${MOMENT_USAGE}
${EXITS}, 130 interrupted.
`,
  options: COPY_OPTIONS,
  words: [3, 4],
  async run({ words: [place, path, ...rest], values, refuseIneffective }, output) {
    const isSameEnsemble = rest.length === 1 && rest[0].startsWith('/') && isAddress(place);
    const [address, newPath = path] = isSameEnsemble ? [place, ...rest] : rest;
    const [source, options] = [sourceOf(place, path, values), importOptionsOf(values)];
    const connection = targetConnectionOf(values) ?? source.connection;
    if (!isAddress(place) && connection !== source.connection) {
      const unused = Object.keys(CONNECTION_OPTIONS).filter((name) => name !== 'timeout' || 'target-timeout' in values);
      refuseIneffective(unused, `on files, and the target gets only the options with the prefix "${TARGET_PREFIX}"`);
    }
    checkTarget(address, newPath);
    if (options.deletes && address === place && path !== newPath && isWithin(path, newPath))
      throw new UsageError(`--delete would remove the source ${path}, which is under ${newPath}`);
    const subtree = movedTo(newPath, await readSource(source, output));
    await Ensemble.using(address, connection, (target) => importSubtree(subtree, target, options, output));
    return EXIT.ok;
  },
};

function checkPath(path: string): void {
  const problem = pathProblem(path);
  if (problem !== null) throw new UsageError(`"${path}" is not a valid path: ${problem}`);
}

function checkTarget(address: string, path = '/'): void {
  if (!isAddress(address)) throw new UsageError(`the target must be an address such as localhost:2181, not ${address}`);
  checkPath(path);
}

function sourceOf(place: string, path: string, values: OptionValues<typeof SOURCE_OPTIONS>): Source {
  checkPath(path);
  const { at, before, 'ignore-acls': ignoresAcls } = values;
  return { place, path, at, before, ignoresAcls, connection: connectionOf(values) };
}

function importOptionsOf(values: OptionValues<typeof IMPORT_OPTIONS>): ImportOptions {
  const { overwrite, 'keep-existing': keeps, 'sequence-limit': limit } = values;
  if (overwrite && keeps) throw new UsageError('--overwrite and --keep-existing exclude each other');
  if (!/^\d+$/.test(limit)) throw new UsageError(`--sequence-limit must be a whole number, not ${limit}`);
  const onConflict = overwrite ? 'overwrite' : keeps ? 'keep' : 'refuse';
  return { isDryRun: values['dry-run'], onConflict, deletes: values.delete, sequenceLimit: Number(limit) };
}

function connectionOf(values: ConnectionValues, prefix = ''): ConnectOptions {
  try {
    // With options of its own, the target gets nothing from the environment either.
    return connectOptionsOf(values, prefix === '' ? process.env : {});
  } catch (error) {
    throw new UsageError(
      error instanceof FlagError ? `--${prefix}${error.flag}${error.problem}` : (error as Error).message,
    );
  }
}

/** Undefined if no option has the prefix. */
function targetConnectionOf(values: ConnectionValues): ConnectOptions | undefined {
  const given = Object.entries(values)
    .filter(([name]) => name.startsWith(TARGET_PREFIX))
    .map(([name, value]) => [name.slice(TARGET_PREFIX.length), value]);
  if (given.length === 0) return undefined;
  const defaults = parseOptions([], CONNECTION_OPTIONS).values;
  return connectionOf({ ...defaults, timeout: values.timeout, ...Object.fromEntries(given) }, TARGET_PREFIX);
}
