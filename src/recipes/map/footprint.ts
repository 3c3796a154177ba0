/** A transaction looks for other sessions in at most this many wait queues, because over the network each is a read. */
const MAX_TURNS = 16;

/**
 * The znodes that one run of a transaction's function has used. Transactions share a lane only if one uses a znode that
 * the other writes.
 */
export class Footprint {
  /** By path: the wait queue of the sessions that contend for the znode, if the result depends on it. */
  readonly used = new Map<string, string | undefined>();
  readonly written: string[] = [];

  read(path: string, turn: string): void {
    this.used.set(path, turn);
  }

  write(path: string): void {
    this.used.set(path, this.used.get(path));
    this.written.push(path);
  }

  get turns(): string[] {
    return [...this.used.values()].flatMap((turn) => turn ?? []).slice(0, MAX_TURNS);
  }
}
