import { constants, openSync, rmSync, write, writeSync } from 'node:fs';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { answerCalls } from '../../examples/support/processes.ts';
import { spread } from './stats.ts';

/*
 * Three processes that do for a write only what no server in Node can avoid: its bytes pass between them as between
 * replicas, each writes it to its disk, and the client gets its answer when two of three have done that.
 */

/** The messages, by their first byte, with their lengths. They are those of replicas for a write of 100 bytes. */
const LENGTHS = { request: 125, proposal: 165, ack: 20, commit: 20, answer: 88 };
type Kind = keyof typeof LENGTHS;
const KINDS = Object.keys(LENGTHS) as Kind[];
const MESSAGES = Object.fromEntries(KINDS.map((kind, i) => [kind, Buffer.alloc(LENGTHS[kind], i)])) as Record<
  Kind,
  Buffer
>;

/** The file has its size and its blocks before, as a log has. */
const FILE_BYTES = 1 << 20;

/** The second byte is the number of the write, so that a late acknowledgement does not count for the next one. */
function numbered(kind: Kind, write: number): Buffer {
  const message = Buffer.from(MESSAGES[kind]);
  message[1] = write;
  return message;
}

function listen(received: (socket: Socket, kind: Kind, write: number) => void): Promise<number> {
  const server = createServer({ noDelay: true }, (socket) =>
    hear(socket, (kind, write) => received(socket, kind, write)),
  );
  return new Promise((resolve) => server.listen(0, '127.0.0.1', () => resolve((server.address() as AddressInfo).port)));
}

function hear(socket: Socket, received: (kind: Kind, write: number) => void): void {
  let rest = Buffer.alloc(0);
  socket.on('error', () => {});
  socket.on('data', (bytes) => {
    rest = rest.length === 0 ? bytes : Buffer.concat([rest, bytes]);
    while (rest.length > 0 && rest.length >= LENGTHS[KINDS[rest[0]]]) {
      const [first, write] = rest;
      rest = rest.subarray(LENGTHS[KINDS[first]]);
      received(KINDS[first], write);
    }
  });
}

/** Writes a proposal durably. */
function openDisk(folder: string): (done: () => void) => void {
  const path = join(folder, `zab-bench-relay-${process.pid}`);
  const file = openSync(path, constants.O_RDWR | constants.O_CREAT | constants.O_EXCL | constants.O_DSYNC);
  rmSync(path);
  writeSync(file, Buffer.alloc(FILE_BYTES));
  const { proposal } = MESSAGES;
  let at = 0;
  return (done) => {
    at = (at + proposal.length) % (FILE_BYTES - proposal.length);
    write(file, proposal, 0, proposal.length, at, done);
  };
}

/** Resolves with the ports for clients and for followers. */
async function lead({ folder }: { folder: string }): Promise<{ clients: number; followers: number }> {
  const persist = openDisk(folder);
  const followers: Socket[] = [];
  let current = 0;
  let acks = 0;
  let client: Socket | null = null;
  const acknowledged = (write: number): void => {
    if (write !== current || ++acks !== 2) return;
    for (const follower of followers) follower.write(MESSAGES.commit);
    client?.write(MESSAGES.answer);
  };
  const propose = (from: Socket | null): void => {
    client = from;
    acks = 0;
    const write = (current + 1) & 0xff;
    current = write;
    for (const follower of followers) follower.write(numbered('proposal', write));
    persist(() => acknowledged(write));
  };
  return {
    clients: await listen(propose),
    followers: await listen((follower, kind, write) => {
      if (kind === 'ack') acknowledged(write);
      else if (kind === 'request') propose(null);
      else followers.push(follower);
    }),
  };
}

/** Resolves with the port for clients. */
async function follow({ folder, leader }: { folder: string; leader: number }): Promise<number> {
  const persist = openDisk(folder);
  const link = connect({ port: leader, host: '127.0.0.1', noDelay: true });
  // Any other message makes it known there.
  link.write(MESSAGES.answer);
  let client: Socket | null = null;
  hear(link, (kind, write) => {
    if (kind === 'proposal') return persist(() => link.write(numbered('ack', write)));
    client?.write(MESSAGES.answer);
    client = null;
  });
  return listen((from) => {
    client = from;
    link.write(MESSAGES.request);
  });
}

class Client {
  readonly #socket: Socket;
  #answered = (): void => {};

  constructor(port: number) {
    this.#socket = connect({ port, host: '127.0.0.1', noDelay: true });
    hear(this.#socket, () => this.#answered());
  }

  write(): Promise<void> {
    return new Promise((resolve) => {
      this.#answered = resolve;
      this.#socket.write(MESSAGES.request);
    });
  }
}

const clients = new Map<number, Client>();

/** One write after the other at the server with that port. Resolves with the median of their times, ms. */
async function measure({ port, count }: { port: number; count: number }): Promise<number> {
  const client = clients.getOrInsertComputed(port, () => new Client(port));
  const times: number[] = [];
  while (times.length < count) {
    const from = performance.now();
    await client.write();
    times.push(performance.now() - from);
  }
  return spread(times).median;
}

const handlers = { lead, follow, measure };
export type RelayHandlers = typeof handlers;

answerCalls(handlers);
