import { type Octets, octetsFromText } from '../base/util/bytes.ts';
import { SteadySet } from '../base/util/steady-map.ts';
import type { ZnodeTable } from './store/znode-table.ts';

/*
 * Quotas (docs/internals/protocol/configuration.md#quotas): /zookeeper/quota<path>/zookeeper_limits sets one on <path>,
 * and zookeeper_stats next to it holds the usage. Each server keeps the stats up to date locally, without transactions.
 */
export const QUOTA_ROOT = '/zookeeper/quota';
const LIMITS = '/zookeeper_limits';
const STATS = '/zookeeper_stats';

/** Numbers by name, in order; a missing one is -1, no limit. */
type QuotaFields = Map<string, number>;

/**
 * Parses limits or stats leniently: anything that is not `name=number` is skipped, and for a duplicate name the last
 * value wins.
 */
function parseFields(data: Octets | null): QuotaFields {
  const fields: QuotaFields = new Map();
  for (const part of (data ?? '').split(/[,;]/)) {
    const match = /^\s*(\w+)=(-?\d+)\s*=?\s*$/.exec(part);
    if (match !== null) fields.set(match[1], Number(match[2]));
  }
  return fields;
}

/** Count and bytes first; the rest after an extra `=` that old parsers stop at. */
function formatFields(fields: QuotaFields): Octets {
  let text = `count=${fields.get('count') ?? -1},bytes=${fields.get('bytes') ?? -1}`;
  let between = '=;';
  for (const [name, value] of fields) {
    if (name === 'count' || name === 'bytes') continue;
    text += `${between}${name}=${value}`;
    between = ';';
  }
  return octetsFromText(text);
}

/**
 * A quota and its usage. A limit of -1 means unlimited.
 * @internal
 */
export interface QuotaUse {
  readonly count: number;
  readonly bytes: number;
  readonly path: string;
  readonly countLimit: number;
  readonly bytesLimit: number;
}

/**
 * Maintains quota stats in a table and checks changes against hard limits.
 * @internal
 */
export class Quotas {
  /** Paths with a quota. */
  readonly #paths = new SteadySet<string>();
  /** Grows when a path gets or loses its quota. */
  revision = 0;

  constructor(readonly table: ZnodeTable) {}

  /** Whether there are any quotas: the quick check before everything else here. */
  get any(): boolean {
    return this.#paths.size > 0;
  }

  /** The znode `slot` has been created. */
  created(slot: number, path = this.table.path(slot)): void {
    if (path.startsWith(QUOTA_ROOT)) this.#noticeQuota(path);
    if (this.any) this.adjust(path, this.table.dataLength(slot), 1);
  }

  #noticeQuota(path: string): void {
    if (path.endsWith(LIMITS)) {
      const on = path.slice(QUOTA_ROOT.length, -LIMITS.length);
      if (on === '') return;
      this.#paths.add(on);
      this.revision++;
      this.#recount(on);
    } else if (path.endsWith(STATS)) {
      this.#recount(path.slice(QUOTA_ROOT.length, -STATS.length));
    }
  }

  /** The znode at `path` with `bytes` of data has been deleted. */
  deleted(path: string, bytes: number): void {
    if (!this.any) return;
    if (path.startsWith(QUOTA_ROOT) && path.endsWith(LIMITS)) {
      this.#paths.delete(path.slice(QUOTA_ROOT.length, -LIMITS.length));
      this.revision++;
    }
    this.adjust(path, -bytes, -1);
  }

  /** Adds to the stats of the quota that covers `path`, if one does. */
  adjust(path: string, bytes: number, count: number): void {
    const on = this.covering(path);
    if (on === null) return;
    const slot = this.table.find(QUOTA_ROOT + on + STATS);
    if (slot === 0) return;
    const stats = parseFields(this.table.data(slot));
    stats.set('count', (stats.get('count') ?? -1) + count);
    stats.set('bytes', (stats.get('bytes') ?? -1) + bytes);
    this.table.setData(slot, formatFields(stats));
  }

  /** Finds all quotas and recounts their usage, after a snapshot was loaded. */
  rebuild(): void {
    this.#paths.clear();
    this.revision++;
    const top = this.table.find(QUOTA_ROOT);
    for (let slot = top; slot !== 0; slot = this.table.following(slot, top)) {
      const path = this.table.path(slot);
      if (path.endsWith(LIMITS)) this.#noticeQuota(path);
    }
  }

  /**
   * Whether `bytes` and `count` more under `path` would exceed a hard limit (-125). Soft limits never reject.
   * `proposed` is the usage that the quota's stats do not show yet.
   */
  exceeded(path: string, bytes: number, count: number, proposed: Pick<QuotaUse, 'count' | 'bytes'>): boolean {
    const on = this.covering(path);
    if (on === null) return false;
    const limits = parseFields(this.table.data(this.table.find(QUOTA_ROOT + on + LIMITS)));
    const used = parseFields(this.table.data(this.table.find(QUOTA_ROOT + on + STATS)));
    const breaks = (limit: string, name: 'count' | 'bytes', more: number): boolean => {
      const hardLimit = limits.get(limit) ?? -1;
      return (
        more !== 0 && hardLimit > -1 && used.size > 0 && (used.get(name) ?? -1) + proposed[name] + more > hardLimit
      );
    };
    return breaks('countHardLimit', 'count', count) || breaks('byteHardLimit', 'bytes', bytes);
  }

  /** All quotas. A hard limit takes precedence over a soft one. */
  *uses(): Generator<QuotaUse> {
    for (const path of this.#paths) {
      const limits = parseFields(this.table.data(this.table.find(QUOTA_ROOT + path + LIMITS)));
      const used = parseFields(this.table.data(this.table.find(QUOTA_ROOT + path + STATS)));
      const limit = (hard: string, soft: string): number =>
        [limits.get(hard), limits.get(soft)].find((hardLimit) => hardLimit !== undefined && hardLimit > -1) ?? -1;
      yield {
        path,
        count: used.get('count') ?? 0,
        bytes: used.get('bytes') ?? 0,
        countLimit: limit('countHardLimit', 'count'),
        bytesLimit: limit('byteHardLimit', 'bytes'),
      };
    }
  }

  /** The deepest path with a quota among `path` and its ancestors. */
  covering(path: string): string | null {
    if (!this.any) return null;
    for (let at = path; at !== ''; at = at.slice(0, at.lastIndexOf('/'))) if (this.#paths.has(at)) return at;
    return null;
  }

  #recount(on: string): void {
    const stats = this.table.find(QUOTA_ROOT + on + STATS);
    const top = this.table.find(on);
    if (stats === 0 || on === '') return;
    const fields = parseFields(this.table.data(stats));
    fields.set('count', top === 0 ? 0 : this.table.countBelow(top) + 1);
    fields.set('bytes', top === 0 ? 0 : this.table.bytesBelow(top) + this.table.dataLength(top));
    this.table.setData(stats, formatFields(fields));
  }
}
