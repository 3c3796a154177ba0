import { createPrivateKey, randomBytes } from 'node:crypto';
import { derAt } from '../../../../src/base/util/der.ts';
import { keyOf } from '../../../../src/io/tls/secret-key.ts';

/**
 * TLS options of someone who has seen the certificate of a secret but lacks its private key. The key claims the right
 * public point, so that the runtime accepts it next to the certificate.
 */
export function impostorOf(scope: string, secret: string) {
  const { key, cert, name } = keyOf(scope, secret);
  const der = createPrivateKey(key).export({ format: 'der', type: 'pkcs8' });
  derAt(der, 0, 2, 0, 1).content.set(randomBytes(16), 16);
  const forged = `-----BEGIN PRIVATE KEY-----\n${der.toString('base64')}\n-----END PRIVATE KEY-----\n`;
  return { key: forged, cert, servername: name, rejectUnauthorized: false };
}
