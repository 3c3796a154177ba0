import { join } from 'node:path';
import { answerCalls } from '../../examples/support/processes.ts';
import {
  type ByteSocket,
  createEnsembleNode,
  MemoryNetwork,
  memoryStorage,
  type ServerSpec,
  type SocketHandler,
  type Sockets,
  systemClock,
} from '../../src/index.ts';
import { create, hello, set, XID } from './frames.ts';
import { spread } from './stats.ts';

/*
 * An ensemble with its clients in one process: the time of the process is all that their requests take. The clients are
 * connected in memory and send the next requests when all are answered, so equal work takes equal time. It is built
 * with a switch for the code that measures.
 */

const CLIENTS = 30;
const ZNODES = 1000;
/** Requests that each client sends at once. All are answered before the next ones leave. */
const DEPTH = 10;

/** A client's connection, seen from the server. */
class Client implements ByteSocket {
  readonly remote = 'memory:1';
  readonly pending = 0;
  handler!: SocketHandler;
  answered = 0;
  #xid = 0;
  /** Bytes of the answer in flight that are still to come. */
  #rest = 0;
  #taken: (() => void)[] = [];

  write(bytes: Uint8Array, taken?: () => void): void {
    let at = this.#rest;
    while (at < bytes.length) {
      at += 4 + ((bytes[at] << 24) | (bytes[at + 1] << 16) | (bytes[at + 2] << 8) | bytes[at + 3]);
      this.answered++;
    }
    this.#rest = at - bytes.length;
    if (taken === undefined) return;
    if (this.#taken.length === 0) setImmediate(() => this.#taken.splice(0).forEach((tell) => void tell()));
    this.#taken.push(taken);
  }

  send(frames: readonly Buffer[]): void {
    const all = Buffer.concat(frames);
    // The first frame says hello, and has no number.
    if (this.answered > 0)
      for (let at = 0; at < all.length; at += 4 + all.readInt32BE(at)) all.writeInt32BE(++this.#xid, at + XID);
    this.handler.data(all);
  }

  pause(): void {}
  resume(): void {}
  end(): void {}
  destroy(): void {}
}

/** Where the servers listen for clients, by port. */
const ports = new Map<number, (socket: ByteSocket) => SocketHandler>();
const sockets: Sockets = {
  connect: () => {
    throw new Error('clients connect by themselves');
  },
  listen(_host, port, accept, done) {
    ports.set(port, accept);
    setImmediate(() => done(null, { close: (closed) => setImmediate(closed) }));
  },
  lookup: (host, done) => setImmediate(() => done(null, host)),
};

/** Sends to every client's server, and waits for all answers. */
async function exchange(clients: readonly Client[], frames: (client: number) => readonly Buffer[]): Promise<void> {
  const wanted = clients.map((client, i) => {
    const some = frames(i);
    const all = client.answered + some.length;
    client.send(some);
    return all;
  });
  while (clients.some(({ answered }, i) => answered < wanted[i])) await new Promise((resolve) => setImmediate(resolve));
}

const pathOf = (i: number): string => `/bench/${i}`;
const indexes = Array.from({ length: ZNODES }, (_, i) => i);
const SETS = indexes.map((i) => set(pathOf(i), 100));
const WRITES = (client: number): Buffer[] =>
  Array.from({ length: DEPTH }, (_, i) => SETS[(client * DEPTH + i * 7) % ZNODES]);
const clients: Client[] = [];

const setMeasured = (isMeasured: boolean): unknown => Object.assign(globalThis, { isUnmeasured: !isMeasured });
setMeasured(true);

/** Processor time of this process for each write, µs. A short round is mostly undisturbed. */
async function round(isMeasured: boolean): Promise<number> {
  setMeasured(isMeasured);
  const before = process.cpuUsage();
  await exchange(clients, WRITES);
  const { user, system } = process.cpuUsage(before);
  return (user + system) / (CLIENTS * DEPTH);
}

const handlers = {
  /** Without a folder the servers are connected in memory too, and store nothing. */
  start: async ({ servers, folder }: { servers: readonly ServerSpec[]; folder?: string }): Promise<void> => {
    const clock = systemClock();
    const network = new MemoryNetwork(clock);
    const nodes = servers.map(({ id }) => {
      const place =
        folder === undefined
          ? { transport: network.transport(), storage: memoryStorage() }
          : { dataDir: join(folder, String(id)) };
      return createEnsembleNode({ id, servers, clock, sockets, clientPort: id, clientHost: '127.0.0.1', ...place });
    });
    await Promise.all(nodes.map((node) => node.start()));
    for (let i = 0; i < CLIENTS; i++) {
      const client = new Client();
      client.handler = ports.get((i % servers.length) + 1)!(client);
      clients.push(client);
    }
    await exchange(clients, () => [hello()]);
    await exchange(clients.slice(0, 1), () => [create('/bench'), ...indexes.map((i) => create(pathOf(i)))]);
  },

  /** Processor time for a write, µs: the median of some rounds. */
  write: async ({ rounds }: { rounds: number }): Promise<number> => {
    for (let i = 0; i < rounds; i++) await round(true);
    const times: number[] = [];
    for (let i = 0; i < rounds; i++) times.push(await round(true));
    return spread(times).median;
  },

  /** How much of a write's CPU time measuring takes, %: the median of many short rounds in turns. */
  share: async ({ rounds }: { rounds: number }): Promise<number> => {
    for (let i = 0; i < 400; i++) await round(i % 2 === 0);
    const ratios: number[] = [];
    for (let i = 0; i < rounds; i++) {
      // Which comes first changes, so that a drift favours neither.
      const isFirst = i % 2 === 0;
      const spent = [await round(isFirst), await round(!isFirst)];
      const [measured, unmeasured] = isFirst ? spent : spent.reverse();
      ratios.push(measured / unmeasured);
    }
    return 100 * (1 - 1 / spread(ratios).median);
  },
};
export type MeasuredHandlers = typeof handlers;

answerCalls(handlers);
