import type { Edit } from './edited-store.ts';

/** Words of the contract, the start of the name of the case that enforces them, its error, and the bug. */
type Broken = readonly [contract: string, test: string, error: RegExp, ...bug: Edit[]];

const without = (code: string | RegExp): Edit => [code, ''];
const never = (condition: string): Edit => [condition, 'false'];
/** Inserts code at the start of a method. */
export const first = (method: string, code: string): Edit => [new RegExp(`  ${method}\\(.*\\{\\n`), `$&${code};`];
const member = (code: string): Edit => ['  #clock =', `${code}\n$&`];
const recovering = (fields: string): Edit => ['currentEpoch, identity, whenEmpty', `$&, ${fields}`];
export const znodes = (fields: string): Edit => [
  'sink.nodes(nodes)',
  `sink.nodes(nodes.map((n) => ({ ...n, ${fields} })))`,
];
const late = (method: string): Edit =>
  first(method, 'const real = done; done = (e) => this.#clock.setTimer(1, () => real(e))');
/** The method calls back, and writes immediately afterwards. */
const eager = (method: string): Edit =>
  first(
    method,
    `if (done.length) return this.#clock.defer(() => { done(null); this.${method}(arguments[0], () => {}) })`,
  );

const AUTOCOMMIT = [without("db.exec('BEGIN');"), without("db.run('COMMIT');")];
const MARKER = [
  member('markCommitted(zxid) { tablesOf(this.#db).update({ mark: zxid.low }) }'),
  recovering('committed: ZXID_NONE.add(2 ** 32 + tables.state().mark)'),
];
const EARLY = /reported success before it was durable/;
export const FIELDS = 'installSnapshot keeps every';

/** One store or more for each sentence of src/seams/storage.ts that obliges a store and that a suite can observe. */
export const BROKEN: readonly Broken[] = [
  // These concern the result of a recovery.
  ['zero for an empty store', 'an empty store', /lastZxid/, recovering('lastZxid: lastZxid.add(1)')],
  [
    'the snapshot that the recovery started from',
    'truncation removes later',
    /snapshotZxid/,
    recovering('snapshotZxid: lastZxid'),
  ],
  ['in ms since 1970', 'the optional', /snapshotTime/, recovering('snapshotTime: this.#clock.wall() / 1000')],
  ['0 for an empty store', 'an empty store', /acceptedEpoch/, ['acceptedEpoch: 0', 'acceptedEpoch: 1']],
  ['How many log files', 'the optional', /logFiles/, recovering('logFiles: null')],
  ['undefined if there is none', 'the last stored id', /null instead/, recovering('identity: identity ?? null')],
  ['A zxid in this history', 'a committed marker', /beyond the log/, ...MARKER],
  [
    'even if entries are appended before',
    'after a quarantine',
    /a part/,
    ["tables.put('log'", 'tables.update({ whenEmpty: undefined }); $&'],
  ],
  ['Otherwise it is undefined', 'an empty store', /whenEmpty/, recovering("whenEmpty: 'wait'")],
  ['then every entry after its zxid', 'a long log', /100 items/, ['0; found = page()', '0; found = []']],
  [
    'then every entry after its zxid',
    'a long log',
    /10030 items/,
    ['0; found = page()', '$&.filter((row) => zxidOf(row.zxid).low > last.low)'],
  ],
  ["The snapshot's head", FIELDS, /sessions\[\d\], timeout/, ['sink.begin', 'head.sessions[0].timeout = 1; $&']],
  ["The snapshot's head", FIELDS, /acl\[0\], perms/, ['sink.begin', 'head.acls[0].acl.reverse(); $&']],
  ['digest are those of its source', FIELDS, /digest, zxid/, ['end(digest)', 'end({ ...digest, zxid })']],
  [
    'the znodes in the same order',
    FIELDS,
    /path/,
    ['sink.nodes', 'nodes.sort((a, b) => (a.path < b.path ? -1 : 1)); $&'],
  ],
  ['Without a snapshot, only `entry`', 'an empty store', /sink.end/, ['(snapshot, sink);', '$& else sink.end(null);']],
  [
    'never the object that was appended',
    'every delivered',
    /in use/,
    first('append', 'this.kept = entries'),
    ['sink.entry(entry)', 'sink.entry(this.kept[entry.zxid.low - 1])'],
  ],
  [
    'do not reuse the buffer',
    'entries are recovered',
    /entries\[0\]/,
    ['yield new LogEntry(last, bytes)', '(db.buffer ??= bytes).set(bytes); yield new LogEntry(last, db.buffer)'],
  ],
  [
    'both numbers cover everything',
    'usage',
    /logBytes/,
    member("usage(done) { this.#report(done, () => ({ dataDir: 'd', logDir: 'd', dataBytes: 1, logBytes: 2 })) }"),
  ],

  // These concern the options.
  [
    'Use it for every timer',
    'an empty store',
    /recover has not called/,
    first('recover', 'const real = done; done = (...args) => setTimeout(real, 20_000, ...args).unref()'),
  ],
  [
    'by itself when space is short',
    'without mayPurge',
    /not in the log/,
    first('saveSnapshot', 'this.purge(10, () => {})'),
  ],
  [
    'by itself when space is short',
    'without mayPurge',
    /the oldest snapshot/,
    first('recover', "this.#db.run('DELETE FROM snapshots WHERE zxid < (SELECT max(zxid) FROM snapshots)')"),
  ],

  // These concern the rules for all methods.
  ['Its last zxid is the greater', 'a snapshot can be', /lastZxid/, without(", ...newest('snapshots', 1)")],
  [
    'Older snapshots and entries stay',
    'a saved snapshot',
    /not in the log/,
    first('saveSnapshot', "tablesOf(this.#db).remove('<', source.zxid)"),
  ],
  ['unsigned 64-bit integers', 'zxids are ordered', /gap|history/, without(".padStart(16, '0')")],
  ['epochs unsigned 32-bit', 'epochs are', /2147483648/, ['acceptedEpoch: epoch', '$& | 0']],
  ['a signed 64-bit column', 'zxids and epochs', /cannot append/, ['next.greaterThan(last)', 'next.high > last.high']],
  ['must be unsigned', FIELDS, /mzxid: the signed Long/, znodes('mzxid: n.mzxid.toSigned()')],
  ['Calls take effect in call order', 'calls take effect', /cannot append/, eager('truncate')],
  ['callbacks run in that order', 'callbacks of different', /the callbacks/, late('setAcceptedEpoch')],
  ['No method throws', 'purge keeps', /purge threw/, first('purge', "if (keep < 1) throw new Error('no')")],
  [
    'exactly once',
    'epochs are',
    /setAcceptedEpoch called its callback twice/,
    ['done(error as Error)', '[done(error), done(error)]'],
  ],
  ['exactly once', 'an empty append', /append has not called/, first('append', 'if (!entries.length) return')],
  ['exactly once', 'an empty store', /open returned a promise/, first('open', 'return Promise.resolve()')],
  ['has a message', 'epochs are', /setAcceptedEpoch passed/, ['error as Error', 'error.message']],
  [
    'never synchronously',
    'purge keeps',
    /purge called .* synchronously/,
    first('purge', "if (keep < 1) return done(new Error('no'))"),
  ],
  [
    'Until a recovery has succeeded',
    'calls before',
    /readLog after a second|purge before/,
    ["kind !== 'early'", "kind === 'normal'"],
  ],
  [
    'While the store is closed',
    'a closed store',
    /keepConfig after close/,
    first('keepConfig', 'if (!this.#db) return this.#clock.defer(done)'),
  ],
  ['before the first `open`', 'a closed store', /close threw/, without(' = systemClock()')],
  ['whose snapshot source throws, changes nothing', 'a source that', /cannot append/, ...AUTOCOMMIT],
  ['leaves the store usable', 'epochs are', /below the accepted/, without('error instanceof sqlite.SQLite3Error &&')],
  [
    'So does a failed background call',
    'readLog returns',
    /not in the log/,
    [/error instanceof .*'background'/, 'true'],
  ],
  [
    'the store is broken',
    'append survives a failure',
    /should have failed/,
    without('if (this.#failure) throw this.#failure;'),
  ],
  [
    'with the same error',
    'append survives a failure',
    /the error of/,
    ['throw this.#failure', "throw new Error('broken')"],
  ],
  ['nothing more is written', 'calls that wait', /the success/, without('if (this.#failure) throw this.#failure;')],
  ['So does a failed background call', 'a snapshot that cannot', /disk I.O/, without("&& kind !== 'background'")],
  ['until the store is closed', 'append survives a failure', /disk I.O/, without('this.#failure = undefined;')],

  // These concern single methods.
  [
    'the duration of each durable log write',
    'flushed',
    /not a duration/,
    first('open', 'arguments[0].flushed?.(clock.wall())'),
  ],
  ['durably records `serverId`', 'the server of', /after a crash/, ['tablesOf(db).update', "db.exec('BEGIN'); $&"]],
  ['Waiting calls can be written together', 'an append that arrives', /acknowledged entries/, eager('append')],
  ['locks it until `close`', 'an open store', /takes no lock/, never('inUse.has(directory)')],
  [
    '`DIRECTORY_LOCKED`, a node retries',
    'an open store',
    /already open/,
    first('open', 'if (this.refusal) return clock.defer(() => done(this.refusal))'),
    first('close', 'this.refusal = undefined'),
    ['done(error as Error)', 'done((this.refusal = error))'],
  ],
  ['`config` is the text stored', 'the last stored conf', /configuration/, ['return config', '$& || undefined']],
  ['can be opened again', 'the store can be', /already open/, without('db.close();')],
  [
    'through this object or another',
    'the store can be',
    /twice/,
    first('open', 'if (this.#db) return clock.defer(done)'),
  ],
  ['durably records `serverId`', 'the first open', /another server/, without('tablesOf(db).update({ serverId });')],
  ['whose code is `FOREIGN`', 'the first open', /DataError FOREIGN/, ["DataError('FOREIGN',", 'Error(']],
  [
    'Can be called again at any time',
    'truncation removes every',
    /entries/,
    first('recover', 'if (this.#isRecovered) sink = { entry() {} }'),
  ],
  ['durably raises `currentEpoch`', 'a raised epoch', /currentEpoch/, ['update({ currentEpoch,', 'update({']],
  ['if that was never set', 'the accepted epoch', /never set/, ['acceptedEpoch, currentEpoch)', 'acceptedEpoch)']],
  [
    'raise it too, or report',
    'the accepted epoch',
    /2 instead of 4/,
    ['acceptedEpoch, currentEpoch)', 'acceptedEpoch || currentEpoch)'],
  ],
  ['Corrupt, missing or inconsistent', 'a damaged entry', /should have/, never('!follows(last, zxidOf(zxid))')],
  ['the store stays open', 'a damaged history', /not open/, ["db.exec('ROLLBACK')", 'this.close(() => {})']],
  [
    'report I/O errors',
    'append survives a failure',
    /as a DataError/,
    ['error as Error', "new DataError('CORRUPT', error.message)"],
  ],
  ['If `sink` throws', 'a recovery fails', /sink.entry/, ['sink.entry(entry);', 'try { $& } catch {}']],
  [
    'the opaque `bytes`',
    'an entry keeps',
    /entries\[0\]/,
    ["'log', zxid, bytes", "'log', zxid, new Uint8Array(bytes.buffer)"],
  ],
  [
    'all earlier entries are durable',
    'append survives a crash while',
    EARLY,
    ["db.run('COMMIT')", 'this.#clock.defer(() => this.#clock.defer(() => db.isOpen && db.inTransaction && $&))'],
    ["db.exec('BEGIN')", "if (db.inTransaction) db.run('COMMIT'); $&"],
  ],
  [
    'also if `entries` is empty',
    'an empty append',
    /order/,
    first('append', 'if (!entries.length) return queueMicrotask(done)'),
  ],
  ['must follow the one before it', 'an entry that', /gap inside/, ['!follows(entries', 'i === 0 && $&']],
  ['and the counter 1', 'an entry that', /starting at 2/, without('&& counterOf(next) === 1')],
  ['appends nothing', 'an entry that', /cannot append/, ...AUTOCOMMIT],
  [
    'The stored epochs are not checked',
    'entries are recovered',
    /cannot append/,
    ['!follows(entries', 'zxid.high > tables.state().acceptedEpoch || $&'],
  ],
  ['Durably removes', 'truncate survives a crash while', EARLY, eager('truncate')],
  ['Durably removes', 'truncate survives a crash at', /not atomic/, ...AUTOCOMMIT],
  ['every snapshot after `zxid`', 'truncation removes later', /history/, ["['log', 'snapshots']", "['log']"]],
  [
    'The epochs do not change',
    'changes of',
    /after truncate/,
    ["tables.remove('>',", 'tables.update({ currentEpoch: 0 }); $&'],
  ],
  ['that of an entry or a snapshot', 'truncation removes every', /unknown zxid/, without('!isKnown ||')],
  ['must be recoverable', 'purge keeps', /truncation to 0x0/, without('tables.update({ start: keyOf(oldest) });')],
  ['Durably stores the accepted', 'setAcceptedEpoch survives a crash while', EARLY, eager('setAcceptedEpoch')],
  ['lower than the stored one;', 'epochs are', /lowering the acc/, never('epoch < tables.state().acceptedEpoch')],
  ['it can be equal', 'epochs are', /epoch 4 is below/, ['epoch < tables', 'epoch <= tables']],
  ['Durably stores the current', 'setCurrentEpoch survives a crash while', EARLY, eager('setCurrentEpoch')],
  ['epoch, and clears', 'after a quarantine', /synchronisation/, ['epoch, whenEmpty: undefined', 'epoch']],
  ['lower than the stored one or', 'epochs are', /lowering the current/, never('epoch < currentEpoch')],
  ['greater than the accepted epoch', 'epochs are', /not accepted should/, never('epoch > acceptedEpoch')],
  ['Durably stores the configuration', 'keepConfig survives a crash while', EARLY, eager('keepConfig')],
  ['any Unicode', 'the last stored conf', /configuration/, ['{ config }', '{ config: config.normalize() }']],
  ['can overtake', 'an append does not', /the callbacks/, late('keepConfig')],
  ["Durably stores the ensemble's", 'keepIdentity survives a crash while', EARLY, eager('keepIdentity')],
  ['not be trimmed', 'the last stored id', /identity/, ['{ identity }', '{ identity: identity.trim() }']],
  ['It must forget a marker', 'truncate forgets', /committed is/, ...MARKER],
  ['It must forget a marker', 'installSnapshot forgets', /committed is/, ...MARKER],
  ['It must forget a marker', 'quarantine forgets', /committed is/, ...MARKER],
  ['atomically and durably', 'quarantine survives a crash at', /not atomic/, ...AUTOCOMMIT],
  ['atomically and durably', 'quarantine survives a crash while', EARLY, eager('quarantine')],
  ['even after a failed recovery', 'a damaged history', /not been recovered/, [/(quarantine.*\n.*)early/, '$1normal']],
  ['a `currentEpoch` of 0', 'a quarantine empties', /state\[1\]/, ['currentEpoch: 0, when', 'when']],
  ['`acceptedEpoch` is retained', 'a quarantine empties', /state\[0\]/, ["whenEmpty: 'wait'", '$&, acceptedEpoch: 0']],
  [
    '`place` tells an operator',
    'a quarantine empties',
    /not a string/,
    ["whenEmpty: 'wait' });", '$& return { changes: 1 };'],
  ],
  ['Durably replaces', 'installSnapshot survives a crash while', EARLY, eager('installSnapshot')],
  ['even later ones', 'an installed snapshot rep', /old history/, [/'>=', ZXID_NONE(?=.*\n.*put)/, "'<', source.zxid"]],
  ['snapshot, and clears', 'after a quarantine', /synchronisation/, ['zxid), whenEmpty: undefined', 'zxid)']],
  [
    'the configuration do not change',
    'changes of',
    /configuration/,
    ['start: keyOf(source.zxid)', '$&, config: undefined'],
  ],
  ['a crash leaves the old history', 'installSnapshot survives a crash while', /not atomic/, ...AUTOCOMMIT],
  ['is read and closed as in', 'a source is closed', /installSnapshot/, without('source.close();')],
  ['Durably adds', 'saveSnapshot survives a crash while', EARLY, eager('saveSnapshot')],
  ['replacing one with the same zxid', 'saveSnapshot keeps', /digest/, ['`REPLACE', '`INSERT OR IGNORE']],
  [
    'before it is complete',
    'saveSnapshot survives a crash while',
    /not atomic/,
    first('saveSnapshot', "tablesOf(this.#db).put('snapshots', source.zxid, new Uint8Array(1))"),
  ],
  ['all earlier appends are durable', 'saveSnapshot survives a crash while', /not atomic/, eager('append')],
  ['need not be that of an entry', 'a snapshot can be', /at zero/, ['if (snapshot)', 'if (!snapshotZxid.isZero())']],
  [
    'until that returns none',
    FIELDS,
    /before the last znode/,
    ['0; batch = source', '0; batch = batch.length < 1000 ? [] : source'],
  ],
  ['even if the call fails', 'calls before', /not closed/, ['source.close()', 'if (this.#isRecovered) $&']],
  ['up to and including `upTo`', 'readLog returns', /across an epoch/, ['zxid <= ?', 'zxid < ?']],
  ['with a new entry as for', 'every delivered', /in use/, ['!sink(entry)', '!sink((this[entry.zxid] ??= entry))']],
  ['the call stops and succeeds', 'readLog returns', /a sink that stops/, [') break;', ') continue;']],
  ['a snapshot does not count', 'an installed snapshot leaves', /without orSnapshot/, without('orSnapshot &&')],
  ['if the range has a gap', 'readLog does not', /a gap/, never('!follows(last, zxidOf(zxid))')],
  ['more than `maxBytes`', 'readLog returns', /has more than/, ['total > maxBytes', 'total >= maxBytes']],
  ['a snapshot that the log continues', 'with orSnapshot', /neither/, without("&& tables.get('snapshots', after)")],
  ['all but the newest `keep`', 'purge keeps', /what was purged/, without("tables.remove('<', oldest);")],
  ["snapshot's zxid stays", 'purge keeps', /not in the log/, ["'<', oldest", "'<=', oldest"]],
  ['nothing is deleted', 'purge deletes', /gap/, ['keep).at(-1)', '$& ?? tables.lastZxid()']],
  ['less than 1', 'purge keeps', /negative/, ['keep < 1', 'keep === 0']],
  ['adds to it', 'the log since', /less than was appended/, ['+= bytes.length', '+= 1']],
  ['the entries that it replays', 'the log since', /after a recovery/, without('this.logBytesSinceSnapshot = 0;')],
  ['It is 0 as soon as', 'the log since', /has begun/, without(/(?<=saveSnapshot.*\n).*/)],
  ['The size of the largest tree', 'the optional', /maxTreeBytes/, member('maxTreeBytes = -1;')],
  ['How many more bytes', 'the optional', /freeBytes/, member('freeBytes = -1;')],
  ['Caps the option', 'the optional', /maxSnapSize/, member('maxSnapSizeLimitInKb = 0;')],
  ['Releases everything', 'entries are recovered', /already open/, never('this.#db?.close()')],
  [
    'its callback is still called',
    'close completes',
    /saveSnapshot has not called/,
    first('saveSnapshot', 'const real = done; done = (e) => this.#db && real(e)'),
  ],
  [
    'either completes or fails',
    'close completes',
    /ends at entry 199/,
    first('close', "this.#db && tablesOf(this.#db).remove('>', ZXID_NONE.add(2 ** 32 + 199))"),
  ],
  ['only calls `done`', 'a closed store', /close has not called/, first('close', 'if (!this.#db) return')],
];
