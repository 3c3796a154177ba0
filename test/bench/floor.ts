import { once } from 'node:events';
import { constants, openSync, rmSync, writeSync } from 'node:fs';
import { connect, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { answerCalls } from '../../examples/support/processes.ts';
import { spread } from './stats.ts';

/*
 * What a durable write cannot do without: round trips between processes, and syncs of the disk. One process of this
 * module answers, another one measures.
 */

/** Medians, ms. */
export interface Floor {
  readonly trip: number;
  readonly sync: number;
}

/** The file has its size and its blocks before, as a log has, so a write changes nothing but data. */
const FILE_BYTES = 1 << 20;

/** Sends back what comes. Resolves with its port. */
async function listen(): Promise<number> {
  const server = createServer({ noDelay: true }, (socket) => socket.on('data', (bytes) => socket.write(bytes)));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (server.address() as { port: number }).port;
}

class Probe {
  #bytes: Buffer = Buffer.alloc(0);
  #socket!: Socket;
  #file = -1;
  #at = 0;

  async open({ port, folder, size }: { port: number; folder: string; size: number }): Promise<void> {
    this.#bytes = Buffer.alloc(size, 120);
    this.#socket = connect({ port, host: '127.0.0.1', noDelay: true });
    await once(this.#socket, 'connect');
    const path = join(folder, `zab-bench-floor-${process.pid}`);
    this.#file = openSync(path, constants.O_RDWR | constants.O_CREAT | constants.O_EXCL | constants.O_DSYNC);
    rmSync(path);
    writeSync(this.#file, Buffer.alloc(FILE_BYTES));
  }

  async measure(count: number): Promise<Floor> {
    const trips: number[] = [];
    while (trips.length < count) {
      const from = performance.now();
      await new Promise<void>((resolve) => {
        this.#socket.once('data', () => resolve());
        this.#socket.write(this.#bytes);
      });
      trips.push(performance.now() - from);
    }
    const syncs = trips.map(() => {
      const from = performance.now();
      writeSync(this.#file, this.#bytes, 0, this.#bytes.length, this.#at);
      this.#at = (this.#at + this.#bytes.length) % (FILE_BYTES - this.#bytes.length);
      return performance.now() - from;
    });
    return { trip: spread(trips).median, sync: spread(syncs).median };
  }
}

const probe = new Probe();
const handlers = {
  listen,
  open: (place: Parameters<Probe['open']>[0]): Promise<void> => probe.open(place),
  measure: (count: number): Promise<Floor> => probe.measure(count),
};
export type FloorHandlers = typeof handlers;

answerCalls(handlers);
