import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { connect as dial } from 'node:net';
import { join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';
import { freePorts } from '../../../../examples/support/ports.ts';
import { configFromZooCfg, digestId } from '../../../../src/index.ts';
import { temporaryDirectory } from '../../../support/directories.ts';
import { Authority } from '../../io/tls/certificates.ts';
import { as, ask, askJson, startServer, stopServers } from './http.ts';

const [authority, other] = [new Authority('clients'), new Authority('servers')];
const [server, alice, stranger] = [
  authority.sign(),
  authority.sign({ subject: '/CN=alice' }),
  other.sign({ subject: '/CN=alice' }),
];
const ca = authority.cert;
const directory = temporaryDirectory('https');

afterEach(stopServers);

const refused = (asking: Promise<unknown>) =>
  expect(asking).rejects.toThrow(/socket hang up|ECONNRESET|EPIPE|EPROTO|alert/);

it('serves HTTPS only, under any name in the certificate', async () => {
  const [metrics] = await freePorts(1);
  const { port, log } = await startServer({ admin: { tls: server }, prometheus: { port: metrics, tls: server } });
  const named = { tls: { ca, servername: 'localhost' }, headers: { host: 'zk.example' } };
  expect(await askJson(port, '/api/znode', named)).toMatchObject({ path: '/', exists: true });
  expect((await ask(metrics, '/metrics', { tls: { ca } })).text).toContain('znode_count');
  await refused(ask(port, '/readyz'));
  expect(log).toContain(`info admin server on https://127.0.0.1:${port}`);
});

it('serves both with portUnification, and stops while a handshake is pending', async () => {
  const { node, port } = await startServer({ admin: { tls: server, portUnification: true } });
  const silent = dial(port, '127.0.0.1').on('error', () => {});
  await once(silent, 'connect');
  for (const tls of [undefined, { ca }]) expect(await ask(port, '/readyz', { tls })).toMatchObject({ status: 200 });
  await Promise.all([node.stop(), new Promise((closed) => silent.on('close', closed))]);
});

it('reloads certificates without a restart', async () => {
  let tls = server;
  const { port } = await startServer({ admin: { tls: () => tls } });
  await ask(port, '/readyz', { tls: { ca } });
  tls = stranger;
  expect(await ask(port, '/readyz', { tls: { ca: other.cert } })).toMatchObject({ status: 200 });
});

it('with ca requires a certificate, which is an identity', async () => {
  const { node, port } = await startServer({ admin: { tls: { ...server, ca } }, enforceAuthSchemes: ['x509'] });
  await (await node.openSession()).create('/of-alice', 'x', { acl: [{ scheme: 'x509', id: 'CN=alice', perms: 31 }] });
  expect(await askJson(port, '/api/znode?path=/of-alice', { tls: { ...alice, ca } })).toMatchObject({
    data: btoa('x'),
  });
  expect(await ask(port, '/commands/snapshot', { tls: { ...alice, ca } })).toMatchObject({ status: 200 });
  expect(await askJson(port, '/api/znode?path=/of-alice', { tls: { ...server, ca } })).toMatchObject({
    isHidden: true,
  });
  for (const identity of [{}, stranger]) await refused(ask(port, '/readyz', { tls: { ...identity, ca } }));
});

it('requires a certificate where every client port does', async () => {
  const admin = { tls: { ...server, ca, clientAuth: 'want' as const }, portUnification: true };
  const { port } = await startServer({
    clientTls: { ...server, ca },
    admin,
    fourLetterWords: ['*'],
    superDigest: digestId('super:secret'),
  });
  for (const path of ['/api/znode', '/commands/dump', '/commands/snapshot']) {
    for (const tls of [undefined, { ca }])
      expect(await ask(port, path, { tls, ...as('digest any:thing') })).toMatchObject({ status: 401 });
    expect(await ask(port, path, { tls: { ...alice, ca } })).toMatchObject({ status: 200 });
    expect(await ask(port, path, as('digest super:secret'))).toMatchObject({ status: 200 });
  }
});

it('rejects invalid options', async () => {
  await expect(startServer({ admin: { portUnification: true } })).rejects.toThrow(
    'option admin.portUnification: requires admin.tls',
  );
  await expect(startServer({ admin: { tls: { cert: server.cert } } })).rejects.toThrow(/option admin.tls: .*key/);
});

describe('in zoo.cfg', () => {
  const file = (name: string, text: string): string => {
    writeFileSync(join(directory, name), text);
    return join(directory, name);
  };
  const QUORUM = [
    'ssl.quorum.hostnameVerification=false',
    `ssl.quorum.keyStore.location=${file('quorum.pem', stranger.key + stranger.cert)}`,
    `ssl.quorum.trustStore.location=${file('servers.crt', other.cert)}`,
  ];
  const CLIENT = [
    'secureClientPort=2281',
    `ssl.keyStore.location=${file('server.pem', server.key + server.cert)}`,
    `ssl.trustStore.location=${file('clients.crt', ca)}`,
  ];
  const read = (...lines: string[]) =>
    configFromZooCfg(file('zoo.cfg', [`dataDir=${directory}`, 'admin.enableServer=true', ...lines].join('\n')));
  async function serve(...lines: string[]): Promise<number> {
    const { port: _, ...admin } = (await read(...lines)).options.admin!;
    return (await startServer({ admin, enforceAuthSchemes: ['x509'] })).port;
  }

  it('admin.forceHttps presents the quorum certificate and uses the trust store of the client port', async () => {
    const port = await serve('admin.forceHttps=true', 'admin.portUnification=true', ...QUORUM, ...CLIENT);
    expect(await ask(port, '/api/znode', { tls: { ca: other.cert } })).toMatchObject({ status: 401 });
    expect(await ask(port, '/api/znode', { tls: { ...alice, ca: other.cert } })).toMatchObject({ status: 200 });
    await refused(ask(port, '/api/znode', { tls: { ...stranger, ca: other.cert } }));
    await refused(ask(port, '/readyz'));
  });

  it('admin.needClientAuth uses the client trust store, and falls back to the quorum trust store', async () => {
    for (const [more, trusted, untrusted] of [
      [CLIENT, alice, stranger],
      [[], stranger, alice],
    ] as const) {
      const port = await serve('admin.forceHttps=true', 'admin.needClientAuth=true', ...QUORUM, ...more);
      expect(await ask(port, '/api/znode', { tls: { ...trusted, ca: other.cert } })).toMatchObject({ status: 200 });
      for (const identity of [{}, untrusted])
        await refused(ask(port, '/readyz', { tls: { ...identity, ca: other.cert } }));
    }
  });

  it('a CA that is removed from the trust store is no longer trusted', async () => {
    const store = `ssl.trustStore.location=${file('reloaded.crt', ca)}`;
    const port = await serve(
      'admin.forceHttps=true',
      'admin.needClientAuth=true',
      'client.certReload=true',
      ...QUORUM,
      ...CLIENT,
      store,
    );
    await ask(port, '/readyz', { tls: { ...alice, ca: other.cert } });
    file('reloaded.crt', `${other.cert}\n\n`);
    await refused(ask(port, '/readyz', { tls: { ...alice, ca: other.cert } }));
  });

  it('admin.portUnification serves both, and falls back to the client stores', async () => {
    const port = await serve('admin.portUnification=true', ...CLIENT);
    for (const tls of [undefined, { ca }]) expect(await ask(port, '/readyz', { tls })).toMatchObject({ status: 200 });
  });

  it('reports what is missing', async () => {
    await expect(read('admin.forceHttps=true')).rejects.toThrow(
      'admin.forceHttps=true: requires ssl.quorum.keyStore.location',
    );
    const { warnings } = await read('admin.portUnification=true', 'admin.needClientAuth=true');
    expect(warnings.filter((line) => line.startsWith('admin.'))).toHaveLength(2);
  });

  it('applies the other keys', async () => {
    const { options } = await read('admin.snapshot.enabled=false', 'admin.allowedHosts=a.example, b.example');
    expect(options.admin).toEqual({ port: 8080, snapshot: false, allowedHosts: ['a.example', 'b.example'] });
  });
});
