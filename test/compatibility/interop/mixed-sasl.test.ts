import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryDirectory } from '../../support/directories.ts';
import { some } from '../../support/thorough.ts';
import { eventually } from '../../support/waiting.ts';
import { campaign } from './campaign.ts';
import { MixedEnsemble } from './mixed.ts';
import { BETWEEN, QUORUM_SASL, quorumSections } from './quorum-sasl.ts';

const folder = temporaryDirectory('sasl');
const jaasFile = join(folder, 'jaas.conf');
writeFileSync(jaasFile, quorumSections(BETWEEN));

const apache = { config: QUORUM_SASL, properties: { 'java.security.auth.login.config': jaasFile } };

test.each(some(['aoo'], ['oao', 'aoa']))(
  'leaders of %s are killed, and the servers authenticate to each other',
  (servers) => campaign(servers, { apache, ours: { quorumSasl: BETWEEN } }),
);

test('a server with a wrong password cannot join, and logs why', async () => {
  const quorumSasl = { ...BETWEEN, password: 'wrong', users: { [BETWEEN.username]: BETWEEN.password } };
  const ensemble = await MixedEnsemble.make({ servers: 'aao', apache, ours: { quorumSasl } });
  try {
    const { apaches, ours, members } = ensemble;
    await Promise.all(members.map((m) => m.start()));
    await ensemble.settled(apaches);
    const refused = [1, 2].map(
      (id) => new RegExp(`Cannot open channel to ${id} .*the other server rejected the authentication`),
    );
    await eventually('the log has both refusals', () => refused.every((line) => line.test(ours[0].log())));
    expect(await ours[0].mode()).toBeUndefined();
  } finally {
    await ensemble.end();
  }
});
