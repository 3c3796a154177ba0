import type { Mutant } from './mutant.ts';

const store = 'src/io/storage/data-directory.ts';
const logs = 'src/io/storage/log-files.ts';
const writer = 'src/io/storage/log-writer.ts';
const snapshots = 'src/io/storage/snapshots.ts';
const recovery = 'src/io/storage/recovery.ts';
const placement = 'src/io/storage/placement.ts';

/** Faults in the data directory. */
export const storageMutants: readonly Mutant[] = [
  {
    name: 'no fsync of the log',
    why: 'data that is reported durable survives a power loss',
    file: writer,
    find: 'if (file.durableWrites || !this.#disk.fsync) return this.#complete(null);',
    replace: 'if (file.durableWrites || this.#position >= 0) return this.#complete(null);',
    seeds: 10,
    plan: 'double-crashes',
  },
  {
    name: 'no fsync of snapshots',
    why: 'a snapshot gets its name when it is durable',
    file: snapshots,
    find: `    yield* file.sync();
  } finally {`,
    replace: '  } finally {',
    seeds: 10,
  },
  {
    name: 'no fsync of the epoch files',
    why: 'an epoch file has either the complete old or the complete new content (ZOOKEEPER-2307, ZOOKEEPER-4269)',
    file: 'src/io/storage/disk.ts',
    find: `    const file = yield* this.open(temporary, 'createDurable');
    try {
      yield* file.write(content, content.length, 0);
      if (!file.file.durableWrites) yield* file.sync();
`,
    replace: `    const file = yield* this.open(temporary, 'create');
    try {
      yield* file.write(content, content.length, 0);
`,
    seeds: 10,
  },
  {
    name: 'no fsync of the directory after a rename',
    why: 'a rename is durable once its directory is',
    file: 'src/io/storage/disk.ts',
    find: '    yield* this.syncDir(directory);\n',
    replace: '',
    seeds: 10,
    plan: 'double-crashes',
  },
  {
    name: 'no fsync of the directory after a new log file',
    why: 'a log without its directory entry is lost',
    file: writer,
    find: '      yield* this.#disk.syncDir(this.#dirs().logs);\n',
    replace: '',
    seeds: 10,
  },
  {
    name: 'no fsync of a log truncation',
    why: 'what TRUNC has removed must not come back',
    file: logs,
    find: `    yield* open.truncate(offset);
    yield* open.sync();`,
    replace: '    yield* open.truncate(offset);',
    seeds: 10,
    plan: 'truncations',
  },
  {
    name: 'startup reports data that is only in the page cache',
    why: 'what startup reports must be durable, because peers rely on it',
    file: recovery,
    find: '  if (found.end !== undefined) yield* makeDurable(disk, found.end);\n',
    replace: '',
    seeds: 10,
    plan: 'double-crashes',
  },
  {
    name: 'a torn tail stays',
    why: 'the log ends with its last intact record before anything is appended',
    file: recovery,
    find: '  yield* repair(disk, dirs, found.repairs);\n',
    replace: '',
    seeds: 30,
    plan: 'disk-failures',
  },
  {
    name: 'checksums of log records are not checked',
    why: 'a corrupt record is not a transaction (docs/internals/protocol/files.md#transaction-log)',
    file: 'src/io/wire/txnlog.ts',
    find: "if (readInt(b, at) !== 0 || readInt(b, at + 4) >>> 0 !== adler32(b, at + 12, end)) return 'a checksum mismatch';",
    replace: '',
    seeds: 10,
    plan: 'bit-rot',
  },
  {
    name: 'corruption in the middle of a log is skipped',
    why: 'corruption anywhere but at the tail fails the start',
    file: logs,
    find: "    if (end.kind === 'corrupt') throw corruptionError(file, end);\n    if (end.kind === 'stopped')",
    replace: "    if (end.kind === 'stopped')",
    seeds: 10,
    plan: 'bit-rot',
  },
  {
    name: 'a flipped bit is mistaken for a torn write',
    why: 'only what an interrupted write explains is truncated (docs/internals/protocol/files.md#torn-writes)',
    file: 'src/io/wire/txnlog.ts',
    find: "offset === 0 ? '' : whyNotTorn(bytes.subarray(0, end), offset);",
    replace: "'';",
    seeds: 30,
    plan: 'bit-rot',
  },
  {
    name: 'TRUNC removes one entry too few',
    why: 'everything after the zxid is removed',
    file: logs,
    find: '      if (compareZxid(found, zxid) > 0) {\n',
    replace: '      if (compareZxid(found, zxid.add(1)) > 0) {\n',
    seeds: 10,
    plan: 'truncations',
  },
  {
    name: 'TRUNC removes one entry too many',
    why: 'the entry of the zxid itself stays',
    file: logs,
    find: '      if (compareZxid(found, zxid) > 0) {\n',
    replace: '      met ||= zxidEquals(found, zxid);\n      if (compareZxid(found, zxid) >= 0) {\n',
    seeds: 10,
    plan: 'truncations',
  },
  {
    name: 'TRUNC leaves later files',
    why: 'everything after the zxid is removed (ZOOKEEPER-1156)',
    file: logs,
    find: 'return met ? { repairs: [truncateAt, ...later], empty } : undefined;',
    replace: 'return met ? { repairs: [truncateAt, ...later.slice(1)], empty } : undefined;',
    seeds: 10,
    plan: 'truncations',
  },
  {
    name: 'a snapshot is named after the log’s end',
    why: 'a snapshot’s zxid is the last that is applied in it, not the last logged',
    file: store,
    find: 'yield* this.#disk.rename(temporary, snapshotPath(this.#dirs, source.zxid));',
    replace: 'yield* this.#disk.rename(temporary, snapshotPath(this.#dirs, this.#log.durable));',
    seeds: 10,
  },
  {
    name: 'a snapshot takes effect before its log is durable',
    why: 'the log would have a hole if the machine stopped in between',
    file: store,
    find: '      yield* logged;\n',
    replace: '',
    seeds: 10,
    plan: 'disk-failures',
  },
  {
    name: 'the log is not looked for in its former directory',
    why: 'the option that names it may change between two starts',
    file: placement,
    find: 'of sources)',
    replace: 'of sources.slice(0, 0))',
    seeds: 10,
    plan: 'moving-logs',
  },
  {
    name: 'a received snapshot leaves the old log',
    why: 'a log that extends beyond the snapshot would be mistaken for its continuation',
    file: 'src/io/storage/quarantine.ts',
    find: 'of [listSnapshots, listLogs]',
    replace: 'of [listSnapshots]',
    seeds: 20,
    plan: 'lonely-leader',
  },
  {
    name: 'an installation is not finished at the start',
    why: 'from its first rename on the old history is dead',
    file: placement,
    find: '    yield* finishInstall(disk, dirs, logger);\n',
    replace: '',
    seeds: 10,
    plan: 'snapshot-syncs',
  },
  {
    name: 'the purge deletes a log that is needed',
    why: 'the oldest retained snapshot needs the log that was current when it started',
    file: recovery,
    find: 'for (const file of logs.slice(0, firstLogFor(logs, oldest.zxid))) {',
    replace: 'for (const file of logs.slice(0, firstLogFor(logs, oldest.zxid) + 1)) {',
    seeds: 40,
    plan: 'double-crashes',
  },
  {
    name: 'a log file is lost at roll-over',
    why: 'the log continues in the next file without a gap',
    file: logs,
    find: '  for (const file of logs.slice(start)) {\n',
    replace: '  for (const file of logs.slice(start).filter((_, i) => i !== 1)) {\n',
    seeds: 10,
  },
  {
    name: 'a log file continues at the offset where the last one ended',
    why: 'a new file starts after its header',
    file: writer,
    find: '      this.#position = LOG_HEADER_BYTES;\n',
    replace: '      this.#position = Math.max(LOG_HEADER_BYTES, this.#position);\n',
    seeds: 10,
  },
  {
    name: 'a failed write is ignored',
    why: 'a failed write stops the replica, because the state of the disk is unknown',
    file: writer,
    find: "if (error !== null) return this.#complete(new DiskError('write', path, error));",
    replace: 'if (error !== null) return this.#complete(null);',
    seeds: 30,
    plan: 'disk-failures',
  },
  {
    name: 'a backlog is dropped without its snapshot',
    why: 'entries that never reach the log must be durable in the snapshot that stands for them',
    file: 'src/io/storage/data-directory.ts',
    find: `    yield* this.#install(temporary, source);
    // Unlike`,
    replace: `    this.#log.reset(source.zxid, false, 0);
    // Unlike`,
    seeds: 100,
    plan: 'sized-disks',
  },
];
