import { join } from 'node:path';
import { RunningChild } from '../../../support/children.ts';

/** Thousands of clients in a process of their own. */
export class Crowd {
  readonly #child: RunningChild;

  private constructor(child: RunningChild) {
    this.#child = child;
  }

  /** `ports` are those of the servers. */
  static async start(ports: readonly number[]): Promise<Crowd> {
    const program = join(import.meta.dirname, 'crowd-process.ts');
    const child = new RunningChild(process.execPath, ['--import', 'tsx', program, JSON.stringify(ports)], {
      stdio: ['inherit', 'inherit', 'inherit', 'ipc'],
    });
    const crowd = new Crowd(child);
    await crowd.#told('ready');
    return crowd;
  }

  #told(what: string): Promise<number> {
    return new Promise((resolve, reject) => {
      const ended = (code: number | null) => reject(new Error(`the crowd’s process has ended with ${code}`));
      const listen = (message: { what: string; count: number }) => {
        if (message.what !== what) return;
        this.#child.process.off('message', listen);
        this.#child.process.off('exit', ended);
        resolve(message.count);
      };
      this.#child.process.on('message', listen);
      this.#child.process.once('exit', ended);
    });
  }

  /** Opens `count` sessions, spread over the servers, each with a watch on the data of `path`. */
  connect(count: number, path: string): Promise<number> {
    this.#child.process.send({ order: 'connect', count, path });
    return this.#told('connected');
  }

  /** Resolves to the number of clients that were told of a change, when it is all of them. */
  allTold(): Promise<number> {
    return this.#told('fired');
  }

  /** Closes all sessions. */
  leave(): Promise<number> {
    this.#child.process.send({ order: 'leave' });
    return this.#told('left');
  }

  async end(): Promise<void> {
    await this.#child.stop();
  }
}
