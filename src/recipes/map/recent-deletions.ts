import type Long from 'long';
import type { Stat } from '../../base/model/records.ts';
import { compareZxid } from '../../base/model/zxid.ts';
import type { LastWrite } from '../../client/session/late-work.ts';
import type { MapLayout } from './layout.ts';

type Stamp = Pick<Stat, 'mzxid' | 'mtime'>;

/** A map remembers this many deletions. Late work can create a key again whose deletion is older. */
const CAPACITY = 1000;

/** The last deletions that a map has seen. The tree has no trace of them, and late work must not undo one. */
export class RecentDeletions {
  readonly #layout: MapLayout;
  /** Two rings, in which `#next` is the position of the oldest deletion. */
  readonly #keys: string[] = [];
  readonly #zxids: Long[] = [];
  #next = 0;
  /** The last write of each deletion counter, by path. */
  readonly #counted = new Map<string, Stamp>();

  constructor(layout: MapLayout) {
    this.#layout = layout;
  }

  counted(counter: string, { mzxid, mtime }: Stamp): void {
    this.#counted.set(counter, { mzxid, mtime });
  }

  /**
   * A key that was last written at `written` is gone at `seen`. Over the network that can be long after its deletion, which
   * its counter dates more exactly. The deletion of a key that has passed its `deadline` is nobody's write.
   */
  add(key: string, written: Long, deadline: number | undefined, seen: Long): void {
    const last = this.#counted.get(this.#layout.counterOf(key));
    const counted = last !== undefined && compareZxid(last.mzxid, written) > 0 ? last : undefined;
    if (deadline !== undefined && counted !== undefined && deadline <= counted.mtime) return;
    this.#keys[this.#next] = key;
    this.#zxids[this.#next] = counted?.mzxid ?? seen;
    this.#next = (this.#next + 1) % CAPACITY;
  }

  lastOf(key: string): LastWrite | undefined {
    const newer = this.#next === 0 ? -1 : this.#keys.lastIndexOf(key, this.#next - 1);
    const at = newer === -1 ? this.#keys.lastIndexOf(key) : newer;
    return at === -1 ? undefined : { mzxid: this.#zxids[at] };
  }
}
