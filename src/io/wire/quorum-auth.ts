import { JuteReader, JuteWriter } from './jute.ts';

/** The status of an authentication between servers (docs/internals/protocol/quorum-port.md#logins). */
export const AuthStatus = { inProgress: 0, success: 1, error: -1 } as const;

export interface AuthPacket {
  readonly status: number;
  readonly token: Uint8Array;
}

/** The first eight bytes of every packet. */
const MAGIC = [0x5f243501, 0x3501edcc] as const;
const NOTHING = new Uint8Array(0);

export function encodeAuthPacket(status: number, token: Uint8Array = NOTHING): Uint8Array {
  const w = new JuteWriter(16 + token.length);
  for (const half of MAGIC) w.int(half);
  w.int(status);
  w.bytes(token);
  return w.copy();
}

/** Whether `bytes` begin with such a packet. */
export function startsAuthentication(bytes: Uint8Array): boolean {
  return bytes.length >= 8 && readAuthMagic(new JuteReader(bytes, 0, bytes.length));
}

const readAuthMagic = (r: JuteReader): boolean => r.int() === MAGIC[0] && r.int() === MAGIC[1];

/** Reads a packet. Returns null, and consumes nothing, if the peer does not authenticate. */
export function readAuthPacket(r: JuteReader): AuthPacket | null {
  const start = r.pos;
  if (readAuthMagic(r)) return { status: r.int(), token: r.bytes() ?? NOTHING };
  r.pos = start;
  return null;
}
