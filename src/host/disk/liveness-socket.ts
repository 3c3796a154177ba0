import * as fs from 'node:fs/promises';
import { connect, createServer, type Server } from 'node:net';
import { dirname } from 'node:path';

/**
 * The longest path of a Unix socket: 104 bytes on macOS and 108 on Linux, with the final zero byte.
 */
const MAX_ADDRESS_BYTES = 103;

/**
 * A Unix socket that shows that a thread is alive. The system closes it when the thread ends for
 * any reason, and accepts connections even while the thread is busy or stopped. It can be reached
 * from every container on the machine.
 */
export interface LivenessSocket {
  end(): Promise<void>;
}

/** Listens at `path`. Null if the file system or the host has no Unix sockets. */
export async function openLivenessSocket(path: string): Promise<LivenessSocket | null> {
  // Listen under a temporary name first, so that other processes never find a socket that does not accept connections
  // yet. When the thread ends, Node.js removes only the temporary name, so the final one remains and refuses
  // connections.
  const first = `${path}.new`;
  try {
    const server = await withAddress(first, listen);
    await fs.rename(first, path);
    return {
      async end() {
        server.close();
        await fs.rm(path, { force: true });
      },
    };
  } catch {
    await fs.rm(first, { force: true }).catch(() => {});
    return null;
  }
}

/** Whether the thread that listens at `path` is alive; null if unknown. */
export function isListening(path: string): Promise<boolean | null> {
  const probe = (address: string): Promise<boolean | null> =>
    new Promise((resolve) => {
      const socket = connect(address);
      socket.once('connect', () => {
        socket.destroy();
        resolve(true);
      });
      socket.once('error', (error: NodeJS.ErrnoException) => resolve(error.code === 'ECONNREFUSED' ? false : null));
    });
  return withAddress(path, probe).catch(() => null);
}

function listen(address: string): Promise<Server> {
  return new Promise((resolve, reject) => {
    const server = createServer((socket) => socket.destroy());
    server.once('error', reject);
    // Without `exclusive` the primary process of a `cluster` would listen instead of this worker.
    server.listen({ path: address, exclusive: true, readableAll: true, writableAll: true }, () => {
      server.off('error', reject);
      // A failed accept does not matter: the socket still listens.
      server.on('error', () => {});
      server.unref();
      resolve(server);
    });
  });
}

/** Calls `use` with a path to the same socket that is short enough. */
async function withAddress<T>(path: string, use: (address: string) => Promise<T>): Promise<T> {
  if (Buffer.byteLength(path) <= MAX_ADDRESS_BYTES) return use(path);
  const directory = await fs.open(dirname(path));
  try {
    return await use(`/proc/self/fd/${directory.fd}${path.slice(dirname(path).length)}`);
  } finally {
    await directory.close();
  }
}
