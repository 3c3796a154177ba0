import type { AdminSettings, Draft } from '../../config/draft.ts';
import type { AdminOptions } from '../../seams/http.ts';
import { tlsFromFiles } from './tls-files.ts';

/**
 * The options for HTTPS on the admin port. As in ZooKeeper its certificate is that of the quorum
 * ports; without such a key store it is that of the client port. A caller's certificate is an
 * identity, so the client port's trust store checks it wherever the client port checks certificates.
 * Throws BAD_OPTIONS.
 */
export function adminTlsFromFiles(
  admin: AdminSettings,
  tls: Draft['tls'],
  hasClientTls: boolean,
): Pick<AdminOptions, 'tls' | 'portUnification'> {
  if (!admin.forceHttps && !admin.portUnification) return {};
  const portUnification = !admin.forceHttps;
  const reload = tls.quorum.reload || tls.client.reload;
  const prefix = tls.quorum.keyStore.location === undefined ? 'ssl' : 'ssl.quorum';
  // The rules for the names of peers do not concern this port.
  const own = prefix === 'ssl' ? { ...tls.client, reload } : { ...tls.quorum, reload, hostnameVerification: true };
  // Read first in any case, so that an error names the right key.
  const anonymous = tlsFromFiles({ ...own, trustStore: {}, clientAuth: 'none' }, prefix);
  if (hasClientTls && tls.client.clientAuth !== 'none') {
    const clientAuth = admin.needClientAuth ? 'need' : 'want';
    return { tls: tlsFromFiles({ ...tls.client, keyStore: own.keyStore, clientAuth, reload }, 'ssl'), portUnification };
  }
  return {
    tls: admin.needClientAuth ? tlsFromFiles({ ...own, clientAuth: 'need' }, prefix) : anonymous,
    portUnification,
  };
}
