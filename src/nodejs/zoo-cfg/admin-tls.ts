import type { AdminSettings, ConfigDraft } from '../../operations/zoo-cfg/draft.ts';
import type { AdminOptions } from '../../seams/http.ts';
import { tlsFromFiles } from './tls-files.ts';

/**
 * The HTTPS options of the admin port. As in ZooKeeper, it uses the key store of the quorum ports, and falls back to
 * that of the client port. A client certificate is an identity, so if the client port verifies certificates, its trust
 * store is used here too. Throws BAD_OPTIONS.
 */
export function adminTlsFromFiles(
  admin: AdminSettings,
  tls: ConfigDraft['tls'],
  hasClientTls: boolean,
): Pick<AdminOptions, 'tls' | 'portUnification'> {
  if (!admin.forceHttps && !admin.portUnification) return {};
  const portUnification = !admin.forceHttps;
  const reload = tls.quorum.reload || tls.client.reload;
  const prefix = tls.quorum.keyStore.location === undefined ? 'ssl' : 'ssl.quorum';
  // Host name verification of peers does not apply to this port.
  const own = prefix === 'ssl' ? { ...tls.client, reload } : { ...tls.quorum, reload, hostnameVerification: true };
  // Always read first, so that an error names the right key.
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
