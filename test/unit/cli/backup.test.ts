import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { freePorts, loopbackServers } from '../../../examples/support/ports.ts';
import { parseZxidHex } from '../../../src/base/model/zxid.ts';
import {
  backup,
  compareZxid,
  connect,
  formatZxid,
  type Long,
  openAt,
  type PastTree,
  type Session,
} from '../../../src/index.ts';
import { adler32 } from '../../../src/io/wire/adler32.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { thorough } from '../../support/thorough.ts';
import { eventually, passes } from '../../support/waiting.ts';
import { decodedLogs, unpack, writeFiles } from '../io/storage/datadirs.ts';
import { run } from './in-process.ts';
import { run as runProcess, ServerProcess } from './server-process.ts';

const folder = temporaryDirectory('backup');

interface Ensemble extends AsyncDisposable {
  readonly files: readonly string[];
  readonly dataDirs: readonly string[];
  readonly address: string;
  start(): Promise<void>;
}

/** Three servers from configuration files, each a process of its own. They begin when they are started. */
async function ensembleOf(name: string): Promise<Ensemble> {
  const servers = await loopbackServers(3);
  const ports = await freePorts(3);
  const lines = servers.map(
    ({ id, host, quorumPort, electionPort }, i) =>
      `server.${id}=${host}:${quorumPort}:${electionPort};${host}:${ports[i]}`,
  );
  const dataDirs = servers.map(({ id }) => join(folder, name, `data${id}`));
  const files = servers.map(({ id }, i) => {
    mkdirSync(dataDirs[i], { recursive: true });
    writeFileSync(join(dataDirs[i], 'myid'), `${id}\n`);
    const file = join(folder, name, `zoo${id}.cfg`);
    // Snapshots are made and old files deleted all the time.
    const keys = [
      'tickTime=500',
      'initLimit=100',
      'syncLimit=50',
      'snapCount=300',
      'autopurge.snapRetainCount=3',
      'autopurge.purgeInterval=1',
    ];
    writeFileSync(file, [...keys, `dataDir=${dataDirs[i]}`, ...lines].join('\n'));
    return file;
  });
  const running: ServerProcess[] = [];
  return {
    files,
    dataDirs,
    address: ports.map((port) => `127.0.0.1:${port}`).join(),
    async start() {
      for (const file of files) running.push(new ServerProcess(file));
      await Promise.all(running.map((server) => server.says(/serving: /)));
    },
    async [Symbol.asyncDispose]() {
      for (const server of running) await server[Symbol.asyncDispose]();
    },
  };
}

/** A write that a server has acknowledged. */
interface Acknowledged {
  readonly path: string;
  readonly value: string;
  readonly zxid: Long;
}

/** Creates and changes znodes, one after the other, until it is stopped. */
async function write(
  session: Session,
  top: string,
  isStopped: () => boolean,
  done: (write: Acknowledged) => void,
): Promise<void> {
  await session.create(top, '');
  for (let i = 0; !isStopped(); i++) {
    const path = `${top}/${i % 500}`;
    const value = `${i}`;
    const stat = i < 500 ? (await session.create(path, value)).stat : await session.setData(path, value);
    done({ path, value, zxid: stat.mzxid });
  }
}

thorough(describe)('an ensemble under load', () => {
  it('is backed up and continues as another one, with every acknowledged write', async () => {
    const acknowledged: Acknowledged[] = [];
    const backups = join(folder, 'backups');
    await using old = await ensembleOf('old');
    await old.start();
    let isStopped = false;
    const sessions = await Promise.all([0, 1, 2, 3].map(() => connect(old.address)));
    const writing = sessions.map((session, i) =>
      write(
        session,
        `/w${i}`,
        () => isStopped,
        (one) => void acknowledged.push(one),
      ),
    );
    await eventually(
      'enough acknowledged writes',
      passes(() => expect(acknowledged.length).toBeGreaterThan(1500)),
      { timeout: 120_000 },
    );
    const before = acknowledged.length;
    const made = await runProcess('backup', '--json', old.files[1], backups);
    isStopped = true;
    await Promise.all(writing);
    expect(made).toMatchObject({ code: 0, stderr: '' });
    expect(acknowledged.length).toBeGreaterThan(before);
    const kept = JSON.parse(made.stdout) as { file: string; zxid: string; digest: string };
    for (const session of sessions) await session.close();

    await using next = await ensembleOf('next');
    for (const file of next.files) {
      const restored = await run('restore', '--json', backups, file);
      expect(restored).toMatchObject({ code: 0, stderr: '' });
      expect(JSON.parse(restored.stdout)).toMatchObject({ zxid: kept.zxid, digest: kept.digest });
    }
    await next.start();
    const session = await connect(next.address);
    const expected = new Map<string, string>();
    const upTo = parseZxidHex(kept.zxid.slice(2))!;
    for (const { path, value, zxid } of acknowledged) if (compareZxid(zxid, upTo) <= 0) expected.set(path, value);
    expect(expected.size).toBeGreaterThan(1000);
    const found = new Map<string, string>();
    for (const path of expected.keys())
      found.set(path, new TextDecoder().decode((await session.getData(path)).data ?? undefined));
    expect(found).toEqual(expected);
    // The members are those of the new ensemble.
    expect((await session.getConfig()).servers.map(({ quorumPort }) => quorumPort)).toEqual(
      readFileSync(next.files[0], 'utf8')
        .match(/(?<=server\.\d=[^:]*:)\d+/g)
        ?.map(Number),
    );
    for (const [i, dataDir] of next.dataDirs.entries()) {
      const { digest } = await backup(dataDir, join(folder, `again${i}`));
      expect(formatZxid(digest)).toBe(kept.digest);
    }
    await session.create('/after', '');
    await session.close();
  });
});

/** All but what the end of sessions changes. */
const contentOf = (tree: PastTree): string[] =>
  [...tree.walk('/')]
    .filter(([path, { stat }]) => !/^\/zookeeper\/(?:config|.*_stats)$/.test(path) && stat.ephemeralOwner.isZero())
    .map(
      ([path, znode]) =>
        `${path} ${znode.text()} ${JSON.stringify({ ...znode.stat, cversion: 0, numChildren: 0, pzxid: 0 })}`,
    )
    .sort();

describe("ZooKeeper's files", () => {
  const dataDir = join(folder, 'apache');
  writeFiles(dataDir, unpack('quorum-leader'));

  it('are backed up as of an earlier transaction', async () => {
    const { code, stdout } = await run('backup', '--to', '0x100000030', dataDir, join(folder, 'earlier'));
    expect([code, stdout]).toEqual([
      0,
      expect.stringMatching(
        /snapshot\.100000030\nzxid 0x100000030, digest 0x\w+, \d+ znodes, \d+ sessions, unconfirmed after 0x100000000\nthe last transaction is from 2026-\S+, .+\n$/,
      ),
    ]);
    const [kept, past] = [
      await openAt(join(folder, 'earlier'), { time: Date.now() }).catch(() => undefined),
      await openAt(dataDir, { zxid: '0x100000030' }),
    ];
    expect(kept).toBeUndefined();
    expect((await run('restore', join(folder, 'earlier'), join(folder, 'earlier-server'))).code).toBe(0);
    const restored = await openAt(join(folder, 'earlier-server'), { time: Date.now() });
    expect(contentOf(restored)).toEqual(contentOf(past));
  });

  it('are not backed up if a transaction has a valid checksum but a digest mismatch', async () => {
    const changed = join(folder, 'changed');
    writeFiles(changed, unpack('quorum-leader'));
    const [name, { records }] = decodedLogs('quorum-leader').at(-1)!;
    const { offset, len } = records.find(({ hex }) => hex.includes(Buffer.from('b24').toString('hex')))!;
    const file = join(changed, 'version-2', name);
    const bytes = readFileSync(file);
    bytes[bytes.indexOf('b24', offset)] ^= 1;
    bytes.writeUInt32BE(adler32(bytes, offset + 12, offset + 12 + len), offset + 4);
    writeFileSync(file, bytes);
    const { code, stderr } = await run('backup', changed, join(folder, 'never'));
    expect([code, stderr]).toEqual([1, expect.stringContaining('the digests in its files do not match its znodes')]);
  });
});

describe('a restore', () => {
  const dataDir = join(folder, 'source');
  const target = join(folder, 'kept');
  writeFiles(dataDir, unpack('standalone-default'));

  it('refuses a directory that is not empty or in use, and input that is not a backup', async () => {
    expect((await run('backup', dataDir, target)).code).toBe(0);
    // Once more: nothing has changed.
    expect((await run('backup', dataDir, target)).code).toBe(0);
    const refusal = async (...args: readonly string[]): Promise<string> => {
      const { code, stdout, stderr } = await run('restore', ...args);
      expect([code, stdout]).toEqual([1, '']);
      return stderr;
    };
    expect(await refusal(target, dataDir)).toMatch(/version-2 is not empty: it holds \S+, \S+, \S+ and \d+ more\n$/);
    mkdirSync(join(folder, 'home'));
    writeFileSync(join(folder, 'home', 'letter'), '');
    expect(await refusal(target, join(folder, 'home'))).toMatch(/home is not empty: it holds letter\n$/);
    expect(await refusal(join(folder, 'home'), join(folder, 'x'))).toContain('holds no backup');

    const [clientPort] = await freePorts(1);
    const used = join(folder, 'used');
    writeFileSync(join(folder, 'used.cfg'), `dataDir=${used}\nclientPort=${clientPort}\nclientPortAddress=127.0.0.1\n`);
    await using server = new ServerProcess(join(folder, 'used.cfg'));
    await server.says(/serving: /);
    expect(await refusal(target, used)).toContain(`is in use by process ${server.process.pid}`);
  });

  it('rejects a corrupt backup, and leaves no partial files', async () => {
    const { file } = await backup(dataDir, join(folder, 'bad'));
    const bytes = readFileSync(file);
    bytes[bytes.indexOf('version 4')] ^= 1;
    writeFileSync(file, bytes);
    const { code, stderr } = await run('restore', file, join(folder, 'clean'));
    expect([code, stderr]).toEqual([1, expect.stringContaining('checksum mismatch')]);
    // Now the directory can take another one.
    expect((await run('restore', target, join(folder, 'clean'))).code).toBe(0);
  });

  it('refuses a snapshot that needs its log', async () => {
    const other = join(folder, 'follower');
    writeFiles(other, unpack('quorum-follower'));
    const { code, stderr } = await run(
      'restore',
      join(other, 'version-2', 'snapshot.10000003d'),
      join(folder, 'fuzzy'),
    );
    expect([code, stderr]).toEqual([1, expect.stringContaining('is not a valid backup')]);
  });
});
