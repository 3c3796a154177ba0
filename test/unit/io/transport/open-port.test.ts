import { expect, test } from 'vitest';
import { openPort, type PortOptions } from '../../../../src/io/transport/open-port.ts';
import type { Listener, Sockets } from '../../../../src/seams/sockets.ts';
import { systemClock } from '../../../../src/seams/system-clock.ts';

const listener = {} as Listener;

/** Opens a port whose first attempts to listen fail with these codes. */
function open(codes: string[]): Promise<{ error: Error | null; opened?: Listener; lines: string[] }> {
  const clock = systemClock();
  const lines: string[] = [];
  const listen: Sockets['listen'] = (_host, _port, _accept, done) => {
    const code = codes.shift();
    clock.defer(() => (code === undefined ? done(null, listener) : done(Object.assign(new Error(code), { code }))));
  };
  const logger = (_level: string, line: string) => void lines.push(line);
  const options = {
    sockets: { listen },
    clock,
    logger,
    host: '127.0.0.1',
    port: 2888,
    setting: 'quorumPort',
    bindRetry: 1,
    lookupTime: 0,
    waitsForPort: false,
  };
  return new Promise((resolve) => {
    openPort(options as PortOptions, (error, opened) => resolve({ error, opened, lines }));
  });
}

test.each(['EMFILE', 'ENFILE'])('listening is retried after %s, whatever bindRetry says', async (code) => {
  const lines = ["Couldn't bind to 127.0.0.1:2888, trying again", 'listening on 127.0.0.1:2888'];
  expect(await open([code, code])).toEqual({ error: null, opened: listener, lines });
});

test('another error after a shortage of descriptors ends the attempts', async () => {
  const { error } = await open(['EMFILE', 'EACCES']);
  expect(error?.message).toBe('cannot listen on 127.0.0.1:2888: EACCES. Check quorumPort');
});
