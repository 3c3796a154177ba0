import { hostName } from '../../base/util/host-process.ts';
import { monotonicNow } from '../../base/util/host-timers.ts';
import { withoutReserve } from '../../tree/budget/reserve.ts';
import { FORMS } from '../options/forms.ts';
import type { ResolvedOptions } from '../options/resolve.ts';

/** The server that sets a budget. */
export interface Limiter {
  readonly id: number;
  readonly host?: string;
  /** A later release can add reasons. */
  readonly by: 'memory' | 'disk' | 'option';
}

/** A limit on the footprint of the tree. The object is replaced when something changes. */
export interface Budget {
  readonly bytes: number;
  /** Undefined without a limit. */
  readonly limiter?: Limiter;
  /** At an observer that holds less than the voters: their budget, which alone causes refusals. */
  readonly ofVoters?: Budget;
}

export const NO_BUDGET: Budget = { bytes: Number.POSITIVE_INFINITY };

/** `a` wins a tie. */
export const lesserBudget = (a: Budget, b: Budget): Budget => (b.bytes < a.bytes ? b : a);

/** Combines what limits the tree at one server: its option, or else its memory and its disk, and its fleet. */
export class ReplicaBudget {
  readonly #options: ResolvedOptions;
  readonly #followsDisk: boolean;
  /** What the threads of this process can hold, as far as they measure it. */
  readonly #memory = { node: Number.POSITIVE_INFINITY, application: Number.POSITIVE_INFINITY };
  #maxTreeBytes: number | undefined;
  #hostName: string | undefined;
  #own = NO_BUDGET;
  /** Undefined outside a fleet. */
  #ofFleet: Budget | undefined;
  #isVoter = true;
  #current = NO_BUDGET;

  constructor(options: ResolvedOptions) {
    this.#options = options;
    this.#followsDisk = FORMS[options.form].hasBudget;
    this.#update();
  }

  /** What this server can hold. */
  get own(): Budget {
    this.#readDisk();
    return this.#own;
  }

  get current(): Budget {
    this.#readDisk();
    return this.#current;
  }

  canHold(bytes: number, where: 'node' | 'application'): void {
    this.#memory[where] = bytes;
    this.#update();
  }

  /** See ExtensionHost.limitBudget. */
  limit(ofFleet: Budget, isVoter: boolean): void {
    if (ofFleet === this.#ofFleet && isVoter === this.#isVoter) return;
    this.#ofFleet = ofFleet;
    this.#isVoter = isVoter;
    this.#update();
  }

  #readDisk(): void {
    const bytes = this.#followsDisk ? this.#options.storage.maxTreeBytes : undefined;
    if (bytes === this.#maxTreeBytes) return;
    this.#maxTreeBytes = bytes;
    this.#update();
  }

  #update(): void {
    const { memoryBudget, id } = this.#options;
    const memory = Math.min(this.#memory.node, this.#memory.application);
    const disk = Math.max(1, Math.floor(withoutReserve(this.#maxTreeBytes ?? Number.POSITIVE_INFINITY)));
    const bytes = memoryBudget ?? Math.min(memory, disk);
    const by = memoryBudget !== undefined ? 'option' : disk < memory ? 'disk' : 'memory';
    if (!Number.isFinite(bytes)) this.#own = NO_BUDGET;
    else if (bytes !== this.#own.bytes || by !== this.#own.limiter?.by)
      this.#own = { bytes, limiter: { id, host: this.#host, by } };
    const ofFleet = this.#ofFleet;
    if (ofFleet === undefined) this.#current = this.#own;
    else if (!this.#isVoter && bytes < ofFleet.bytes) this.#current = { ...this.#own, ofVoters: ofFleet };
    else if (by !== 'disk') this.#current = lesserBudget(this.#own, ofFleet);
    else this.#current = lesserBudget(ofFleet, { bytes: memory, limiter: { id, host: this.#host, by: 'memory' } });
  }

  /** A simulation must not depend on the machine that runs it. */
  get #host(): string | undefined {
    if (this.#options.clock.now === monotonicNow) this.#hostName ??= hostName();
    return this.#hostName;
  }
}
