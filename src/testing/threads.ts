import { Fifo } from '../base/util/fifo.ts';
import type { ApplicationLink, ReplicaLink, ThreadLink, ToApplication, ToReplica } from '../server/thread/link.ts';

/** Calls `deliver` later, as a message between two threads arrives. */
export type Delay = (deliver: () => void, to: 'application' | 'replica') => void;

/** One end of a simulated channel between two threads. Messages are cloned, as between real threads. */
class LinkEnd<Out, In> implements ThreadLink<Out, In> {
  other: LinkEnd<In, Out> | null = null;
  #received: ((message: In) => void) | null = null;
  readonly #later: (deliver: () => void) => void;
  readonly #sent = new Fifo<Out>();

  constructor(delay: Delay, to: 'application' | 'replica') {
    this.#later = (deliver) => delay(deliver, to);
  }

  post(message: Out): void {
    this.#sent.push(structuredClone(message));
    // Deliver in send order, whichever delay expired.
    this.#later(() => this.other?.arrived(this.#sent.shift()!));
  }

  arrived(message: In): void {
    this.#received?.(message);
  }

  listen(received: (message: In) => void): void {
    this.#received = received;
  }

  close(done: () => void): void {
    this.#received = null;
    this.other = null;
    this.#later(done);
  }
}

/** Opens a channel to a simulated replica thread, which `start` begins at the other end. */
export function openThread(delay: Delay, start: (link: ApplicationLink) => void): ReplicaLink {
  const here = new LinkEnd<ToReplica, ToApplication>(delay, 'replica');
  const there = new LinkEnd<ToApplication, ToReplica>(delay, 'application');
  here.other = there;
  there.other = here;
  start(there);
  return here;
}
