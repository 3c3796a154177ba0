import { mntrValues } from '../../base/metrics/mntr.ts';
import { formatZxid, zxidHex } from '../../base/model/zxid.ts';
import type { DiskUsage } from '../../seams/storage.ts';
import { countWatches, joined, type Pieces, watchesBySession } from './long-reports.ts';
import type { ConnectionView, PortView, SettingsView } from './port-view.ts';

/**
 * Four-letter words (docs/internals/protocol/configuration.md#four-letter-words): monitoring commands on the client
 * port that need no session. The output is that of ZooKeeper 3.8.0, because programs parse it.
 */

/** The ZooKeeper release whose client protocol this server implements. Programs read it to detect features. */
const PROTOCOL_RELEASE = '3.8.0';

const NOT_SERVING = 'This ZooKeeper instance is not currently serving requests';

/** A response computed from memory, a long one, or one that needs the disk usage. */
type WordHandler =
  | ((view: PortView) => string)
  | { readonly inPieces: (view: PortView) => Pieces }
  | { readonly withUsage: (view: PortView, usage: DiskUsage | null) => string };

/** Words that also work while the server is not serving. */
const ALWAYS: Readonly<Record<string, (view: PortView) => string>> = {
  ruok: () => 'imok',
  envi: (view) => `Environment:\nzookeeper.version=${fullVersion(view)}\n${pairs(view.environment(), '=')}`,
  isro: ({ mode }) => (mode === null ? 'null' : mode === 'read-only' ? 'ro' : 'rw'),
};

const WHILE_SERVING: Readonly<Record<string, WordHandler>> = {
  srvr: (view) => `${greeting(view)}${serverText(view)}`,
  stat: (view) => `${greeting(view)}Clients:\n${connectionLines(view, briefConnection)}\n${serverText(view)}`,
  mntr: (view) => pairs(measures(view), '\t', 'zk_'),
  conf: {
    withUsage: (view, usage) =>
      `${settingsText(view.settings, usage)}${view.mode === 'standalone' ? '' : ensembleText(view)}`,
  },
  cons: (view) => `${connectionLines(view, fullConnection)}\n`,
  crst: (view) => {
    view.resetConnections();
    return 'Connection stats reset.\n';
  },
  srst: (view) => {
    view.resetServer();
    return 'Server stats reset.\n';
  },
  dump: { inPieces: dump },
  dirs: { withUsage: (_, usage) => `datadir_size: ${usage?.dataBytes ?? 0}\nlogdir_size: ${usage?.logBytes ?? 0}\n` },
  hash: (view) => {
    const digest = view.digest();
    return digest === null ? '' : `${zxidHex(digest.zxid)}: ${digest.value.toSigned()}\n`;
  },
  wchs: { inPieces: watchSummary },
  wchc: { inPieces: pathsOfSessions },
  wchp: { inPieces: sessionsOfPaths },
};

const WORDS: ReadonlySet<string> = new Set([...Object.keys(ALWAYS), ...Object.keys(WHILE_SERVING)]);

/**
 * The four-letter word at the start of a connection; null if the first four bytes are the length of
 * a frame. ZooKeeper's words for its trace mask are not recognised, because nothing is traced.
 */
export function parseWord(bytes: Uint8Array): string | null {
  if (bytes.length < 4) return null;
  const word = String.fromCharCode(bytes[0], bytes[1], bytes[2], bytes[3]);
  return WORDS.has(word) ? word : null;
}

/**
 * Whether the white list allows a word; `*` stands for all. As with ZooKeeper, `srvr` is always
 * allowed, because its scripts need it, and `isro` in read-only mode, because clients use it to
 * find a server with a quorum.
 */
export function isAllowed(word: string, whiteList: ReadonlySet<string>, readOnlyMode: boolean): boolean {
  return word === 'srvr' || (word === 'isro' && readOnlyMode) || whiteList.has('*') || whiteList.has(word);
}

/** Whether a word is answered despite `clientSecret`. These are for probes: they name no znode, session or client. */
export const isPublic = (word: string): boolean => word === 'ruok' || word === 'srvr' || word === 'isro';

export const strangerText = (word: string): string =>
  `${word} is not executed because this server requires a secret or a client certificate (clientSecret).\n`;

export const refusedText = (word: string): string => `${word} is not executed because it is not in the whitelist.\n`;

/**
 * Passes the response to an allowed word to the callback, exactly once: synchronously, unless it is long or needs the
 * disk usage.
 */
export function answerWord(word: string, view: PortView, respond: (text: string) => void): void {
  const always = ALWAYS[word];
  if (always !== undefined) return respond(always(view));
  // In ZooKeeper, this message has no trailing newline for `hash`.
  if (view.mode === null) return respond(word === 'hash' ? NOT_SERVING : `${NOT_SERVING}\n`);
  const answer = WHILE_SERVING[word];
  if (typeof answer === 'function') return respond(answer(view));
  if ('inPieces' in answer)
    return view.inSlices(joined(answer.inPieces(view)), respond, ({ message }) =>
      respond(`${word} has failed: ${message}\n`),
    );
  view.usage((usage) => respond(view.mode === null ? `${NOT_SERVING}\n` : answer.withUsage(view, usage)));
}

/** The implemented ZooKeeper release, followed by this server's own version. */
export const fullVersion = ({ version }: PortView): string => `${PROTOCOL_RELEASE}-${version}`;

// ---- srvr, stat, cons ----

function greeting(view: PortView): string {
  const readOnly = view.mode === 'read-only' ? 'READ-ONLY mode; serving only read-only clients\n' : '';
  return `Zookeeper version: ${fullVersion(view)}\n${readOnly}`;
}

function serverText(view: PortView): string {
  const { latency, proposals } = view;
  const lines = [
    `Latency min/avg/max: ${latency.min}/${decimal(latency.average)}/${latency.max}`,
    `Received: ${view.received}`,
    `Sent: ${view.sent}`,
    `Connections: ${view.connectionCount}`,
    `Outstanding: ${view.outstanding}`,
    `Zxid: ${formatZxid(view.lastZxid)}`,
    `Mode: ${view.mode}`,
    `Node count: ${view.nodeCount}`,
  ];
  if (view.mode === 'leader')
    lines.push(`Proposal sizes last/min/max: ${proposals.last}/${proposals.min}/${proposals.max}`);
  return `${lines.join('\n')}\n`;
}

/** With one to four decimal places. */
function decimal(value: number): string {
  const rounded = Math.round(value * 10_000) / 10_000;
  return Number.isInteger(rounded) ? `${rounded}.0` : String(rounded);
}

const connectionLines = (view: PortView, line: (connection: ConnectionView) => string): string =>
  view
    .connections()
    .map((connection) => ` /${connection.remote}[${connection.interest.toString(16)}](${line(connection)})\n`)
    .join('');

const briefConnection = ({ queued, received, sent }: ConnectionView): string =>
  `queued=${queued},recved=${received},sent=${sent}`;

function fullConnection(connection: ConnectionView): string {
  const { sessionId, latency } = connection;
  if (sessionId.isZero()) return briefConnection(connection);
  const fields: [string, string | number][] = [
    ['sid', formatZxid(sessionId)],
    ['lop', connection.lastOp],
    ['est', connection.established],
    ['to', connection.timeout],
  ];
  if (connection.lastXid >= 0) fields.push(['lcxid', `0x${connection.lastXid.toString(16)}`]);
  fields.push(
    ['lzxid', formatZxid(connection.lastZxid)],
    ['lresp', connection.lastResponse],
    ['llat', connection.lastLatency],
    ['minlat', latency.min],
    ['avglat', Math.floor(latency.average)],
    ['maxlat', latency.max],
  );
  return `${briefConnection(connection)},${fields.map(([name, value]) => `${name}=${value}`).join(',')}`;
}

// ---- conf ----

function settingsText(settings: SettingsView, usage: DiskUsage | null): string {
  const directories: [string, string | number][] =
    usage === null
      ? []
      : [
          ['dataDir', usage.dataDir],
          ['dataDirSize', usage.dataBytes],
          ['dataLogDir', usage.logDir],
          ['dataLogSize', usage.logBytes],
        ];
  return pairs(
    [
      ['clientPort', settings.clientPort],
      ['secureClientPort', settings.secureClientPort],
      ...directories,
      ['tickTime', settings.tickTime],
      ['maxClientCnxns', settings.maxClientCnxns],
      ['minSessionTimeout', settings.minSessionTimeout],
      ['maxSessionTimeout', settings.maxSessionTimeout],
      ['clientPortListenBacklog', -1],
      ['serverId', settings.id],
    ],
    '=',
  );
}

function ensembleText({ mode, settings }: PortView): string {
  const lines = pairs(
    [
      ['initLimit', settings.initLimit],
      ['syncLimit', settings.syncLimit],
      ['electionAlg', settings.election === 'fast' ? 3 : 0],
      ['electionPort', settings.electionPort],
      ['quorumPort', settings.quorumPort],
      ['peerType', settings.role === 'participant' ? 0 : 1],
    ],
    '=',
  );
  return mode === 'read-only' ? lines : `${lines}membership: \n${settings.membership}`;
}

// ---- mntr ----

/** The entries of `mntr` that are text. */
export function* stateTexts(view: PortView): Generator<[string, string]> {
  const { mode } = view;
  yield ['version', fullVersion(view)];
  yield ['server_state', mode ?? ''];
  const activity = PEER_STATES[mode ?? ''];
  if (activity !== undefined) yield ['peer_state', `${activity} - broadcast`];
}

function* measures(view: PortView): Generator<[string, string | number]> {
  yield* stateTexts(view);
  // Monitoring agents expect integers wherever ZooKeeper reports them.
  for (const [name, value] of mntrValues(view.families()))
    yield [name, FRACTIONS.test(name) ? decimal(value) : Math.round(value)];
}

const PEER_STATES: Readonly<Record<string, string>> = {
  leader: 'leading',
  follower: 'following',
  observer: 'observing',
};
const FRACTIONS = /^avg_|_probability$/;

// ---- dump ----

function* dump(view: PortView): Pieces {
  yield 'SessionTracker dump:\n';
  yield* sessionLines(view);
  const owners = [];
  for (const owner of view.ephemerals()) {
    owners.push(owner);
    yield;
  }
  yield `ephemeral nodes dump:\nSessions with Ephemerals (${owners.length}):\n`;
  for (const [owner, paths] of owners) yield* listed(`${formatZxid(owner)}:`, paths);
  const byTime = new Map<number, string[]>();
  for (const { expires, remote, sessionId } of view.connections())
    byTime.getOrInsertComputed(expires, () => []).push(`ip: /${remote} sessionId: ${formatZxid(sessionId)}`);
  yield 'Connections dump:\nConnections ';
  yield* buckets([...byTime]);
}

function* sessionLines(view: PortView): Pieces {
  const sessions = view.sessions();
  if (sessions.kind === 'expiring') {
    yield 'Session ';
    return yield* buckets(sessions.buckets.map(({ at, ids }) => [at, ids.map(formatZxid)]));
  }
  const known = [...sessions.sessions].sort((a, b) => a.id.toSigned().compare(b.id.toSigned()));
  yield `Global Sessions(${known.length}):\n`;
  for (const { id, timeout } of known) yield `${formatZxid(id)}\t${timeout}ms\n`;
}

/** Sets by the time at which they expire, the earliest first. */
function* buckets(sets: readonly (readonly [at: number, members: readonly string[]])[]): Pieces {
  const total = sets.reduce((sum, [, members]) => sum + members.length, 0);
  yield `Sets (${sets.length})/(${total}):\n`;
  for (const [at, members] of [...sets].sort(([a], [b]) => a - b))
    yield* listed(`${members.length} expire at ${dateText(at)}:`, members);
}

/** As in `Sun Nov 22 15:45:55 UTC 2026`. */
function dateText(ms: number): string {
  const [weekday, day, month, year, time] = new Date(ms).toUTCString().split(/,? /);
  return `${weekday} ${month} ${day} ${time} UTC ${year}`;
}

// ---- wchs, wchc, wchp ----

function* watchSummary(view: PortView): Pieces {
  const { sessions, paths, total } = yield* countWatches(view.watches());
  yield `${sessions} connections watching ${paths} paths\nTotal watches:${total}\n`;
}

function* pathsOfSessions(view: PortView): Pieces {
  for (const [session, paths] of yield* watchesBySession(view.watches())) yield* listed(formatZxid(session), paths);
  yield '\n';
}

function* sessionsOfPaths(view: PortView): Pieces {
  for (const [path, sessions] of view.watches()) yield* listed(path, sessions.map(formatZxid));
  yield '\n';
}

// ---- formatting ----

const pairs = (entries: Iterable<readonly [string, string | number]>, between: string, before = ''): string =>
  [...entries].map(([name, value]) => `${before}${name}${between}${value}\n`).join('');

/** A heading, followed by its indented items. */
function* listed(head: string, members: readonly string[]): Pieces {
  yield `${head}\n`;
  for (const member of members) yield `\t${member}\n`;
}
