import type { TlsFault } from '../../base/model/errors.ts';
import type { QuorumAuth } from '../../io/transport/quorum-handshake.ts';
import type { Random } from '../../seams/random.ts';
import { type SecretSockets, withSecrets } from '../../seams/secret-sockets.ts';
import type { ByteSocket, SocketHandler, Sockets } from '../../seams/sockets.ts';
import type { FleetLogin } from '../../server/node/guidance.ts';
import { HOW_TO_UPGRADE } from './protocol.ts';

/* How instances encrypt and authenticate their connections (docs/internals/protocol/encryption.md). */

const TOO_OLD = `runs a release before 0.4.0. In that case: ${HOW_TO_UPGRADE}`;

const IGNORED: SocketHandler = { opened() {}, data() {}, ended() {}, closed() {} };

/** Sockets that make and accept only encrypted connections, and explain a failure in the terms of a fleet. */
export function fleetSockets(plain: Sockets, { name, secrets }: FleetLogin): SecretSockets {
  const secure = withSecrets(plain, { scope: `fleet ${name}`, secrets });
  const explain = (reason: string, code: TlsFault | undefined): string => {
    if (code === 'TLS_PLAIN_PORT') return `it does not encrypt: it is stopping, is not an instance, or ${TOO_OLD}`;
    if (code !== 'TLS_WRONG_SECRET') return reason;
    const rotation = ' (a new secret can come first only once every instance accepts it)';
    return `authentication failed, so check the options name and secret${secrets.length > 1 ? rotation : ''}`;
  };
  return {
    ...secure,
    connect(host, port, handler, serverName, source) {
      const explained: SocketHandler = {
        opened: () => handler.opened(),
        data: (chunk) => handler.data(chunk),
        ended: () => handler.ended(),
        closed: (reason, code) => handler.closed(explain(reason, code), code),
      };
      return secure.connect(host, port, explained, serverName, source);
    },
    listen(host, port, accept, done, refused) {
      const acceptSecure = (socket: ByteSocket): SocketHandler => {
        if (socket.isSecure) return accept(socket);
        socket.destroy();
        refused(`${hostOf(socket)}: it does not encrypt: it is not an instance, or ${TOO_OLD}`);
        return IGNORED;
      };
      const failed = (reason: string): void => refused(reason.replace('different secret', 'different name or secret'));
      secure.listen(host, port, acceptSecure, done, failed);
    },
  };
}

/**
 * Settings under which the user name contains the id of the server that accepts the connection. ZooKeeper's protocols
 * identify only the connecting side, so a server that has taken over another's address would get that server's vote.
 */
export function addressedAuth(id: number, { name, secrets }: FleetLogin, random: Random): QuorumAuth {
  const loginTo = (server: number) => ({ username: `${name}/${server}`, password: secrets[0] });
  const login = loginTo(id);
  const rejection =
    'another instance has this address now, or the secrets differ in a trailing newline or other white space';
  return { login, loginTo, rejection, users: new Map([[login.username, secrets]]), isRequired: true, random };
}

/** The address of the peer. On a dual-stack port, IPv4 addresses have a prefix. */
export const hostOf = ({ remote }: ByteSocket): string =>
  remote.slice(0, remote.lastIndexOf(':')).replace(/^::ffff:/, '');
