import { answerCalls } from '../../examples/support/processes.ts';
import { create, get, set } from './frames.ts';
import { LeanClient } from './lean-client.ts';
import { Histogram } from './stats.ts';

/*
 * A load generator for any server of ZooKeeper's client protocol, in a process of its own: sessions that keep so many
 * requests in flight each. It is lean: the frames are made once and only their numbers are put in, and of replies only
 * the header is read.
 */

/** What is asked: all writes, all reads, or so many reads of a hundred. */
export interface GeneratorLoad {
  readonly outstanding: number;
  /** Bytes of data. */
  readonly size: number;
  /** Reads among a hundred requests. */
  readonly reads: number;
  /** Seconds that do not count. */
  readonly leadIn: number;
  readonly seconds: number;
}

export interface GeneratorResult {
  readonly answered: number;
  readonly failed: number;
  readonly counts: readonly number[];
}

const ZNODES = 1000;
const ROOT = '/zab-bench-port';

interface Opening {
  readonly ports: readonly number[];
  readonly sessions: number;
}

class Generator {
  #clients: LeanClient[] = [];
  readonly #gets = Array.from({ length: ZNODES }, (_, i) => get(`${ROOT}/${i}`));

  /** `sessions` sessions, spread over the servers. */
  async open({ ports, sessions }: Opening): Promise<void> {
    this.#clients = await Promise.all(
      Array.from({ length: sessions }, (_, i) => LeanClient.open(ports[i % ports.length])),
    );
  }

  async prepare(): Promise<void> {
    const client = this.#clients[0];
    const paths = [ROOT, ...Array.from({ length: ZNODES }, (_, i) => `${ROOT}/${i}`)];
    await new Promise<void>((resolve) => {
      let answered = 0;
      client.onAnswer = () => {
        if (++answered === paths.length) resolve();
      };
      client.send(paths.map(create), 0);
    });
  }

  async load({ outstanding, size, reads, leadIn, seconds }: GeneratorLoad): Promise<GeneratorResult> {
    const sets = Array.from({ length: ZNODES }, (_, i) => set(`${ROOT}/${i}`, size));
    const latencies = new Histogram();
    let [answered, failed, running] = [0, 0, true];
    const begin = performance.now() + leadIn * 1000;
    const clients = this.#clients.slice(0, Math.min(outstanding, this.#clients.length));
    const quiet = clients.map((client, i) => {
      const share =
        Math.floor(((i + 1) * outstanding) / clients.length) - Math.floor((i * outstanding) / clients.length);
      return new Promise<void>((resolve) => {
        const fill = (): void => {
          if (!running) return client.underWay === 0 ? resolve() : undefined;
          const frames: Buffer[] = [];
          for (let n = client.underWay; n < share; n++) {
            const znode = (Math.random() * ZNODES) | 0;
            frames.push(Math.random() * 100 < reads ? this.#gets[znode] : sets[znode]);
          }
          if (frames.length > 0) client.send(frames, performance.now());
        };
        let now = 0;
        client.onAnswer = (err, sentAt) => {
          if (now === 0) now = performance.now();
          if (now < begin || !running) return;
          if (err !== 0) failed++;
          answered++;
          latencies.add(now - sentAt);
        };
        client.onChunk = () => {
          now = 0;
          fill();
        };
        fill();
      });
    });
    await new Promise((resolve) => setTimeout(resolve, (leadIn + seconds) * 1000));
    running = false;
    await Promise.all(quiet);
    return { answered, failed, counts: latencies.counts };
  }

  close(): void {
    for (const client of this.#clients) client.close();
    this.#clients = [];
  }
}

const generator = new Generator();
const handlers = {
  open: (opening: Opening): Promise<void> => generator.open(opening),
  prepare: (): Promise<void> => generator.prepare(),
  load: (load: GeneratorLoad): Promise<GeneratorResult> => generator.load(load),
  close: (): void => generator.close(),
};
export type GeneratorHandlers = typeof handlers;

answerCalls(handlers);
