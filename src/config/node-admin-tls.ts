import type { AdminOptions } from '../seams/http.ts';
import type { AdminSettings, Draft } from './draft.ts';
import { tlsFromFiles } from './node-tls-files.ts';

/**
 * The options for HTTPS on the admin port. As in ZooKeeper its certificate is that of the quorum
 * ports, and `admin.needClientAuth` requires one that the servers trust; without such a key store
 * the stores for clients count. Otherwise a client may show the certificate that it shows to the
 * client port. Throws BAD_OPTIONS.
 */
export function adminTlsFromFiles(
  admin: AdminSettings,
  tls: Draft['tls'],
  hasClientTls: boolean,
): Pick<AdminOptions, 'tls' | 'portUnification'> {
  if (!admin.forceHttps && !admin.portUnification) return {};
  const portUnification = !admin.forceHttps;
  const prefix = tls.quorum.keyStore.location === undefined ? 'ssl' : 'ssl.quorum';
  // The rules for the names of peers do not concern this port.
  const own = prefix === 'ssl' ? tls.client : { ...tls.quorum, hostnameVerification: true };
  if (admin.needClientAuth) return { tls: tlsFromFiles({ ...own, clientAuth: 'need' }, prefix), portUnification };
  const anonymous = tlsFromFiles({ ...own, trustStore: {}, clientAuth: 'none' }, prefix);
  if (!hasClientTls || tls.client.clientAuth === 'none') return { tls: anonymous, portUnification };
  const reload = own.reload || tls.client.reload;
  return { tls: tlsFromFiles({ ...tls.client, keyStore: own.keyStore, clientAuth: 'want', reload }, 'ssl'), portUnification };
}
