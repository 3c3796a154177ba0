import { Err, Op } from '../base/model/codes.ts';
import { keyAt, turnOf } from '../base/model/map-keys.ts';
import { DELETIONS_PREFIX, TURNS } from '../base/model/recipe-names.ts';
import type { MultiOp } from '../base/model/records.ts';
import { unsliced } from '../base/util/bytes.ts';
import type { Outstanding, PendingZnode } from './outstanding.ts';
import { outer, parentOf } from './paths.ts';
import type { PendingTree } from './pending-tree.ts';
import { PZXID } from './store/row.ts';

/*
 * A write that takes no turn would starve the sessions that wait for theirs, because each of its transactions outdates
 * what they have read. So it *gives way*: the leader refuses it, and its sender waits for those sessions and then insists
 * (docs/internals/protocol/transactions.md#giving-way). Only the leader can tell that without another round trip.
 */

/** The error of a write that would pass the sessions in a wait queue. */
export const GIVE_WAY: number = Err.throttledOp;

/** Listing this many children of a znode takes as long as the lookups of one write among them. */
export const CHILDREN_PER_LOOKUP = 4;
/** These bound what a leader remembers. */
const MAX_SURVEYS = 256;
const MAX_SURVEYED_PATH = 1024;

/**
 * The wait queue of the readers of a map's entry or deletion counter. `home` is the map's `.map` znode. Undefined for any
 * other path.
 */
export function ownQueueOf(home: string, path: string): string | undefined {
  const entriesAt = home.lastIndexOf('/') + 1;
  const key = keyAt(path, entriesAt);
  if (key !== undefined)
    return path.startsWith(home.slice(0, entriesAt)) ? `${home}/${TURNS}${turnOf(key)}` : undefined;
  if (!path.startsWith(DELETIONS_PREFIX, home.length + 1) || !path.startsWith(home)) return undefined;
  return `${home}/${TURNS}${turnOf(path.slice(home.length + 1 + DELETIONS_PREFIX.length))}`;
}

/** What is known about the children of a znode since their last change. */
interface Survey {
  /** The two words of its pzxid. */
  readonly pzxid: readonly [number, number];
  writes: number;
  hasQueues?: boolean;
}

/**
 * Finds the wait queues for the requests of one leader. It lists the children of a marker's parent once the writes since
 * their last change have paid for that. Without it, the lookups take 6% of a `set` with `ttl` on a single server.
 */
export class QueueFinder {
  readonly #surveys = new Map<string, Survey>();

  constructor(
    private readonly out: Outstanding,
    private readonly pending: PendingTree,
  ) {}

  /** For a request with this marker and `count` writes. Undefined if there is certainly no queue beside the marker. */
  beside(marker: string, count: number): WaitQueues | undefined {
    const home = parentOf(marker);
    const znode = this.out.find(home);
    // An only child is the marker.
    if (znode === null || znode.children <= 1) return undefined;
    const survey = this.#surveyOf(home, znode);
    survey.writes += count;
    if (znode.children <= CHILDREN_PER_LOOKUP * survey.writes)
      survey.hasQueues ??= this.pending.getChildren(outer(home))!.some((name) => name.startsWith(TURNS));
    return survey.hasQueues === false ? undefined : new WaitQueues(this.out, home);
  }

  #surveyOf(home: string, { words }: PendingZnode): Survey {
    const known = this.#surveys.get(home);
    if (known?.pzxid[0] === words[PZXID] && known.pzxid[1] === words[PZXID + 1]) return known;
    const survey: Survey = { pzxid: [words[PZXID], words[PZXID + 1]], writes: 0 };
    if (this.#surveys.size >= MAX_SURVEYS) this.#surveys.clear();
    if (home.length <= MAX_SURVEYED_PATH) this.#surveys.set(unsliced(home), survey);
    return survey;
  }
}

/** The wait queues of a value, or in the `.map` znode of a map, during one request. */
export class WaitQueues {
  readonly #out: Outstanding;
  readonly #home: string;
  readonly #isCommonQueueOccupied: boolean;

  constructor(out: Outstanding, home: string) {
    this.#out = out;
    this.#home = home;
    this.#isCommonQueueOccupied = this.#isOccupied(`${home}/${TURNS}`);
  }

  /** Whether a write of the znode at `path` would pass a waiting session. */
  isAwaited(path: string): boolean {
    const own = ownQueueOf(this.#home, path);
    if (own === undefined) return this.#isCommonQueueOccupied && path === outer(this.#home);
    return this.#isCommonQueueOccupied || this.#isOccupied(own);
  }

  /** The index of the first operation that must give way, or -1. */
  firstAwaited(ops: readonly MultiOp[]): number {
    return ops.findIndex(({ op, path }) => op !== Op.check && this.isAwaited(path));
  }

  #isOccupied(queue: string): boolean {
    return (this.#out.find(queue)?.children ?? 0) > 0;
  }
}
