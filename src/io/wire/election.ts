import { readUtf8 } from '../../base/util/bytes.ts';
import type { ElectionMessage, Notification, PeerStateCode } from '../../zab/messages.ts';
import { EXTENSION_SCHEME, parseVoteExtension } from './extension.ts';
import { FrameInput } from './frame-input.ts';
import { JuteError, JuteReader, JuteUnderflow, JuteWriter, readZxid } from './jute.ts';

/**
 * The first field of a header with one address, and of one with several
 * (docs/internals/protocol/election.md#connections).
 */
const HEADER_ONE_ADDRESS = -65536;
const HEADER_ADDRESSES = -65535;
/** Longest address part of a header, and largest body of a frame, in bytes. */
const MAX_ADDRESS = 2048;
const MAX_FRAME = 512 * 1024;

/**
 * Body sizes of the legacy notifications (docs/internals/protocol/election.md#notifications): without peerEpoch, and
 * with it and four unused bytes.
 */
const LEGACY_BODY = 28;
const LEGACY_EPOCH_BODY = 40;
/** Bodies of the basic election (docs/internals/protocol/election.md#basic-election). */
const VOTE_REQUEST_BODY = 4;
const VOTE_RESPONSE_BODY = 28;

/** How a frame is interpreted: a 28-byte body has a different meaning in each algorithm. */
export type ElectionAlgorithm = 'fast' | 'basic';

/**
 * The header that the connecting server sends first: its id and its own election address
 * (`host:port`; very old servers send none).
 */
export interface ElectionHeader {
  readonly sid: number;
  readonly addresses: readonly string[];
}

/**
 * Encodes a header (docs/internals/protocol/election.md#connections). Without an address it uses the legacy form, which
 * is only the id.
 */
export function encodeElectionHeader(header: ElectionHeader): Uint8Array {
  const w = new JuteWriter(64);
  if (header.addresses.length === 0) {
    w.longNumber(header.sid);
    return w.copy();
  }
  w.longNumber(header.addresses.length === 1 ? HEADER_ONE_ADDRESS : HEADER_ADDRESSES);
  w.longNumber(header.sid);
  w.string(header.addresses.join('|'));
  return w.copy();
}

/**
 * Reads a header. Throws {@link JuteUnderflow} while it is incomplete and {@link JuteError} if it
 * is malformed.
 */
export function readElectionHeader(r: JuteReader): ElectionHeader {
  const at = r.pos;
  const version = r.longNumber();
  if (version >= 0) return { sid: version, addresses: [] };
  if (version !== HEADER_ONE_ADDRESS && version !== HEADER_ADDRESSES)
    throw new JuteError(`election header with unsupported version ${version}`, at);
  const sid = r.longNumber();
  const length = r.int();
  if (length < 1 || length > MAX_ADDRESS)
    throw new JuteError(`election header with an invalid address length of ${length} bytes`, at);
  if (r.remaining < length) throw new JuteUnderflow('the address is incomplete', r.pos);
  const text = readUtf8(r.buf, r.pos, r.pos + length);
  r.pos += length;
  return {
    sid,
    addresses: version === HEADER_ONE_ADDRESS ? [text] : text.split('|').filter((address) => address !== ''),
  };
}

/**
 * Appends a message as a frame: length and body (docs/internals/protocol/election.md#notifications,
 * docs/internals/protocol/election.md#basic-election).
 */
export function encodeElectionMessage(w: JuteWriter, m: ElectionMessage): void {
  w.int(0);
  const start = w.pos;
  if (m.kind === 'notification') {
    writeNotification(w, m);
  } else {
    w.int(m.xid);
    if (m.kind === 'voteResponse') {
      w.longNumber(m.id);
      w.longNumber(m.leader);
      w.long(m.zxid);
    }
  }
  w.setInt(start - 4, w.pos - start);
}

function writeNotification(w: JuteWriter, m: Notification): void {
  w.int(m.state);
  w.longNumber(m.leader);
  w.long(m.zxid);
  w.longNumber(m.electionEpoch);
  if (m.peerEpoch === undefined) return;
  w.longNumber(m.peerEpoch);
  w.int(m.version);
  // The config field was added in version 2.
  if (m.version < 2) return;
  w.string(m.config ?? '');
  if (m.extension !== undefined) w.string(EXTENSION_SCHEME + JSON.stringify(m.extension));
}

/**
 * Decodes the byte stream of an election connection, in chunks of any size. With `header`, the stream starts with the
 * connecting server's header. As in ZooKeeper, a body that is not a valid message of the algorithm is skipped and
 * counted: it must not stop the receiver (ZOOKEEPER-3769).
 */
export class ElectionDecoder {
  readonly #algorithm: ElectionAlgorithm;
  readonly #input = new FrameInput();
  #header: ElectionHeader | null = null;
  #headerDue: boolean;
  #ignored = 0;

  constructor(options: { readonly header: boolean; readonly algorithm: ElectionAlgorithm }) {
    this.#headerDue = options.header;
    this.#algorithm = options.algorithm;
  }

  /** The header, once it is complete. */
  get header(): ElectionHeader | null {
    return this.#header;
  }

  /** The number of frames that were skipped because they held no valid message. */
  get ignored(): number {
    return this.#ignored;
  }

  /**
   * Appends every message that `chunk` completes to `out`. Throws {@link JuteError} for an invalid header or length;
   * the stream is then unusable.
   */
  push(chunk: Uint8Array, out: ElectionMessage[]): void {
    this.#input.push(chunk);
    this.#input.pos = this.#decode(this.#input, out);
    this.#input.keep();
  }

  /** Returns the position after the last complete message. */
  #decode({ buf, pos, end }: FrameInput, out: ElectionMessage[]): number {
    const r = new JuteReader(buf, pos, end);
    if (this.#headerDue) {
      try {
        this.#header = readElectionHeader(r);
      } catch (error) {
        if (error instanceof JuteUnderflow) return pos;
        throw error;
      }
      this.#headerDue = false;
    }
    while (r.remaining >= 4) {
      const at = r.pos;
      const length = r.int();
      if (length <= 0 || length > MAX_FRAME) throw new JuteError(`invalid election frame of ${length} bytes`, at);
      if (r.remaining < length) return at;
      const next = r.pos + length;
      const message = readBody(new JuteReader(buf, r.pos, next), this.#algorithm);
      if (message === null) this.#ignored++;
      else out.push(message);
      r.pos = next;
    }
    return r.pos;
  }
}

/** A frame's body, or null if it is not a valid message. */
function readBody(r: JuteReader, algorithm: ElectionAlgorithm): ElectionMessage | null {
  const length = r.remaining;
  if (algorithm === 'basic') {
    if (length === VOTE_REQUEST_BODY) return { kind: 'voteRequest', xid: r.int() };
    if (length === VOTE_RESPONSE_BODY) {
      const xid = r.int();
      const id = r.longNumber();
      return { kind: 'voteResponse', xid, id, leader: r.longNumber(), zxid: readZxid(r) };
    }
  }
  return readNotification(r, length);
}

function readNotification(r: JuteReader, length: number): Notification | null {
  if (length !== LEGACY_BODY && length < LEGACY_EPOCH_BODY) return null;
  const state = r.int();
  if (state < 0 || state > 3) return null;
  const leader = r.longNumber();
  const zxid = readZxid(r);
  const electionEpoch = r.longNumber();
  const peerEpoch = length === LEGACY_BODY ? undefined : r.longNumber();
  const version = length <= LEGACY_EPOCH_BODY ? 0 : r.int();
  let config: string | null = null;
  if (version >= 2) {
    config = readText(r);
    if (config === null) return null;
  }
  const notification = {
    kind: 'notification',
    state: state as PeerStateCode,
    leader,
    zxid,
    electionEpoch,
    peerEpoch,
    version,
    config,
  } as const;
  const rest = readText(r);
  if (!rest?.startsWith(EXTENSION_SCHEME)) return notification;
  const extension = parseVoteExtension(rest.slice(EXTENSION_SCHEME.length));
  return extension === undefined ? null : { ...notification, extension };
}

/** Null if no complete string follows. */
function readText(r: JuteReader): string | null {
  const size = r.remaining < 4 ? -1 : r.int();
  if (size < 0 || size > r.remaining) return null;
  r.pos += size;
  return readUtf8(r.buf, r.pos - size, r.pos);
}
