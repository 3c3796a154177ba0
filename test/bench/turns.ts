import { openSync, readSync } from 'node:fs';

/**
 * Finds the longest turn of this process's event loop, during which nothing else can run: the most CPU time that
 * its thread uses between two calls of a timer of 1 ms. So the result is up to 1 ms too long, and the time for which
 * other programs have the processor does not count.
 */
export class TurnMeter {
  readonly #bytes = Buffer.alloc(64);
  #file: number | undefined;
  #longest = 0;
  #used = 0;

  /** The longest turn since the last call, ms. The first call starts the measurement. */
  take(): number {
    if (this.#file === undefined) {
      this.#file = openSync(`/proc/self/task/${process.pid}/schedstat`, 'r');
      this.#used = this.#read();
      setInterval(this.#look, 1).unref();
    }
    this.#look();
    const longest = this.#longest;
    this.#longest = 0;
    return longest;
  }

  readonly #look = (): void => {
    const used = this.#read();
    this.#longest = Math.max(this.#longest, used - this.#used);
    this.#used = used;
  };

  /** The thread's CPU time, ms. */
  #read(): number {
    // This makes Linux bring the count up to date. Otherwise it is that of its last tick, up to 4 ms ago.
    process.cpuUsage();
    const length = readSync(this.#file as number, this.#bytes, 0, this.#bytes.length, 0);
    return Number(this.#bytes.toString('latin1', 0, length).split(' ')[0]) / 1e6;
  }
}
