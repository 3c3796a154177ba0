import type { TlsFault } from '../model/errors.ts';

/** Why a connection has ended; with a code if TLS is the cause. */
export interface Fault {
  readonly reason: string;
  readonly code?: TlsFault;
}

/** An error of Node. `reason` is OpenSSL's text without the place in its source. */
export interface NodeError extends Error {
  readonly code?: string;
  readonly reason?: string;
}

type Rule = readonly [pattern: RegExp, code: TlsFault, text: string];

/** What is wrong with a certificate, by OpenSSL's name for it. */
const CERTIFICATE_RULES: readonly Rule[] = [
  [/^CERT_(?:HAS_EXPIRED|NOT_YET_VALID)$/, 'TLS_CERTIFICATE_EXPIRED', 'is out of date'],
  [/^ERR_TLS_CERT_ALTNAME/, 'TLS_WRONG_NAME', 'is for another name'],
  [
    /^UNABLE_TO_GET_CRL$/,
    'TLS_UNKNOWN_AUTHORITY',
    'needs a revocation list of each CA up to a trusted root (options crl and ca)',
  ],
  [/^UNABLE_TO_|SELF_SIGNED/, 'TLS_UNKNOWN_AUTHORITY', 'is not from an authority that is trusted (option ca)'],
  [/^CERT_|^INVALID_|^PATH_LENGTH|^UNSPECIFIED$/, 'TLS_FAILED', 'cannot be used'],
];

const NO_CERTIFICATE: Rule = [
  /ALERT_CERTIFICATE_REQUIRED/,
  'TLS_CERTIFICATE_REQUIRED',
  'the server wants a certificate (options cert and key)',
];

/** What a server has told by an alert, or what else went wrong. */
const CONNECTION_RULES: readonly Rule[] = [
  [/WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG/, 'TLS_PLAIN_PORT', 'the port is one without TLS'],
  NO_CERTIFICATE,
  [
    /ALERT_.*(?:CERTIFICATE|UNKNOWN_CA)/,
    'TLS_CERTIFICATE_REFUSED',
    "the server does not accept this client's certificate",
  ],
  [/^ERR_(?:SSL|TLS)_|^EPROTO$/, 'TLS_FAILED', 'no TLS connection is possible'],
];

const matching = (rules: readonly Rule[], code: string): Rule | undefined =>
  rules.find(([pattern]) => pattern.test(code));

/** What is wrong with a certificate, to follow its name. */
export const certificateFault = (code: string): string =>
  `${matching(CERTIFICATE_RULES, code)?.[2] ?? 'is refused'} (${code})`;

/** What an error of a connection to a server means. `isOpen`: the handshake was done. */
export function clientFault(error: NodeError, isOpen: boolean, hasCertificate: boolean): Fault {
  const { code = '', reason = error.message } = error;
  if (code === 'ECONNRESET' && !isOpen) {
    const other = hasCertificate ? ", or the server does not accept this client's certificate" : '';
    return {
      code: 'TLS_PLAIN_PORT',
      reason: `the connection ended in the TLS handshake: the port may be one without TLS${other}`,
    };
  }
  const certificate = matching(CERTIFICATE_RULES, code);
  if (certificate !== undefined)
    return { code: certificate[1], reason: `the server's certificate ${certificate[2]}: ${reason}` };
  const rule = matching(CONNECTION_RULES, code);
  if (rule === undefined) return { reason: textOf(error) };
  // ZooKeeper 3.8 has the same alert for a client that shows no certificate.
  const [, fault, text] = rule[1] === 'TLS_CERTIFICATE_REFUSED' && !hasCertificate ? NO_CERTIFICATE : rule;
  return { code: fault, reason: `${text}: ${reason}` };
}

/** If connecting to several addresses fails, Node's error has no message of its own. */
export const textOf = (error: NodeError): string => error.message || error.code || String(error);
