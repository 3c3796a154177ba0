import type { Clock } from '../../../../src/seams/clock.ts';
import type { ByteSocket, Listener, SocketHandler, Sockets } from '../../../../src/seams/sockets.ts';
import { socketsConformance } from '../../../../src/testing/conformance/sockets/suite.ts';
import { Rig } from '../network-kit.ts';
import { all, type Breaches, itEnforces, nothing, overlay, refuse } from './contract.ts';
import { socketsHarness } from './simulated-harnesses.ts';

/** Replaces methods of correct sockets. */
type Fault = (sockets: Sockets, clock: Clock) => Partial<Sockets>;

/** The correct parts of one end of a connection. */
interface End {
  socket: ByteSocket;
  handler: SocketHandler;
  readonly clock: Clock;
  /** The fault can keep its state here. */
  count: number;
}

/** Replaces members and events of both ends of each connection. */
const onEnd =
  (spoil: (end: End) => Partial<ByteSocket & SocketHandler>): Fault =>
  (sockets, clock) => ({
    connect(host, port, handler, ...rest) {
      const end = { handler, clock, count: 0 } as End;
      const changes = spoil(end);
      end.socket = sockets.connect(
        host,
        port,
        overlay(() => handler, changes),
        ...rest,
      );
      return overlay(() => end.socket, changes);
    },
    listen(host, port, accept, ...rest) {
      const accepting = (socket: ByteSocket): SocketHandler => {
        const end = { socket, clock, count: 0 } as End;
        const changes = spoil(end);
        end.handler = accept(overlay(() => socket, changes));
        return overlay(() => end.handler, changes);
      };
      sockets.listen(host, port, accepting, ...rest);
    },
  });

const onListener =
  (spoil: (listener: Listener) => Partial<Listener>): Fault =>
  (sockets) => ({
    listen: (host, port, accept, done, onError) =>
      sockets.listen(
        host,
        port,
        accept,
        (error, listener) => done(error, listener && overlay(() => listener, spoil(listener))),
        onError,
      ),
  });

const OPENS = 'opens on both sides';
const END = 'end follows all';
const EARLY = 'is pending, and is sent first';
const DESTROY = 'destroy closes both sides';
const LATE = 'nothing is taken after destroy';
const REFUSED = 'a refused connection';
const INVALID = 'an invalid address';
const EMPTY = 'an empty write';
const RESUME = 'one resume undoes';
const EARLY_PAUSE = 'paused while connecting';
const BACKPRESSURE = 'applies backpressure';
const NAME = 'a name resolves';
const BUSY = 'a busy or invalid port';

const breaches: Breaches<Fault> = {
  'None is delivered synchronously': [
    [
      'closed inside destroy',
      OPENS,
      onEnd((e) => ({ closed: nothing, destroy: () => all(e.socket.destroy(), e.handler.closed('')) })),
    ],
  ],
  'any method of the socket from inside': [
    [
      'a write that is lost inside opened',
      'inside each of its events',
      onEnd((e) => ({
        opened: () => all(e.count++, e.handler.opened(), e.count--),
        write: (...args) => e.count > 0 || e.socket.write(...args),
      })),
    ],
    [
      'a write that is lost inside accept',
      'write while it accepts',
      onEnd((e) => ({ write: (...args) => e.handler && e.socket.write(...args) })),
    ],
  ],
  'An outgoing connection is established': [['opened never', OPENS, onEnd(() => ({ opened: nothing }))]],
  'Called once, before `data`': [
    ['opened twice', OPENS, onEnd((e) => ({ opened: () => all(e.handler.opened(), e.handler.opened()) }))],
    [
      'no opened while paused',
      EARLY_PAUSE,
      onEnd((e) => ({
        pause: () => all(e.count++, e.socket.pause()),
        opened: () => e.count > 0 || e.handler.opened(),
      })),
    ],
  ],
  'Not called for an accepted connection': [
    [
      'opened for a failed attempt',
      REFUSED,
      onEnd((e) => ({ closed: (why) => all(e.handler.opened(), e.handler.closed(why)) })),
    ],
  ],
  'up to 128 KiB': [
    [
      'one large chunk',
      END,
      onEnd((e) => {
        const chunks: Uint8Array[] = [];
        return {
          data: (chunk) => chunks.push(Uint8Array.from(chunk)),
          ended: () => all(e.handler.data(Buffer.concat(chunks)), e.handler.ended()),
        };
      }),
    ],
  ],
  'will send nothing more': [['ended never', END, onEnd(() => ({ ended: nothing }))]],
  'at most once, after all its data': [
    ['ended twice', END, onEnd((e) => ({ ended: () => all(e.handler.ended(), e.handler.ended()) }))],
  ],
  'Writes still reach it': [
    ['an automatic end', END, onEnd((e) => ({ ended: () => all(e.handler.ended(), e.socket.end()) }))],
  ],
  'Called exactly once and last': [
    ['closed never', DESTROY, onEnd(() => ({ closed: nothing }))],
    ['closed twice', DESTROY, onEnd((e) => ({ closed: (why) => all(e.handler.closed(why), e.handler.closed(why)) }))],
  ],
  'empty if there was no error': [
    ['a reason without an error', END, onEnd((e) => ({ closed: () => e.handler.closed('closed') }))],
  ],
  'After a failed attempt': [
    ['an error without a reason', REFUSED, onEnd((e) => ({ closed: () => e.handler.closed('') }))],
  ],
  'if that is the reason': [
    ['a code without an error', END, onEnd((e) => ({ closed: (why) => e.handler.closed(why, 'any' as never) }))],
  ],
  'An ordered byte stream': [
    [
      'a repeated block of 64 KiB',
      END,
      onEnd((e) => ({ write: (bytes) => e.socket.write(bytes.slice().copyWithin(65_536, 0, 65_536)) })),
    ],
    [
      'a view that is read from the start of its buffer',
      END,
      onEnd((e) => ({ write: (bytes) => e.socket.write(new Uint8Array(bytes.buffer, 0, bytes.length)) })),
    ],
  ],
  'No method throws;': [
    [
      'an end that throws after the close',
      LATE,
      onEnd((e) => ({
        closed: (why) => all(e.count++, e.handler.closed(why)),
        end: () => (e.count > 0 ? refuse() : e.socket.end()),
      })),
    ],
  ],
  "The peer's address and port": [['a remote without a port', OPENS, onEnd(() => ({ remote: 'peer' }))]],
  'Never empty': [['no remote for a failed attempt', REFUSED, onEnd(() => ({ remote: '' }))]],
  'The IP address of this end': [["the peer's address", 'localAddress', onEnd(() => ({ localAddress: '10.0.0.1' }))]],
  'Bytes written but not yet accepted': [
    ['nothing pending under backpressure', BACKPRESSURE, onEnd(() => ({ pending: 0 }))],
  ],
  'that is every byte written': [['nothing pending at first', EARLY, onEnd(() => ({ pending: 0 }))]],
  'Queues bytes, even before `opened`': [
    [
      'an early write that is lost',
      'write and end before',
      onEnd((e) => ({
        opened: () => all(e.count++, e.handler.opened()),
        write: (...args) => e.count > 0 && e.socket.write(...args),
      })),
    ],
  ],
  '`taken` means': [
    [
      'taken before the network',
      BACKPRESSURE,
      onEnd((e) => ({ write: (bytes, taken = nothing) => all(e.socket.write(bytes), e.clock.defer(taken)) })),
    ],
  ],
  'once, in write order': [
    [
      'taken twice',
      EMPTY,
      onEnd((e) => ({ write: (bytes, taken) => e.socket.write(bytes, () => all(taken?.(), taken?.())) })),
    ],
    ['a synchronous taken', EMPTY, onEnd((e) => ({ write: (bytes, taken) => all(e.socket.write(bytes), taken?.()) }))],
    [
      'an empty write that overtakes',
      EMPTY,
      onEnd((e) => ({
        write: (bytes, taken = nothing) => (bytes.length === 0 ? e.clock.defer(taken) : e.socket.write(bytes, taken)),
      })),
    ],
    ['taken after destroy', LATE, onEnd((e) => ({ write: (_, taken = nothing) => e.clock.defer(taken) }))],
  ],
  'also called for an empty write': [
    [
      'an ignored empty write',
      EMPTY,
      onEnd((e) => ({ write: (bytes, taken) => bytes.length > 0 && e.socket.write(bytes, taken) })),
    ],
  ],
  'Half-closes the connection': [['an end that destroys', END, onEnd((e) => ({ end: () => e.socket.destroy() }))]],
  'Can be called before `opened`.': [
    [
      'an early end that is lost',
      'write and end before',
      onEnd((e) => ({ opened: () => all(e.count++, e.handler.opened()), end: () => e.count > 0 && e.socket.end() })),
    ],
  ],
  'Incoming data is still delivered': [
    [
      'no data after end',
      END,
      onEnd((e) => ({
        end: () => all(e.count++, e.socket.end()),
        data: (chunk) => e.count > 0 || e.handler.data(chunk),
      })),
    ],
  ],
  'Suspends `data` and `ended`': [['an ignored pause', 'an end is not reported', onEnd(() => ({ pause: nothing }))]],
  'Incoming data is buffered': [
    [
      'a pause that keeps reading',
      BACKPRESSURE,
      onEnd((e) => ({ pause: () => e.count++, data: (chunk) => e.count > 0 || e.handler.data(chunk), ended: nothing })),
    ],
  ],
  'breaks in the meantime': [
    [
      'no closed while paused',
      'paused or not',
      onEnd((e) => ({
        pause: () => all(e.count++, e.socket.pause()),
        closed: (why) => e.count > 0 || e.handler.closed(why),
      })),
    ],
  ],
  'one `resume` undoes all calls': [
    [
      'pauses that are counted',
      RESUME,
      onEnd((e) => ({
        pause: () => all(e.count++, e.socket.pause()),
        resume: () => e.count > 0 && --e.count === 0 && e.socket.resume(),
      })),
    ],
    ['a pause that is lost inside accept', EARLY_PAUSE, onEnd((e) => ({ pause: () => e.handler && e.socket.pause() }))],
  ],
  'It takes effect immediately': [
    [
      'a resume that overrides the next pause',
      'an end is not reported',
      onEnd((e) => ({ resume: () => e.clock.defer(() => e.socket.resume()) })),
    ],
  ],
  'Writing is not affected': [
    [
      'no writes while paused',
      EARLY_PAUSE,
      onEnd((e) => ({
        pause: () => all(e.count++, e.socket.pause()),
        write: (...args) => e.count > 0 || e.socket.write(...args),
      })),
    ],
  ],
  'Resumes delivery': [['an ignored resume', RESUME, onEnd(() => ({ resume: nothing }))]],
  'if the connection is not paused': [
    [
      'a resume that is saved up',
      RESUME,
      onEnd((e) => ({
        resume: () => all(e.count++, e.socket.resume()),
        pause: () => e.count-- > 0 || e.socket.pause(),
      })),
    ],
  ],
  'abandons the connection attempt': [
    ['an attempt that continues', 'destroyed immediately', onEnd((e) => ({ destroy: () => e.socket.end() }))],
  ],
  'Only `closed` is delivered': [
    [
      'data after destroy',
      'destroy the connection in its data',
      onEnd((e) => ({ destroy: () => e.clock.setTimer(20, () => e.socket.destroy()) })),
    ],
  ],
  'The peer gets `ended` or `closed`': [
    [
      'a destroy that the peer does not see',
      DESTROY,
      onEnd((e) => ({
        destroy: () =>
          e.count++ > 0 ||
          all(
            e.socket.pause(),
            e.clock.defer(() => e.handler.closed('')),
          ),
      })),
    ],
  ],
  Idempotent: [
    [
      'a second destroy that throws',
      DESTROY,
      onEnd((e) => ({ destroy: () => (e.count++ === 1 ? refuse() : e.socket.destroy()) })),
    ],
  ],
  'The port that is open': [['another port', 'reports its port', onListener(() => ({ port: 7 }))]],
  'called with port 0': [['no port', 'reports its port', onListener(() => ({ port: undefined }))]],
  'Stops accepting connections': [
    ['a listener that stays', 'a closed listener', onListener(() => ({ close: (done) => queueMicrotask(done) }))],
  ],
  'when the port is free': [
    [
      'a synchronous done',
      OPENS,
      onListener((listener) => ({ close: (done) => all(listener.close(nothing), done()) })),
    ],
  ],
  'No method throws. + is reported through `closed`': [
    [
      'a connect that throws',
      INVALID,
      (s) => ({ connect: (host, port, handler) => (port < 0 ? refuse() : s.connect(host, port, handler)) }),
    ],
  ],
  'An empty host is invalid': [
    [
      'a default host to connect to',
      INVALID,
      (s) => ({ connect: (host, ...rest) => s.connect(host || 'host2', ...rest) }),
    ],
    ['a default host to listen on', BUSY, (s) => ({ listen: (host, ...rest) => s.listen(host || 'host2', ...rest) })],
  ],
  'negative, fractional or above 65535': [
    [
      'a port that wraps',
      INVALID,
      (s) => ({ connect: (host, port, handler) => s.connect(host, port % 65_536, handler) }),
    ],
    [
      'a port that is rounded',
      BUSY,
      (s) => ({ listen: (host, port, ...rest) => s.listen(host, Math.floor(port), ...rest) }),
    ],
  ],
  'Connects to an address or a host name': [
    ['only addresses', NAME, (s) => ({ connect: (host, ...rest) => s.connect(/^\d/.test(host) ? host : '', ...rest) })],
  ],
  'the name that was resolved': [
    [
      'a refused name',
      'the name of its address',
      (s) => ({ connect: (host, port, handler, name) => s.connect(name ? '' : host, port, handler) }),
    ],
  ],
  'Listens on an address': [
    ['an ignored address', BUSY, (s) => ({ listen: (host, ...rest) => s.listen(host && 'host2', ...rest) })],
  ],
  'the handler of each new connection': [
    [
      'one handler for all',
      'many connections',
      (s) => ({
        listen(host, port, accept, ...rest) {
          const handlers: SocketHandler[] = [];
          s.listen(
            host,
            port,
            (socket) => {
              handlers.push(accept(socket));
              return handlers[0];
            },
            ...rest,
          );
        },
      }),
    ],
  ],
  'with the listener or an error': [
    [
      'an error that goes to onError',
      BUSY,
      (s) => ({
        listen: (host, port, accept, done, onError) =>
          s.listen(
            host,
            port,
            accept,
            (error, listener) => (error ? onError(error.message) : done(null, listener)),
            onError,
          ),
      }),
    ],
  ],
  'an address resolves to itself': [
    ['another address', NAME, (s) => ({ lookup: (host, done) => s.lookup(host.replace('.2', '.1'), done) })],
  ],
  '`done` is called once, never synchronously.': [
    [
      'a synchronous answer for an address',
      NAME,
      (s) => ({ lookup: (host, done) => (/^\d/.test(host) ? done(null, host) : s.lookup(host, done)) }),
    ],
  ],
  '`address` first': [
    [
      'another address first',
      NAME,
      (s) => ({
        lookup: (host, done) => s.lookup(host, (error, address) => done(error, address, ['::1', `${address}`])),
      }),
    ],
  ],
  'An unknown or empty name': [
    ['a default name', NAME, (s) => ({ lookup: (host, done) => s.lookup(host || 'host2', done) })],
  ],
};

itEnforces<Fault>({
  file: 'sockets.ts',
  suite: (fault) =>
    socketsConformance(async () => {
      const rig = new Rig(2, 1, { tear: 0, segment: 65_536 });
      const [near, far] = [1, 2].map((id) =>
        overlay(() => rig.sockets[id], fault(rig.sockets[id], rig.machines[id].clock)),
      );
      return { ...socketsHarness(rig), near, far };
    }),
  // Simulated sockets have no localAddress, and the suite reads that of the accepting side.
  harmless: onEnd((e) => (e.socket ? { localAddress: '10.0.0.2' } : {})),
  breaches,
  noDuty: [
    'The events of a connection',
    'The chunk can be reused',
    'An implementation can omit it',
    'A listening port',
    'Call it once',
    'The byte-level interface',
    'It lets a simulator',
    'Test an implementation',
    'An implementation can ignore it',
    'might be transient',
    'After EADDRNOTAVAIL',
  ],
  unseen: [
    'its resources are released',
    '`code` identifies the TLS failure',
    'Whether it is encrypted',
    'verified certificate',
    'about 100 KiB at most',
    'how many handshakes',
    'must be valid for `name`',
    '`onError` reports',
    'lists all addresses',
  ],
});
