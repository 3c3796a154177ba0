import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { afterEach, expect, it } from 'vitest';
import { eventually } from '../../../support/waiting.ts';
import { PortRig } from './rig.ts';

let rig: PortRig;
afterEach(() => rig.end());

/** What a server has logged since `from`, but for lines that only `debug` shows. */
const linesSince = (from: number): string[] => rig.log.slice(from).filter((line) => !/^\d+ \d+ debug /.test(line));

async function probe(end: (socket: Socket) => void, text?: string): Promise<void> {
  const socket = connect(rig.port(1), '127.0.0.1');
  socket.on('error', () => {});
  await once(socket, 'connect');
  if (text !== undefined) {
    socket.write(text);
    await once(socket, 'data');
  }
  end(socket);
  if (!socket.closed) await once(socket.resume(), 'close');
}

it('logs nothing for probes that connect and close, or send a four-letter word and reset the connection', async () => {
  rig = await PortRig.start({ voters: 1 });
  const before = rig.log.length;
  for (const text of [undefined, 'srvr']) {
    await probe((socket) => socket.end(), text);
    await probe((socket) => socket.resetAndDestroy(), text);
  }
  await eventually('all are gone', () => rig.node(1).metrics().clientConnections === 0);
  expect(linesSince(before)).toEqual([]);
});

it('logs one line for an address with too many connections, in ZooKeeper’s wording', async () => {
  rig = await PortRig.start({ voters: 1, maxClientCnxns: 1 });
  await rig.client();
  const before = rig.log.length;
  for (let i = 0; i < 5; i++) await (await rig.dial()).closed;
  expect(linesSince(before)).toEqual([
    expect.stringContaining('warn Too many connections from 127.0.0.1 - max is 1 (maxClientCnxns)'),
  ]);
});
