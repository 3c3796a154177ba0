import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  type ByteSocket,
  type Clock,
  CreateFlag,
  compareZxid,
  configFromZooCfg,
  connectSession,
  counterOf,
  createNode,
  type Done,
  ElectionDecoder,
  type ElectionMessage,
  Err,
  EventType,
  encodeElectionHeader,
  encodeElectionMessage,
  encodeQuorumMessage,
  epochOf,
  fileStorage,
  formatZxid,
  InvariantError,
  JuteError,
  JuteReader,
  JuteUnderflow,
  JuteWriter,
  keepMembers,
  type Listener,
  LogEntry,
  MemoryNetwork,
  makeZxid,
  memoryStorage,
  nodeSockets,
  type Octets,
  Op,
  octetsFromBytes,
  octetsFromText,
  octetsToBytes,
  octetsToText,
  Packet,
  PeerState,
  parseZxidHex,
  QuorumDecoder,
  type QuorumMessage,
  type Random,
  type Recovered,
  type RecoverySink,
  readElectionHeader,
  type SnapshotSource,
  type Sockets,
  type Storage,
  systemClock,
  type Transport,
  ZabError,
  ZXID_NONE,
  zxidHex,
} from 'zab-ensemble';

/* A host that builds on the parts: its own clock, chance, transport, storage and sockets around a replica, and the codecs. */

const show = (title: string, ...values: unknown[]): void =>
  console.log(title, values.map((value) => JSON.stringify(value)).join(' '));
const folder = mkdtempSync(join(tmpdir(), 'zab-parts-'));

// Zxids, byte strings and numbers of the protocol.
const zxid = makeZxid(3, 7);
show(
  'zxid',
  epochOf(zxid),
  counterOf(zxid),
  formatZxid(zxid),
  zxidHex(zxid),
  parseZxidHex('300000007')?.equals(zxid),
  compareZxid(zxid, ZXID_NONE) > 0,
);
const octets: Octets = octetsFromText('ä');
show('octets', octetsToText(octetsFromBytes(octetsToBytes(octets))), octets.length);
show('numbers', Op.create, Err.noNode, Packet.PROPOSAL, PeerState.LEADING, CreateFlag.ephemeral, EventType.nodeCreated);
show(
  'errors',
  new InvariantError('x').name,
  ZabError.fromNumber(Err.noNode, '/a').path,
  new ZabError('NO_NODE', 'none', 'not-done', '/a').code,
);

// Jute.
const writer = new JuteWriter(16);
writer.reserve(8);
writer.byte(1);
writer.bool(true);
writer.int(0);
writer.setInt(2, 5);
writer.long(zxid);
writer.longNumber(-1);
writer.octets(octets);
writer.bytes(new Uint8Array([1]));
writer.string('text');
writer.vector([1, 2], (w, item) => w.int(item));
writer.raw(new Uint8Array([9]));
const reader = new JuteReader(writer.copy(), 0, writer.view().length, 100);
show(
  'jute',
  reader.byte(),
  reader.bool(),
  reader.int(),
  reader.long().equals(zxid),
  reader.longNumber(),
  reader.octets()?.length,
);
show(
  'jute',
  reader.bytes()?.length,
  reader.string(),
  reader.vector((r) => r.int()),
  reader.remaining,
);
writer.reset();
try {
  new JuteReader(new Uint8Array(1)).int();
} catch (error) {
  show('short', error instanceof JuteUnderflow, error instanceof JuteError && error.offset);
}

// The election port and the quorum port.
const header = readElectionHeader(new JuteReader(encodeElectionHeader({ sid: 2, addresses: ['127.0.0.1:3888'] })));
show('header', header.sid, header.addresses);
writer.string('a');
writer.bytes(new Uint8Array(3));
const second = new JuteReader(writer.view());
show('jute', second.text(), second.bytesView()?.length);
writer.reset();
const vote: ElectionMessage = {
  kind: 'notification',
  state: PeerState.LOOKING,
  leader: 1,
  zxid,
  electionEpoch: 1,
  peerEpoch: 3,
  version: 2,
  config: null,
};
encodeElectionMessage(writer, vote);
const votes: ElectionMessage[] = [];
const elections = new ElectionDecoder({ header: false, algorithm: 'fast' });
elections.push(writer.copy(), votes);
show('votes', votes.length, votes[0].kind, elections.header, elections.ignored);
writer.reset();
/** A transaction that only says that something failed: its header (session, cxid, zxid, time and type) and the error's number. */
function entryOf(at: ReturnType<typeof makeZxid>): LogEntry {
  const w = new JuteWriter();
  w.long(at);
  w.int(1);
  w.long(at);
  w.longNumber(0);
  w.int(Op.error);
  w.int(Err.noNode);
  return new LogEntry(at, w.copy());
}
encodeQuorumMessage(writer, { type: Packet.PROPOSAL, entry: entryOf(zxid) });
const messages: QuorumMessage[] = [];
new QuorumDecoder('learner', 1000).push(writer.copy(), messages);
show('messages', messages[0].type);

// A store, called as a replica calls it.
const clock = systemClock();
const logger = (): void => {};
const settled = (call: (done: Done) => void): Promise<void> =>
  new Promise((resolve, reject) => {
    call((error) => (error === null ? resolve() : reject(error)));
  });
const recover = (storage: Storage): Promise<{ found: Recovered; entries: number }> =>
  new Promise((resolve, reject) => {
    let entries = 0;
    const sink: RecoverySink = { begin: () => {}, nodes: () => {}, end: () => {}, entry: () => void entries++ };
    storage.recover(sink, (error, found) => (found === undefined ? reject(error) : resolve({ found, entries })));
  });
for (const storage of [
  fileStorage({ dataDir: join(folder, 'store'), preAllocSize: 0, logSizeLimit: 1000, fsync: true }),
  memoryStorage(),
]) {
  await settled((done) => storage.open({ serverId: 1, clock, logger }, done));
  const { found } = await recover(storage);
  await settled((done) => storage.setAcceptedEpoch(1, done));
  await settled((done) => storage.setCurrentEpoch(1, done));
  const entries = [1, 2, 3].map((counter) => entryOf(makeZxid(1, counter)));
  await settled((done) => storage.append(entries, done));
  await settled((done) => storage.truncate(makeZxid(1, 2), done));
  const read: string[] = [];
  const take = ({ zxid: at }: LogEntry): boolean => read.push(formatZxid(at)) > 0;
  await settled((done) => storage.readLog(makeZxid(1, 1), makeZxid(1, 2), 1000, take, done));
  await settled((done) => storage.purge(3, done));
  const empty: SnapshotSource = {
    zxid: makeZxid(1, 2),
    head: { sessions: [], acls: [] },
    next: () => [],
    digest: () => null,
    close: () => {},
  };
  await settled((done) => storage.saveSnapshot(empty, done));
  await settled((done) => storage.installSnapshot(empty, done));
  const folders = await new Promise((resolve) =>
    storage.usage === undefined
      ? resolve(0)
      : storage.usage((_error, usage) => resolve(usage?.dataDir === usage?.logDir)),
  );
  show('usage', folders);
  show('store', found.lastZxid.isZero(), found.acceptedEpoch, read, storage.logBytesSinceSnapshot > 0);
  await new Promise<void>((resolve) => storage.close(resolve));
  await settled((done) => storage.open({ serverId: 1, clock, logger }, done));
  const again = await recover(storage);
  show('store', formatZxid(again.found.lastZxid), again.found.currentEpoch, again.entries);
  await new Promise<void>((resolve) => storage.close(resolve));
}

// Sockets.
const sockets: Sockets = nodeSockets({ lookup: (_name, _options, done) => done(null, '127.0.0.1', 4) });
show('lookup', await new Promise((resolve) => sockets.lookup('anywhere', (_error, address) => resolve(address))));
const port = await new Promise<number>((resolve) => {
  // The first free port from here on.
  const listen = (at: number): void => {
    const accept = (socket: ByteSocket) => ({
      opened: () => {},
      data: (chunk: Uint8Array) => socket.write(chunk.slice(), () => socket.end()),
      ended: () => socket.end(),
      closed: () => listeners[0].close(() => {}),
    });
    sockets.listen(
      '127.0.0.1',
      at,
      accept,
      (error, listener) => {
        if (listener === undefined) return void (error !== null && listen(at + 1));
        listeners.push(listener);
        resolve(at);
      },
      () => {},
    );
  };
  const listeners: Listener[] = [];
  listen(20_000 + (process.pid % 10_000));
});
await new Promise<void>((resolve) => {
  const socket = sockets.connect('127.0.0.1', port, {
    opened: () => show('opened', socket.remote === `127.0.0.1:${port}`, socket.pending),
    data: (chunk) => show('echo', octetsToText(octetsFromBytes(chunk))),
    ended: () => socket.destroy(),
    closed: (reason) => resolve(show('closed', reason)),
  });
  socket.pause();
  socket.resume();
  socket.write(octetsToBytes(octetsFromText('hello')));
});

// A replica of a host's own parts, and a session over the wire with the same ones.
const ownClock: Clock = {
  now: () => clock.now(),
  wall: () => clock.wall(),
  setTimer: (ms, run) => clock.setTimer(ms, run),
  clearTimer: (timer) => clock.clearTimer(timer),
  defer: (run) => clock.defer(run),
};
const random: Random = { below: (bound) => Math.floor(Math.random() * bound) };
const network = new MemoryNetwork(ownClock);
const inner = network.transport();
const transport: Transport = {
  open: (options, handler, done) =>
    inner.open(options, handler, (error, open) => (open === undefined ? done(error) : done(null, bound(open)))),
};
/** Methods of a prototype do not come along with a copy. */
function bound(open: Parameters<Parameters<Transport['open']>[2]>[1] & object): typeof open {
  return {
    sendElection: (peer, message) => open.sendElection(peer, message),
    electionLinkUp: (peer) => open.electionLinkUp(peer),
    reconnectElection: () => open.reconnectElection(),
    dial: (peer, handler) => open.dial(peer, handler),
    close: (done) => open.close(done),
  };
}
const clientPort = port + 1;
const servers = [{ id: 1, host: 'memory', quorumPort: 1, electionPort: 2 }];
const node = createNode({
  id: 1,
  servers,
  clientPort,
  clientHost: '127.0.0.1',
  sockets,
  transport,
  storage: memoryStorage(),
  clock: ownClock,
  random,
  logger,
});
await node.start();
const session = await connectSession(`127.0.0.1:${clientPort}`, { sockets, clock: ownClock, random });
show('session', (await session.create('/a', 'x')).path);
await session.close();
await node.stop();

// Files of ZooKeeper.
const dataDir = join(folder, 'data');
const file = join(folder, 'zoo.cfg');
const dynamic = join(folder, 'zoo.cfg.dynamic');
writeFileSync(
  file,
  `dataDir=${dataDir}\nclientPort=2181\ntickTime=1000\nstandaloneEnabled=true\ndynamicConfigFile=${dynamic}\n`,
);
writeFileSync(dynamic, 'server.1=localhost:2888:3888:participant;2181\n');
const kept = await keepMembers(file, makeZxid(0, 16), [
  { id: 1, host: '127.0.0.1', quorumPort: 2888, electionPort: 3888 },
]);
show('kept', kept === `${dynamic}.10`, readFileSync(file, 'utf8').includes(`${dynamic}.10`));
const plain = join(folder, 'plain.cfg');
writeFileSync(plain, `dataDir=${dataDir}\nclientPort=2181\ntickTime=1000\nautopurge.purgeInterval=1\n`);
const { options, warnings } = await configFromZooCfg(plain);
show(
  'file',
  options.id,
  options.standalone,
  options.tickTime,
  options.clientPort,
  options.dataDir === dataDir,
  warnings,
);
const missing = await configFromZooCfg(join(folder, 'none.cfg')).catch((error: unknown) => error);
show('missing', missing instanceof ZabError && missing.code);
rmSync(folder, { recursive: true });
