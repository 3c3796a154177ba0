import { hash } from 'node:crypto';
import type { TlsFault } from '../../base/model/errors.ts';
import { type Octets, octetsFromBytes, octetsToBytes } from '../../base/util/bytes.ts';
import type { Clock } from '../../seams/clock.ts';
import {
  type EncryptingSockets,
  type SecretSocket,
  type SecretSockets,
  type SharedSecrets,
  WITH_SECRETS,
} from '../../seams/secret-sockets.ts';
import type { ByteSocket, SocketHandler, Sockets } from '../../seams/sockets.ts';

/*
 * A model of the TLS handshake with a secret. Like the real one, it takes a round trip through the event loop of the
 * accepting side, and a port without it sees garbage. It hides nothing, because no simulated fault reads the bytes.
 */

const TLS_HANDSHAKE = '\x16';
const HELLO_BYTES = 17;
const HANDSHAKE_TIMEOUT = 10_000;

const bytesOf = (octets: string): Uint8Array => octetsToBytes(octets as Octets);
const helloOf = (fingerprint: string): Uint8Array => bytesOf(TLS_HANDSHAKE + fingerprint);
const fingerprintIn = (hello: string): string => hello.slice(1, HELLO_BYTES);

export function encrypting(sockets: Sockets, clock: Clock, isBroken = () => false): EncryptingSockets {
  const encrypt = ({ scope, secrets }: SharedSecrets): SecretSockets => {
    const fingerprints = secrets.map((secret) => hash('sha1', `${scope} ${secret.trim()}`).slice(0, HELLO_BYTES - 1));
    const connect: Sockets['connect'] = (host, port, handler) =>
      dial(sockets, host, port, fingerprints[0], isBroken, handler);
    const listen: Sockets['listen'] = (host, port, accept, done, refused) =>
      sockets.listen(host, port, (socket) => answer(socket, fingerprints, accept, refused, clock), done, refused);
    return { ...sockets, fingerprints, connect, listen };
  };
  return { ...sockets, [WITH_SECRETS]: encrypt };
}

/** `run` can hold a call back until the end of the handshake. */
function secured(socket: ByteSocket, secretIndex: number, run = (call: () => void) => call()): SecretSocket {
  return {
    secretIndex,
    isSecure: true,
    remote: socket.remote,
    get localAddress() {
      return socket.localAddress;
    },
    get pending() {
      return socket.pending;
    },
    write: (bytes: Uint8Array, taken?: () => void) => run(() => socket.write(bytes, taken)),
    end: () => run(() => socket.end()),
    pause: () => run(() => socket.pause()),
    resume: () => run(() => socket.resume()),
    destroy: () => socket.destroy(),
  };
}

function dial(
  sockets: Sockets,
  host: string,
  port: number,
  fingerprint: string,
  isBroken: () => boolean,
  handler: SocketHandler,
): ByteSocket {
  let held: (() => void)[] | null = [];
  let input = '';
  let isConnected = false;
  let fault: TlsFault | undefined;
  const fail = (code: TlsFault): void => {
    fault ??= code;
    socket.destroy();
  };
  const socket = sockets.connect(host, port, {
    opened() {
      isConnected = true;
      if (isBroken()) fail('TLS_PLAIN_PORT');
      else socket.write(helloOf(fingerprint));
    },
    data(chunk) {
      if (held === null) return handler.data(chunk);
      input += octetsFromBytes(chunk);
      if (input[0] !== TLS_HANDSHAKE) return fail('TLS_PLAIN_PORT');
      if (input.length < HELLO_BYTES) return;
      if (fingerprintIn(input) !== fingerprint) return fail('TLS_WRONG_SECRET');
      const calls = held;
      held = null;
      for (const call of calls) call();
      handler.opened();
      if (input.length > HELLO_BYTES) handler.data(bytesOf(input.slice(HELLO_BYTES)));
    },
    ended: () => (held === null ? handler.ended() : fail('TLS_PLAIN_PORT')),
    closed(reason) {
      if (held !== null && isConnected && reason !== '') fault ??= 'TLS_PLAIN_PORT';
      handler.closed(fault ?? reason, fault);
    },
  });
  return secured(socket, 0, (call) => (held === null ? call() : void held.push(call)));
}

function answer(
  socket: ByteSocket,
  fingerprints: readonly string[],
  accept: (socket: ByteSocket) => SocketHandler,
  refused: (reason: string) => void,
  clock: Clock,
): SocketHandler {
  let handler: SocketHandler | undefined;
  let input: string | null = '';
  const timer = clock.setTimer(HANDSHAKE_TIMEOUT, () => socket.destroy());
  const clear = (): void => clock.clearTimer(timer);
  const handOver = (ready: ByteSocket, rest: string): void => {
    let isDestroyed = false;
    const destroy = ready.destroy.bind(ready);
    ready.destroy = () => {
      isDestroyed = true;
      destroy();
    };
    clear();
    handler = accept(ready);
    if (rest.length > 0 && !isDestroyed) handler.data(bytesOf(rest));
  };
  return {
    opened() {},
    data(chunk) {
      if (handler !== undefined || input === null) return handler?.data(chunk);
      input += octetsFromBytes(chunk);
      if (input[0] !== TLS_HANDSHAKE) return handOver(socket, input);
      if (input.length < HELLO_BYTES) return;
      const index = fingerprints.indexOf(fingerprintIn(input));
      socket.write(helloOf(fingerprints[index] ?? '?'.repeat(HELLO_BYTES - 1)));
      if (index >= 0) return handOver(secured(socket, index), input.slice(HELLO_BYTES));
      input = null;
      refused('it has a different secret');
    },
    ended: () => (handler === undefined ? socket.destroy() : handler.ended()),
    closed(reason) {
      clear();
      handler?.closed(reason);
    },
  };
}
