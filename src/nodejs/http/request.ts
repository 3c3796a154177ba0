import { isUtf8 } from 'node:buffer';
import type { IncomingMessage } from 'node:http';
import { isIP } from 'node:net';
import { hostname } from 'node:os';
import { TLSSocket } from 'node:tls';
import { type Octets, octetsFromText } from '../../base/util/bytes.ts';
import type { HttpCredential, RequestCredentials } from '../../operations/admin/caller.ts';
import type { HttpRejection } from '../../operations/admin/policy.ts';
import type { ServiceHost } from '../../server/node/service.ts';

/* Extracts the sender's credentials and origin from an HTTP request. */

/** The schemes with which a reverse proxy authenticates its own users. It passes their header on. */
const PROXY_SCHEMES = /^(?:basic|bearer|negotiate|ntlm)$/i;

const PROXY_HEADERS = ['forwarded', 'x-forwarded-for', 'x-forwarded-host'];

/** `customSchemes` are those of the option `authProviders`. They are verified even if a proxy could use them too. */
export function requestCredentials(
  { socket, headersDistinct }: IncomingMessage,
  customSchemes: readonly string[],
): RequestCredentials {
  const isSecure = socket instanceof TLSSocket;
  const address = (socket.remoteAddress ?? '').replace(/^::ffff:/, '');
  const client = {
    // An ACL that trusts the proxy's address, such as the application's own 127.0.0.1, must not admit its users.
    address: PROXY_HEADERS.some((name) => name in headersDistinct) ? `proxy-${address}` : address,
    isSecure,
    peerCertificate: isSecure ? socket.getPeerX509Certificate()?.raw : undefined,
  };
  const standard = (headersDistinct.authorization ?? [])
    .map(credentialIn)
    .filter(({ scheme }) => customSchemes.includes(scheme) || !PROXY_SCHEMES.test(scheme));
  // A browser cannot send a header twice.
  const own = ['zab-authorization', 'zab-authorization-2'].flatMap((name) => headersDistinct[name] ?? []);
  const encoded = own.map(percentDecoded).map(credentialIn);
  return { client, credentials: [...standard, ...encoded] };
}

/** Yields one character per byte, as in any other header. */
const percentDecoded = (header: string): string =>
  header.replace(/%([\da-f]{2})/gi, (_escape, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));

/** Node.js decodes headers as Latin-1. curl sends UTF-8, and `fetch` sends Latin-1. */
function credentialIn(header: string): HttpCredential {
  const [, scheme = '', text] = /^(\S+)(?: (.*))?$/s.exec(header) ?? [];
  if (text === undefined) return { scheme, secret: null };
  return { scheme, secret: isUtf8(Buffer.from(text, 'latin1')) ? (text as Octets) : octetsFromText(text) };
}

/**
 * Rejects cross-site requests from browsers. Another site can also resolve its own name to this server or to its proxy
 * (DNS rebinding), so Host and X-Forwarded-Host must be names of this server. Over TLS, the client has already verified
 * Host against the certificate.
 */
export function crossSiteRefusal(
  request: IncomingMessage,
  names: readonly string[],
  { node }: ServiceHost,
): HttpRejection | undefined {
  const { host = '', origin, 'sec-fetch-site': site = 'none' } = request.headers;
  const forwarded = (request.headersDistinct['x-forwarded-host'] ?? []).flatMap((list) => list.split(/\s*,\s*/));
  const own = ['localhost', hostname(), ...node.members.servers.map((server) => server.host), ...names];
  const foreign = [...(request.socket instanceof TLSSocket ? [] : [host]), ...forwarded]
    .map((address) => address.replace(/:\d+$/, '').replace(/^\[|\]$/g, ''))
    .find((name) => isIP(name) === 0 && !own.some((one) => one.toLowerCase() === name.toLowerCase()));
  if (foreign !== undefined) {
    const error = `The Host ${JSON.stringify(foreign)} is not a name of this server: add it to admin.allowedHosts, or use an IP address.`;
    return { status: 403, error };
  }
  // A browser sends no Origin for an image or a link.
  if (site !== 'none' && site !== 'same-origin') return { status: 403, error: CROSS_SITE };
  // The first proxy's entry is the address that the browser used.
  const addresses = [host, ...forwarded.slice(0, 1)].map((address) => address.toLowerCase());
  if (origin === undefined || (URL.canParse(origin) && addresses.includes(new URL(origin).host))) return undefined;
  const advice = 'A proxy must pass the host and port of the browser in Host or X-Forwarded-Host.';
  return { status: 403, error: `${CROSS_SITE} ${advice}` };
}

const CROSS_SITE = 'Cross-site requests are rejected.';
