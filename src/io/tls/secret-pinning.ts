import type { SecureContextOptions, TLSSocket } from 'node:tls';
import { derAt } from '../../base/util/der.ts';
import { NAME_SUFFIX, type SecretKey } from './secret-key.ts';

const IS_BUN = process.versions.bun !== undefined;

/**
 * The TLS options of both sides. Every handshake of TLS 1.3 without resumption has forward secrecy. The key is pinned,
 * so no CA is involved; `ca` only keeps the runtime from loading the public ones.
 */
export const secretOptions = ({ key, cert }: SecretKey): SecureContextOptions => ({
  key,
  cert,
  ca: cert,
  minVersion: 'TLSv1.3',
});

/**
 * Whether the peer has this key, another secret's key, or neither. A completed handshake has proved that it has the
 * private key of its certificate. `authorized` is no evidence: Deno sets it without a certificate, and Bun after a
 * wrong signature.
 */
export function peerKeyOf(socket: TLSSocket, { signed }: SecretKey): 'same' | 'other' | 'none' {
  // Bun also announces a handshake that has failed, and only this field tells the difference.
  if (IS_BUN && (socket as { _secureEstablished?: boolean })._secureEstablished !== true) return 'none';
  try {
    const theirs = Buffer.from(derAt(socket.getPeerCertificate().raw, 0, 0).bytes);
    if (theirs.equals(signed)) return 'same';
    return theirs.includes(NAME_SUFFIX) ? 'other' : 'none';
  } catch {
    return 'none';
  }
}
