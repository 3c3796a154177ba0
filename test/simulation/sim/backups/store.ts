import type { BackupStore } from '../../../../src/api/backups.ts';
import type { SimInstance } from '../../../../src/testing/fleet/instance.ts';
import type { Chance } from '../../../../src/testing/time/chance.ts';
import type { Kernel } from '../../../../src/testing/time/kernel.ts';

/** The lag that the contract of a store allows, and one far beyond it, in ms. */
const LAG = 5000;
const LONG_LAG = 30_000;
/** The time within which a change whose call hangs can still take effect, in ms. It exceeds the caller's timeout. */
const STRAGGLING = 25_000;

const OF_CALLS = ['is slow', 'hangs', 'fails'] as const;
const OF_CHANGES = [...OF_CALLS, 'lags', 'lands and fails', 'hangs and lands'] as const;

/** What a store can do within its contract. */
export const STORE_FAULTS = [
  ...OF_CALLS.map((kind) => `list ${kind}` as const),
  ...([...OF_CALLS, 'stalls', 'breaks off'] as const).map((kind) => `read ${kind}` as const),
  ...([...OF_CHANGES, 'is torn', 'is corrupt'] as const).map((kind) => `write ${kind}` as const),
  ...OF_CHANGES.map((kind) => `remove ${kind}` as const),
];
export const BREACHES = ['write lags for long', 'list is partial'] as const;
export type StoreFault = (typeof STORE_FAULTS)[number] | (typeof BREACHES)[number];

/** A write, or without `bytes` a removal, with the times from which reads and listings show it. */
export interface Change {
  readonly name: string;
  readonly bytes: Uint8Array | undefined;
  readonly readAt: number;
  readonly listedAt: number;
}

export interface StoreObserver {
  changed(change: Change, by: SimInstance): void;
  injected(fault: StoreFault, at: SimInstance): void;
}

const forever = (): Promise<never> => new Promise(() => {});

/** A bucket on the network. A request that has been sent takes effect even if its process dies. */
export class SimStore {
  /** The probability of each fault, per call. */
  readonly faults = new Map<StoreFault, number>();
  /** From when every change so far is visible. */
  currentAt = 0;
  /** The instances that have begun to download a backup. */
  readonly downloaders = new Set<SimInstance>();
  readonly #changes = new Map<string, Change[]>();

  constructor(
    readonly kernel: Kernel,
    readonly chance: Chance,
    readonly observer: StoreObserver,
  ) {}

  /** Changes an entry without any fault, as an operator does. */
  set(name: string, bytes: Uint8Array | undefined): Change {
    const change = { name, bytes, readAt: this.kernel.now, listedAt: this.kernel.now };
    this.#changes.set(name, [change]);
    return change;
  }

  /** The store as the present process of an instance sees it. */
  clientOf(instance: SimInstance): BackupStore {
    const clock = instance.machine.processClock();
    const caller: Caller = {
      instance,
      meets: (fault) => {
        const isHit = this.chance.chance(this.faults.get(fault) ?? 0);
        if (isHit) this.observer.injected(fault, instance);
        return isHit;
      },
      travel: (method) => {
        const ms = this.chance.between(1, caller.meets(`${method} is slow`) ? 3000 : 20);
        return new Promise((resolve) => clock.setTimer(ms, resolve));
      },
    };
    return {
      list: () => this.#list(caller),
      read: (name) => this.#read(caller, name),
      write: (name, data) => this.#write(caller, name, data),
      remove: async (name) => {
        await this.#request(caller, 'remove');
        await this.#change(caller, name, undefined);
      },
    };
  }

  async #request({ travel, meets }: Caller, method: Method): Promise<void> {
    await travel(method);
    if (meets(`${method} hangs`)) await forever();
    if (meets(`${method} fails`)) throw new Error(`the store refuses to ${method}`);
  }

  #shown(name: string, from: 'readAt' | 'listedAt'): Uint8Array | undefined {
    return this.#changes.get(name)?.findLast((change) => change[from] <= this.kernel.now)?.bytes;
  }

  async #list(caller: Caller): Promise<string[]> {
    await this.#request(caller, 'list');
    const names = this.chance.shuffle([...this.#changes.keys()].filter((name) => this.#shown(name, 'listedAt')));
    const page = caller.meets('list is partial') ? names.slice(this.chance.between(0, names.length)) : names;
    await caller.travel('list');
    return page;
  }

  async *#read(caller: Caller, name: string): AsyncGenerator<Uint8Array> {
    await this.#request(caller, 'read');
    const bytes = this.#shown(name, 'readAt');
    if (bytes === undefined) throw new Error(`the store has no ${name}`);
    if (name.startsWith('backup.')) this.downloaders.add(caller.instance);
    const cut = this.chance.between(0, bytes.length);
    yield bytes.slice(0, cut);
    await caller.travel('read');
    if (caller.meets('read stalls')) await forever();
    if (caller.meets('read breaks off')) throw new Error('the download broke off');
    yield bytes.slice(cut);
  }

  async #write(caller: Caller, name: string, data: AsyncIterable<Uint8Array>): Promise<void> {
    await this.#request(caller, 'write');
    const pieces: Uint8Array[] = [];
    for await (const piece of data) pieces.push(piece);
    const bytes = new Uint8Array(Buffer.concat(pieces));
    const isTorn = caller.meets('write is torn');
    if (caller.meets('write is corrupt')) bytes[this.chance.below(bytes.length)] ^= 1 << this.chance.below(8);
    await this.#change(caller, name, isTorn ? bytes.slice(0, this.chance.below(bytes.length)) : bytes);
    if (isTorn && this.chance.chance(0.5)) throw new Error('the upload broke off');
  }

  async #change({ instance, meets, travel }: Caller, name: string, bytes: Uint8Array | undefined): Promise<void> {
    const { kernel, chance } = this;
    const method = bytes ? 'write' : 'remove';
    const land = (): void => {
      const lag = Math.max(meets(`${method} lags`) ? LAG : 0, bytes && meets('write lags for long') ? LONG_LAG : 0);
      const shownAt = (): number => kernel.now + chance.between(0, lag);
      const change = { name, bytes, readAt: shownAt(), listedAt: shownAt() };
      this.#changes.set(name, [...(this.#changes.get(name) ?? []), change]);
      this.currentAt = Math.max(this.currentAt, change.readAt, change.listedAt);
      kernel.note(instance.id, `store: ${method}s ${name}`);
      this.observer.changed(change, instance);
    };
    if (meets(`${method} hangs and lands`)) {
      kernel.after(chance.below(STRAGGLING), null, 'store', land);
      await forever();
    }
    land();
    await travel(method);
    if (meets(`${method} lands and fails`)) throw new Error('the reply of the store was lost');
  }
}

type Method = 'list' | 'read' | 'write' | 'remove';

interface Caller {
  readonly instance: SimInstance;
  /** Draws whether the fault happens now. */
  meets(fault: StoreFault): boolean;
  /** The way of a request or a reply. It never ends if the process dies. */
  travel(method: Method): Promise<void>;
}
