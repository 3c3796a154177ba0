import type { Session } from '../../api/session.ts';
import { until } from '../../io/async/waits.ts';
import { childrenWhen, whenCreated, znodeWhen } from '../runtime/watches/watched-state.ts';
import { childStats } from '../runtime/znodes/child-stats.ts';
import { childPath } from '../runtime/znodes/own-znode.ts';
import { namesIn } from '../runtime/znodes/reads.ts';
import { type Contender, contenderOf } from './contenders.ts';
import { entryOf, hasSuffix, isEntry, type QueueEntry } from './entries.ts';
import { Listing } from './listing.ts';

/**
 * One session's view of the candidates of an election. New candidates only join at the end, so the parent is listed
 * again only when all candidates of the last listing are gone, and only the leader is watched.
 */
export class Succession {
  readonly session: Session;
  readonly #parent: string;
  readonly #suffixes: readonly string[];
  /** The remainder of the last listing, with the next leader last. */
  #candidates: QueueEntry[] = [];
  /** Children in the last listing that are named like candidates but are not. */
  readonly #directories = new Set<string>();
  /** The last listing has no entry that was created after this zxid. */
  #listedAt: Session['lastZxid'];

  constructor(session: Session, parent: string, suffix: string) {
    this.session = session;
    this.#parent = parent;
    this.#suffixes = [suffix];
    this.#listedAt = session.lastZxid;
  }

  async leader(signal: AbortSignal): Promise<Contender | undefined> {
    for (;;) {
      const isFresh = this.#candidates.length === 0;
      if (isFresh) await this.#list(signal);
      const listed = this.#candidates.length;
      const leader = await this.#first(signal);
      if (leader !== undefined || (isFresh && listed === this.#directories.size)) return leader;
    }
  }

  /** Resolves when `leader`, the last result of {@link Succession.leader}, might be stale. */
  async change(leader: Contender | undefined, signal: AbortSignal): Promise<void> {
    if (leader !== undefined) {
      const path = childPath(this.#parent, this.#candidates.at(-1)!.name);
      await znodeWhen(this.session, path, (znode) => !znode?.stat.czxid.equals(leader.token), signal);
      return;
    }
    const isCandidate = (name: string): boolean => {
      const entry = entryOf(name);
      return entry !== undefined && hasSuffix(entry, this.#suffixes) && !this.#directories.has(name);
    };
    const names = await childrenWhen(this.session, this.#parent, (now) => now?.some(isCandidate) ?? true, signal);
    if (names === null) await whenCreated(this.session, this.#parent, signal);
  }

  async #list(signal: AbortSignal): Promise<void> {
    const names = await namesIn(this.session, this.#parent, signal);
    this.#listedAt = this.session.lastZxid;
    const listing = await until(signal, Listing.of(this.session, this.#parent, names));
    this.#candidates = listing.select(this.#suffixes).entries.toReversed();
    this.#directories.clear();
  }

  /** The first candidate of the listing that still exists. Removes those before it. */
  async #first(signal: AbortSignal): Promise<Contender | undefined> {
    const candidates = this.#candidates;
    function* inOrder(): Generator<QueueEntry> {
      for (let at = candidates.length - 1; at >= 0; at--) yield candidates[at];
    }
    for await (const [{ name }, stat] of childStats(this.session, this.#parent, inOrder(), signal)) {
      if (stat !== null && !isEntry(name, stat)) this.#directories.add(name);
      else if (stat !== null) {
        const znode = await znodeWhen(this.session, childPath(this.#parent, name), () => true, signal);
        // kazoo can reuse a name under a parent that was recreated.
        if (znode?.stat.czxid.lessThanOrEqual(this.#listedAt)) return contenderOf(znode, true);
      }
      candidates.pop();
    }
    return undefined;
  }
}
