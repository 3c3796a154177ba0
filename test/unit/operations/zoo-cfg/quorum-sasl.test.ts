import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { configFromZooCfg, type ZooCfgOptions } from '../../../../src/index.ts';
import { temporaryDirectory } from '../../../support/directories.ts';

/* Keys for logins between servers in a configuration file, with the JAAS file that it names. */

let folder: string;
beforeEach(async () => {
  folder = temporaryDirectory('sasl');
  await writeFile(join(folder, 'myid'), '1');
});

const MODULE = 'org.apache.zookeeper.server.auth.DigestLoginModule required';
const SECTIONS = `
  QuorumServer { ${MODULE} user_peer="between" user_old="before"; };
  QuorumLearner { ${MODULE} username="peer" password="between"; };
  Other { ${MODULE} username="other" password="x" user_other="y"; };
  Kerberos { com.sun.security.auth.module.Krb5LoginModule required; };`;

async function optionsOf(keys: Readonly<Record<string, string>>, jaas = SECTIONS): Promise<ZooCfgOptions> {
  const jaasFile = join(folder, 'jaas.conf');
  await writeFile(jaasFile, jaas);
  const all = {
    ...{ dataDir: folder, 'server.1': 'a:1:2', 'server.2': 'b:1:2', 'java.security.auth.login.config': jaasFile },
    ...{ 'quorum.auth.enableSasl': 'true', ...keys },
  };
  const lines = Object.entries(all).map(([key, value]) => `${key}=${value}\n`);
  await writeFile(join(folder, 'zoo.cfg'), lines.join(''));
  return (await configFromZooCfg(join(folder, 'zoo.cfg'))).options;
}

const peer = { username: 'peer', password: 'between', users: { peer: 'between', old: 'before' } };
const learner = { 'quorum.auth.learnerRequireSasl': 'true' };
const server = { 'quorum.auth.serverRequireSasl': 'TRUE' };

test.each<[keys: Record<string, string>, learnerRequireSasl: boolean, serverRequireSasl: boolean]>([
  [{}, false, false],
  [learner, true, false],
  [{ ...learner, ...server }, true, true],
])('each step of a rolling upgrade to SASL: %j', async (keys, learnerRequireSasl, serverRequireSasl) => {
  expect((await optionsOf(keys)).quorumSasl).toEqual({ ...peer, learnerRequireSasl, serverRequireSasl });
});

test('sections with custom names', async () => {
  const { quorumSasl } = await optionsOf({
    'quorum.auth.learner.saslLoginContext': 'Other',
    'quorum.auth.server.saslLoginContext': 'Other',
  });
  expect(quorumSasl).toMatchObject({ username: 'other', password: 'x', users: { other: 'y' } });
});

test('without it the sections are not needed', async () => {
  expect((await optionsOf({ 'quorum.auth.enableSasl': 'false' }, '')).quorumSasl).toBeUndefined();
});

test('a standalone server needs no sections', async () => {
  const jaasFile = join(folder, 'jaas.conf');
  await writeFile(jaasFile, '');
  await writeFile(
    join(folder, 'zoo.cfg'),
    `dataDir=${folder}\nquorum.auth.enableSasl=true\njava.security.auth.login.config=${jaasFile}\n`,
  );
  expect((await configFromZooCfg(join(folder, 'zoo.cfg'))).options.quorumSasl).toBeUndefined();
});

test.each<[what: string, keys: Record<string, string>, jaas: string | undefined, message: RegExp]>([
  [
    'no section QuorumLearner',
    {},
    SECTIONS.replace('QuorumLearner', 'Learner'),
    /jaas.conf: section QuorumLearner is missing: it defines the credentials/,
  ],
  [
    'no section at all',
    {},
    '',
    /section QuorumLearner is missing.*\n.*jaas.conf: section QuorumServer is missing: it defines the users/,
  ],
  [
    'Kerberos',
    { 'quorum.auth.server.saslLoginContext': 'Kerberos' },
    SECTIONS,
    /jaas.conf: section Kerberos: Kerberos is not supported/,
  ],
  [
    'a missing file',
    { 'java.security.auth.login.config': '/none/jaas' },
    SECTIONS,
    /config=\/none\/jaas: no such file/,
  ],
  ['a file that cannot be read', {}, 'QuorumServer {', /jaas.conf: line 1: /],
  ['only the server’s side', server, SECTIONS, /serverRequireSasl=true: requires quorum.auth.learnerRequireSasl=true/],
  [
    'no enableSasl',
    { ...learner, 'quorum.auth.enableSasl': 'false' },
    SECTIONS,
    /learnerRequireSasl=true: requires quorum.auth.enableSasl=true/,
  ],
])('a configuration with %s is rejected', async (_, keys, jaas, message) => {
  const error = await optionsOf(keys, jaas).catch((reason: Error) => reason);
  expect(error).toMatchObject({ code: 'BAD_OPTIONS', message: expect.stringMatching(message) });
  expect((error as Error).message).not.toContain('between');
});

test('enableSasl needs the name of the file', async () => {
  await writeFile(
    join(folder, 'zoo.cfg'),
    `dataDir=${folder}\nserver.1=a:1:2\nserver.2=b:1:2\nquorum.auth.enableSasl=true\n`,
  );
  await expect(configFromZooCfg(join(folder, 'zoo.cfg'))).rejects.toThrow(
    'requires java.security.auth.login.config=FILE',
  );
});
