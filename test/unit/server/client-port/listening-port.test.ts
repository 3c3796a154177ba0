import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import { freePorts } from '../../../../examples/support/ports.ts';
import { systemClock } from '../../../../src/index.ts';
import { nodeSockets } from '../../../../src/nodejs/net/sockets.ts';
import { ListeningPort } from '../../../../src/server/client-port/listening-port.ts';
import { eventually } from '../../../support/waiting.ts';

const LOOPBACK = '127.0.0.1';

async function openAt(host: string, number: number) {
  const [sockets, logger, opened, failed] = [nodeSockets(), vi.fn(), vi.fn(), vi.fn()];
  const options = { clock: systemClock(), logger, initTime: 5000, electionPortBindRetry: 3 };
  const accept = vi.fn(() => ({ opened() {}, data() {}, ended() {}, drained() {}, closed() {} }));
  const port = new ListeningPort(options as never, { host, port: number, sockets }, 'clientHost', accept);
  onTestFinished(() => new Promise<void>((resolve) => port.close(resolve)));
  const listen = vi.spyOn(sockets, 'listen');
  const hasOpened = (times: number) => eventually('the port is open', () => opened.mock.calls.length === times);
  const warnings = () => logger.mock.calls.filter(([level]) => level === 'warn');
  async function expectToAccept(at: number): Promise<void> {
    const socket = connect(at, LOOPBACK);
    await once(socket, 'connect');
    await eventually('the connection is accepted', () => accept.mock.calls.length === 1);
    socket.destroy();
    expect(failed).not.toHaveBeenCalled();
  }
  port.open(opened, failed);
  await hasOpened(1);
  return { port, listen, hasOpened, warnings, expectToAccept };
}

test('a port that moves to its own address keeps its listener', async () => {
  const [home] = await freePorts(1);
  const { port, listen, expectToAccept } = await openAt(LOOPBACK, home);
  port.move(LOOPBACK, home);
  await expectToAccept(home);
  expect(listen).toHaveBeenCalledOnce();
});

test.each([
  ['a name to its address', 'localhost', true],
  ['port 0 to the port that was chosen', LOOPBACK, false],
])('a port does not wait for its own listener when it moves from %s', async (_, host, isFixed) => {
  const { port, hasOpened, warnings, expectToAccept } = await openAt(host, isFixed ? (await freePorts(1))[0] : 0);
  port.move(LOOPBACK, port.port);
  await hasOpened(2);
  await expectToAccept(port.port);
  expect(warnings()).toEqual([]);
});

test('a port can move back before it has arrived', async () => {
  const [home, other] = await freePorts(2);
  const { port, hasOpened, warnings, expectToAccept } = await openAt(LOOPBACK, home);
  for (const to of [other, home]) port.move(LOOPBACK, to);
  await hasOpened(2);
  await expectToAccept(home);
  expect([port.port, warnings()]).toEqual([home, []]);
});

test('a port waits for its new address even if it has had to close the old one', async () => {
  const [home] = await freePorts(1);
  const { port, hasOpened, warnings, expectToAccept } = await openAt('127.0.0.2', home);
  const other = createServer().listen(home, LOOPBACK);
  onTestFinished(() => void other.close());
  await once(other, 'listening');
  port.move(LOOPBACK, home);
  await eventually('the port is found in use', () => warnings().length === 1);
  other.close();
  await hasOpened(2);
  await expectToAccept(home);
});
