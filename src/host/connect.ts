import type { Session } from '../api/session.ts';
import { connectSession as uncheckedConnect } from '../client/connect.ts';
import type { ConnectOptions as PortableConnectOptions } from '../client/options.ts';
import { CONNECT_RULES, CONNECT_SESSION_RULES } from '../node/option-tables.ts';
import type { Sockets } from '../seams/sockets.ts';
import { systemClock, systemRandom } from '../seams/system-clock.ts';
import type { Renewable, TlsClientOptions } from '../seams/tls.ts';
import { checkOptions } from '../session/arguments.ts';
import { checkedOptions, warnerOf, warnIneffective } from '../session/option-rules.ts';
import { nodeSockets } from './net/sockets.ts';

/** Options of {@link connect}. */
export interface ConnectOptions extends Omit<PortableConnectOptions, 'sockets' | 'clock' | 'random'> {
  /** Connects over TLS. `{}` trusts the public authorities that Node knows. @default no TLS */
  readonly tls?: Renewable<TlsClientOptions>;
  /** @default `nodeSockets({ connectTls: tls })` */
  readonly sockets?: Sockets;
  /** @default `systemClock()` */
  readonly clock?: PortableConnectOptions['clock'];
  /** @default `systemRandom()` */
  readonly random?: PortableConnectOptions['random'];
}

/**
 * Opens a session at any ZooKeeper ensemble over TCP, or resumes one. It is the same kind of {@link
 * Session} as `openSession` gives in process. `servers` is a list such as `host:2181,host2:2181`,
 * tried in random order. A path at its end (`/app`) must exist: all paths of the session are
 * relative to it.
 *
 * Rejects with CONNECTION_LOSS when no server has opened the session within `openTimeout`, with a
 * TlsError as soon as TLS has failed at every server, with SESSION_EXPIRED when
 * the session to resume does not exist, with AUTH_FAILED, with ABORTED when the signal aborts, and
 * with BAD_OPTIONS.
 */
export async function connect(servers: string, options: ConnectOptions = {}): Promise<Session> {
  checkOptions('connect', options);
  const warn = warnerOf(options);
  const checked = checkedOptions(options ?? {}, CONNECT_RULES, warn);
  if (checked.sockets)
    warnIneffective(checked, ['tls'], 'with the option sockets: pass it to nodeSockets as connectTls', warn);
  const {
    tls,
    sockets = nodeSockets({ connectTls: tls }),
    clock = systemClock(),
    random = systemRandom(),
    ...rest
  } = checked;
  return uncheckedConnect(servers, { ...rest, sockets, clock, random });
}

/** {@link connect} with given sockets, clock and random numbers, for hosts other than Node and for tests. */
export async function connectSession(servers: string, options: PortableConnectOptions): Promise<Session> {
  checkOptions('connect', options);
  return uncheckedConnect(
    servers,
    checkedOptions(options, CONNECT_SESSION_RULES, warnerOf(options), ['sockets', 'clock', 'random']),
  );
}
