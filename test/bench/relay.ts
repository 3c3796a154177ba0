import { RpcChild } from '../support/children.ts';
import type { RelayHandlers } from './relay-process.ts';

/** What three servers in Node cannot do faster: see relay-process.ts. */
export class Relay {
  readonly #processes: readonly RpcChild<RelayHandlers>[];
  #ports: readonly number[] = [];

  constructor() {
    this.#processes = ['leader', 'follower', 'second follower', 'client'].map(
      (name) => new RpcChild<RelayHandlers>(`relaying ${name}`, new URL('relay-process.ts', import.meta.url)),
    );
  }

  async start(folder: string): Promise<void> {
    const [leader, follower, second] = this.#processes;
    const ports = await leader.call('lead', { folder });
    const follow = { folder, leader: ports.followers };
    this.#ports = [await follower.call('follow', follow), ports.clients];
    await second.call('follow', follow);
  }

  /** The median of `count` writes, ms: of a client at a follower for place 0, at the leader for place 1. */
  measure(place: number, count: number): Promise<number> {
    return this.#processes[3].call('measure', { port: this.#ports[place], count });
  }

  async close(): Promise<void> {
    await Promise.all(this.#processes.map((process) => process.kill()));
  }
}
