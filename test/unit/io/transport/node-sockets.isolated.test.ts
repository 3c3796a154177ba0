import { isIP, type LookupFunction } from 'node:net';
import { networkInterfaces } from 'node:os';
import { describe, expect, it } from 'vitest';
import { freePorts } from '../../../../examples/support/ports.ts';
import { nodeSockets } from '../../../../src/nodejs/net/sockets.ts';
import type { ByteSocket, Listener } from '../../../../src/seams/sockets.ts';
import type { SocketsHarness } from '../../../../src/testing/conformance/sockets/bench.ts';
import { socketsConformance } from '../../../../src/testing/conformance/sockets/suite.ts';
import { itConforms } from '../../../support/conformance.ts';
import { eventually } from '../../../support/waiting.ts';

/** As the machine's own one, it has an answer for `localhost` and for no name at all. */
const KNOWN = ['far.test', 'localhost', ''];
const lookup: LookupFunction = (host, options, callback) => {
  const error = KNOWN.includes(host) ? null : Object.assign(new Error(`ENOTFOUND ${host}`), { code: 'ENOTFOUND' });
  setImmediate(() =>
    options.all ? callback(error, [{ address: '127.0.0.1', family: 4 }]) : callback(error, '127.0.0.1', 4),
  );
};

async function harness(mode): Promise<SocketsHarness> {
  return {
    near: nodeSockets({ lookup }, mode),
    far: nodeSockets({}, mode),
    address: '127.0.0.1',
    name: 'far.test',
    unknownName: 'nobody.test',
    foreignAddress: '203.0.113.1',
    freePort: async () => (await freePorts(1))[0],
    sleep: (ms) => new Promise((resolve) => setTimeout(resolve, ms)),
    dispose: async () => {},
  };
}

describe.each([{ reusesChunks: false }, { reusesChunks: true }])("Node's sockets with %o", (mode) => {
  itConforms(socketsConformance(() => harness(mode)));
});

describe('a custom lookup', () => {
  const kinds: Record<string, LookupFunction> = {
    'that fails at once': (host, _options, callback) => callback(new Error(`nobody knows ${host}`), ''),
    'that throws': (host) => {
      throw new Error(`nobody knows ${host}`);
    },
    'that answers twice': (host, _options, callback) => {
      callback(new Error(`nobody knows ${host}`), '');
      callback(null, '127.0.0.1', 4);
    },
  };
  it.each(Object.keys(kinds))('%s reports one result, asynchronously', async (kind) => {
    const sockets = nodeSockets({ lookup: kinds[kind] });
    const told: string[] = [];
    const tell = (what: string) => (text?: string) => void told.push(`${what} ${text}`);
    sockets.connect('far.test', 1, { opened: tell('opened'), data() {}, ended: tell('ended'), closed: tell('closed') });
    sockets.lookup('far.test', (error, address) => tell('found')(error?.message ?? address));
    expect(told).toEqual([]);
    await eventually('two notifications', () => told.length >= 2);
    await new Promise((resolve) => setTimeout(resolve, 20));
    expect(told.sort()).toEqual(['closed nobody knows far.test', 'found nobody knows far.test']);
  });
});

const hasIpv6 = Object.values(networkInterfaces()).some((found) => found?.some(({ address }) => address === '::1'));

describe('all addresses', () => {
  const quiet = { opened() {}, data() {}, ended() {}, closed() {} };
  const reached = (host: string, port: number): Promise<boolean> =>
    new Promise((resolve) => {
      const end = (is: boolean) => () => {
        socket.destroy();
        resolve(is);
      };
      const socket = nodeSockets().connect(host, port, { ...quiet, opened: end(true), closed: end(false) });
    });
  it.each([
    ['::', [true, hasIpv6]],
    ['0.0.0.0', [true, false]],
  ])('%s is reached over IPv4 and over IPv6: %j', async (host, expected) => {
    const [port] = await freePorts(1);
    const listener = await new Promise<Listener>((resolve, reject) => {
      const done = (error: Error | null, made?: Listener) => (made === undefined ? reject(error) : resolve(made));
      nodeSockets().listen(host, port, () => quiet, done, expect.unreachable);
    });
    expect([await reached('127.0.0.1', port), await reached('::1', port)]).toEqual(expected);
    await new Promise<void>((resolve) => listener.close(resolve));
  });
});

it('a lookup gives every address of the name', async () => {
  const found = ['10.1.1.1', 'fd00::1', '10.1.1.2'];
  const lookup: LookupFunction = (_host, options, callback) => {
    if (options.all)
      callback(
        null,
        found.map((address) => ({ address, family: isIP(address) })),
      );
    else callback(null, found[0], 4);
  };
  const answer = await new Promise((resolve) => nodeSockets({ lookup }).lookup('far.test', (...args) => resolve(args)));
  expect(answer).toEqual([null, found[0], found]);
  const own = await new Promise((resolve) => nodeSockets({ lookup }).lookup('::1', (...args) => resolve(args)));
  expect(own).toEqual([null, '::1', ['::1']]);
});

it('a closed listener and closed sockets leak no handle', async () => {
  const handles = () => process.getActiveResourcesInfo().filter((kind) => /TCP/.test(kind)).length;
  const before = handles();
  const [port] = await freePorts(1);
  const sockets = nodeSockets();
  let gone = 0;
  const quiet = { opened() {}, data() {}, ended() {}, closed: () => void gone++ };
  const listener = await new Promise<Listener>((resolve, reject) => {
    const accept = (socket: ByteSocket) => {
      socket.destroy();
      return quiet;
    };
    sockets.listen(
      '127.0.0.1',
      port,
      accept,
      (error, made) => (made === undefined ? reject(error) : resolve(made)),
      expect.unreachable,
    );
  });
  const dialled = sockets.connect('127.0.0.1', port, { ...quiet, ended: () => dialled.destroy() });
  await eventually('both ends close', () => gone === 2);
  await new Promise<void>((resolve) => listener.close(resolve));
  expect(handles()).toBe(before);
});
