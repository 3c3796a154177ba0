import { connect } from 'node:net';
import type { ServerSpec } from '../../api/members.ts';

/** The state that a member reports about itself. */
export interface MemberState {
  readonly mode: string;
  readonly zxid: string;
  readonly connections: number;
  /** The average request latency, in ms. */
  readonly latency: number;
}

/** The timeout for a member's response, in ms. */
const QUERY_TIMEOUT = 1000;

/**
 * Queries a member's client port with `srvr`, which is always enabled. Resolves with null if the configuration has no
 * client port for the member, or if it does not respond.
 */
export function queryMember({ host, client }: ServerSpec): Promise<MemberState | null> {
  if (client === undefined) return Promise.resolve(null);
  const isWildcard = client.host === '0.0.0.0' || client.host === '::';
  return new Promise((resolve) => {
    let text = '';
    const socket = connect({ host: isWildcard ? host : client.host, port: client.port, autoSelectFamily: true }, () =>
      socket.write('srvr'),
    );
    socket.setTimeout(QUERY_TIMEOUT, () => socket.destroy());
    socket.on('data', (chunk) => {
      text += chunk;
    });
    socket.on('error', () => {});
    socket.on('close', () => resolve(stateIn(text)));
  });
}

function stateIn(text: string): MemberState | null {
  const field = (name: string): string => new RegExp(`^${name}: (.*)$`, 'm').exec(text)?.[1] ?? '';
  const mode = field('Mode');
  if (mode === '') return null;
  const [, average] = field('Latency min/avg/max').split('/');
  return { mode, zxid: field('Zxid'), connections: Number(field('Connections')), latency: Number(average) };
}
