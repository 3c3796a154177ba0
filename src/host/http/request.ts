import { isUtf8 } from 'node:buffer';
import type { IncomingMessage } from 'node:http';
import { isIP } from 'node:net';
import { hostname } from 'node:os';
import { TLSSocket } from 'node:tls';
import type { HttpCredential, RequestCredentials } from '../../admin/caller.ts';
import type { HttpRejection } from '../../admin/policy.ts';
import type { ServiceHost } from '../../node/service.ts';
import { type Octets, octetsFromText } from '../../util/bytes.ts';

/* Extracts the sender's credentials and origin from an HTTP request. */

export function requestCredentials({ socket, headersDistinct }: IncomingMessage): RequestCredentials {
  const isSecure = socket instanceof TLSSocket;
  const client = {
    address: (socket.remoteAddress ?? '').replace(/^::ffff:/, ''),
    isSecure,
    peerCertificate: isSecure ? socket.getPeerX509Certificate()?.raw : undefined,
  };
  return { client, credentials: (headersDistinct.authorization ?? []).map(credentialIn) };
}

/** Node.js decodes headers as Latin-1. curl and the admin page send UTF-8, and `fetch` sends Latin-1. */
function credentialIn(header: string): HttpCredential {
  const [, scheme = '', text] = /^(\S+)(?: (.*))?$/s.exec(header) ?? [];
  if (text === undefined) return { scheme, secret: null };
  return { scheme, secret: isUtf8(Buffer.from(text, 'latin1')) ? (text as Octets) : octetsFromText(text) };
}

/**
 * Rejects cross-site requests from browsers. Another site can also resolve its own name to this server (DNS rebinding),
 * so the Host header must be one of this server's names. Over TLS, the browser has already verified the name against
 * the certificate.
 */
export function crossSiteRefusal(
  request: IncomingMessage,
  names: readonly string[],
  { node }: ServiceHost,
): HttpRejection | undefined {
  const { host = '', origin, 'sec-fetch-site': site = 'none' } = request.headers;
  const name = host.replace(/:\d+$/, '').replace(/^\[|\]$/g, '');
  const own = ['localhost', hostname(), ...node.members.servers.map((server) => server.host), ...names];
  if (
    !(request.socket instanceof TLSSocket) &&
    isIP(name) === 0 &&
    !own.some((one) => one.toLowerCase() === name.toLowerCase())
  ) {
    const error = `The Host ${JSON.stringify(name)} is not a name of this server: add it to admin.allowedHosts, or use an IP address.`;
    return { status: 403, error };
  }
  const isOwnOrigin = origin === undefined || (URL.canParse(origin) && new URL(origin).host === host.toLowerCase());
  // A browser sends no Origin for an image or a link.
  if (isOwnOrigin && (site === 'none' || site === 'same-origin')) return undefined;
  return { status: 403, error: 'Cross-site requests are rejected.' };
}
