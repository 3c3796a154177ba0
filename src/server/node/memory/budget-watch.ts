import { Perms } from '../../../base/model/codes.ts';
import type { Id } from '../../../base/model/records.ts';
import { LogThrottle } from '../../../base/util/log-throttle.ts';
import type { Access } from '../../../client/session/access.ts';
import { backlogsOf } from '../../../tree/budget/backlogs.ts';
import { footprintOf, largestSubtrees, type Subtree } from '../../../tree/footprint.ts';
import { outer, parentOf } from '../../../tree/paths.ts';
import { FORMS } from '../../options/forms.ts';
import type { ResolvedOptions } from '../../options/resolve.ts';
import { type Budget, NO_BUDGET } from '../../replica/budget.ts';
import type { ReplicaControl } from '../../replica/hooks.ts';
import { CapacityProbe } from './capacity-probe.ts';

/** The parts of the budget at which there is a warning, and the part below which they are given again. */
const WARNINGS = [0.7, 0.95];
const RELIEF = 0.6;
const NAMED_SUBTREES = 3;
/** How long the largest subtrees are cached, in ms. A producer can be refused thousands of times a second. */
const CACHE_TIME = 1000;

export interface BudgetHost {
  readonly control: ReplicaControl;
  readonly access: Access;
  /** Whether the replica is in another thread. */
  readonly hasThread: boolean;
  warn(text: string): void;
}

/** A node's part in the memory budget: it tells the replica what it can hold, warns, and explains refusals. */
export class BudgetWatch {
  readonly #options: ResolvedOptions;
  readonly #host: BudgetHost;
  readonly #throttle = new LogThrottle();
  #probe: CapacityProbe | undefined;
  #unwatch: (() => void) | undefined;
  /** How many of the warnings have been given. */
  #warned = 0;
  #largest: { readonly at: number; readonly subtrees: readonly Subtree[] } | undefined;

  constructor(options: ResolvedOptions, host: BudgetHost) {
    this.#options = options;
    this.#host = host;
  }

  start(): void {
    const { control, hasThread } = this.#host;
    const { memoryBudget, clock, account, form, manageGc, leaderTimeout, syncTime } = this.#options;
    if (account.memory === undefined) return;
    // A pause of the application does not silence a replica in another thread.
    const timeout = hasThread || leaderTimeout === 0 ? syncTime / 2 : Math.min(leaderTimeout, syncTime);
    const collected = (): void => this.#probe?.measure(true);
    account.treeBytes = () => footprintOf(control.tree);
    this.#unwatch = account.memory.watch({ account, maxPause: manageGc ? timeout / 2 : 0, collected });
    if (!FORMS[form].hasBudget || memoryBudget !== undefined) return;
    this.#probe = new CapacityProbe(account.memory, clock, hasThread, {
      size: () => (control.serving ? footprintOf(control.tree) : undefined),
      backlogs: () => backlogsOf(control.tree.table),
      viewBytes: () => account.viewBytes,
      maps: account.maps,
      measured: (capacity, isOverfull) => {
        account.isOverfull = isOverfull;
        control.canHold?.(capacity, 'node');
        this.#warnIfDue(footprintOf(control.tree));
      },
    });
  }

  stop(): void {
    this.#probe?.stop();
    this.#unwatch?.();
  }

  /** Must be called when the tree has changed. */
  check(): void {
    if (this.#budget === Number.POSITIVE_INFINITY) return;
    const size = footprintOf(this.#host.control.tree);
    this.#probe?.resized(size);
    this.#warnIfDue(size);
  }

  metrics(): Record<string, number> {
    const memoryBudget = this.#budget;
    if (memoryBudget === Number.POSITIVE_INFINITY) return {};
    return { memoryBudget, memoryBudgetUsed: footprintOf(this.#host.control.tree) };
  }

  /** Why a write at `path` got QUOTA_EXCEEDED, for a caller with the identities `ids`; '' if it was a hard quota. */
  readonly explain = (path: string | undefined, ids: readonly Id[]): string => {
    const { control, access } = this.#host;
    const size = footprintOf(control.tree);
    const hasQuota = this.#options.enforceQuota && control.tree.quotas.covering(path ?? '') !== null;
    const budget = control.budget?.ofVoters ?? control.budget ?? NO_BUDGET;
    if (budget.bytes === Number.POSITIVE_INFINITY || (hasQuota && size < WARNINGS[0] * budget.bytes)) return '';
    const isListable = ({ path: named }: Subtree): boolean => {
      for (let at = parentOf(named); access.permits(outer(at), Perms.READ, ids); at = parentOf(at))
        if (outer(at) === '/') return true;
      return false;
    };
    const limit = hasQuota ? 'a hard quota or the memory budget' : 'the memory budget';
    return `nothing was written, because that would exceed ${limit}. ${this.#describe(size, budget, isListable)}`;
  };

  get #budget(): number {
    return this.#host.control.budget?.bytes ?? Number.POSITIVE_INFINITY;
  }

  #warnIfDue(size: number): void {
    const used = size / this.#budget;
    if (used < RELIEF) this.#warned = 0;
    if (this.#warned === WARNINGS.length || used < WARNINGS[this.#warned]) return;
    const level = WARNINGS.filter((part) => used >= part).length;
    this.#warned = level;
    if (!this.#throttle.admits(String(level), this.#options.clock.now())) return;
    const { budget = NO_BUDGET } = this.#host.control;
    const then = budget.ofVoters ? 'this observer can fail' : 'writes that add data are refused';
    const state = `${Math.floor(100 * used)}% of the memory budget is used, and at 100% ${then}`;
    this.#host.warn(`${state}. ${this.#describe(size, budget, () => true)}`);
  }

  #describe(size: number, budget: Budget, isShown: (subtree: Subtree) => boolean): string {
    const now = this.#options.clock.now();
    if (this.#largest === undefined || now - this.#largest.at >= CACHE_TIME)
      this.#largest = { at: now, subtrees: largestSubtrees(this.#host.control.tree, NAMED_SUBTREES) };
    const names = this.#largest.subtrees
      .filter(({ bytes }) => bytes >= size / 100)
      .filter(isShown)
      .map(({ path, bytes, znodes }) => `${path} (${sizeText(bytes)} in ${znodes} znode${znodes === 1 ? '' : 's'})`);
    const where = names.length === 0 ? '' : `; the largest subtrees are ${names.join(', ')}`;
    const [cause, remedy] = this.#causeOf(budget);
    const use = `The tree takes ${sizeText(size)} of ${sizeText(budget.bytes)}${where}`;
    return `${use}. The limit is set by ${cause}. Delete data, or ${remedy}`;
  }

  #causeOf({ limiter }: Budget): [cause: string, remedy: string] {
    const { id, by, host = this.#host.control.servers.find((server) => server.id === id)?.host } = limiter!;
    const who = host ? `${host} (server ${id})` : `server ${id}`;
    if (by === 'disk') return [`the disk of ${who}`, 'enlarge its volume or remove other files from it'];
    if (by === 'memory') return [`the memory of ${who}`, 'give it more memory'];
    if (by === 'option') return [`the options of ${who}`, 'raise the option memoryBudget'];
    return [who, 'give it more memory, or raise its option memoryBudget if that is set'];
  }
}

const sizeText = (bytes: number): string =>
  bytes < 1 << 20 ? `${Math.ceil(bytes / 1024)} KiB` : `${(bytes / (1 << 20)).toFixed(1)} MiB`;
