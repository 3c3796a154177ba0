import type { TlsFault } from '../../base/model/errors.ts';

/** Why a connection closed, with a code if TLS is the cause. */
export interface ConnectionFault {
  readonly reason: string;
  readonly code?: TlsFault;
}

/** A Node.js error. `reason` is OpenSSL's message without the source location. */
export interface SystemError extends Error {
  readonly code?: string;
  readonly reason?: string;
}

type FaultRule = readonly [pattern: RegExp, code: TlsFault, text: string];

/** What is wrong with a certificate, by OpenSSL's name for it. */
const CERTIFICATE_RULES: readonly FaultRule[] = [
  [/^CERT_(?:HAS_EXPIRED|NOT_YET_VALID)$/, 'TLS_CERTIFICATE_EXPIRED', 'is expired or not yet valid'],
  [/^ERR_TLS_CERT_ALTNAME/, 'TLS_WRONG_NAME', 'does not match the host name'],
  [
    /^UNABLE_TO_GET_CRL$/,
    'TLS_UNKNOWN_AUTHORITY',
    'requires a revocation list for each CA up to a trusted root (options crl and ca)',
  ],
  [/^UNABLE_TO_|SELF_SIGNED/, 'TLS_UNKNOWN_AUTHORITY', 'is not issued by a trusted CA (option ca)'],
  [/^CERT_|^INVALID_|^PATH_LENGTH|^UNSPECIFIED$/, 'TLS_FAILED', 'cannot be used'],
];

const NO_CERTIFICATE: FaultRule = [
  /ALERT_CERTIFICATE_REQUIRED/,
  'TLS_CERTIFICATE_REQUIRED',
  'the server requires a client certificate (options cert and key)',
];

/** TLS alerts from a server, and other connection errors. */
const CONNECTION_RULES: readonly FaultRule[] = [
  [/WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG/, 'TLS_PLAIN_PORT', 'the port does not use TLS'],
  NO_CERTIFICATE,
  [/ALERT_.*(?:CERTIFICATE|UNKNOWN_CA)/, 'TLS_CERTIFICATE_REFUSED', 'the server rejected the client certificate'],
  [/^ERR_(?:SSL|TLS)_|^EPROTO$/, 'TLS_FAILED', 'the TLS connection failed'],
];

const matching = (rules: readonly FaultRule[], code: string): FaultRule | undefined =>
  rules.find(([pattern]) => pattern.test(code));

/** What is wrong with a certificate, to follow its name. */
export const certificateFault = (code: string): string =>
  `${matching(CERTIFICATE_RULES, code)?.[2] ?? 'was rejected'} (${code})`;

/** Translates an error on an outgoing connection into a fault. `isOpen`: the handshake had completed. */
export function clientFault(error: SystemError, isOpen: boolean, hasCertificate: boolean): ConnectionFault {
  const { code = '', reason = error.message } = error;
  if (code === 'ECONNRESET' && !isOpen) {
    const other = hasCertificate ? ', or the server rejected the client certificate' : '';
    return {
      code: 'TLS_PLAIN_PORT',
      reason: `the connection closed during the TLS handshake: the port might not use TLS${other}`,
    };
  }
  const certificate = matching(CERTIFICATE_RULES, code);
  if (certificate !== undefined)
    return { code: certificate[1], reason: `the server's certificate ${certificate[2]}: ${reason}` };
  const rule = matching(CONNECTION_RULES, code);
  if (rule === undefined) return { reason: textOf(error) };
  // ZooKeeper 3.8 sends the same alert to a client that presents no certificate.
  const [, fault, text] = rule[1] === 'TLS_CERTIFICATE_REFUSED' && !hasCertificate ? NO_CERTIFICATE : rule;
  return { code: fault, reason: `${text}: ${reason}` };
}

export const DISCONNECTED = 'it disconnected during the TLS handshake';
export const NO_CLIENT_CERTIFICATE = 'it presented no certificate';

/** Why the handshake of an incoming connection has failed. */
export function handshakeFault({ code = '', reason, message }: SystemError): string {
  if (code === 'ECONNRESET' || code === 'EPIPE') return DISCONNECTED;
  if (code === 'ERR_SSL_PEER_DID_NOT_RETURN_A_CERTIFICATE') return NO_CLIENT_CERTIFICATE;
  return `the TLS handshake failed: ${reason ?? message}`;
}

/** A process that stops disconnects in any phase. One that rejects a certificate reports that itself. */
export const levelOfRefusal = (reason: string): 'info' | 'warn' => (reason.endsWith(DISCONNECTED) ? 'info' : 'warn');

/** If connecting to several addresses fails, the Node.js error has no message. */
export const textOf = (error: SystemError): string => error.message || error.code || String(error);
