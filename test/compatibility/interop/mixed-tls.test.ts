import { readFileSync } from 'node:fs';
import { test } from 'vitest';
import { some } from '../../support/thorough.ts';
import { campaign } from './campaign.ts';
import { QUORUM_STORES } from './quorum-tls.ts';

const pem = (name: string): string => readFileSync(new URL(`../vectors/stores/${name}`, import.meta.url), 'utf8');
const [own, authority] = [pem('server.pem'), pem('ca.pem')];

/* The id decides which server dials which, so every order is a case of its own. */
test.each(some(['oao'], ['aoa', 'aao', 'oaa', 'aoo', 'ooa']))(
  'leaders of %s are killed, with TLS between the servers',
  (servers) =>
    campaign(servers, {
      apache: { config: { sslQuorum: 'true', ...QUORUM_STORES } },
      ours: { quorumTls: { key: own, cert: own, ca: authority } },
    }),
);
