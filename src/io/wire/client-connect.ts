import type Long from 'long';
import { allocBytes } from '../../base/util/bytes.ts';
import type { JuteReader, JuteWriter } from './jute.ts';
import { readZxid } from './jute.ts';

/** The first frame of a client (docs/internals/protocol/client-port.md#handshake). */
export interface ConnectRequest {
  readonly protocolVersion: number;
  /** The newest zxid that the client has seen: a server that lags behind it must not serve the client. */
  readonly lastZxidSeen: Long;
  /** The requested timeout, in ms. */
  readonly timeout: number;
  /** 0 for a new session. */
  readonly sessionId: Long;
  readonly password: Uint8Array | null;
  /** Whether the client accepts a server without a quorum; null when the byte is absent, as with old clients. */
  readonly readOnly: boolean | null;
}

/**
 * The first frame of a server (docs/internals/protocol/client-port.md#handshake). A timeout of 0 means that the session
 * does not exist; the server then closes the connection.
 */
export interface ConnectResponse {
  readonly protocolVersion: number;
  /** The negotiated timeout, in ms. */
  readonly timeout: number;
  readonly sessionId: Long;
  readonly password: Uint8Array;
  /**
   * Whether the server has no quorum and is read-only; null when the byte is absent, in the response to an old client.
   */
  readonly readOnly: boolean | null;
}

/**
 * The `protocolVersion` of a response that only offers the session: the client gets it by authenticating. ZooKeeper's
 * clients ignore this field.
 */
export const SESSION_OFFERED = 1;

export function encodeConnectRequest(w: JuteWriter, record: ConnectRequest): void {
  w.int(record.protocolVersion);
  w.long(record.lastZxidSeen);
  w.int(record.timeout);
  w.long(record.sessionId);
  w.bytes(record.password);
  if (record.readOnly !== null) w.bool(record.readOnly);
}

/** Throws {@link JuteError} for an invalid ConnectRequest; the connection must then be closed without a response. */
export function decodeConnectRequest(r: JuteReader): ConnectRequest {
  const protocolVersion = r.int();
  const lastZxidSeen = readZxid(r);
  const timeout = r.int();
  const sessionId = r.long();
  const password = r.bytes();
  return { protocolVersion, lastZxidSeen, timeout, sessionId, password, readOnly: r.remaining === 0 ? null : r.bool() };
}

export function encodeConnectResponse(w: JuteWriter, record: ConnectResponse): void {
  w.int(record.protocolVersion);
  w.int(record.timeout);
  w.long(record.sessionId);
  w.bytes(record.password);
  if (record.readOnly !== null) w.bool(record.readOnly);
}

export function decodeConnectResponse(r: JuteReader): ConnectResponse {
  const protocolVersion = r.int();
  const timeout = r.int();
  const sessionId = r.long();
  const password = r.bytes() ?? allocBytes(0);
  return { protocolVersion, timeout, sessionId, password, readOnly: r.remaining === 0 ? null : r.bool() };
}
