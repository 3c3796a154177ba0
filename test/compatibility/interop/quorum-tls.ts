import { join } from 'node:path';

const store = (name: string): string => join(import.meta.dirname, `../vectors/stores/${name}`);

/** Stores for TLS between servers on this machine, as lines of `zoo.cfg`. */
export const QUORUM_STORES = {
  'ssl.quorum.keyStore.location': store('server.jks'),
  'ssl.quorum.keyStore.password': 'secret',
  'ssl.quorum.trustStore.location': store('trust.p12'),
  'ssl.quorum.trustStore.password': 'secret',
};
