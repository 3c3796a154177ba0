import type { ServerSpec } from '../../api/members.ts';

/** The content of a `server.N` line. */
export interface ServerLine {
  readonly server: ServerSpec;
  /** Where clients connect to this server; null if the line does not specify it. */
  readonly client: { readonly host: string; readonly port: number } | null;
  /** Like `client`, for clients that connect over TLS. */
  readonly secure: ServerLine['client'];
}

const FORM = 'must be host:quorumPort:electionPort[:participant|observer][;[clientHost:]clientPort]';

/**
 * Parses the value of a `server.N` line (docs/internals/protocol/configuration.md#dynamic-configuration). IPv6
 * addresses are in brackets. Throws a RangeError with the rule that the line violates.
 */
export function readServerLine(id: number, value: string): ServerLine {
  if (value.includes('|'))
    throw new RangeError('must name one address: several addresses for one server, separated by |, are not supported');
  // The third part is the client port for TLS. As in ZooKeeper, an empty part counts as missing.
  const [address, client = '', secure = '', ...more] = value.split(';').map((part) => part.trim());
  if (more.some((part) => part !== '')) throw new RangeError(FORM);
  const [host, quorum, election, role, ...rest] = splitAddress(address);
  if (host === '' || quorum === undefined || election === undefined || rest.length > 0) throw new RangeError(FORM);
  const quorumPort = port('quorumPort', quorum);
  const electionPort = port('electionPort', election);
  if (quorumPort === electionPort) throw new RangeError('the quorum port and the election port must differ');
  return {
    server: { id, host, quorumPort, electionPort, role: readRole(role) },
    client: client === '' ? null : readClient(client),
    secure: secure === '' ? null : readClient(secure),
  };
}

/**
 * The role in a server line or in `peerType`, in upper or lower case. Throws a RangeError for any
 * other word.
 */
export function readRole(text: string | undefined): 'participant' | 'observer' {
  const role = text?.trim().toLowerCase() ?? 'participant';
  if (role === 'participant' || role === 'observer') return role;
  throw new RangeError('the role must be participant or observer');
}

function readClient(text: string): ServerLine['client'] {
  const parts = splitAddress(text.trim());
  if (parts.length > 2 || parts[0] === '') throw new RangeError(FORM);
  return parts.length === 1
    ? { host: '0.0.0.0', port: port('clientPort', parts[0]) }
    : { host: parts[0], port: port('clientPort', parts[1]) };
}

/** Splits at the colons. The first part may be in brackets and then may contain colons. */
function splitAddress(text: string): string[] {
  if (!text.startsWith('[')) return text.trim().split(':');
  const [, host, rest] = /^\[([^[\]]*)\]:(.*)$/.exec(text.trim()) ?? [];
  if (host === undefined) throw new RangeError(FORM);
  return [host, ...rest.split(':')];
}

function port(name: string, text: string): number {
  const value = /^\d{1,5}$/.test(text) ? Number(text) : 0;
  if (value < 1 || value > 65535) throw new RangeError(`${name} must be an integer from 1 to 65535`);
  return value;
}
