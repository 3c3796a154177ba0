import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { answerCalls } from '../../examples/support/processes.ts';

/* A network between distant servers: ports on loopback that pass on all bytes after a delay. */

function pass(from: Socket, to: Socket, delay: number): void {
  from.on('data', (bytes) => setTimeout(() => to.write(bytes), delay));
  from.on('close', () => setTimeout(() => to.destroy(), delay));
  // 'close' follows.
  from.on('error', () => {});
}

/** Resolves with a port that leads to `port`, and takes `delay` ms in each direction. */
async function open({ port, delay }: { port: number; delay: number }): Promise<number> {
  const server = createServer({ noDelay: true }, (near) => {
    const far = connect({ port, host: '127.0.0.1', noDelay: true });
    pass(near, far, delay);
    pass(far, near, delay);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
}

const handlers = { open };
export type DelayHandlers = typeof handlers;

answerCalls(handlers);
