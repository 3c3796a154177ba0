import { hostOf } from '../../../../src/operations/fleet/sockets.ts';
import { type EncryptingSockets, WITH_SECRETS } from '../../../../src/seams/secret-sockets.ts';
import type { ByteSocket, Sockets } from '../../../../src/seams/sockets.ts';

/** The fields that the status of each release lacks. */
const LACKS = { previous: /"protocol":/, older: /"protocol":|"hostName":/g };

export type Release = keyof typeof LACKS | 'unencrypted';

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
  // A field in upper case is unknown to its reader, and keeps the length of the message.
  const hiding = (socket: ByteSocket): ByteSocket => {
    const write = socket.write.bind(socket);
    socket.write = (bytes, taken) => {
      if (releaseAt(hostOf(socket)) === release) return write(bytes, taken);
      const text = Buffer.from(bytes).toString('latin1');
      const hidden = text.replace(LACKS[release], (name) => name.toUpperCase());
      write(Buffer.from(hidden, 'latin1'), taken);
    };
    return socket;
  };
  return encrypt({
    ...sockets,
    connect: (...args) => hiding(sockets.connect(...args)),
    listen: (host, port, accept, ...rest) => sockets.listen(host, port, (socket) => accept(hiding(socket)), ...rest),
  });
}
