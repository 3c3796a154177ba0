import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { freePorts } from '../../../examples/support/ports.ts';
import { Err } from '../../../src/base/model/codes.ts';
import { connect, ZabError } from '../../../src/index.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { ServerProcess } from '../../unit/cli/server-process.ts';
import { apacheClassPath, apacheServer } from './apache.ts';
import { type Answer, ProcessDriver } from './matrix/driver.ts';
import { JAVA_FLAGS, javaDriver } from './matrix/tools.ts';

/* One zoo.cfg and one JAAS file start Apache's server and ours, and the same clients get in and are turned away. */

const MODULE = 'org.apache.zookeeper.server.auth.DigestLoginModule required';
const dir = temporaryDirectory('sasl');
const jaas = join(dir, 'server.conf');
beforeAll(() => {
  javaDriver.build(dir);
  writeFileSync(jaas, `Server {\n  ${MODULE}\n  user_alice="sécret \\"1\\""\n  user_bob="bob"\n  user_root="€";\n};\n`);
});

const ALICE = ['alice', 'sécret "1"'] as const;
type Login = readonly [user: string, password: string] | null;

function java(login: Login, name: string): ProcessDriver {
  const file = join(dir, `${name}.conf`);
  const password = login?.[1].replaceAll('"', '\\"');
  writeFileSync(file, login === null ? '' : `Client { ${MODULE} username="${login[0]}" password="${password}"; };`);
  const flags = login === null ? [] : [`-Djava.security.auth.login.config=${file}`];
  return new ProcessDriver('java', 'java', [...JAVA_FLAGS, ...flags, '-cp', `${dir}:${apacheClassPath}`, 'Driver']);
}

function kazoo(login: Login): ProcessDriver {
  const driver = join(import.meta.dirname, 'matrix/drivers/kazoo_driver.py');
  return new ProcessDriver(
    'kazoo',
    '/usr/bin/python3',
    [driver],
    login === null ? {} : { SASL_LOGIN: login.join(':') },
  );
}

/** The responses to a client that creates a znode of its own, and reads and writes the one of alice. */
async function visit(driver: ProcessDriver, port: number, name: string): Promise<Answer[]> {
  try {
    const { session: _, timeout: __, ...opened } = await driver.call('connect', 's', `127.0.0.1:${port}`, '10000');
    const answers: Answer[] = [opened];
    answers.push(await driver.call('create', 's', `/${name}`, '-', '31:auth:', '0'));
    // A rejected client gets different errors, depending on timing.
    if (answers[1].error !== undefined && answers[1].error !== Err.invalidAcl)
      return [opened, { refused: 'turned away' }];
    answers.push(await driver.call('getAcl', 's', `/${name}`), await driver.call('setData', 's', '/alice', '00', '-1'));
    answers.push(
      await driver.call('create', 's', `/${name}-odd`, '-', '31:sasl:a/b@C@D', '0'),
      await driver.call('whoAmI', 's'),
    );
    return answers.map(({ stat: ___, ...answer }) => ({ ...answer, ids: answer.ids?.sort() }));
  } finally {
    await driver.end();
  }
}

const VISITORS: readonly (readonly [name: string, login: Login])[] = [
  ['bob', ['bob', 'bob']],
  ['root', ['root', '€']],
  ['wrong', ['alice', 'bob']],
  ['nobody', ['mallory', 'bob']],
  ['stranger', null],
];

async function play(port: number, mustLogIn: boolean): Promise<unknown[]> {
  const answers: unknown[] = [];
  const alice = await connect(`127.0.0.1:${port}`, { sasl: { username: ALICE[0], password: ALICE[1] } });
  await alice.create('/alice', 'x', { acl: [{ perms: 31, scheme: 'sasl', id: 'alice' }] });
  answers.push((await alice.whoAmI()).map(({ scheme, id }) => `${scheme}:${id}`).sort());
  await alice.close();
  const wrong = await connect(`127.0.0.1:${port}`, { sasl: { username: 'alice', password: 'x' } }).catch(
    (error: ZabError) => error,
  );
  answers.push(wrong instanceof ZabError && wrong.message.replaceAll(/:\d+/g, ''));
  for (const [name, login] of VISITORS) {
    answers.push(['java', name, await visit(java(login, name), port, `java-${name}`)]);
    // kazoo knows passwords in ASCII only, and ends with an exception when a login is demanded.
    if (name !== 'root' && !(mustLogIn && login === null))
      answers.push(['kazoo', name, await visit(kazoo(login), port, `kazoo-${name}`)]);
  }
  return answers;
}

test.each<[what: string, more: Readonly<Record<string, string>>]>([
  ['users who may log in', {}],
  ['users who must log in', { sessionRequireClientSASLAuth: 'true' }],
  ['users who may continue after a failed login', { allowSaslFailedClients: 'true' }],
])(
  '%s',
  async (_, more) => {
    const folder = temporaryDirectory('server', { parent: dir });
    const [port] = await freePorts(1);
    const config = {
      'authProvider.1': 'org.apache.zookeeper.server.auth.SASLAuthenticationProvider',
      superUser: 'root',
      'java.security.auth.login.config': jaas,
      ...more,
    };
    const apache = apacheServer({
      dir: folder,
      clientPort: port,
      config,
      properties: { 'java.security.auth.login.config': jaas },
    });
    await apache.start();
    const mustLogIn = 'sessionRequireClientSASLAuth' in more;
    const theirs = await play(port, mustLogIn);
    await apache.stop('SIGTERM');
    rmSync(join(folder, 'data'), { recursive: true });
    await using ours = new ServerProcess('--log-level', 'debug', join(folder, 'zoo.cfg'));
    await ours.says(/serving/);
    expect(await play(port, mustLogIn)).toEqual(theirs);
    expect(ours.stdout + ours.stderr).toContain('wrong password for user "alice"');
    expect(ours.stdout + ours.stderr).not.toMatch(/sécret|€|user_/);
  },
  240_000,
);
