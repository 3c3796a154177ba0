import { fileURLToPath } from 'node:url';

const store = (name: string): string => fileURLToPath(new URL(`../vectors/stores/${name}`, import.meta.url));

/** Stores for TLS between servers on this machine, as lines of `zoo.cfg`. */
export const QUORUM_STORES = {
  'ssl.quorum.keyStore.location': store('server.jks'),
  'ssl.quorum.keyStore.password': 'secret',
  'ssl.quorum.trustStore.location': store('trust.p12'),
  'ssl.quorum.trustStore.password': 'secret',
};
