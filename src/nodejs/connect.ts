import type { Session } from '../api/session.ts';
import { detached } from '../base/util/detached.ts';
import { MemoryAccount } from '../base/util/memory-account.ts';
import { checkedCopy, refuseIneffective } from '../base/validation/rules.ts';
import { connectSession } from '../client/remote/connect.ts';
import { type ConnectOptions as PortableConnectOptions, secretWithTls } from '../client/remote/options.ts';
import type { Sockets } from '../seams/sockets.ts';
import { systemClock, systemRandom } from '../seams/system-clock.ts';
import type { Renewable, TlsClientOptions } from '../seams/tls.ts';
import { CONNECT_RULES } from '../server/options/tables.ts';
import { hostMemory } from './host-memory.ts';
import { nodeSockets } from './net/sockets.ts';

/** Options of {@link connect}. */
export interface ConnectOptions extends Omit<PortableConnectOptions, 'sockets' | 'clock' | 'random'> {
  /** Connects over TLS. `{}` trusts the public CAs bundled with Node.js. @default no TLS */
  readonly tls?: Renewable<TlsClientOptions> | undefined;
  /** The sockets to connect with. @default `nodeSockets({ connectTls: tls })` */
  readonly sockets?: Sockets | undefined;
  /** The source of time and timers. @default `systemClock()` */
  readonly clock?: PortableConnectOptions['clock'] | undefined;
  /** The source of random numbers. @default `systemRandom()` */
  readonly random?: PortableConnectOptions['random'] | undefined;
}

/**
 * Opens or resumes a session on any ZooKeeper ensemble over TCP. The result is the same {@link Session} interface that
 * `openSession` returns in process. `servers` is a connect string such as `host:2181,host2:2181`, whose servers are
 * tried in random order. A chroot at its end (`/app`) must exist, and all paths of the session are relative to it.
 *
 * Rejects with CONNECTION_LOSS if no server opens the session within `openTimeout`, with a TlsError as soon as TLS or
 * the secret has failed on every server, with SESSION_EXPIRED if the session to resume does not exist, with ABORTED if the signal
 * aborts, with AUTH_FAILED, and with BAD_OPTIONS.
 *
 * @typeParam Procedures The type of the servers' `procedures` object, which makes {@link Session.call} type-safe.
 */
// biome-ignore lint/suspicious/noExplicitAny: only `any` converts to and from every set of procedures
export async function connect<Procedures = any>(
  servers: string,
  options: ConnectOptions = {},
): Promise<Session<Procedures>> {
  const checked = checkedCopy(options ?? {}, CONNECT_RULES);
  if (checked.secret !== undefined && checked.tls !== undefined) throw secretWithTls();
  if (checked.sockets)
    refuseIneffective(checked, ['tls'], 'with the option sockets: pass it to nodeSockets as connectTls');
  const {
    tls,
    sockets = nodeSockets({ connectTls: tls }),
    clock = systemClock(),
    random = systemRandom(),
    ...rest
  } = checked;
  const account = new MemoryAccount(hostMemory());
  return detached(() => connectSession(servers, { ...rest, sockets, clock, random }, account));
}
