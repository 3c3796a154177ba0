import { connect } from 'node:net';
import type { ServerSpec } from '../../api/members.ts';

/** What a member says of itself. */
export interface MemberState {
  readonly mode: string;
  readonly zxid: string;
  readonly connections: number;
  /** Average of its requests, ms. */
  readonly latency: number;
}

/** How long a member may take to answer, ms. */
const PATIENCE = 1000;

/**
 * Asks a member at its client port by the word `srvr`, which every server answers. Null if the
 * configuration does not name the port, and without an answer.
 */
export function askMember({ host, client }: ServerSpec): Promise<MemberState | null> {
  if (client === undefined) return Promise.resolve(null);
  const isAnywhere = client.host === '0.0.0.0' || client.host === '::';
  return new Promise((resolve) => {
    let text = '';
    const socket = connect({ host: isAnywhere ? host : client.host, port: client.port }, () => socket.write('srvr'));
    socket.setTimeout(PATIENCE, () => socket.destroy());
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
