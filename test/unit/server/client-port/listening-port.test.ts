import { expect, onTestFinished, test, vi } from 'vitest';
import { freePorts } from '../../../../examples/support/ports.ts';
import { systemClock } from '../../../../src/index.ts';
import { nodeSockets } from '../../../../src/nodejs/net/sockets.ts';
import { ListeningPort } from '../../../../src/server/client-port/listening-port.ts';
import { eventually } from '../../../support/waiting.ts';

const host = '127.0.0.1';

test('a port that moves to its own address, or back to it, keeps its listener', async () => {
  const [home, other] = await freePorts(2);
  const [sockets, logger, opened, failed] = [nodeSockets(), vi.fn(), vi.fn(), vi.fn()];
  const options = { clock: systemClock(), logger, initTime: 5000, electionPortBindRetry: 3 };
  const port = new ListeningPort(options as never, { host, port: home, sockets }, 'clientHost', vi.fn());
  onTestFinished(() => new Promise<void>((resolve) => port.close(resolve)));
  const listen = vi.spyOn(sockets, 'listen');
  port.open(opened, failed);
  port.move(host, home);
  await eventually('the port is open', () => opened.mock.calls.length === 1);
  for (const to of [home, other, home]) port.move(host, to);
  expect([port.port, listen.mock.calls.length]).toEqual([home, 2]);

  port.move(host, other);
  await eventually('the port has moved', () => opened.mock.calls.length === 2);
  expect([port.port, failed.mock.calls]).toEqual([other, []]);
});
