import type { Engine } from '../node/ensemble-node.ts';
import type { Service } from '../node/service.ts';
import type { ReplicaHooks } from '../replica/hooks.ts';
import type { ResolvedOptions } from '../replica/options.ts';
import type { ThreadLink, ToApplication, ToReplica } from '../thread/link.ts';
import { RemoteReplica } from '../thread/remote-replica.ts';
import { ReplicaHost } from '../thread/replica-host.ts';
import { Fifo } from '../util/fifo.ts';

/** Calls `deliver` later, as a message between two threads arrives. */
export type Delay = (deliver: () => void, to: 'application' | 'replica') => void;

export interface TwoThreads {
  readonly engine: (hooks: ReplicaHooks) => Engine;
  readonly delay: Delay;
  /** See {@link ReplicaHost}. */
  readonly maxUnread?: number;
  readonly hangTimeout?: number;
  readonly services?: readonly Service[];
}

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

/**
 * Creates the engine of an application's node: a replica across a thread link, but running in this thread. The node
 * needs {@link applicationOptions}.
 */
export function inTwoThreads(
  options: ResolvedOptions,
  { delay, ...parts }: TwoThreads,
): (hooks: ReplicaHooks) => Engine {
  const open = () => {
    const here = new LinkEnd<ToReplica, ToApplication>(delay, 'replica');
    const there = new LinkEnd<ToApplication, ToReplica>(delay, 'application');
    here.other = there;
    there.other = here;
    new ReplicaHost(options, { ...parts, link: there });
    return here;
  };
  return (hooks) => new RemoteReplica(options, hooks, { open });
}
