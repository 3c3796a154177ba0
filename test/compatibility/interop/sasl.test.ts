import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { temporaryDirectory } from '../../support/directories.ts';
import { apacheClassPath } from './apache.ts';
import { apacheTarget, zabTarget } from './differential/servers.ts';
import { type Answer, ProcessDriver } from './matrix/driver.ts';
import { JAVA_FLAGS, javaDriver } from './matrix/tools.ts';

/* The Java client with a JAAS file, at servers that have none. */

const CLIENT = `Client {
  org.apache.zookeeper.server.auth.DigestLoginModule required username="alice" password="secret";
};
`;

const dir = temporaryDirectory('sasl');
beforeAll(() => {
  javaDriver.build(dir);
  writeFileSync(join(dir, 'jaas.conf'), CLIENT);
});

/** What the client says of a server: it connects, can't authenticate itself, and is of no use then. */
async function playAt(port: number): Promise<Answer[]> {
  const login = `-Djava.security.auth.login.config=${join(dir, 'jaas.conf')}`;
  const java = new ProcessDriver('java', 'java', [...JAVA_FLAGS, login, '-cp', `${dir}:${apacheClassPath}`, 'Driver']);
  try {
    const { error, refused, state } = await java.call('connect', 'a', `127.0.0.1:${port}`, '10000');
    return [
      { error, refused, state },
      await java.call('await', 'a', 'AuthFailed'),
      await java.call('getData', 'a', '/', ''),
    ];
  } finally {
    await java.end();
  }
}

test('both implementations report an authentication failure to a client that requests SASL', async () => {
  const [theirs, ours] = [await apacheTarget('Apache'), await zabTarget('ours', 1)];
  try {
    const answers = await playAt(ours.target.ports[0]);
    expect(answers).toMatchObject([{}, { state: 'AuthFailed' }, { error: -115 }]);
    expect(answers).toEqual(await playAt(theirs.target.ports[0]));
  } finally {
    await Promise.all([theirs.stop(), ours.stop()]);
  }
}, 60_000);
