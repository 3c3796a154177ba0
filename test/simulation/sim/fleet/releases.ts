import { PROTOCOL } from '../../../../src/operations/fleet/protocol.ts';
import { hostOf } from '../../../../src/operations/fleet/sockets.ts';
import { type EncryptingSockets, WITH_SECRETS } from '../../../../src/seams/secret-sockets.ts';
import type { ByteSocket, Sockets } from '../../../../src/seams/sockets.ts';

const OWN_NUMBER = `"protocol":${PROTOCOL}`;

/**
 * What the status of each release has in its place, at the same length. A field in upper case is unknown to its reader.
 */
const NUMBERS = { previous: `"protocol":${PROTOCOL - 1}`.padEnd(OWN_NUMBER.length), older: OWN_NUMBER.toUpperCase() };

export type Release = keyof typeof NUMBERS | 'unencrypted';

/** The sockets of an instance that poses as one of `release`, except to the instances that do the same. */
export function posingAs(
  release: Release | undefined,
  sockets: Sockets,
  releaseAt: (host: string) => Release | undefined,
  encrypt: (sockets: Sockets) => EncryptingSockets,
): EncryptingSockets {
  if (release === undefined) return encrypt(sockets);
  if (release === 'unencrypted')
    return { ...sockets, [WITH_SECRETS]: ({ secrets }) => ({ ...sockets, fingerprints: secrets }) };
  const posing = (socket: ByteSocket): ByteSocket => {
    const write = socket.write.bind(socket);
    socket.write = (bytes, taken) => {
      if (releaseAt(hostOf(socket)) === release) return write(bytes, taken);
      const text = Buffer.from(bytes).toString('latin1');
      write(Buffer.from(text.replace(OWN_NUMBER, NUMBERS[release]), 'latin1'), taken);
    };
    return socket;
  };
  return encrypt({
    ...sockets,
    connect: (...args) => posing(sockets.connect(...args)),
    listen: (host, port, accept, ...rest) => sockets.listen(host, port, (socket) => accept(posing(socket)), ...rest),
  });
}
