import { ownMessageOf } from '../../base/util/exceptions.ts';
import { printable } from '../../base/util/printable.ts';
import { type Acl, formatZxid, Long, type Stat, ZabError } from '../../index.ts';
import { UsageError } from './words.ts';

/* The input and output formats of zkCli. */

/** A Stat, a line for each field. */
export function statLines(stat: Stat): string[] {
  return [
    `cZxid = ${formatZxid(stat.czxid)}`,
    `ctime = ${timeText(stat.ctime)}`,
    `mZxid = ${formatZxid(stat.mzxid)}`,
    `mtime = ${timeText(stat.mtime)}`,
    `pZxid = ${formatZxid(stat.pzxid)}`,
    `cversion = ${stat.cversion}`,
    `dataVersion = ${stat.version}`,
    `aclVersion = ${stat.aversion}`,
    `ephemeralOwner = ${formatZxid(stat.ephemeralOwner)}`,
    `dataLength = ${stat.dataLength}`,
    `numChildren = ${stat.numChildren}`,
  ];
}

const TIME = new Intl.DateTimeFormat('en-US', {
  weekday: 'short',
  month: 'short',
  day: '2-digit',
  hour: '2-digit',
  minute: '2-digit',
  second: '2-digit',
  hourCycle: 'h23',
  timeZoneName: 'short',
  year: 'numeric',
});

/** A time as Java prints it: `Sat Dec 19 21:49:56 UTC 2026`. */
function timeText(ms: number): string {
  const part = Object.fromEntries(TIME.formatToParts(ms).map(({ type, value }) => [type, value]));
  return `${part.weekday} ${part.month} ${part.day} ${part.hour}:${part.minute}:${part.second} ${part.timeZoneName} ${part.year}`;
}

export const listText = (names: readonly string[]): string => `[${names.join(', ')}]`;

const PERMISSIONS = 'rwcda';

export const aclLines = (acl: readonly Acl[]): string[] =>
  acl.flatMap(({ scheme, id, perms }) => [
    printable(`'${scheme},'${id}`),
    `: ${[...'cdrwa'].filter((c) => perms & bitOf(c)).join('')}`,
  ]);

const bitOf = (letter: string): number => 1 << PERMISSIONS.indexOf(letter);

/** Reads `scheme:id:permissions`, separated by commas. An id may have colons and commas in it. */
export function readAcl(text: string): Acl[] {
  return text
    .replace(/,+$/, '')
    .split(/,+(?=[A-Za-z0-9]+:)/)
    .map((entry) => {
      const [, scheme, id, letters] = /^([^:]+):(.*):([^:]*)$/.exec(entry) ?? [];
      if (scheme === undefined) throw new UsageError(`${entry} does not have the form scheme:id:perm`);
      const unknown = [...letters].find((letter) => !PERMISSIONS.includes(letter));
      if (unknown !== undefined) throw new UsageError(`Unknown perm type: ${unknown}`);
      return { scheme, id, perms: [...letters].reduce((perms, letter) => perms | bitOf(letter), 0) };
    });
}

/** zkCli's messages for error codes. */
const ZKCLI_MESSAGES: Readonly<Record<string, string>> = {
  NO_NODE: 'Node does not exist: ',
  NODE_EXISTS: 'Node already exists: ',
  NOT_EMPTY: 'Node not empty: ',
  NO_CHILDREN_FOR_EPHEMERALS: 'Ephemerals cannot have children: ',
  NOT_READ_ONLY: 'Not a read-only call: ',
  INVALID_ACL: 'Acl is not valid : ',
  NO_AUTH: 'Insufficient permission : ',
  BAD_VERSION: 'version No is not valid : ',
  QUOTA_EXCEEDED: 'Quota has exceeded : ',
};

export function errorText(error: unknown): string {
  if (error instanceof ZabError && ZKCLI_MESSAGES[error.code] !== undefined && error.path !== undefined)
    return ZKCLI_MESSAGES[error.code] + error.path;
  return ownMessageOf(error);
}

/** A value for `--json`: zxids and ids as hex, data as text where it is text. */
export function jsonText(value: unknown): string {
  const json = JSON.stringify(value, function (this: Record<string, unknown>, key, converted: unknown) {
    // `toJSON` of a Buffer has already run, so the original value is needed.
    const original = this[key];
    if (Long.isLong(original)) return formatZxid(original);
    return original instanceof Uint8Array ? jsonData(original) : converted;
  });
  return printable(json);
}

function jsonData(bytes: Uint8Array): unknown {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    return { base64: Buffer.from(bytes).toString('base64') };
  }
}
