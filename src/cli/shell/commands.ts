import { isUtf8 } from 'node:buffer';
import { Err } from '../../base/model/codes.ts';
import { printable } from '../../base/util/printable.ts';
import { type CreateMode, formatZxid, type Stat, type WatchEvent, ZabError } from '../../index.ts';
import type { Arguments, CommandSyntax } from './arguments.ts';
import { type Calls, unlessAborted } from './calls.ts';
import { type DataSources, dataOf } from './data.ts';
import type { CommandResult } from './output.ts';
import { deleteQuota, type Limits, limitsText, quotaOf, setQuota } from './quotas.ts';
import { membersChangeOf, membersVersionOf } from './reconfig.ts';
import { deleteAll, setAclOfTree, walk } from './recursive.ts';
import { aclLines, listText, readAcl, statLines } from './text.ts';
import { bytesOf, UsageError } from './words.ts';

/** What the commands work on. */
interface ShellContext extends DataSources {
  readonly session: Calls;
  /** Prints an event of a watch. */
  readonly watcher: (event: WatchEvent) => void;
  /** The functions that remove the persistent watches, by path. */
  readonly watches: Map<string, () => void>;
}

export interface ShellCommand extends CommandSyntax {
  readonly run: (context: ShellContext, args: Arguments) => Promise<CommandResult>;
}

const withStat = (args: Arguments, stat: Stat): readonly string[] => (args.has('s') ? statLines(stat) : []);
const DONE: CommandResult = { value: null };

const LIMITS: Readonly<Record<string, keyof Limits>> = {
  n: 'count',
  b: 'bytes',
  N: 'countHardLimit',
  B: 'byteHardLimit',
};

async function get({ session, watcher, output, stdin }: ShellContext, args: Arguments): Promise<CommandResult> {
  const [path] = args.words;
  args.refuseTogether('raw', 's', 'b');
  if (args.has('raw') && output.isJson) throw args.usageError('-raw cannot be combined with --json');
  const { data, stat } = await session.getData(path, args.has('w') ? { watch: watcher } : {});
  const bytes = Buffer.from(data ?? []);
  const lines = withStat(args, stat);
  if (args.has('b')) {
    const base64 = bytes.toString('base64');
    return { lines: [base64, ...lines], value: { path, data: data && { base64 }, stat } };
  }
  const value = { path, data, stat };
  const isText = isUtf8(bytes);
  // Binary data gets a newline only where other output might follow it.
  const isOnlyOutput = stdin !== undefined && !args.has('s');
  if (!output.isTerminal && (args.has('raw') || (!isText && isOnlyOutput))) return { data: bytes, value };
  const note = output.isTerminal && !isText ? 'The data is not UTF-8; "get -b" prints it in base64.' : undefined;
  return { data: bytes, lines: [data === null ? 'null' : '', ...lines], note, value };
}

async function listSubtree(
  { session, watcher, output, signal }: ShellContext,
  args: Arguments,
): Promise<CommandResult> {
  const [root] = args.words;
  const options = args.has('w') ? { watch: watcher } : {};
  // zkCli also watches the data of the first znode.
  if (args.has('w')) await session.getData(root, options);
  const all: string[] = [];
  let count = 0;
  for await (const paths of walk(session, root, options)) {
    if (output.isJson) all.push(...paths);
    else await unlessAborted(output.lines(paths), signal);
    if (output.isBroken) break;
    count += paths.length;
    output.progress.update(`ls: ${count} znodes`);
  }
  return { value: all };
}

function modeOf(args: Arguments): CreateMode {
  const [isSequential, isEphemeral] = [args.has('s'), args.has('e')];
  if (args.has('c')) {
    if (isSequential || isEphemeral)
      throw new UsageError('-c cannot be combined with -s or -e. Containers cannot be ephemeral or sequential.');
    if (args.has('t')) throw new UsageError('TTLs cannot be used with Container znodes');
    return 'container';
  }
  if (args.has('t')) {
    if (isEphemeral) throw new UsageError('TTLs cannot be used with Ephemeral znodes');
    return isSequential ? 'persistentSequentialTtl' : 'persistentTtl';
  }
  if (isEphemeral) return isSequential ? 'ephemeralSequential' : 'ephemeral';
  return isSequential ? 'persistentSequential' : 'persistent';
}

export type CommandName = keyof typeof COMMANDS;

export const COMMANDS = {
  addWatch: {
    usage:
      '[-m mode] path # optional mode is one of [PERSISTENT, PERSISTENT_RECURSIVE] - default is PERSISTENT_RECURSIVE',
    values: 'm',
    words: [1, 1],
    run: async ({ session, watcher, watches }, args) => {
      const [path] = args.words;
      const mode = args.text('m')?.toUpperCase() ?? 'PERSISTENT_RECURSIVE';
      if (mode !== 'PERSISTENT' && mode !== 'PERSISTENT_RECURSIVE')
        throw new UsageError(`${mode} is not a valid watch mode`);
      watches.get(path)?.();
      watches.set(path, session.watch(path, watcher, { recursive: mode === 'PERSISTENT_RECURSIVE' }));
      return DONE;
    },
  },
  addauth: {
    usage: 'scheme auth',
    words: [1, 2],
    takesData: true,
    run: async ({ session }, { words: [scheme, credential = ''] }) => {
      await session.addAuth(scheme, bytesOf(credential));
      return DONE;
    },
  },
  config: {
    usage: '[-c] [-w] [-s]',
    flags: 'c w s',
    run: async ({ session, watcher }, args) => {
      const znode = await session.getData('/zookeeper/config', args.has('w') ? { watch: watcher } : {});
      const members = await session.getConfig();
      const clients = members.servers.map(({ client }) =>
        client === undefined ? '' : `${client.host}:${client.port}`,
      );
      const text = args.has('c') ? `${formatZxid(members.version).slice(2)} ${clients.join(',')}` : znode.text();
      return { lines: [text, ...withStat(args, znode.stat)], value: members };
    },
  },
  create: {
    usage: '[-s] [-e] [-c] [-t ttl] [-b] path [data | -file file] [acl]',
    flags: 's e c b',
    values: 't file',
    words: [1, 3],
    takesData: true,
    run: async (context, args) => {
      const [path, ...rest] = args.words;
      const word = args.has('file') ? undefined : rest.shift();
      if (rest.length > 1) throw args.usageError('-file cannot be combined with data');
      const options = {
        ttl: args.number('t'),
        mode: modeOf(args),
        acl: rest.length > 0 ? readAcl(rest[0]) : undefined,
      };
      const created = await context.session.create(path, await dataOf(args, word, context), options);
      return { note: `Created ${created.path}`, value: created };
    },
  },
  delete: {
    usage: '[-v version] path',
    values: 'v',
    words: [1, 1],
    run: async ({ session }, args) => {
      await session.delete(args.words[0], { version: args.number('v') ?? -1 });
      return DONE;
    },
  },
  deleteall: {
    usage: 'path [-b batch size]',
    values: 'b',
    words: [1, 1],
    run: async ({ session, output }, args) => {
      const size = args.number('b') ?? 1000;
      // As in zkCli, a size that is not positive means no limit.
      await deleteAll(session, args.words[0], size > 0 ? size : Infinity, (text) => output.progress.update(text));
      return DONE;
    },
  },
  delquota: {
    usage: '[-n|-b|-N|-B] path',
    flags: 'n b N B',
    words: [1, 1],
    run: async ({ session }, args) => {
      const [path] = args.words;
      const limits = Object.entries(LIMITS).flatMap(([option, limit]) => (args.has(option) ? [limit] : []));
      return (await deleteQuota(session, path, limits))
        ? DONE
        : { lines: [`Quota does not exist for ${path}`], value: null };
    },
  },
  get: {
    usage: '[-s] [-w] [-b] [-raw] path',
    flags: 's w b raw',
    words: [1, 1],
    hasOldWatchForm: true,
    run: get,
  },
  getAcl: {
    usage: '[-s] path',
    flags: 's',
    words: [1, 1],
    run: async ({ session }, args) => {
      const { acl, stat } = await session.getAcl(args.words[0]);
      return { lines: [...aclLines(acl), ...withStat(args, stat)], value: { acl, stat } };
    },
  },
  getAllChildrenNumber: {
    usage: 'path',
    words: [1, 1],
    run: async ({ session }, { words: [path] }) => {
      const number = await session.getAllChildrenNumber(path);
      return { lines: [String(number)], value: number };
    },
  },
  getEphemerals: {
    usage: '[path]',
    words: [0, 1],
    run: async ({ session }, { words: [path] }) => {
      const paths = await session.getEphemerals(path);
      return { lines: [listText(paths.sort())], value: paths };
    },
  },
  listquota: {
    usage: 'path',
    words: [1, 1],
    run: async ({ session }, { words: [path] }) => {
      const quota = await quotaOf(session, path);
      if (quota === undefined) throw new UsageError(`quota for ${path} does not exist.`);
      const lines = [`Output quota for ${path} ${limitsText(quota.limits)}`, `Output stat for ${path} ${quota.used}`];
      return { lines, value: quota };
    },
  },
  ls: {
    usage: '[-s] [-w] [-R] path',
    flags: 's w R',
    words: [1, 1],
    hasOldWatchForm: true,
    run: async (context, args) => {
      args.refuseTogether('R', 's');
      if (args.has('R')) return listSubtree(context, args);
      const { session, watcher } = context;
      const [path] = args.words;
      const { children, stat } = await session.getChildren(path, args.has('w') ? { watch: watcher } : {});
      return { lines: [listText(children.sort()), ...withStat(args, stat)], value: { children, stat } };
    },
  },
  reconfig: {
    usage:
      '[-s] [-v version] [[-file path] | [-members list]] | [-add serverId=host:port1:port2;port3[,...]]* [-remove serverId[,...]*]',
    flags: 's',
    values: 'v file members add remove',
    lists: 'members add remove',
    run: async ({ session }, args) => {
      const version = membersVersionOf(args);
      const members = await session.reconfigure(await membersChangeOf(args), version && { version });
      const znode = await session.getData('/zookeeper/config');
      return { lines: ['Committed new configuration:', znode.text(), ...withStat(args, znode.stat)], value: members };
    },
  },
  removewatches: {
    usage: 'path [-c|-d|-a] [-l]',
    flags: 'c d a l',
    words: [1, 1],
    run: async ({ session, watches }, args) => {
      args.refuseTogether('a', 'c', 'd');
      args.refuseTogether('c', 'd');
      const [path] = args.words;
      const kind = args.has('c') ? 'children' : args.has('d') ? 'data' : 'any';
      const end = kind === 'any' ? watches.get(path) : undefined;
      end?.();
      if (end !== undefined) watches.delete(path);
      await session.removeWatches(path, kind).catch((error: unknown) => {
        // The persistent watch was the only one.
        if (end === undefined) throw error;
      });
      return DONE;
    },
  },
  set: {
    usage: '[-s] [-v version] [-b] path (data | -file file)',
    flags: 's b',
    values: 'v file',
    words: [1, 2],
    takesData: true,
    run: async (context, args) => {
      const [path, word] = args.words;
      if (args.has('file') === (word !== undefined)) throw args.usageError();
      const version = args.number('v') ?? -1;
      const stat = await context.session.setData(path, await dataOf(args, word, context), { version });
      return { lines: withStat(args, stat), value: stat };
    },
  },
  setAcl: {
    usage: '[-s] [-v version] [-R] path acl',
    flags: 's R',
    values: 'v',
    words: [2, 2],
    run: async ({ session, output }, args) => {
      args.refuseTogether('R', 's');
      const [path, text] = args.words;
      const acl = readAcl(text);
      if (args.has('R')) {
        await setAclOfTree(session, path, acl, args.number('v') ?? -1, (done) => output.progress.update(done));
        return DONE;
      }
      const stat = await session.setAcl(path, acl, { version: args.number('v') ?? -1 });
      return { lines: withStat(args, stat), value: stat };
    },
  },
  setquota: {
    usage: '-n|-b|-N|-B val path',
    values: 'n b N B',
    words: [1, 1],
    run: async ({ session }, args) => {
      const change = Object.entries(LIMITS).flatMap(([option, limit]) =>
        args.has(option) ? [[limit, args.number(option)]] : [],
      );
      if (change.length === 0)
        throw new UsageError(
          'Missing required option: [-n num soft quota, -b bytes soft quota, -N num hard quota, -B bytes hard quota]',
        );
      const warnings = await setQuota(session, args.words[0], Object.fromEntries(change));
      return { lines: warnings, value: { warnings } };
    },
  },
  stat: {
    usage: '[-w] path',
    flags: 'w',
    words: [1, 1],
    hasOldWatchForm: true,
    run: async ({ session, watcher }, args) => {
      const [path] = args.words;
      const stat = await session.exists(path, args.has('w') ? { watch: watcher } : {});
      if (stat === null) throw ZabError.fromNumber(Err.noNode, path);
      return { lines: statLines(stat), value: stat };
    },
  },
  sync: {
    usage: 'path',
    words: [1, 1],
    run: async ({ session }, { words: [path] }) => {
      await session.sync(path);
      return { lines: ['Sync is OK'], value: null };
    },
  },
  whoami: {
    usage: '',
    run: async ({ session }) => {
      const ids = await session.whoAmI();
      return {
        lines: ['Auth scheme: User', ...ids.map(({ scheme, id }) => printable(`${scheme}: ${id}`))],
        value: ids,
      };
    },
  },
} satisfies Record<string, ShellCommand>;
