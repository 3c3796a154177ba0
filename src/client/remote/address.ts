import { ZabError } from '../../base/model/errors.ts';
import { pathProblem } from '../../tree/paths.ts';
import { adviceFor, canBeHost, isUrl, type PortKind } from './host-syntax.ts';

/** The address of a server's client port. */
export interface ClientAddress {
  readonly host: string;
  readonly port: number;
}

/**
 * The parts of a connect string: the servers, and the znode that the session's paths are relative
 * to.
 */
export interface ConnectString {
  readonly servers: readonly ClientAddress[];
  /** "" or a path without a trailing slash. */
  readonly chroot: string;
}

const DEFAULT_PORT = 2181;

function invalid(what: string, text: string): SyntaxError {
  return new SyntaxError(`${what} in ${JSON.stringify(text)}`);
}

/** Matches a comma followed by another host and port. The text before it is then not a chroot. */
const LATER_SERVER = /,\s*(?:\[[^\]]*\]|[^\s:,/[\]]+):\d+\s*(?:[,/]|$)/;

/**
 * Parses `host:port,host,[::1]:port/chroot`, the format of all ZooKeeper clients. The same chroot can also follow every
 * server. Throws BAD_OPTIONS, naming `option`.
 */
export function parseConnectString(text: string, option = 'servers'): ConnectString {
  try {
    return parse(text, option === 'join' ? 'election' : 'client');
  } catch (error) {
    throw new ZabError('BAD_OPTIONS', `${option}: ${(error as Error).message}`);
  }
}

function parse(text: string, kind: PortKind): ConnectString {
  if (typeof text !== 'string') throw new TypeError(`must be a string such as "host:2181", not ${typeof text}`);
  if (isUrl(text.trim())) throw notAnAddress(text.trim(), kind);
  if (text.includes('?')) throw invalid('unexpected query (pass options as the second argument)', text);
  const [list, path] = splitChroot(text);
  const parts = partsOf(list);
  const servers = parts.map((part) => parseAddress(part, kind));
  if (servers.length === 0) throw invalid('no server', text);
  // One server is enough to get in, as when the others are down.
  if (!servers.some(({ host }) => canBeHost(host))) throw notAnAddress(parts[0], kind);
  return { servers, chroot: parseChroot(path, text) };
}

const partsOf = (list: string): string[] =>
  list
    .split(',')
    .map((part) => part.trim())
    .filter((part) => part !== '');

/** The servers, and the path that follows them or "". */
function splitChroot(text: string): [list: string, path: string] {
  const parts = partsOf(text).map(splitAtSlash);
  const path = parts[0]?.[1] ?? '';
  if (path !== '' && parts.every((part) => part[1] === path)) return [parts.map(([server]) => server).join(), path];
  const whole = splitAtSlash(text.trim());
  if (LATER_SERVER.test(whole[1]))
    throw invalid('the chroot must follow the last server only, or be the same after every server', text);
  return whole;
}

function splitAtSlash(text: string): [before: string, path: string] {
  const slash = text.indexOf('/');
  return slash === -1 ? [text, ''] : [text.slice(0, slash), text.slice(slash)];
}

/** The error for an entry of a list, which says what to write instead. */
export const notAnAddress = (entry: string, kind: PortKind): SyntaxError =>
  new SyntaxError(`${JSON.stringify(entry)} is not a valid host or host:port: ${adviceFor(entry, kind)}`);

/** Parses `host`, `host:port` or `[address]:port`. Throws a SyntaxError. */
export function parseAddress(part: string, kind: PortKind, defaultPort = DEFAULT_PORT): ClientAddress {
  const match = /^(?:\[([^\]]+)\]|([^:[\]]+))(?::(\d+))?$/.exec(part);
  if (match === null) throw notAnAddress(part, kind);
  const port = match[3] === undefined ? defaultPort : Number(match[3]);
  if (port < 1 || port > 65535) throw invalid(`port ${match[3]} is out of range`, part);
  return { host: match[1] ?? match[2], port };
}

function parseChroot(path: string, text: string): string {
  if (path === '' || path === '/') return '';
  const problem = pathProblem(path);
  if (problem !== null) throw invalid(`the chroot ${JSON.stringify(path)} is not a valid path (${problem})`, text);
  return path;
}
