import type { Logger } from '../../seams/logger.ts';
import type { Listener } from '../../seams/sockets.ts';

export type ListenDone = (error: Error | null, listener?: Listener) => void;

/** A port that listens on at least one of the requested addresses. */
export interface MultiListener {
  readonly listener: Listener;
  readonly addresses: readonly string[];
  /** Never 0. */
  readonly port: number;
  /** The errors for the addresses that this machine does not have. */
  readonly skipped: ReadonlyMap<string, Error>;
}

/** This machine lacks the address or its family, or the address is link-local and names no interface (EINVAL). */
const UNAVAILABLE: readonly unknown[] = ['EADDRNOTAVAIL', 'EAFNOSUPPORT', 'EPROTONOSUPPORT', 'EINVAL'];
const LINK_LOCAL = /^fe80:/i;

/**
 * The addresses on which a name listens: the first of each family, IPv4 first. Peers differ in the family that they
 * prefer: Java dials only the IPv4 address, whereas the system's resolver usually lists IPv6 first.
 */
export function firstOfEachFamily(addresses: readonly string[]): string[] {
  const ipv4 = addresses.find((address) => !address.includes(':'));
  const all6 = addresses.filter((address) => address.includes(':'));
  const ipv6 = all6.find((address) => !LINK_LOCAL.test(address)) ?? all6.at(0);
  return [ipv4, ipv6].filter((address) => address !== undefined);
}

/**
 * Listens on each address that this machine has, and fails with the first error if it has none. Any other error, such
 * as a port in use, closes what was opened: peers that prefer that address would not reach this server.
 * With port 0, all addresses get the port that the first one got.
 */
export function listenOnEach(
  addresses: readonly string[],
  requestedPort: number,
  listen: (address: string, port: number, done: ListenDone) => void,
  done: (result: MultiListener | Error) => void,
): void {
  const opened = new Map<string, Listener>();
  const skipped = new Map<string, Error>();
  let port = requestedPort;
  const next = (index: number): void => {
    if (index === addresses.length) {
      const [firstError] = skipped.values();
      const listener = combine([...opened.values()]);
      return done(opened.size === 0 ? firstError : { listener, addresses: [...opened.keys()], port, skipped });
    }
    listen(addresses[index], port, (error, single) => {
      if (single !== undefined) {
        port ||= single.port ?? 0;
        if (port === 0) return single.close(() => done(new Error('the listener does not report the port that it got')));
        opened.set(addresses[index], single);
      } else {
        const failure = error ?? new Error('listen returned neither a listener nor an error');
        if (!UNAVAILABLE.includes((failure as { code?: unknown }).code))
          return combine([...opened.values()]).close(() => done(failure));
        skipped.set(addresses[index], failure);
      }
      next(index + 1);
    });
  };
  next(0);
}

/** A missing IPv6 address is normal: many hosts without IPv6 still list ::1 for `localhost`. */
export function logSkipped(logger: Logger, name: string, skipped: MultiListener['skipped']): void {
  for (const [address, { message: reason }] of skipped) {
    const text = `${name} does not listen on ${address}: this machine does not have that address`;
    logger(address.includes(':') ? 'info' : 'warn', text, { reason });
  }
}

function combine(listeners: readonly Listener[]): Listener {
  if (listeners.length === 1) return listeners[0];
  return {
    close(done) {
      let open = listeners.length;
      if (open === 0) done();
      for (const listener of listeners) listener.close(() => --open === 0 && done());
    },
  };
}
