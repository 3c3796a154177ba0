import { hint } from '../hint.ts';
import type { CommandSyntax } from './arguments.ts';
import { COMMANDS, type CommandName } from './commands.ts';
import { UsageError } from './words.ts';

/** The commands that the shell handles itself. */
const BUILTINS = {
  close: { usage: '' },
  connect: { usage: 'host:port', words: [0, 1] },
  exit: { usage: '' },
  help: { usage: '[command]', words: [0, 1] },
  history: { usage: '' },
  printwatches: { usage: 'on|off', words: [0, 1] },
  quit: { usage: '' },
  redo: { usage: 'cmdno', words: [1, 1] },
  version: { usage: '' },
} as const;

/** The syntax of every command, by its name. */
export const SYNTAXES: Readonly<Record<string, CommandSyntax>> = { ...COMMANDS, ...BUILTINS };

export const COMMAND_NAMES: readonly string[] = Object.keys(SYNTAXES).sort();

const STAT = '-s  also print the Stat';
const VERSION = '-v  fail unless the znode has this data version';
const DATA = ['-b  the data is in base64', '-file  read the data from this file, or from standard input if it is -'];
const LIMITS = [
  '-n, -b  the soft limit on znodes or bytes; exceeding it logs a warning',
  '-N, -B  the hard limit on znodes or bytes',
];
const ACL = 'An ACL is scheme:id:permissions[,...], such as world:anyone:r,auth::cdrwa.';

/** What each command does, and its options. */
const DESCRIPTIONS: Readonly<Record<CommandName | keyof typeof BUILTINS, readonly string[]>> = {
  addWatch: ['Prints every change of a znode, and in the recursive mode of its descendants.', '-m  the mode'],
  addauth: ['Adds an identity to the session, such as: addauth digest user:password'],
  close: ['Closes the session, which deletes its ephemeral znodes. The next command opens a new one.'],
  config: ["Prints the ensemble's membership.", '-c  only its version and client addresses', '-w  watch it once', STAT],
  connect: ['Closes the session and opens a new one, on the same servers if none are given.'],
  create: [
    `Creates a znode. ${ACL}`,
    '-s  append a sequence number to the name',
    '-e  ephemeral: deleted when the session ends',
    '-c  container: deleted after its last child',
    '-t  deleted when it has no children and was not modified for this many ms',
    ...DATA,
  ],
  delete: ['Deletes a znode that has no children.', VERSION],
  deleteall: ['Deletes a znode and all its descendants.', '-b  the number of znodes per transaction (default 1000)'],
  delquota: ['Removes the quota of a subtree, or only the given limits.', ...LIMITS],
  exit: ['The same as quit.'],
  get: [
    "Prints a znode's data.",
    STAT,
    '-w  watch for the next change',
    '-b  print it in base64',
    '-raw  print exactly its bytes, without a newline',
  ],
  getAcl: ["Prints a znode's ACL.", STAT],
  getAllChildrenNumber: ["Prints the number of a znode's descendants."],
  getEphemerals: ["Lists this session's ephemeral znodes whose paths begin with the given prefix."],
  help: ['Lists the commands, or describes one.'],
  history: ['Lists the last commands with their numbers.'],
  listquota: ['Prints the quota of a subtree and its usage.'],
  ls: ["Lists a znode's children.", STAT, '-w  watch for the next change', '-R  list the paths of the whole subtree'],
  printwatches: ['Turns the printing of watch events on or off.'],
  quit: ['Closes the session and ends the shell.'],
  reconfig: [
    "Changes the ensemble's membership.",
    '-add, -remove  the servers that join, and the ids of those that leave',
    '-members, -file  the complete new membership, as a list or in a file',
    '-v  fail unless the membership has this version (hexadecimal)',
    STAT,
  ],
  redo: ['Repeats the command with this number in the history.'],
  removewatches: [
    "Removes this session's watches on a znode.",
    '-c, -d, -a  those on its children, those on its data, or all (the default)',
    '-l  accepted for compatibility with zkCli',
  ],
  set: ["Replaces a znode's data.", STAT, VERSION, ...DATA],
  setAcl: [
    `Replaces a znode's ACL. ${ACL}`,
    STAT,
    '-v  fail unless the znode has this ACL version',
    '-R  also for all its descendants',
  ],
  setquota: ['Sets a limit for a subtree.', ...LIMITS],
  stat: ["Prints a znode's Stat.", '-w  watch for its creation, next change or deletion'],
  sync: ['Waits until the server has caught up with the leader.'],
  version: ['Prints the version of this shell.'],
  whoami: ["Lists the session's identities."],
};

/** The replacements for commands that zkCli has removed, and for those of Unix shells. */
const REPLACEMENTS: ReadonlyMap<string, string> = new Map([
  ['rmr', 'deleteall'],
  ['ls2', 'ls -s'],
  ['rm', 'delete'],
  ['cat', 'get'],
  ['mkdir', 'create'],
]);

export function unknownCommand(name: string): UsageError {
  const replacement = REPLACEMENTS.get(name);
  const advice = replacement === undefined ? hint(name, COMMAND_NAMES) : ` Did you mean "${replacement}"?`;
  return new UsageError(`Command not found ${name}; "help" lists all commands${advice === '' ? '' : `.${advice}`}`);
}

const usageOf = (name: string): string => `${name} ${SYNTAXES[name].usage}`.trimEnd();

/** The description of a command, or the list of all. */
export function helpLines(name: string | undefined): string[] {
  if (name === undefined) return COMMAND_NAMES.map((one) => `\t${usageOf(one)}`);
  if (!COMMAND_NAMES.includes(name)) throw unknownCommand(name);
  const [summary, ...options] = DESCRIPTIONS[name as CommandName];
  const rows = options.map((option) => option.split('  '));
  const width = Math.max(...rows.map(([names]) => names.length));
  return [usageOf(name), summary, ...rows.map(([names, text]) => `  ${names.padEnd(width)}  ${text}`)];
}
