import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { freePorts } from '../../../examples/support/ports.ts';
import { createEnsembleNode, type EnsembleNode } from '../../../src/index.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { eventually } from '../../support/waiting.ts';
import { apacheClassPath } from './apache.ts';
import { ProcessDriver } from './matrix/driver.ts';
import { JAVA_FLAGS, javaDriver } from './matrix/tools.ts';

/* ZooKeeper's own clients at a port with `clientSecret`. */

const dir = temporaryDirectory('secret');
const jaas = join(dir, 'jaas.conf');
let clientPort: number;
let node: EnsembleNode;

async function start(): Promise<void> {
  const access = { clientSecret: '7c1f09be52a4d8e6613b', saslUsers: { alice: 'wonder' } };
  node = await createEnsembleNode({ dataDir: join(dir, 'data'), clientPort, clientHost: '127.0.0.1', ...access });
}

beforeAll(async () => {
  javaDriver.build(dir);
  const module = 'org.apache.zookeeper.server.auth.DigestLoginModule';
  writeFileSync(jaas, `Client { ${module} required username="alice" password="wonder"; };`);
  [clientPort] = await freePorts(1);
  await start();
});
afterAll(async () => {
  await node.stop();
});

const java = (...flags: string[]): ProcessDriver =>
  new ProcessDriver('java', 'java', [...JAVA_FLAGS, ...flags, '-cp', `${dir}:${apacheClassPath}`, 'Driver']);

const KAZOO = join(import.meta.dirname, 'matrix/drivers/kazoo_driver.py');

test.each([
  ['java', () => java(`-Djava.security.auth.login.config=${jaas}`)],
  ['kazoo', () => new ProcessDriver('kazoo', '/usr/bin/python3', [KAZOO], { SASL_LOGIN: 'alice:wonder' })],
])('%s authenticates with SASL, and keeps its session across a restart', async (name, create) => {
  const driver = create();
  try {
    await driver.call('connect', 's', `127.0.0.1:${clientPort}`, '30000');
    expect(await driver.call('create', 's', `/${name}`, '-', '31:auth:', '1')).toMatchObject({ path: `/${name}` });
    await node.stop();
    await start();
    await eventually('it writes to its ephemeral znode', async () => {
      const { error } = await driver.call('setData', 's', `/${name}`, '00', '-1');
      return error === undefined;
    });
  } finally {
    await driver.end();
  }
});

test('the Java client without a login changes nothing', async () => {
  const driver = java();
  try {
    await driver.call('connect', 's', `127.0.0.1:${clientPort}`, '30000');
    expect(await driver.call('create', 's', '/stranger', '-', '31:world:anyone', '0')).toMatchObject({ error: -124 });
    expect(node.tree.exists('/stranger')).toBeFalsy();
  } finally {
    await driver.end();
  }
});
