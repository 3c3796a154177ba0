import type { Clock } from '../../../../src/seams/clock.ts';
import type {
  OpenTransport,
  QuorumLink,
  QuorumLinkHandler,
  Transport,
  TransportHandler,
  TransportOptions,
} from '../../../../src/seams/transport.ts';
import type { ConformanceCase } from '../../../../src/testing/conformance/conformance.ts';
import { transportConformance } from '../../../../src/testing/conformance/transport/suite.ts';
import { Rig } from '../network-kit.ts';
import { nothing, overlay } from './contract.ts';
import { tcpHarness } from './simulated-harnesses.ts';

/** Makes a broken transport of a correct one. */
export type Fault = (transport: Transport) => Transport;

/** Returns the suite for a broken TCP transport in simulated time, whose servers share a machine unless they stall. */
export function suiteWith(fault: Fault): ConformanceCase[] {
  const on = (machineOf?: () => number): readonly ConformanceCase[] =>
    transportConformance(
      async () => {
        const harness = tcpHarness(new Rig(6, 1, { tear: 0, segment: 65_536, window: 1_000_000 }), machineOf);
        return { ...harness, transport: (id) => fault(harness.transport(id)) };
      },
      { stalls: true },
    );
  const apart = on();
  return on(() => 1).map((one, i) => (/stall|unanswered/.test(one.name) ? apart[i] : one));
}

export const deadLink: QuorumLink = { remote: 'nobody', buffered: 0, send: nothing, close: nothing };

export const onOpen =
  (open: (transport: Transport, ...args: Parameters<Transport['open']>) => unknown): Fault =>
  (transport) => ({ open: (...args) => open(transport, ...args) });

export const withOptions = (changes: Partial<TransportOptions>): Fault =>
  onOpen((transport, options, handler, done) => transport.open({ ...options, ...changes }, handler, done));

/** The correct parts of an open transport. */
interface Server {
  open: Required<OpenTransport>;
  readonly handler: TransportHandler;
  readonly options: TransportOptions;
  readonly clock: Clock;
  /** The fault can keep its state here. */
  readonly seen: Set<unknown>;
}

/** Replaces methods and events of each open transport. */
export const onServer = (spoil: (server: Server) => Partial<OpenTransport & TransportHandler>): Fault =>
  onOpen((transport, options, handler, done) => {
    const server = { handler, options, clock: options.clock, seen: new Set() } as Server;
    const changes = spoil(server);
    transport.open(
      options,
      overlay(() => handler, changes),
      (error, open) => {
        server.open = open as Server['open'];
        done(error, open && overlay(() => open, changes));
      },
    );
  });

/** The correct parts of one end of a link. */
interface End {
  link: QuorumLink;
  handler: QuorumLinkHandler;
  readonly clock: Clock;
  readonly isLeader: boolean;
  /** The fault can keep its state here. */
  count: number;
}

/** Replaces members and events of both ends of each link. */
export const onLink = (spoil: (end: End) => Partial<QuorumLink & QuorumLinkHandler>): Fault =>
  onServer((server) => ({
    dial(peer, handler) {
      const end = { handler, clock: server.clock, isLeader: false, count: 0 } as End;
      const changes = spoil(end);
      end.link = server.open.dial(
        peer,
        overlay(() => handler, changes),
      );
      return overlay(() => end.link, changes);
    },
    incoming(link) {
      const end = { link, clock: server.clock, isLeader: true, count: 0 } as End;
      const changes = spoil(end);
      end.handler = server.handler.incoming(overlay(() => link, changes));
      return overlay(() => end.handler, changes);
    },
  }));
