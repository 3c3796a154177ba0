import type Long from 'long';
import { Err, Op } from '../../../base/model/codes.ts';
import type { Acl, SnapshotHead, SyncRequest, WriteRequest, ZnodeRecord } from '../../../base/model/records.ts';
import { makeZxid, ZXID_NONE } from '../../../base/model/zxid.ts';
import { type Octets, octetsFromBytes, octetsFromText } from '../../../base/util/bytes.ts';
import { JuteWriter } from '../../../io/wire/jute.ts';
import { encodeTxn } from '../../../io/wire/txn.ts';
import { LogEntry } from '../../../zab/entry.ts';
import {
  type ElectionMessage,
  NON_VOTER,
  type Notification,
  Packet,
  PeerState,
  PROTOCOL_VERSION,
  type QuorumMessage,
} from '../../../zab/messages.ts';
import { noise } from '../noise.ts';
import {
  AWKWARD_TEXT,
  leaderExtension,
  learnerExtension,
  pingExtension,
  smallExtensions,
  voteExtension,
} from './extension-samples.ts';

/* The messages that the suite sends. The fields of a message have distinct values, and reach the ends of their range. */

const z = makeZxid;
/** Ids and zxids use all their bits. */
const LAST_ZXID = z(0x7fffffff, 0xffffffff);
const SESSION = z(0xff000000, 0x80000001);
export const MAX_ID = 0xffffffff;
const TIME = 4_102_444_800_001;
const CONFIG = `server.1=${AWKWARD_TEXT}:2888:3888:participant\nversion=0\n`;

/** Returns a zxid that a double cannot hold, and whose lower half is negative as a signed number. */
const wide = (n: number): Long => z(0x7f000000 + n, 0x80000001 + 2 * n);
const everyByte = (): Octets => octetsFromBytes(Uint8Array.from({ length: 256 }, (_, i) => 255 - i));
const acl = (): Acl[] => [
  { perms: 21, scheme: 'digest', id: AWKWARD_TEXT },
  { perms: 0, scheme: 'auth', id: '' },
];

export const ack = (n: number): QuorumMessage => ({ type: Packet.ACK, zxid: z(1, n) });

/** ACKs `from` to `to`, both included. */
export const acks = (from: number, to: number): QuorumMessage[] =>
  Array.from({ length: to - from + 1 }, (_, i) => ack(from + i));

/** The counters of zxids, in the order received. */
export const counters = (messages: readonly QuorumMessage[]): number[] =>
  messages.map((m) => ('zxid' in m ? m.zxid.low : -1));

export const vote = (leader: number): Notification => ({
  kind: 'notification',
  state: PeerState.LOOKING,
  leader,
  zxid: z(1, 1),
  electionEpoch: 1,
  peerEpoch: 1,
  version: 2,
  config: 'version=0',
});

/** The leaders of notifications, in the order received. */
export const leaders = (messages: readonly ElectionMessage[]): number[] =>
  messages.map((m) => (m.kind === 'voteRequest' ? -1 : m.leader));

// ---- the quorum port ----

/** Makes message number `n` with a payload of `bytes`. */
export type Sized = (n: number, bytes: number) => QuorumMessage;

/** Returns a setData transaction whose bytes are a view into a larger buffer. */
function entry(zxid: Long, data: Octets | null = everyByte()): LogEntry {
  const w = new JuteWriter(256 + (data?.length ?? 0));
  w.int(-1);
  encodeTxn(w, {
    header: { clientId: SESSION, cxid: 77, zxid, time: TIME, type: Op.setData },
    body: { type: Op.setData, path: '/Ä', data, version: 78 },
    digest: { version: 2, value: z(0xfedcba98, 0x87654321) },
  });
  return new LogEntry(zxid, w.buf.subarray(4, w.pos));
}

export const proposal: Sized = (n, bytes) => ({
  type: Packet.PROPOSAL,
  entry: entry(z(1, n), octetsFromBytes(noise(bytes, n))),
});

/** A request as it comes from a client of another process: `bodyBytes` of it have no meaning. */
export function rawRequest(cxid: number, bodyBytes: number): QuorumMessage {
  const body = noise(bodyBytes, cxid);
  return { type: Packet.REQUEST, request: { sessionId: SESSION, cxid, op: Op.create, auth: [], record: null, body } };
}

function ownRequest(cxid: number, record: WriteRequest | SyncRequest): QuorumMessage {
  const auth = [
    { scheme: 'ip', id: '127.0.0.1' },
    { scheme: 'digest', id: `${AWKWARD_TEXT}${cxid}` },
  ];
  return { type: Packet.REQUEST, request: { sessionId: SESSION, cxid, op: record.op, auth, record, body: null } };
}

/** Every packet that a learner sends. */
export const fromLearner = (): QuorumMessage[] => [
  {
    type: Packet.FOLLOWERINFO,
    zxid: z(7, 0),
    serverId: 255,
    protocolVersion: PROTOCOL_VERSION,
    configVersion: ZXID_NONE,
  },
  {
    type: Packet.OBSERVERINFO,
    zxid: z(0x7fffffff, 0),
    serverId: 1,
    protocolVersion: PROTOCOL_VERSION,
    configVersion: z(1, 2),
  },
  { type: Packet.ACKEPOCH, zxid: LAST_ZXID, currentEpoch: 6 },
  { type: Packet.ACKEPOCH, zxid: ZXID_NONE, currentEpoch: -1 },
  { type: Packet.ACK, zxid: LAST_ZXID },
  { type: Packet.PING, zxid: z(1, 3), touches: [] },
  {
    type: Packet.PING,
    zxid: z(1, 4),
    touches: [
      { sessionId: SESSION, timeout: 4000 },
      { sessionId: z(1, 1), timeout: 0x7fffffff },
    ],
  },
  { type: Packet.REVALIDATE, sessionId: SESSION, timeout: 30_000 },
  { type: Packet.REVALIDATE, sessionId: wide(1), timeout: 0 },
  { type: Packet.REVALIDATE, sessionId: wide(2), timeout: 0x7fffffff },
  { type: Packet.ACKEPOCH, zxid: wide(3), currentEpoch: 0 },
  { type: Packet.ACKEPOCH, zxid: wide(4), currentEpoch: 0x7fffffff },
  ...[Packet.FOLLOWERINFO, Packet.OBSERVERINFO].flatMap((type) =>
    [0, MAX_ID].map((serverId) => ({
      type,
      zxid: z(0x7ffffffe, 0),
      serverId,
      protocolVersion: PROTOCOL_VERSION + 1,
      configVersion: wide(type),
      takesLeaderAcks: true,
      extension: learnerExtension(),
    })),
  ),
  ...smallExtensions(learnerExtension()).map((extension) => ({
    type: Packet.FOLLOWERINFO,
    zxid: z(1, 0),
    serverId: 2,
    protocolVersion: PROTOCOL_VERSION,
    configVersion: ZXID_NONE,
    extension,
  })),
  { type: Packet.PING, zxid: wide(6), touches: [{ sessionId: wide(7), timeout: 70_001 }], extension: pingExtension() },
  // A repeated message is no duplicate.
  ack(1),
  ack(1),
  {
    type: Packet.REQUEST,
    request: {
      sessionId: wide(8),
      cxid: -(2 ** 31),
      op: Op.reconfig,
      auth: [{ scheme: 'super', id: '' }],
      record: null,
      body: noise(9),
    },
  },
  rawRequest(0, 0),
  rawRequest(-2, 300),
  rawRequest(0x7fffffff, 70_000),
];

/** Requests of sessions in the learner's own process: they have a record and no bytes. */
export const requestsWithRecord = (): QuorumMessage[] => [
  ownRequest(1, {
    op: Op.create,
    path: '/Ä',
    data: octetsFromText('data'),
    acl: [{ perms: 31, scheme: 'world', id: 'anyone' }],
    flags: 3,
    ttl: -1,
  }),
  ownRequest(2, { op: Op.createTtl, path: '/ttl', data: null, acl: null, flags: 5, ttl: 5000 }),
  ownRequest(3, { op: Op.delete, path: '/a/b', version: -1 }),
  ownRequest(4, { op: Op.setData, path: '/a', data: octetsFromText(''), version: 7 }),
  ownRequest(5, { op: Op.setAcl, path: '/a', acl: [{ perms: 1, scheme: 'digest', id: 'u:p' }], version: 0 }),
  ownRequest(6, { op: Op.sync, path: '/' }),
  ownRequest(7, {
    op: Op.multi,
    ops: [
      { op: Op.check, path: '/a', version: 3 },
      { op: Op.setData, path: '/a', data: octetsFromText('x'.repeat(5000)), version: 3 },
      { op: Op.delete, path: '/b', version: -1 },
    ],
  }),
  ownRequest(8, { op: Op.createSession, timeout: 6000 }),
  ownRequest(9, { op: Op.closeSession }),
  ownRequest(10, { op: Op.create2, path: `/${AWKWARD_TEXT}`, data: everyByte(), acl: acl(), flags: 0, ttl: -1 }),
  ownRequest(11, { op: Op.createContainer, path: '/c', data: octetsFromText(''), acl: [], flags: 4, ttl: -1 }),
  ownRequest(12, { op: Op.createTtl, path: '/t', data: everyByte(), acl: acl(), flags: 6, ttl: 2 ** 40 - 1 }),
  ownRequest(13, { op: Op.setData, path: '/d', data: null, version: 0x7fffffff }),
  ownRequest(15, { op: Op.multi, ops: [] }),
  ownRequest(16, { op: Op.deleteContainer, path: '/東京' }),
  ownRequest(17, { op: Op.error, err: Err.marshallingError }),
];

/** Every packet that a leader sends, except for a snapshot. */
export const fromLeader = (): QuorumMessage[] => [
  { type: Packet.LEADERINFO, zxid: z(8, 0), protocolVersion: PROTOCOL_VERSION },
  { type: Packet.DIFF, zxid: LAST_ZXID },
  { type: Packet.TRUNC, zxid: z(3, 0xfffffffe) },
  { type: Packet.NEWLEADER, zxid: z(8, 0), config: null },
  { type: Packet.NEWLEADER, zxid: z(8, 0), config: '' },
  { type: Packet.UPTODATE, zxid: z(8, 0) },
  { type: Packet.PROPOSAL, entry: entry(wide(1)) },
  { type: Packet.PROPOSAL, entry: entry(LAST_ZXID, octetsFromText('x'.repeat(70_000))) },
  { type: Packet.COMMIT, zxid: z(8, 1) },
  { type: Packet.INFORM, entry: entry(wide(2)) },
  { type: Packet.PING, zxid: z(8, 2), touches: null },
  { type: Packet.REVALIDATE, sessionId: SESSION, valid: true },
  { type: Packet.REVALIDATE, sessionId: SESSION, valid: false },
  { type: Packet.SYNC, zxid: z(8, 2) },
  ...[0, MAX_ID].flatMap((designatedLeader) => [
    { type: Packet.COMMITANDACTIVATE, zxid: wide(3), designatedLeader },
    { type: Packet.INFORMANDACTIVATE, entry: entry(wide(4), null), designatedLeader },
  ]),
  ...[Packet.ACK, Packet.COMMIT, Packet.SYNC, Packet.UPTODATE, Packet.DIFF, Packet.TRUNC].flatMap((type) => [
    { type, zxid: ZXID_NONE },
    { type, zxid: wide(type) },
    { type, zxid: wide(type), extension: leaderExtension() },
  ]),
  { type: Packet.UPTODATE, zxid: z(0xffffffff, 0xffffffff) },
  {
    type: Packet.LEADERINFO,
    zxid: z(0x7fffffff, 0),
    protocolVersion: PROTOCOL_VERSION + 1,
    extension: leaderExtension(),
  },
  { type: Packet.NEWLEADER, zxid: z(0x7ffffffe, 0), config: CONFIG, extension: leaderExtension() },
  ...smallExtensions(leaderExtension()).map((extension) => ({ type: Packet.DIFF, zxid: wide(5), extension })),
  ...[pingExtension(), ...smallExtensions(pingExtension())].map((extension) => ({
    type: Packet.PING,
    zxid: wide(5),
    touches: null,
    extension,
  })),
];

const snapshotHead = (): SnapshotHead => ({
  sessions: [
    { id: SESSION, timeout: 0x7fffffff },
    { id: wide(9), timeout: 4001 },
  ],
  acls: [
    { key: 2 ** 40 + 1, acl: acl() },
    { key: 7, acl: [{ perms: 31, scheme: 'ip', id: '::1' }] },
  ],
});

/** These owners stand for a persistent znode, an ephemeral one, a container and a TTL. */
const OWNERS = [ZXID_NONE, wide(9), z(0x80000000, 0), z(0xff0000ff, 0xfffffffd)];

function znodeData(i: number, bytes: number): Octets | null {
  if (i % 5 === 2) return null;
  return i === 1 ? everyByte() : octetsFromBytes(noise(i % 5 === 3 ? 0 : bytes, i));
}

const znode = (i: number, dataBytes: number): ZnodeRecord => ({
  path: i === 0 ? '' : `/${AWKWARD_TEXT}${i}`,
  data: znodeData(i, dataBytes),
  aclKey: [-1, 2 ** 40 + 1, 7][i % 3],
  czxid: wide(3 * i),
  mzxid: wide(3 * i + 1),
  ctime: i === 0 ? 0 : TIME + i,
  mtime: TIME + 70_000 + i,
  version: i % 2 === 0 ? 0x7fffffff - i : -i,
  cversion: 0x1000001 + i,
  aversion: 0x10002 + i,
  ephemeralOwner: OWNERS[i % 4],
  pzxid: wide(3 * i + 2),
});

/** A snapshot of `count` znodes as a leader sends it, followed by NEWLEADER. */
export function snapshotStream(epoch: number, count: number, dataBytes: number): QuorumMessage[] {
  const zxid = wide(epoch);
  const nodes = Array.from({ length: count }, (_, i) => znode(i, dataBytes));
  const parts: QuorumMessage[] = [];
  for (let limit = 1; nodes.length > 0; limit = 3 * limit + 1)
    parts.push({ type: Packet.SNAPSHOT_NODES, nodes: nodes.splice(0, limit) });
  return [
    { type: Packet.SNAP, zxid, ...(count > 1 && { znodes: 70_000 + count, extension: leaderExtension() }) },
    { type: Packet.SNAPSHOT_HEAD, head: count === 0 ? { sessions: [], acls: [] } : snapshotHead() },
    ...parts,
    { type: Packet.SNAPSHOT_END },
    { type: Packet.NEWLEADER, zxid: z(epoch + 1, 0), config: 'version=0' },
  ];
}

// ---- the election port ----

/** Notifications in all their forms (docs/internals/protocol/election.md#notifications). */
export const notifications = (): ElectionMessage[] => {
  const kind = 'notification';
  const config = 'version=0';
  return [
    { kind, state: PeerState.LOOKING, leader: 1, zxid: ZXID_NONE, electionEpoch: 1, peerEpoch: 0, version: 2, config },
    { ...vote(0), electionEpoch: 0, config: '' },
    { ...vote(MAX_ID), zxid: wide(1), electionEpoch: 2 ** 53 - 1, config: CONFIG, extension: voteExtension() },
    ...smallExtensions(voteExtension()).map((extension) => ({ ...vote(4), electionEpoch: -1, extension })),
    {
      kind,
      state: PeerState.FOLLOWING,
      leader: 255,
      zxid: LAST_ZXID,
      electionEpoch: 2 ** 40,
      peerEpoch: 0x7fffffff,
      version: 2,
      config,
    },
    {
      kind,
      state: PeerState.LEADING,
      leader: 2,
      zxid: z(4, 5),
      electionEpoch: 9,
      peerEpoch: 4,
      version: 2,
      config: 'ü'.repeat(40_000),
    },
    {
      kind,
      state: PeerState.OBSERVING,
      leader: NON_VOTER,
      zxid: z(0x80000000, 0),
      electionEpoch: 9,
      peerEpoch: NON_VOTER,
      version: 2,
      config,
    },
    {
      kind,
      state: PeerState.LOOKING,
      leader: 3,
      zxid: z(4, 5),
      electionEpoch: 9,
      peerEpoch: 4,
      version: 0,
      config: null,
    },
    {
      kind,
      state: PeerState.FOLLOWING,
      leader: 3,
      zxid: z(4, 5),
      electionEpoch: 10,
      peerEpoch: undefined,
      version: 0,
      config: null,
    },
  ];
};

/** What the basic election says (docs/internals/protocol/election.md#basic-election). */
export const basicMessages = (): ElectionMessage[] => [
  { kind: 'voteRequest', xid: 0x7fffffff },
  { kind: 'voteRequest', xid: -5 },
  { kind: 'voteResponse', xid: -5, id: 2, leader: 255, zxid: LAST_ZXID },
  { kind: 'voteResponse', xid: 0, id: 1, leader: 1, zxid: ZXID_NONE },
  { kind: 'voteRequest', xid: 0 },
  { kind: 'voteResponse', xid: -(2 ** 31), id: MAX_ID, leader: 0, zxid: wide(1) },
  { kind: 'voteResponse', xid: 0x7fffffff, id: 0, leader: MAX_ID, zxid: wide(2) },
];
