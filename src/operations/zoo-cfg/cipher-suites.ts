const KEY_EXCHANGES: Readonly<Record<string, string>> = {
  ECDHE_ECDSA: 'ECDHE-ECDSA-',
  ECDHE_RSA: 'ECDHE-RSA-',
  DHE_RSA: 'DHE-RSA-',
  RSA: '',
};

/**
 * The OpenSSL (and Node.js) name of a Java cipher suite, or undefined if OpenSSL does not support it. TLS 1.3 suites
 * have the same name in both.
 */
export function opensslName(suite: string): string | undefined {
  if (/^TLS_(?:AES_(?:128|256)_GCM|CHACHA20_POLY1305)_SHA(?:256|384)$/.test(suite)) return suite;
  const [, exchange, cipher] = /^TLS_(.+)_WITH_(.+)$/.exec(suite) ?? [];
  const prefix = KEY_EXCHANGES[exchange];
  if (prefix === undefined) return undefined;
  if (cipher === 'CHACHA20_POLY1305_SHA256' && prefix !== '') return `${prefix}CHACHA20-POLY1305`;
  const [, bits, mode, hash] = /^AES_(128|256)_(GCM|CBC)_(SHA(?:256|384)?)$/.exec(cipher) ?? [];
  if (bits === undefined) return undefined;
  return `${prefix}AES${bits}-${mode === 'GCM' ? 'GCM-' : ''}${hash}`;
}
