import type { Clock, TimerHandle } from '../../../../src/seams/clock.ts';
import type { SocketHandler, Sockets } from '../../../../src/seams/sockets.ts';
import type { Machine } from '../../../../src/testing/time/machine.ts';

interface Timer {
  readonly handle: TimerHandle;
  isCleared: boolean;
}

/** The event loop of an application whose replica has its own thread. It can stall while the rest of the process runs. */
export class ApplicationThread {
  readonly clock: Clock;
  readonly #machine: Machine;
  /** The events that wait for the loop; null while it is not blocked. */
  #waiting: (() => void)[] | null = null;

  constructor(machine: Machine) {
    this.#machine = machine;
    // The machine's clock also carries the observer of holds.
    this.clock = { ...machine.clock, ...this.#timers };
  }

  get isBlocked(): boolean {
    return this.#waiting !== null;
  }

  /** Runs an event now, or when the loop next turns. */
  run(event: () => void): void {
    if (this.#waiting === null) event();
    else this.#waiting.push(event);
  }

  block(): void {
    this.#waiting ??= [];
  }

  /** Runs the events that are waiting. Those that they cause wait for the next turn. */
  turn(): void {
    const { life } = this.#machine;
    for (const event of this.#waiting?.splice(0) ?? []) if (this.#machine.life === life) event();
  }

  unblock(): void {
    this.#machine.after(0, 'turn', () => {
      while (this.#waiting?.length) this.turn();
      this.#waiting = null;
    });
  }

  readonly #timers: Omit<Clock, 'now' | 'wall'> = {
    setTimer: (ms, fn) => {
      const expired = (): void => this.run(() => timer.isCleared || fn());
      const timer: Timer = { handle: this.#machine.clock.setTimer(ms, expired), isCleared: false };
      return timer;
    },
    clearTimer: (timer) => {
      (timer as Timer).isCleared = true;
      this.#machine.clock.clearTimer((timer as Timer).handle);
    },
    defer: (fn) => this.#machine.clock.defer(() => this.run(fn)),
  };

  /** The same sockets, with their events in this loop. The operating system still accepts connections. */
  sockets(inner: Sockets): Sockets {
    return {
      connect: (host, port, handler) =>
        inner.connect(
          host,
          port,
          this.#handler(() => handler),
        ),
      listen: (host, port, accept, done, failed) => {
        const accepted: typeof accept = (socket) => {
          let handler: SocketHandler;
          this.run(() => {
            handler = accept(socket);
          });
          return this.#handler(() => handler);
        };
        inner.listen(host, port, accepted, done, failed);
      },
      lookup: (host, done) => inner.lookup(host, (...result) => this.run(() => done(...result))),
    };
  }

  #handler(inner: () => SocketHandler): SocketHandler {
    return {
      opened: () => this.run(() => inner().opened()),
      data: (chunk) => {
        const kept = chunk.slice();
        this.run(() => inner().data(kept));
      },
      ended: () => this.run(() => inner().ended()),
      closed: (reason) => this.run(() => inner().closed(reason)),
    };
  }
}
