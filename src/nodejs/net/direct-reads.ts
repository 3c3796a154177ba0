import { Socket } from 'node:net';
import { viewOf } from '../../base/util/bytes.ts';
import { IS_NODE_JS } from '../runtime.ts';

/*
 * Sockets that read into one shared buffer. An ordinary read allocates a buffer and schedules a tick, which
 * costs more than most requests. A chunk is valid only during its event, as `SocketHandler.data` specifies.
 */

const MEMORY = new ArrayBuffer(64 * 1024);
const BUFFER = new Uint8Array(MEMORY);

/** Gives `open` the option that makes its socket such a one. The types of Node.js lack it in most places. */
export function readingDirectly(open: (option: object) => Socket): Socket {
  if (!IS_NODE_JS) return open({});
  const callback = (length: number): boolean => {
    const chunk = viewOf(MEMORY, 0, length);
    if (socket.readableFlowing && socket.readableLength === 0) socket.emit('data', chunk);
    else socket.push(Buffer.from(chunk));
    return socket.readableFlowing === true;
  };
  const socket = open({ onread: { buffer: BUFFER, callback } });
  return socket;
}

/** A new socket without TLS. */
export const directSocket = (options: object): Socket =>
  readingDirectly((option) => new Socket({ ...options, ...option }));

/**
 * Moves a connection that was just accepted into such a socket, because a server has no option for it. Returns the
 * socket itself if the runtime does not expose its handle.
 */
export function withDirectReads(accepted: Socket, options: object): Socket {
  const owner = accepted as { _handle?: { useUserBuffer?: unknown } | null };
  const handle = owner._handle;
  if (!IS_NODE_JS || typeof handle?.useUserBuffer !== 'function') return accepted;
  owner._handle = null;
  accepted.destroy();
  return directSocket({ ...options, handle });
}
