import * as fs from 'node:fs/promises';
import { connect, createServer, type Server } from 'node:net';
import { basename } from 'node:path';
import { withShortPath } from './short-socket-path.ts';

/**
 * A Unix socket, or a named pipe on Windows, that shows that a thread is alive. The system closes it when the thread
 * ends for any reason, and accepts connections even while the thread is busy or stopped. A Unix socket can be reached
 * from every container on the machine.
 */
export interface LivenessSocket {
  end(): Promise<void>;
}

/** Listens at `path`. Null if the file system or the host does not support that. */
export async function openLivenessSocket(path: string): Promise<LivenessSocket | null> {
  // `path` appears last, so that other processes never find a socket that does not accept connections yet. When the
  // thread ends, Node.js removes only the temporary name, so the final one remains and refuses connections.
  const first = `${path}.new`;
  let server: Server | undefined;
  try {
    if (process.platform === 'win32') {
      server = await listen(pipeOf(path));
      await fs.writeFile(path, '', { flag: 'wx' });
      await fs.writeFile(path, await fileIdOf(path), { flag: 'r+' });
    } else {
      server = await withShortPath(first, listen);
      await fs.rename(first, path);
    }
    return {
      async end() {
        server?.close();
        await fs.rm(path, { force: true });
      },
    };
  } catch {
    server?.close();
    for (const name of [first, path]) await fs.rm(name, { force: true }).catch(() => {});
    return null;
  }
}

/** Whether the thread that listens at `path` is alive; null if unknown. */
export async function isListening(path: string): Promise<boolean | null> {
  try {
    if (process.platform !== 'win32') return await withShortPath(path, (address) => probe(address, 'ECONNREFUSED'));
    const ownsPipe = (await fs.readFile(path, 'utf8')) === (await fileIdOf(path));
    return ownsPipe ? await probe(pipeOf(path), 'ENOENT') : null;
  } catch {
    return null;
  }
}

/**
 * A named pipe is not in a directory, and leaves no trace when it closes. So a file at `path` records that the holder
 * has opened one. It contains its own file id, because the holder does not lock a copy of the directory.
 */
const pipeOf = (path: string): string => `\\\\.\\pipe\\${basename(path)}`;

const fileIdOf = async (path: string): Promise<string> => `${(await fs.stat(path, { bigint: true })).ino}\n`;

/** `closedCode` is the error that shows that nothing listens any more. */
function probe(address: string, closedCode: string): Promise<boolean | null> {
  return new Promise((resolve) => {
    const socket = connect(address);
    socket.once('connect', () => {
      socket.destroy();
      resolve(true);
    });
    socket.once('error', (error: NodeJS.ErrnoException) => resolve(error.code === closedCode ? false : null));
  });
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
