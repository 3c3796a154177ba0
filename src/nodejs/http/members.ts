import { connect } from 'node:net';
import type { ServerSpec } from '../../api/members.ts';
import { clearTimeout, setTimeout } from '../../base/util/host-timers.ts';
import { isLoopback } from '../../base/util/ip-address.ts';
import type { MemberState } from '../../operations/admin/page-overview.ts';

/** The timeout for a member's response, in ms. */
const QUERY_TIMEOUT = 1000;

/** Queries the client ports of other members with `srvr`, which is always enabled. */
export class MemberProbes {
  /** Concurrent requests share a probe, because a member counts each open probe as a client. */
  readonly #pending = new Map<number, Promise<MemberState>>();

  query(server: ServerSpec): Promise<MemberState> {
    const { id } = server;
    const pending = this.#pending.get(id) ?? probe(server).finally(() => this.#pending.delete(id));
    this.#pending.set(id, pending);
    return pending;
  }
}

function probe({ host, client }: ServerSpec): Promise<MemberState> {
  // The loopback address of another machine would reach a server on this one.
  if (client === undefined || (isLoopback(client.host) && !isLoopback(host)))
    return Promise.resolve({ kind: 'unknown' });
  const isWildcard = client.host === '0.0.0.0' || client.host === '::';
  return new Promise((resolve) => {
    let text = '';
    const socket = connect({ host: isWildcard ? host : client.host, port: client.port, autoSelectFamily: true }, () =>
      socket.write('srvr'),
    );
    const deadline = setTimeout(() => socket.destroy(), QUERY_TIMEOUT);
    socket.on('data', (chunk) => {
      text += chunk;
    });
    socket.on('error', ({ code }: NodeJS.ErrnoException) => code === 'ECONNREFUSED' && resolve({ kind: 'closed' }));
    socket.on('close', () => {
      clearTimeout(deadline);
      resolve(stateIn(text));
    });
  });
}

function stateIn(text: string): MemberState {
  if (text.includes('not currently serving')) return { kind: 'not-serving' };
  const [mode, zxid, connections] = ['Mode', 'Zxid', 'Connections'].map(
    (name) => new RegExp(`^${name}: (.*)$`, 'm').exec(text)?.[1] ?? '',
  );
  if (mode === '' || !/^0x[\da-f]+$/.test(zxid) || !/^[1-9]\d*$/.test(connections)) return { kind: 'silent' };
  // `srvr` includes the connection that asks.
  return { kind: 'serving', mode, zxid, clients: Number(connections) - 1 };
}
