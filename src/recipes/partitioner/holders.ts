import type { KeptSession } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import { compareZxid } from '../../base/model/zxid.ts';
import { orUndefined } from '../../base/util/exceptions.ts';
import { isUnusable } from '../../client/kept/session-state.ts';
import { nodeOf } from '../../client/session/internals.ts';
import { abortable } from '../../io/async/waits.ts';
import type { Clock } from '../../seams/clock.ts';
import { inQueueOrder, kindOf } from '../locks/contenders.ts';
import { LATCH } from '../locks/layouts.ts';
import { mirrorTree } from '../mirror/mirror.ts';
import type { TreeMirror } from '../mirror/mirror-view.ts';
import { inSession } from '../runtime/in-session.ts';
import { confirmed, onDoubt } from '../runtime/lease.ts';
import { childPath } from '../runtime/znodes/own-znode.ts';
import { nameOf } from './division.ts';

/**
 * Who holds the locks below `path`: the label of the oldest ticket of each. On `node.session` it reads the replica's
 * tree, and on any other session a mirror. It answers only while the session could hold a lock itself, so a short
 * failover changes nothing, and a process that is cut off stops naming holders.
 */
export class Holders {
  readonly #mirror: TreeMirror;
  readonly #changed: (item?: string) => void;
  readonly #closing = new AbortController();
  #isKnown = false;

  /** `changed` gets an item whose holder might have changed, or none if that concerns all. */
  constructor(source: Session | KeptSession, path: string, clock: Clock, changed: (item?: string) => void) {
    this.#changed = changed;
    this.#mirror = mirrorTree(nodeOf(source) ?? source, path, { clock }).on('change', (change) => {
      const item = orUndefined(() => decodeURIComponent(change.path.slice(path.length + 1).split('/', 1)[0]));
      if (item) changed(item);
    });
    // The run reports the end of its session.
    inSession(source, this.#closing.signal, (session) => this.#follow(session), true).catch(() => {});
  }

  /** Undefined also for an item that can have no lock, and for a lock that cannot be read. */
  of(item: string): string | undefined {
    return this.#isKnown ? orUndefined(() => this.#read(item)) : undefined;
  }

  #read(item: string): string | undefined {
    const mirror = this.#mirror;
    const lock = childPath(mirror.path, nameOf(item));
    const tickets = (mirror.getChildren(lock) ?? [])
      .filter((name) => kindOf(name, [LATCH]))
      .map((name) => [name, mirror.getData(childPath(lock, name))!] as const)
      .sort(([, a], [, b]) => compareZxid(a.stat.czxid, b.stat.czxid));
    return inQueueOrder(tickets, [LATCH])[0]?.znode.text();
  }

  async #follow(session: Session): Promise<never> {
    const { signal } = this.#closing;
    for (;;) {
      await this.#mirror.ready({ signal });
      await confirmed(session, signal);
      this.#setKnown(true);
      const doubt = await abortable<unknown>(signal, (resolve) => onDoubt(session, this.#mirror.path, resolve));
      this.#setKnown(false);
      // A session that is being closed is still connected.
      if (isUnusable(session)) throw doubt;
    }
  }

  #setKnown(isKnown: boolean): void {
    this.#isKnown = isKnown;
    this.#changed();
  }

  close(): void {
    this.#closing.abort();
    this.#setKnown(false);
    void this.#mirror.close();
  }
}
