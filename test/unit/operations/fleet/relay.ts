import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';

export const PORTS = ['discovery', 'quorum', 'election'] as const;
export const DIRECTIONS = ['up', 'down'] as const;
export const FAULTS = ['changed', 'replayed', 'reflected'] as const;
export type Port = (typeof PORTS)[number];
/** `up` is towards the port. */
export type Direction = (typeof DIRECTIONS)[number];
export type Fault = (typeof FAULTS)[number];

const TLS_HANDSHAKE = 0x16;
const HEADER = 5;
/** The records of a handshake, from the hello to Finished and to the server's two session tickets. */
export const HANDSHAKE_RECORDS = { up: 5, down: 9 };

/** The complete TLS records at the start of the bytes. */
export function recordsOf(bytes: Buffer): Buffer[] {
  const records: Buffer[] = [];
  for (let at = 0; at + HEADER <= bytes.length;) {
    const end = at + HEADER + bytes.readUInt16BE(at + 3);
    if (end > bytes.length) break;
    records.push(bytes.subarray(at, end));
    at = end;
  }
  return records;
}

/** One relayed connection. */
export class Link {
  readonly port: Port;
  readonly target: { readonly host: string; readonly port: number };
  readonly seen = { up: Buffer.alloc(0), down: Buffer.alloc(0) };
  /** What happens to the next record after the handshake. It is removed when it has happened. */
  readonly planned: Partial<Record<Direction, Fault>> = {};
  isTampered = false;
  readonly #ends: readonly Socket[];

  constructor(port: Port, target: Link['target'], near: Socket, resetsTls: () => boolean) {
    const far = connect({ ...target, noDelay: true });
    [this.port, this.target, this.#ends] = [port, target, [near, far]];
    this.#forward('up', near, far, resetsTls);
    this.#forward('down', far, near, () => false);
  }

  get isClosed(): boolean {
    return this.#ends.every(({ destroyed }) => destroyed);
  }

  get isPlaintext(): boolean {
    return DIRECTIONS.some((direction) => (this.seen[direction][0] ?? TLS_HANDSHAKE) !== TLS_HANDSHAKE);
  }

  cut(): void {
    for (const socket of this.#ends) socket.destroy();
  }

  #forward(direction: Direction, from: Socket, to: Socket, resetsTls: () => boolean): void {
    let [count, forwarded] = [0, 0];
    from.on('error', () => {}).on('close', () => to.destroySoon());
    from.on('data', (chunk: Buffer) => {
      this.seen[direction] = Buffer.concat([this.seen[direction], chunk]);
      if (this.isPlaintext) return void to.write(chunk);
      if (count === 0 && resetsTls()) return void from.resetAndDestroy();
      for (const original of recordsOf(this.seen[direction].subarray(forwarded))) {
        const record = Buffer.from(original);
        forwarded += record.length;
        const fault = ++count > HANDSHAKE_RECORDS[direction] ? this.planned[direction] : undefined;
        if (fault !== undefined) [this.isTampered, this.planned[direction]] = [true, undefined];
        if (fault === 'changed') record[HEADER] ^= 1;
        if (fault === 'replayed') to.write(record);
        if (fault === 'reflected') from.write(record);
        to.write(record);
      }
    });
  }
}

/**
 * Stands between the instances of a fleet, as a NAT does: instance N is known as 127.0.1.N, and listens on 127.0.2.N.
 */
export class Relay {
  readonly links: Link[] = [];
  /** The ports on which it resets every TLS handshake, but lets plaintext pass. */
  resets: readonly Port[] = [];
  onLink = (_link: Link): void => {};
  readonly #servers: Server[] = [];

  async listen(instance: number, firstPort: number): Promise<void> {
    for (const [i, name] of PORTS.entries()) {
      const target = { host: `127.0.2.${instance}`, port: firstPort + i };
      const server = createServer({ noDelay: true }, (near) => {
        const link = new Link(name, target, near, () => this.resets.includes(name));
        this.links.push(link);
        this.onLink(link);
      });
      this.#servers.push(server);
      await once(server.listen(target.port, `127.0.1.${instance}`), 'listening');
    }
  }

  cut(): void {
    for (const link of this.links) link.cut();
  }

  close(): void {
    for (const server of this.#servers) server.close();
    this.cut();
  }
}
