import { connect, createServer, type LookupFunction, type Server, type Socket } from 'node:net';
import { afterEach, describe, expect, it } from 'vitest';
import { makeZxid } from '../../../../src/base/model/zxid.ts';
import { type TcpTransportOptions, tcpTransport } from '../../../../src/index.ts';
import { encodeElectionHeader, encodeElectionMessage } from '../../../../src/io/wire/election.ts';
import { JuteWriter } from '../../../../src/io/wire/jute.ts';
import { encodeQuorumMessage } from '../../../../src/io/wire/quorum.ts';
import type { ServerAddress, TransportOptions } from '../../../../src/seams/transport.ts';
import type { LinkLog, Station } from '../../../../src/testing/conformance/transport/kit.ts';
import { ack, vote } from '../../../../src/testing/conformance/transport/samples.ts';
import { LogEntry } from '../../../../src/zab/entry.ts';
import { type ElectionMessage, Packet, type QuorumMessage } from '../../../../src/zab/messages.ts';
import { has } from '../../../support/prerequisites.ts';
import { eventually, passes } from '../../../support/waiting.ts';
import { concat, frames, fromHex, toHex } from '../wire/vectors.ts';
import { addresses, clock, countingClock, start } from './rig.ts';

const frame = (message: ElectionMessage): Uint8Array => {
  const w = new JuteWriter();
  encodeElectionMessage(w, message);
  return w.copy();
};
const bytesOf = (messages: readonly QuorumMessage[]): Uint8Array => {
  const w = new JuteWriter();
  for (const message of messages) encodeQuorumMessage(w, message);
  return w.copy();
};

/** A payload that passes as a transaction of `zxid`. */
function entry(counter: number, size: number): LogEntry {
  const zxid = makeZxid(1, counter);
  const w = new JuteWriter(size);
  w.raw(new Uint8Array(12));
  w.long(zxid);
  w.raw(new Uint8Array(size - 20));
  return new LogEntry(zxid, w.copy());
}

/** The lines of a log from `info` on, each with its level and its reason. */
function logOf(): { lines: string[]; logger: TransportOptions['logger'] } {
  const lines: string[] = [];
  const logger: TransportOptions['logger'] = (level, message, { reason } = {}) => {
    if (level !== 'debug') lines.push(`${level} ${message}${reason === undefined ? '' : `: ${reason}`}`);
  };
  return { lines, logger };
}

/** Every name resolves to this address. */
const leadingTo =
  (address: () => string): LookupFunction =>
  (_host, options, callback) =>
    setImmediate(() =>
      options.all ? callback(null, [{ address: address(), family: 4 }]) : callback(null, address(), 4),
    );

let cleanup: (() => Promise<unknown> | unknown)[] = [];
afterEach(async () => {
  for (const step of cleanup.reverse()) await step();
  cleanup = [];
});

async function run(
  self: ServerAddress,
  servers: readonly ServerAddress[],
  tcp: TcpTransportOptions = {},
  options: Partial<TransportOptions> = {},
): Promise<Station> {
  const station = await start(tcpTransport(tcp), self, servers, options);
  cleanup.push(async () => {
    await station.close();
    station.referee.check();
  });
  return station;
}

/** A plain socket and what came over it: another implementation's side. */
class Raw {
  received = Buffer.alloc(0);
  ended = false;
  constructor(readonly socket: Socket) {
    socket.on('data', (chunk) => {
      this.received = Buffer.concat([this.received, chunk]);
    });
    socket.on('error', () => {});
    socket.on('end', () => {
      this.ended = true;
    });
    socket.on('close', () => {
      this.ended = true;
    });
    cleanup.push(() => socket.destroy());
  }
}
async function rawConnect(port: number): Promise<Raw> {
  const raw = new Raw(connect({ host: '127.0.0.1', port, allowHalfOpen: true }));
  await new Promise((resolve) => raw.socket.once('connect', resolve));
  return raw;
}
async function rawServer(port: number): Promise<{ server: Server; connections: Raw[] }> {
  const connections: Raw[] = [];
  const server = createServer((socket) => connections.push(new Raw(socket)));
  await new Promise<void>((resolve) => server.listen(port, '127.0.0.1', resolve));
  cleanup.push(() => server.close());
  return { server, connections };
}

const alive = async (station: Station, servers: readonly ServerAddress[]): Promise<void> => {
  const before = station.accepted.length;
  const raw = await rawConnect(servers[station.self.id - 1].quorumPort);
  raw.socket.write(bytesOf([ack(77)]));
  await eventually('a packet', () => station.accepted.slice(before).some((log) => log.got.length === 1));
  raw.socket.destroy();
};

describe('the election port in ZooKeeper terms', () => {
  it('a smaller id sends its header and closes; the larger one connects back and stays connected', async () => {
    const servers = await addresses([1, 2]);
    const larger = await rawServer(servers[1].electionPort);
    const one = await run(servers[0], servers);
    one.open.sendElection(2, vote(1));
    const knock = await eventually('a connection', () => larger.connections[0]);
    await eventually('the connection ends', () => knock.ended);
    const header = encodeElectionHeader({ sid: 1, addresses: [`127.0.0.1:${servers[0].electionPort}`] });
    expect(toHex(knock.received)).toBe(toHex(header));
    expect(one.ups).toEqual([]);
    const back = await rawConnect(servers[0].electionPort);
    back.socket.write(concat([encodeElectionHeader({ sid: 2, addresses: ['x:1'] }), frame(vote(2))]));
    await eventually('a vote', () => one.elections.length === 1);
    expect(one.open.electionLinkUp(2)).toBe(true);
    await eventually('the first bytes', () => back.received.length > 0);
    expect(toHex(back.received)).toBe(toHex(frame(vote(1))));
  });

  it('a larger id closes the connection from a smaller one, and connects back to the address it knows', async () => {
    const servers = await addresses([1, 2]);
    const smaller = await rawServer(servers[0].electionPort);
    const two = await run(servers[1], servers);
    const knock = await rawConnect(servers[1].electionPort);
    knock.socket.write(encodeElectionHeader({ sid: 1, addresses: ['203.0.113.1:1'] }));
    await eventually('the connection ends', () => knock.ended);
    const link = await eventually('a connection', () => smaller.connections[0]);
    await eventually('the election link is up', () => two.open.electionLinkUp(1));
    link.socket.write(frame(vote(1)));
    await eventually('a vote', () => two.elections.length === 1);
    expect(toHex(link.received)).toBe(
      toHex(encodeElectionHeader({ sid: 2, addresses: [`127.0.0.1:${servers[1].electionPort}`] })),
    );
  });

  it('a new valid connection replaces the old one, without reporting a disconnect', async () => {
    const servers = await addresses([1, 2]);
    const one = await run(servers[0], servers);
    const header = encodeElectionHeader({ sid: 2, addresses: ['x:1'] });
    const first = await rawConnect(servers[0].electionPort);
    first.socket.write(header);
    await eventually('the election link is up', () => one.open.electionLinkUp(2));
    const second = await rawConnect(servers[0].electionPort);
    second.socket.write(concat([header, frame(vote(2))]));
    await eventually('the first connection ends, and a vote arrives', () => first.ended && one.elections.length === 1);
    expect(one.ups).toEqual(['2 up', '2 up']);
  });

  it('a connect-back request long after its link came up replaces the link', async () => {
    const servers = await addresses([1, 2]);
    const smaller = await rawServer(servers[0].electionPort);
    let ahead = 0;
    const two = await run(servers[1], servers, {}, { clock: { ...clock, now: () => clock.now() + ahead } });
    two.open.sendElection(1, vote(2));
    await eventually('a connection', () => smaller.connections.length === 1);
    ahead = 250;
    const knock = await rawConnect(servers[1].electionPort);
    knock.socket.write(encodeElectionHeader({ sid: 1, addresses: ['x:1'] }));
    await eventually('a second connection', () => smaller.connections.length === 2);
    await eventually('the connection ends', () => smaller.connections[0].ended);
    await eventually('the election link is up', () => two.open.electionLinkUp(1));
    expect(two.ups).toEqual(['1 up', '1 down', '1 up']);
  });
});

describe('the election port behind a NAT', () => {
  it.for(['refuses', 'closes'])('tries the known address if that of repeated knocks %s connections', async (fault) => {
    const [one, two, proxy] = await addresses([1, 2, 3]);
    const smaller = await rawServer(one.electionPort);
    if (fault === 'closes') (await rawServer(proxy.electionPort)).server.on('connection', (socket) => socket.destroy());
    // Each knock arrives before the retry is due.
    const slow = { ...clock, setTimer: (_, callback) => clock.setTimer(3_600_000, callback) };
    await run(two, [one, two], {}, { acceptsOthers: true, clock: slow });
    await eventually(
      'a knock is answered',
      passes(async () => {
        const knock = await rawConnect(two.electionPort);
        knock.socket.write(encodeElectionHeader({ sid: 1, addresses: [`127.0.0.1:${proxy.electionPort}`] }));
        await eventually('the connection ends', () => knock.ended);
        expect(smaller.connections).not.toEqual([]);
      }),
      { timeout: 10_000 },
    );
  });
});

describe('bad input on the election port', () => {
  it.each([
    ['an unknown id', encodeElectionHeader({ sid: 77, addresses: ['x:1'] })],
    ['our own id', encodeElectionHeader({ sid: 1, addresses: ['x:1'] })],
    ['a negative id', fromHex('ffffffffffff0000ffffffffffffffff0000000178')],
    ['another version', fromHex('fffffffffffffff0000000000000000200000001')],
    ['an oversized address', fromHex('ffffffffffff000000000000000000027fffffff')],
    ['an HTTP request', new TextEncoder().encode('GET / HTTP/1.1\r\n\r\n')],
  ])('closes a connection with %s', async (_what, bytes) => {
    const servers = await addresses([1, 2]);
    const logged: string[] = [];
    const one = await run(servers[0], servers, {}, { logger: (_level, message) => logged.push(message) });
    const raw = await rawConnect(servers[0].electionPort);
    raw.socket.write(bytes);
    await eventually('the connection ends', () => raw.ended);
    expect([...one.ups, ...one.elections]).toEqual([]);
    expect(logged.length).toBe(1);
    const two = await run(servers[1], servers);
    two.open.sendElection(1, vote(2));
    await eventually('a vote', () => one.elections.length === 1);
  });

  it('closes a silent connection, and many of them block no member', async () => {
    const servers = await addresses([1, 2]);
    const one = await run(servers[0], servers, {}, { connectTimeout: 400 });
    const silent = await Promise.all(Array.from({ length: 200 }, () => rawConnect(servers[0].electionPort)));
    const two = await run(servers[1], servers);
    two.open.sendElection(1, vote(2));
    await eventually('a vote', () => one.elections.length === 1);
    await eventually('the silent connections end', () => silent.every((raw) => raw.ended));
  });

  it.each([
    ['00000000', 'an empty frame'],
    ['ffffffff', 'a negative frame'],
    ['00080001', 'an oversized frame'],
  ])('closes the link of a member that sends %s, %s, and accepts its reconnect', async (hex) => {
    const servers = await addresses([1, 2, 3]);
    const one = await run(servers[0], servers);
    const three = await run(servers[2], servers);
    three.open.sendElection(1, vote(3));
    const raw = await rawConnect(servers[0].electionPort);
    raw.socket.write(encodeElectionHeader({ sid: 2, addresses: ['x:1'] }));
    await eventually('the election link is up', () => one.open.electionLinkUp(2));
    raw.socket.write(concat([frame(vote(8)), fromHex('000000050102030405'), fromHex(hex)]));
    await eventually('the election link is down', () => raw.ended && one.ups.includes('2 down'));
    expect(one.elections.filter((e) => e.from === 2).length).toBe(1);
    expect(one.open.electionLinkUp(3)).toBe(true);
    const again = await rawConnect(servers[0].electionPort);
    again.socket.write(encodeElectionHeader({ sid: 2, addresses: ['x:1'] }));
    await eventually('the election link is up', () => one.open.electionLinkUp(2));
  });
});

describe('bad input on the quorum port', () => {
  const zxid = '0000000100000001';
  it.each([
    ['an unknown type', fromHex(`00000063${zxid}ffffffffffffffff`)],
    ['an oversized packet', fromHex(`00000002${zxid}00100000`)],
    ['a negative length', fromHex(`00000003${zxid}80000000`)],
    ['a SNAP from a learner', fromHex(`0000000f${zxid}ffffffffffffffff`)],
    ['text', new TextEncoder().encode('GET / HTTP/1.1\r\nHost: localhost\r\n\r\n')],
  ])('closes a link with %s after delivering earlier packets', async (_what, bytes) => {
    const servers = await addresses([1]);
    const one = await run(servers[0], servers);
    const good = await rawConnect(servers[0].quorumPort);
    const raw = await rawConnect(servers[0].quorumPort);
    raw.socket.write(concat([bytesOf([ack(1)]), bytes]));
    await eventually('the connection ends', () => raw.ended);
    const log = one.accepted.find((l) => l.ends.length > 0) as LinkLog;
    expect(log.got).toEqual([ack(1)]);
    expect(log.ends.length).toBe(1);
    expect(log.ends[0]).toMatch(/bad input/);
    good.socket.write(bytesOf([ack(2)]));
    await eventually('a packet', () => one.accepted.some((l) => l.got.length === 1 && l.ends.length === 0));
  });

  it('survives random bytes, resets and truncation at any offset', async () => {
    const servers = await addresses([1]);
    const one = await run(servers[0], servers);
    let seed = 99;
    const random = (n: number) => (seed = (Math.imul(seed, 1103515245) + 12345) >>> 0) % n;
    for (let i = 0; i < 40; i++) {
      const quorum = i % 2 === 0;
      const raw = await rawConnect(quorum ? servers[0].quorumPort : servers[0].electionPort);
      const good = bytesOf([ack(1), { type: Packet.PROPOSAL, entry: entry(3, 90) }]);
      raw.socket.write(
        i % 4 < 2 ? Uint8Array.from({ length: random(500) }, () => random(256)) : good.subarray(0, random(good.length)),
      );
      if (random(2) === 0) raw.socket.resetAndDestroy();
      else raw.socket.end();
    }
    await eventually(
      'all accepted links end',
      () => one.accepted.length === 20 && one.accepted.every((log) => log.ends.length === 1),
    );
    await alive(one, servers);
  });
});

describe('links that end', () => {
  it.each(['end', 'resetAndDestroy'] as const)(
    '%s of the other side closes the link at once, though it stays half open',
    async (how) => {
      const servers = await addresses([1, 2]);
      const peer = await rawServer(servers[1].quorumPort);
      const one = await run(servers[0], servers);
      const out = one.dial(2);
      const raw = await eventually('a connection', () => peer.connections[0]);
      out.send(ack(1));
      await eventually('the first bytes', () => raw.received.length > 0);
      raw.socket[how]();
      await eventually('the link ends', () => out.ends.length === 1, { timeout: 1000 });
      out.send(ack(2));
    },
  );

  it('a connection attempt times out', async () => {
    const servers = await addresses([1]);
    // A name that is never resolved stands for a host that never answers.
    const lookup: LookupFunction = () => {};
    const all = [...servers, { ...servers[0], id: 2, host: 'silent.invalid' }];
    const one = await run(servers[0], all, { lookup }, { connectTimeout: 100 });
    const out = one.dial(2);
    one.open.sendElection(2, vote(1));
    await eventually('the link ends', () => out.ends.length === 1);
    expect(out.ends[0]).toMatch(/timeout/);
    await eventually('the election link is down', () => one.ups.includes('2 down'));
  });

  it('a slow reader shows in `buffered`, blocks no other link, and eventually drains', async () => {
    const servers = await addresses([1, 2, 3]);
    const peer = await rawServer(servers[1].quorumPort);
    const one = await run(servers[0], servers);
    const three = await run(servers[2], servers);
    const slow = one.dial(2);
    const raw = await eventually('a connection', () => peer.connections[0]);
    raw.socket.pause();
    const fast = one.dial(3);
    let sent = 0;
    const limit = 64 * 1024 * 1024;
    for (let i = 1; slow.link.buffered < 8 * 1024 * 1024 && sent < limit; i++) {
      for (let k = 0; k < 20; k++) {
        const message: QuorumMessage = { type: Packet.PROPOSAL, entry: entry(i * 20 + k, 50_000) };
        slow.send(message);
        sent += bytesOf([message]).length;
      }
      await new Promise((resolve) => setImmediate(resolve));
    }
    expect(slow.link.buffered).toBeGreaterThan(4 * 1024 * 1024);
    const drains = slow.drains;
    fast.send(ack(1));
    await eventually('a packet', () => three.accepted[0]?.got.length === 1);
    expect(slow.drains).toBe(drains);
    // Only counting from here on: putting the bytes together would take longer than sending them.
    let received = raw.received.length;
    raw.socket.removeAllListeners('data');
    raw.socket.on('data', (chunk) => {
      received += chunk.length;
    });
    raw.socket.resume();
    await eventually('all bytes arrive', () => received === sent, { timeout: 20_000 });
    await eventually('the link drains', () => slow.drains > drains);
    expect(slow.link.buffered).toBe(0);
  }, 40_000);
});

describe('a captured ZooKeeper leader', () => {
  it('is decoded through a real socket in irregular chunks', async () => {
    const servers = await addresses([1, 2]);
    const peer = await rawServer(servers[1].quorumPort);
    const one = await run(servers[0], servers);
    const rows = frames('quorum-join-snap.jsonl').filter((row) => row.dir === 'leader->learner');
    const bytes = concat(rows.map((row) => fromHex(row.frame)));
    const out = one.dial(2);
    const raw = await eventually('a connection', () => peer.connections[0]);
    for (let at = 0; at < bytes.length; at += 1777) {
      raw.socket.write(bytes.subarray(at, at + 1777));
      await new Promise((resolve) => setImmediate(resolve));
    }
    const packets = rows.filter((row) => row.decoded.kind === 'QuorumPacket');
    await eventually('all packets arrive', () => out.got.filter((m) => m.type > 0).length === packets.length);
    expect(out.got.filter((m) => m.type > 0).map((m) => m.type)).toEqual(packets.map((row) => row.decoded.type));
    expect(toHex(bytesOf(out.got))).toBe(toHex(bytes));
  });
});

describe('ports', () => {
  it('a port in use is an error that names it, and nothing stays open', async () => {
    const servers = await addresses([1]);
    await rawServer(servers[0].electionPort);
    await expect(run(servers[0], servers, {}, { electionPortBindRetry: 1 })).rejects.toThrow(
      new RegExp(`${servers[0].electionPort}.*EADDRINUSE`),
    );
    const { server } = await rawServer(servers[0].quorumPort);
    expect(server.listening).toBe(true);
  });

  it('an invalid port is an error, not an exception', async () => {
    const [server] = await addresses([1]);
    await expect(run({ ...server, electionPort: 70_000 }, [server])).rejects.toThrow(/70000/);
    const one = await run(server, [server, { ...server, id: 2, quorumPort: 70_000, electionPort: 70_000 }]);
    const out = one.dial(2);
    one.open.sendElection(2, vote(1));
    await eventually('both links end', () => out.ends.length === 1 && one.ups.includes('2 down'));
  });
});

describe('name resolution', () => {
  it('a name that cannot be resolved is a failed attempt, and is retried (ZOOKEEPER-3320, ZOOKEEPER-3756)', async () => {
    const servers = await addresses([1, 2]);
    let broken = true;
    const lookup: LookupFunction = (host, options, callback) => {
      const error: NodeJS.ErrnoException | null =
        broken && host !== '127.0.0.1' ? Object.assign(new Error(`ENOTFOUND ${host}`), { code: 'ENOTFOUND' }) : null;
      setImmediate(() =>
        options.all ? callback(error, [{ address: '127.0.0.1', family: 4 }]) : callback(error, '127.0.0.1', 4),
      );
    };
    const named = servers.map((server) => ({ ...server, host: `server${server.id}.invalid` }));
    setTimeout(() => {
      broken = false;
    }, 300);
    // Its own name cannot be resolved either at first: it waits and does not fail.
    const one = await run(named[0], named, { lookup }, { connectTimeout: 3000 });
    expect(broken).toBe(false);
    broken = true;
    const two = await run(named[1], named, { lookup, listenHost: '127.0.0.1' });
    const out = two.dial(1);
    two.open.sendElection(1, vote(2));
    await eventually('both links end', () => out.ends.length === 1 && two.ups.includes('1 down'));
    expect(out.ends[0]).toMatch(/ENOTFOUND/);
    broken = false;
    await eventually('a vote', () => one.elections.length > 0);
  });

  it.runIf(has('127.0.0.2'))(
    'a resolver that hangs is asked once, and the last known addresses are tried in turn',
    async () => {
      const servers = await addresses([1, 2]);
      let hung: number | null = null;
      const found = [
        { address: '127.0.0.2', family: 4 },
        { address: '127.0.0.1', family: 4 },
      ];
      const lookup: LookupFunction = (_host, _options, callback) =>
        void (hung === null ? callback(null, found) : hung++);
      const one = await run(servers[0], servers);
      const { lines, logger } = logOf();
      const two = await run(servers[1], [{ ...servers[0], host: 'one.invalid' }, servers[1]], { lookup }, { logger });
      await new Promise(setImmediate);
      hung = 0;
      const first = two.dial(1);
      await eventually('the link ends', () => first.ends.length === 1);
      two.dial(1).send(ack(1));
      await eventually('a packet', () => one.accepted[0]?.got.length === 1);
      expect(hung).toBe(1);
      expect(lines[0]).toMatch(
        /^info Cannot resolve one.invalid; using its last known address 127.0.0.2: DNS lookup timed out/,
      );
      // The transport closes while this one waits for its address.
      two.dial(1);
    },
  );

  it("open fails if the server's own name never resolves", async () => {
    const [server] = await addresses([1]);
    const lookup: LookupFunction = (_host, _options, callback) => callback(new Error('no such name'), '');
    await expect(
      run(
        { ...server, host: 'nobody.invalid' },
        [server],
        { lookup },
        { connectTimeout: 200, electionPortBindRetry: 1 },
      ),
    ).rejects.toThrow(/nobody.invalid.*no such name/);
  });
});

describe('a port that cannot be opened yet', () => {
  it('a port in use is retried, and logged once', async () => {
    const [server] = await addresses([1]);
    const taken = await rawServer(server.electionPort);
    const { lines, logger } = logOf();
    const opening = run(server, [server], {}, { logger, electionPortBindRetry: 0 });
    await eventually('a log line', () => lines.length === 1);
    taken.server.close();
    await opening;
    const port = `127.0.0.1:${server.electionPort}`;
    expect(lines).toEqual([
      expect.stringMatching(`^warn Couldn't bind to ${port}, trying again: .*EADDRINUSE`),
      `info listening on ${port}`,
    ]);
  });

  it('a name that resolves to another machine at first is looked up again', async () => {
    const [server] = await addresses([1]);
    let address = '203.0.113.1';
    const lookup = leadingTo(() => address);
    const { lines, logger } = logOf();
    const opening = run({ ...server, host: 'own.invalid' }, [server], { lookup }, { logger, electionPortBindRetry: 0 });
    await eventually('a log line', () => lines.length === 1);
    expect(lines[0]).toMatch(/own\.invalid.*EADDRNOTAVAIL.*quorumListenOnAllIPs=true/);
    address = '127.0.0.1';
    await opening;
  });

  it("a lookup of the server's own name that is never answered is logged and retried", async () => {
    const [server] = await addresses([1]);
    let isDown = true;
    const lookup: LookupFunction = (...args) => void (!isDown && leadingTo(() => '127.0.0.1')(...args));
    const hurried = { ...clock, setTimer: (ms: number, fn: () => void) => clock.setTimer(ms === 30_000 ? 20 : ms, fn) };
    const { lines, logger } = logOf();
    const opening = run({ ...server, host: 'own.invalid' }, [server], { lookup }, { logger, clock: hurried });
    await eventually('a log line', () => lines.length === 1);
    expect(lines[0]).toMatch(/Couldn't bind to own.invalid.*no response from DNS/);
    isDown = false;
    await opening;
  });

  it('waiting for a port ends with the signal', async () => {
    const [server] = await addresses([1]);
    const stop = new AbortController();
    const { lines, logger } = logOf();
    const lookup: LookupFunction = (_host, _options, callback) => callback(new Error('no such name'), '');
    const options = { logger, electionPortBindRetry: 0, signal: stop.signal };
    const opening = run({ ...server, host: 'own.invalid' }, [server], { lookup }, options);
    opening.catch(() => {});
    await eventually('a log line', () => lines.length === 1);
    stop.abort();
    await expect(opening).rejects.toThrow(/own\.invalid.*was cancelled/);
  });
});

describe('the log', () => {
  it('notes an unreachable server immediately, warns once a minute from then on, and notes its recovery', async () => {
    const servers = await addresses([1, 2]);
    const { lines, logger } = logOf();
    let ahead = 0;
    const two = await run(servers[1], servers, {}, { logger, clock: { ...clock, now: () => clock.now() + ahead } });
    const channel = `channel to 1 at election address 127.0.0.1:${servers[0].electionPort}`;
    const missing = (level: string) => expect.stringMatching(`^${level} Cannot open ${channel}: .*ECONNREFUSED`);
    two.open.sendElection(1, vote(2));
    await eventually('five changes of the link', () => two.ups.length === 5);
    expect(lines).toEqual([missing('info')]);
    ahead = 60_000;
    await eventually('two log lines', () => lines.length === 2);
    const one = await start(tcpTransport(), servers[0], servers);
    await eventually('the election link is up', () => two.open.electionLinkUp(1));
    expect(lines).toEqual([missing('info'), missing('warn'), `info Opened ${channel}`]);
    await one.close();
    await eventually('five log lines', () => lines.length === 5);
    expect(lines.slice(3)).toEqual([expect.stringMatching('^info Connection broken for id 1: .'), missing('info')]);
  });

  it('reports a reachable server that does not connect back', async () => {
    const servers = await addresses([1, 2]);
    await rawServer(servers[1].electionPort);
    const { lines, logger } = logOf();
    let now = 0;
    const one = await run(servers[0], servers, {}, { logger, clock: { ...clock, now: () => now } });
    one.open.sendElection(2, vote(1));
    await eventually('a log line', () => lines.length === 1);
    now = 60_000;
    await eventually('a warning', () => lines.length === 2);
    expect(lines[1]).toMatch(/^warn Cannot open channel to 2 .*does not connect back/);
  });

  it.each(['end', 'resetAndDestroy'] as const)('has no line for probes that connect and %s', async (how) => {
    const [server] = await addresses([1]);
    const { lines, logger } = logOf();
    const one = await run(server, [server], {}, { logger });
    for (const port of [server.quorumPort, server.electionPort, server.quorumPort]) {
      const probe = await rawConnect(port);
      probe.socket[how]();
    }
    await eventually(
      'all accepted links end',
      () => one.accepted.length === 2 && one.accepted.every(({ ends }) => ends.length === 1),
    );
    expect(lines).toEqual([]);
  });

  it('has one line for a machine that repeatedly sends invalid data', async () => {
    const [server] = await addresses([1]);
    const { lines, logger } = logOf();
    await run(server, [server], {}, { logger });
    for (let i = 0; i < 5; i++) {
      const raw = await rawConnect(server.electionPort);
      raw.socket.write('GET / HTTP/1.1\r\n\r\n');
      await eventually('the connection ends', () => raw.ended);
    }
    expect(lines).toEqual([expect.stringMatching(/^warn election connection refused: /)]);
  });
});

describe('servers whose addresses change', () => {
  it.runIf(has('127.0.0.2'))('are found at their new ones', async () => {
    const servers = await addresses([1, 2]);
    let address = '127.0.0.1';
    const lookup = leadingTo(() => address);
    const named = [{ ...servers[0], host: 'one.invalid' }, servers[1]];
    const one = await start(tcpTransport({ lookup }), named[0], named);
    const two = await run(servers[1], named, { lookup });
    two.open.sendElection(1, vote(2));
    await eventually('a vote', () => one.elections.length === 1);
    await one.close();
    address = '127.0.0.2';
    const again = await run(named[0], named, { lookup });
    await eventually('a vote', () => again.elections.length === 1);
    const out = two.dial(1);
    out.send(ack(1));
    await eventually('a packet', () => again.accepted[0]?.got.length === 1);
  });
});

describe('closing', () => {
  it('an open that fails leaves no timer behind', async () => {
    const [server] = await addresses([1]);
    await rawServer(server.quorumPort);
    const counted = countingClock();
    const named = { ...server, host: 'own.invalid' };
    const opening = run(
      named,
      [named],
      { lookup: leadingTo(() => '127.0.0.1') },
      { clock: counted, electionPortBindRetry: 1 },
    );
    await expect(opening).rejects.toThrow(/EADDRINUSE/);
    expect(counted.timers()).toBe(0);
  });

  it('leaves no handle behind', async () => {
    const handles = () => process.getActiveResourcesInfo().filter((kind) => /TCP|GetAddrInfo/.test(kind)).length;
    const before = handles();
    const servers = await addresses([1, 2, 3]);
    const counting = countingClock();
    const one = await start(tcpTransport(), servers[0], servers, { clock: counting });
    const two = await start(tcpTransport(), servers[1], servers, { clock: counting });
    one.dial(2);
    one.dial(3);
    for (const [station, peer] of [
      [one, 2],
      [one, 3],
      [two, 1],
      [two, 3],
    ] as const) {
      station.open.sendElection(peer, vote(1));
    }
    await eventually('both links are up', () => one.open.electionLinkUp(2) && two.accepted.length === 1);
    expect(counting.timers()).toBeGreaterThan(0);
    await Promise.all([one.close(), two.close()]);
    one.open.sendElection(2, vote(1));
    one.open.reconnectElection();
    one.dial(2).send(ack(1));
    expect(counting.timers()).toBe(0);
    await eventually('the handles are closed', () => handles() <= before);
  });
});
