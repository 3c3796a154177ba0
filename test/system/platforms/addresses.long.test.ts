import dns from 'node:dns';
import { once } from 'node:events';
import net from 'node:net';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { freePorts } from '../../../examples/support/ports.ts';
import { createEnsembleNode, memoryStorage, nodeSockets, type Sockets, systemClock } from '../../../src/index.ts';
import { AddressCache } from '../../../src/io/transport/address-cache.ts';
import { firstOfEachFamily } from '../../../src/io/transport/listen-addresses.ts';
import type { LookupFunction } from '../../../src/nodejs/net/sockets.ts';
import { has } from '../../support/prerequisites.ts';
import { eventually, passes } from '../../support/waiting.ts';
import { intercept, systemError } from './emulation.ts';

const NAME = 'dual.test';
/** Stands in for ::1, so that these tests need no IPv6. */
const SECOND = '127.0.0.2';
const IGNORE = { opened() {}, data() {}, ended() {}, closed() {} };

/** NAME resolves to ::1 and 127.0.0.1. With `code`, listening on an IPv6 address fails. All ports stay on loopback. */
function emulateNetwork(code?: string): void {
  const both = [
    { address: '::1', family: 6 },
    { address: '127.0.0.1', family: 4 },
  ];
  intercept(dns, 'lookup', (real) => (host, options, done) => {
    if (host !== NAME) return real(host, options, done);
    return options.all ? setImmediate(done, null, both) : setImmediate(done, null, '::1', 6);
  });
  intercept(net.Server.prototype, 'listen', (real) => {
    return function (options, ...rest) {
      if (typeof options !== 'object') return real.call(this, options, ...rest);
      const { host = '127.0.0.1' } = options;
      const isIpv6 = host === NAME || host.includes(':');
      if (isIpv6 && code !== undefined) return setImmediate(() => this.emit('error', systemError(code)));
      return real.call(this, { ...options, host: isIpv6 ? SECOND : host }, ...rest);
    };
  });
}

/** A node with every kind of plaintext port on `host`. */
async function nodeOn(host: string) {
  const ports = await freePorts(5);
  const [quorumPort, electionPort, clientPort, admin, prometheus] = ports;
  const log: string[] = [];
  const node = createEnsembleNode({
    id: 1,
    servers: [{ id: 1, host: NAME, quorumPort, electionPort }],
    storage: memoryStorage(),
    insecure: true,
    listenHost: host,
    electionPortBindRetry: 1,
    clientPort,
    clientHost: host,
    admin: { port: admin, host },
    prometheus: { port: prometheus, host },
    logger: (level, line) => void log.push(`${level} ${line}`),
  });
  onTestFinished(() => node.stop().catch(() => {}));
  return { node, ports, log };
}

async function openPorts(host: string, ports: readonly number[]): Promise<number[]> {
  const open: number[] = [];
  for (const port of ports) {
    const socket = net.connect(port, host);
    await once(socket, 'connect').then(
      () => open.push(port),
      () => {},
    );
    socket.destroy();
  }
  return open;
}

async function occupy(host: string, port: number): Promise<net.Server> {
  const server = net.createServer((socket) => socket.destroy()).listen(port, host);
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  return server;
}

describe('a host without IPv6', () => {
  it.each([
    ['::', 'EAFNOSUPPORT'],
    ['0:0:0:0:0:0:0:0', 'EAFNOSUPPORT'],
    [NAME, 'EAFNOSUPPORT'],
    [NAME, 'EADDRNOTAVAIL'],
  ])('opens every port of %s on IPv4 (%s)', async (host, code) => {
    emulateNetwork(code);
    const { node, ports, log } = await nodeOn(host);
    await node.start();
    await eventually(
      'the ports are open',
      passes(async () => expect(await openPorts('127.0.0.1', ports)).toEqual(ports)),
    );
    expect(log.some((line) => /^info .* does not listen on ::1/.test(line))).toBe(host === NAME);
  });

  it('fails to start on an explicit IPv6 address', async () => {
    emulateNetwork('EAFNOSUPPORT');
    const { node } = await nodeOn('::1');
    await expect(node.start()).rejects.toMatchObject({ code: 'PORT_UNAVAILABLE', cause: { code: 'EAFNOSUPPORT' } });
  });
});

describe.runIf(has('127.0.0.2'))('a name with both address families', () => {
  it('has every port on both addresses, until the node stops', async () => {
    emulateNetwork();
    const { node, ports } = await nodeOn(NAME);
    await node.start();
    for (const host of ['127.0.0.1', SECOND])
      await eventually(
        'the ports are open',
        passes(async () => expect(await openPorts(host, ports)).toEqual(ports)),
      );
    await node.stop();
    for (const host of ['127.0.0.1', SECOND]) expect(await openPorts(host, ports)).toEqual([]);
  });

  it('fails to start if a port is in use on one of them, and releases the other', async () => {
    emulateNetwork();
    const { node, ports } = await nodeOn(NAME);
    await occupy(SECOND, ports[0]);
    await expect(node.start()).rejects.toMatchObject({ code: 'PORT_UNAVAILABLE', cause: { code: 'EADDRINUSE' } });
    expect(await openPorts('127.0.0.1', [ports[0]])).toEqual([]);
  });

  it('listens on the first address of each family, and avoids link-local ones', () => {
    expect(firstOfEachFamily(['fe80::1', 'fd00::1', 'fd00::2', '10.0.0.1', '10.0.0.2'])).toEqual([
      '10.0.0.1',
      'fd00::1',
    ]);
    expect(firstOfEachFamily(['fe80::1%eth0'])).toEqual(['fe80::1%eth0']);
  });
});

describe('dialling a name', () => {
  async function dial(lookup?: LookupFunction): Promise<string> {
    const [port] = await freePorts(1);
    await occupy('127.0.0.1', port);
    return new Promise((resolve) => {
      const handler = { ...IGNORE, opened: () => resolve('opened'), closed: resolve };
      const socket = nodeSockets({ lookup }).connect(NAME, port, handler);
      onTestFinished(() => socket.destroy());
    });
  }

  it('reaches a peer that listens only on IPv4, although the process has disabled family autoselection', async () => {
    emulateNetwork();
    const before = net.getDefaultAutoSelectFamily();
    net.setDefaultAutoSelectFamily(false);
    onTestFinished(() => net.setDefaultAutoSelectFamily(before));
    expect(await dial()).toBe('opened');
  });

  it('accepts a lookup function that always returns a single address', async () => {
    expect(await dial((_host, _options, done) => setImmediate(done, null, '127.0.0.1', 4))).toBe('opened');
  });

  it('alternates between the known addresses while every DNS response is late', async () => {
    const pending: (() => void)[] = [];
    const connect = vi.fn((_host: string) => ({}));
    const lookup: Sockets['lookup'] = (_host, done) => pending.push(() => done(null, '::1', ['::1', '127.0.0.1']));
    const sockets = { connect, lookup } as unknown as Sockets;
    const cache = new AddressCache(sockets, new Map(), { clock: systemClock(), logger() {} });
    cache.track([NAME]);
    onTestFinished(() => cache.stop());
    for (const count of [1, 2]) {
      pending.shift()?.();
      cache.connect(NAME, 1, IGNORE);
      await eventually('the attempts to connect', () => connect.mock.calls.length === count);
    }
    expect(connect.mock.calls.map(([host]) => host)).toEqual(['::1', '127.0.0.1']);
  });
});

describe('an HTTP port that another process holds', () => {
  it('is reported once, and opened when it is free', async () => {
    emulateNetwork();
    const { node, ports, log } = await nodeOn('127.0.0.1');
    const previous = await occupy('127.0.0.1', ports[3]);
    let attempts = 0;
    intercept(net.Server.prototype, 'listen', (real) => {
      return function (options, done) {
        if (options.port === ports[3] && ++attempts === 3) previous.close();
        return real.call(this, options, done);
      };
    });
    await node.start();
    await eventually(
      'the admin server listens',
      passes(() => expect(log).toContain(`info admin server on http://127.0.0.1:${ports[3]}`)),
      { timeout: 30_000 },
    );
    expect(log.filter((line) => line.startsWith('error'))).toEqual([expect.stringMatching(/until the port is free$/)]);
    expect((await fetch(`http://127.0.0.1:${ports[3]}/livez`)).status).toBe(200);
  });
});
