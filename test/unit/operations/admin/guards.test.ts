import { once } from 'node:events';
import { connect as dial } from 'node:net';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { freePorts } from '../../../../examples/support/ports.ts';
import { digestId, READ_ACL } from '../../../../src/index.ts';
import { HttpService } from '../../../../src/nodejs/http/server.ts';
import type { ServiceHost } from '../../../../src/server/node/service.ts';
import { resolveAdmin } from '../../../../src/server/options/http.ts';
import { eventually } from '../../../support/waiting.ts';
import { as, ask, askJson, startServer, stopServers } from './http.ts';

afterEach(stopServers);

const ANN = { perms: 31, scheme: 'digest', id: digestId('ann:pass') };
const SUPER = { superDigest: digestId('super:secret') };

it("the users of a proxy do not get the rights of the proxy's address", async () => {
  const { node, port, audit } = await startServer({ admin: { pageChanges: true } });
  await node.session.create('/open');
  const acl = ['127.0.0.1', '0.0.0.0/0', '::/0'].map((id) => ({ perms: 31, scheme: 'ip', id }));
  await node.session.create('/local', 'private', { acl });
  const attempt = async (path: string, headers: Record<string, string>) => {
    const body = JSON.stringify({ kind: 'setData', path, data: '', version: node.tree.exists(path)!.version });
    const { isHidden = false } = await askJson(port, `/api/znode?path=${path}`, { headers });
    const change = await ask(port, '/api/change', {
      body,
      headers: { 'content-type': 'application/json', ...headers },
    });
    return [isHidden, change.status];
  };
  for (const headers of [
    { 'x-forwarded-host': 'localhost' },
    { 'x-forwarded-for': '10.0.0.1' },
    { forwarded: 'for=x' },
  ]) {
    expect(await attempt('/local', headers)).toEqual([true, 403]);
    expect(await attempt('/open', headers)).toEqual([false, 200]);
  }
  expect(audit.findLast((line) => line.includes('znode=/open'))).toContain('ip=proxy-127.0.0.1');
  expect(await attempt('/local', {})).toEqual([false, 200]);
});

describe('snapshot and restore', () => {
  it('need permissions on every znode, not only on the root', async () => {
    const { node, port } = await startServer({ ...SUPER, admin: { restore: true, restoreInterval: 0 } });
    const statuses = async (who: string) => [
      (await ask(port, '/commands/snapshot', as(`digest ${who}`))).status,
      // The body is no snapshot: 500 shows that it was read.
      (await ask(port, '/commands/restore', { ...as(`digest ${who}`), body: 'x' })).status,
    ];
    const session = await node.openSession();
    expect(await statuses('any:thing')).toEqual([200, 500]);
    await session.create('/private', '', { acl: [ANN] });
    expect([await statuses('any:thing'), await statuses('ann:pass')]).toEqual([
      [403, 403],
      [200, 500],
    ]);
    await session.delete('/private');
    // Everybody may read it, but the hash of ann's password is hidden.
    await session.create('/hash', '', { acl: [ANN, ...READ_ACL] });
    expect(await statuses('any:thing')).toEqual([403, 403]);
    await session.delete('/hash');
    // It shares its ACL with /zookeeper/config.
    await session.create('/constant', '', { acl: READ_ACL });
    expect([await statuses('any:thing'), await statuses('super:secret')]).toEqual([
      [200, 403],
      [200, 500],
    ]);
  });

  it('are audited, even when they are refused', async () => {
    const { node, port, audit } = await startServer({ ...SUPER, admin: { restore: true } });
    await (await node.openSession()).create('/private', '', { acl: [ANN] });
    for (const who of ['any:thing', 'super:secret']) {
      const { bytes } = await ask(port, '/commands/snapshot', as(`digest ${who}`));
      await ask(port, '/commands/restore', { ...as(`digest ${who}`), body: bytes });
    }
    expect(audit.filter((line) => /snapshot|restore/.test(line))).toEqual([
      'user=127.0.0.1,any\tip=127.0.0.1\toperation=snapshot\tresult=failure',
      'user=127.0.0.1,any\tip=127.0.0.1\toperation=restore\tresult=failure',
      'user=127.0.0.1,super\tip=127.0.0.1\toperation=snapshot\tresult=success',
      'user=127.0.0.1,super\tip=127.0.0.1\toperation=restore\tresult=invoked',
      'user=127.0.0.1,super\tip=127.0.0.1\toperation=restore\tresult=success',
    ]);
  });

  it('a restore is refused if an ACL revokes access during the upload', async () => {
    const { node, port } = await startServer({ admin: { restore: true } });
    const { bytes } = await ask(port, '/commands/snapshot', as('digest any:thing'));
    const socket = dial(port, '127.0.0.1');
    const head = [
      'POST /commands/restore HTTP/1.1',
      'Host: localhost',
      'Authorization: digest any:thing',
      'Connection: close',
    ];
    socket.write(`${[...head, 'Expect: 100-continue', `Content-Length: ${bytes.length}`].join('\r\n')}\r\n\r\n`);
    await once(socket, 'data');
    await (await node.openSession()).create('/private', '', { acl: [ANN] });
    socket.write(bytes);
    expect(Buffer.concat(await socket.toArray()).toString()).toMatch(/^HTTP\/1.1 403/);
    expect(node.tree.exists('/private')).toBeDefined();
  });

  it('the snapshot can be switched off', async () => {
    const { port } = await startServer({ ...SUPER, admin: { snapshot: false } });
    for (const name of ['snapshot', 'snap', 'sn%61p']) {
      const { status, text } = await ask(port, `/commands/${name}`, as('digest super:secret'));
      expect([status, text]).toEqual([503, expect.stringContaining('admin.snapshot.enabled')]);
    }
  });
});

describe('cross-site requests', () => {
  const GUARDED = ['snapshot', 'dump', 'watches', 'wchp', 'connections', 'stat_reset', 'crst'].map(
    (name) => `/commands/${name}`,
  );
  const FOREIGN = [
    { host: 'other.example' },
    { origin: 'http://other.example' },
    { origin: 'null' },
    { 'sec-fetch-site': 'cross-site' },
    { 'x-forwarded-host': 'other.example', origin: 'http://other.example' },
    { 'x-forwarded-host': 'zk.example, other.example' },
    { 'x-forwarded-host': 'zk.example', host: 'other.example' },
    { 'x-forwarded-host': 'zk.example', origin: 'http://zk.example:81' },
    { 'x-forwarded-host': 'zk.example', origin: 'http://zk.example', 'sec-fetch-site': 'same-site' },
  ];

  it('get no znodes and no sessions, and change nothing', async () => {
    const { port } = await startServer({ admin: { restore: true, allowedHosts: ['ZK.example'] } });
    const statusOf = async (path: string, headers: object) => {
      const body = path.endsWith('restore') ? 'x' : undefined;
      return (await ask(port, path, { body, headers: { authorization: 'digest any:thing', ...headers } })).status;
    };
    for (const path of [...GUARDED, '/commands/restore', '/api/znode']) {
      for (const headers of FOREIGN)
        expect([path, headers, await statusOf(path, headers)]).toEqual([path, headers, 403]);
      const own = { host: 'zk.example:8080', origin: 'http://zk.example:8080', 'sec-fetch-site': 'same-origin' };
      const proxied = { 'x-forwarded-host': 'zk.example:8443', origin: 'https://zk.example:8443' };
      for (const headers of [own, proxied])
        expect(await statusOf(path, headers)).toBe(path.endsWith('restore') ? 500 : 200);
    }
  });

  it('probes and monitoring may use any name', async () => {
    const { port } = await startServer();
    for (const path of ['/readyz', '/commands/ruok', '/commands/monitor', '/commands/leader'])
      expect(
        await ask(port, path, { headers: { host: 'zk-0.service', authorization: 'Basic cHJveHk6cHc=' } }),
      ).toMatchObject({
        status: 200,
      });
  });
});

describe('credentials', () => {
  it('accumulate, and may have any characters', async () => {
    const { node, port, log } = await startServer({
      saslUsers: { zoë: 'pä:ß €', joé: 'é' },
      enforceAuthSchemes: ['sasl'],
    });
    await (await node.openSession()).create('/private', 'x', { acl: [ANN] });
    const utf8 = Buffer.from('sasl zoë:pä:ß €').toString('latin1');
    const read = (headers: string[]) => askJson(port, '/api/znode?path=/private', as(headers));
    expect(await read([utf8])).toEqual({ path: '/private', exists: true, isHidden: true });
    expect(await read([utf8, 'digest ann:pass'])).toMatchObject({ data: btoa('x') });
    expect(await read(['sasl joé:é', 'digest ann:pass'])).toMatchObject({ data: btoa('x') });
    for (const wrong of ['sasl', 'sasl :', 'sasl joé', 'sasl joé:WRONG', 'x509', 'super'])
      expect(await read([utf8, wrong])).toEqual({ error: 'Not authenticated' });
    expect(log.filter((line) => line.includes('credentials'))).toEqual([
      'warn the credentials of an HTTP request from 127.0.0.1 were rejected',
    ]);
  });

  it("ignore a proxy's Authorization header, unless an auth provider has its scheme", async () => {
    const Bearer = { authenticate: (token: Uint8Array) => (Buffer.from(token).toString() === 'valid' ? 'ann' : null) };
    const { node, port } = await startServer({ authProviders: { Bearer } });
    const acl = [{ perms: 31, scheme: 'digest', id: digestId('zoë:100% ß ') }];
    await (await node.openSession()).create('/private', 'x', { acl });
    const proxy = { authorization: `Basic ${btoa('ops:pass')}` };
    const read = (headers: Record<string, string>) => askJson(port, '/api/znode?path=/private', { headers });
    expect(await read(proxy)).toMatchObject({ isHidden: true });
    expect(await ask(port, '/commands/snapshot', { headers: proxy })).toMatchObject({ status: 401 });
    const own = `digest ${encodeURIComponent('zoë:100% ß ')}`;
    expect(await read({ ...proxy, 'zab-authorization': own })).toMatchObject({ data: btoa('x') });
    expect(await read({ ...proxy, 'zab-authorization': 'Basic x' })).toEqual({ error: 'Not authenticated' });
    expect(await read({ authorization: 'Bearer forged' })).toEqual({ error: 'Not authenticated' });
    expect(await read({ authorization: 'Bearer valid' })).toMatchObject({ isHidden: true });
  });
});

describe('pipelined requests', () => {
  const REQUEST = 'GET / HTTP/1.1\r\nHost: localhost\r\n\r\n';

  async function serve(body: string | Uint8Array) {
    const [port] = await freePorts(1);
    const handler = vi.fn(async () => ({ body }));
    const service = new HttpService('admin', 'test', resolveAdmin({ port }), handler);
    await new Promise((listening) =>
      service.open({ node: { id: 1 }, listening, logger: () => {} } as unknown as ServiceHost),
    );
    return { port, handler, service };
  }

  it('are answered one by one, so unread responses stop the work', async () => {
    // More than the buffers of the kernel take.
    const { port, handler, service } = await serve(new Uint8Array(64 << 20));
    const socket = dial(port, '127.0.0.1');
    socket.write(REQUEST.repeat(50));
    await once(socket, 'readable');
    await ask(port, '/');
    expect(handler).toHaveBeenCalledTimes(2);
    socket.destroy();
    await service.close();
  });

  it('are all answered up to the limit, beyond which the connection closes', async () => {
    const { port, handler, service } = await serve('answer');
    const socket = dial(port, '127.0.0.1').on('error', () => {});
    let text = '';
    socket.on('data', (chunk) => (text += chunk)).write(REQUEST.repeat(101));
    await eventually('all answers', () => text.split('answer').length === 102);
    socket.write(REQUEST.repeat(1000));
    await new Promise((closed) => socket.on('close', closed));
    expect(handler.mock.calls.length).toBeLessThan(200);
    await service.close();
  });
});
