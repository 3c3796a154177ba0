import type Long from 'long';
import type { SessionState } from '../../../src/api/session.ts';
import type { WatchEvent } from '../../../src/api/watches.ts';
import { zxidEquals, zxidHex } from '../../../src/base/model/zxid.ts';
import { CONFIG_PATH } from '../../../src/tree/paths.ts';
import type { Call } from './call-history.ts';
import type { CommittedHistory, NodeLife, Step } from './committed.ts';
import type { Handle } from './handle.ts';
import type { LostWatch } from './lost-watch.ts';
import type { ProcessLife } from './process-life.ts';
import { isWithin, type ReportViolation } from './reference.ts';
import type { WireWatch } from './wire-log.ts';
import { WirePersistentCheck } from './wire-watches.ts';

type DueEvent = Omit<WatchEvent, 'zxid'>;

/** The events that one watch must get for one step. */
interface Due {
  readonly zxid: Long;
  readonly events: DueEvent[];
  /** After a snapshot the order of the events is only partly defined. */
  readonly loose: boolean;
}

/** The owner of a watch: a session, or the node itself. */
export interface WatchHolder {
  readonly life: NodeLife;
  readonly name: string;
  /** Whether events are delivered in the same turn as the change. Otherwise they are held back. */
  isOpen(): boolean;
  /** Whether no event may arrive, because the session waits for the leader to confirm it. */
  isHeldBack(): boolean;
}

const describe = (event: WatchEvent): string => `${event.type} ${event.path} at 0x${zxidHex(event.zxid)}`;

/**
 * Checks a persistent watch with a listener. It must get each change below its path exactly once
 * and in order, from its registration to its end. For a replaced tree it must get the difference, and then `overflow`.
 */
export class PersistentCheck {
  readonly name: string;
  readonly owner: WatchHolder;
  readonly path: string;
  readonly #recursive: boolean;
  readonly #committed: CommittedHistory;
  readonly #violation: ReportViolation;
  readonly #due: Due[] = [];
  over = false;
  received = 0;

  constructor(
    committed: CommittedHistory,
    violation: ReportViolation,
    owner: WatchHolder,
    path: string,
    recursive: boolean,
  ) {
    this.#committed = committed;
    this.#violation = violation;
    this.owner = owner;
    this.path = path;
    this.#recursive = recursive;
    this.name = `${recursive ? 'recursive' : 'persistent'} watch of ${owner.name} on ${path}`;
    owner.life.listeners.add(this.#step);
  }

  readonly #step = (step: Step): void => {
    if (this.owner.isOpen()) this.caughtUp();
    if (this.over) return;
    this.#due.push(...dueForPersistent(this.#committed, step, this.path, this.#recursive));
  };

  readonly deliver = (event: WatchEvent): void => {
    this.received++;
    if (this.over) return this.#violation('Watches', `${this.name} got ${describe(event)} after its end`);
    if (this.owner.isHeldBack())
      this.#violation('Watches', `${this.name} got ${describe(event)} while its session is suspended`);
    const due = this.#due[0];
    const index = due === undefined || !zxidEquals(due.zxid, event.zxid) ? -1 : place(due, event);
    if (index < 0) {
      const expected =
        due === undefined ? 'nothing is due' : `${describe({ ...due.events[0], zxid: due.zxid })} is due`;
      return this.#violation('Watches', `${this.name} got ${describe(event)} while ${expected}`);
    }
    due.events.splice(index, 1);
    if (due.events.length === 0) this.#due.shift();
  };

  caughtUp(): void {
    const due = this.#due[0];
    if (this.over || due === undefined) return;
    this.#violation('Watches', `${this.name} did not get ${describe({ ...due.events[0], zxid: due.zxid })}`);
    this.end();
  }

  /** Ends the check. No event is due any more, and none may arrive. */
  end(): void {
    this.over = true;
    this.#due.length = 0;
    this.owner.life.listeners.delete(this.#step);
  }
}

/** Index of an event among those that are due; -1 if it may not come next. */
function place(due: Due, event: DueEvent): number {
  const same = (other: DueEvent): boolean => other.type === event.type && other.path === event.path;
  if (!due.loose) return same(due.events[0]) ? 0 : -1;
  const index = due.events.findIndex(same);
  // Deletions come first, children before parents. Then come the others, parents before children.
  const early = due.events.some((other) => {
    if (event.type !== 'deleted')
      return other.type === 'deleted' || (other.path !== event.path && isWithin(event.path, other.path));
    return other.type === 'deleted' && other.path !== event.path && isWithin(other.path, event.path);
  });
  return early ? -1 : index;
}

function dueIn(committed: CommittedHistory, step: Step, path: string, recursive: boolean): Due | null {
  if (step.kind === 'replaced') {
    const events = committed.reference.difference(path, recursive, step.from, step.to);
    const watchesConfig = recursive ? isWithin(CONFIG_PATH, path) : path === CONFIG_PATH;
    if (step.hasNewConfig && watchesConfig && !events.some((event) => event.path === CONFIG_PATH))
      events.push({ type: 'dataChanged', path: CONFIG_PATH });
    return events.length === 0 ? null : { zxid: step.zxid, events, loose: recursive };
  }
  const { entry } = step;
  const events = entry.events.filter((event) =>
    recursive ? event.type !== 'childrenChanged' && isWithin(event.path, path) : event.path === path,
  );
  return events.length === 0 ? null : { zxid: entry.txn.header.zxid, events, loose: false };
}

function dueForPersistent(committed: CommittedHistory, step: Step, path: string, recursive: boolean): Due[] {
  const changes = dueIn(committed, step, path, recursive);
  const due = changes === null ? [] : [changes];
  if (step.kind === 'replaced') due.push({ zxid: step.zxid, events: [{ type: 'overflow', path }], loose: false });
  return due;
}

/**
 * Checks a persistent watch as an iterator with a small capacity. It may lose events only if its
 * consumer is slow or the tree is replaced, and then it must give `overflow`.
 */
export class StreamCheck {
  readonly #name: string;
  readonly #path: string;
  readonly #capacity: number;
  readonly #committed: CommittedHistory;
  readonly #violation: ReportViolation;
  readonly #life: NodeLife;
  readonly #due: WatchEvent[] = [];
  /** How many events of `#due` may have been delivered or lost so far. */
  #reached: ReadonlySet<number> = new Set([0]);
  over = false;
  overflows = 0;
  #complete = false;

  constructor(
    committed: CommittedHistory,
    violation: ReportViolation,
    owner: WatchHolder,
    path: string,
    capacity: number,
  ) {
    this.#committed = committed;
    this.#violation = violation;
    this.#life = owner.life;
    this.#path = path;
    this.#capacity = capacity;
    this.#name = `iterator of ${owner.name} on ${path} with capacity ${capacity}`;
    owner.life.listeners.add(this.#step);
  }

  readonly #step = (step: Step): void => {
    for (const { events, zxid } of dueForPersistent(this.#committed, step, this.#path, false))
      for (const event of events) this.#due.push({ ...event, zxid });
  };

  /** Called when the consumer took an event. */
  took(event: WatchEvent): void {
    const reached = new Set<number>();
    const isOverflow = event.type === 'overflow';
    if (isOverflow) this.overflows++;
    for (const at of this.#reached) {
      const next = this.#due[at];
      if (next?.type === event.type && next.path === event.path && zxidEquals(next.zxid, event.zxid))
        reached.add(at + 1);
      // Any other overflow stands for at least one event more than the capacity, and has the zxid of the last of them.
      for (let i = at + this.#capacity; isOverflow && i < this.#due.length; i++)
        if (zxidEquals(this.#due[i].zxid, event.zxid)) reached.add(i + 1);
    }
    if (reached.size > 0) {
      this.#reached = reached;
      return;
    }
    const next = [...this.#reached].map((at) => (at < this.#due.length ? describe(this.#due[at]) : 'nothing'));
    this.#violation('Watches', `${this.#name} gave ${describe(event)} where ${next.join(' or ')} is due`);
    this.end();
  }

  /**
   * Called when the iterator has ended after its last event. It must have delivered every change that the node showed
   * while the session was connected.
   */
  drained(): void {
    if (this.#complete && !this.#reached.has(this.#due.length)) {
      this.#violation('Watches', `${this.#name} ended without ${describe(this.#due[Math.max(...this.#reached)])}`);
    }
    this.end();
  }

  caughtUp(): void {}

  end(complete = false): void {
    if (this.over) return;
    this.over = true;
    this.#complete = complete;
    this.#life.listeners.delete(this.#step);
  }
}

type Table = 'data' | 'child';

const TYPES: Readonly<Record<Table, readonly WatchEvent['type'][]>> = {
  data: ['created', 'deleted', 'dataChanged'],
  child: ['childrenChanged', 'deleted'],
};

/**
 * Checks a one-shot watch. It must get the first change after the read that set it, exactly once,
 * and before a read shows the change.
 */
export class OneShotCheck {
  readonly #name: string;
  readonly #path: string;
  readonly #table: Table;
  readonly #committed: CommittedHistory;
  readonly #violation: ReportViolation;
  readonly #owner: WatchHolder;
  /** Changes before the answer of the read. The watch may have been set before any of them. */
  readonly #early: WatchEvent[] = [];
  #set = false;
  #due: WatchEvent | null = null;
  #received: WatchEvent | null = null;
  over = false;

  constructor(committed: CommittedHistory, violation: ReportViolation, owner: WatchHolder, path: string, table: Table) {
    this.#committed = committed;
    this.#violation = violation;
    this.#owner = owner;
    this.#path = path;
    this.#table = table;
    this.#name = `one-shot ${table} watch of ${owner.name} on ${path}`;
    owner.life.listeners.add(this.#step);
  }

  readonly #step = (step: Step): void => {
    if (this.#owner.isOpen()) this.caughtUp();
    if (this.#due !== null) return;
    const due = dueIn(this.#committed, step, this.#path, false);
    const first = due?.events.find((event) => TYPES[this.#table].includes(event.type));
    if (due === null || first === undefined) return;
    const event = { ...first, zxid: due.zxid };
    if (this.#set) this.#due = event;
    else this.#early.push(event);
  };

  readonly deliver = (event: WatchEvent): void => {
    if (this.over || this.#received !== null) {
      return this.#violation(
        'Watches',
        `${this.#name} got ${describe(event)} ${this.over ? 'after its end' : 'again'}`,
      );
    }
    if (this.#owner.isHeldBack())
      this.#violation('Watches', `${this.#name} got ${describe(event)} while its session is suspended`);
    this.#received = event;
    if (this.#set) this.#verify(event);
  };

  /** Called when the read was answered. */
  settled({ outcome }: Call): void {
    this.#set = true;
    if (outcome !== 'ok') {
      if (this.#received !== null) this.#violation('Watches', `${this.#name}, whose read failed, was set anyway`);
      return this.end();
    }
    if (this.#received !== null) this.#verify(this.#received);
  }

  #verify(event: WatchEvent): void {
    const candidates = this.#due === null ? this.#early : [...this.#early, this.#due];
    const isRight = candidates.some(
      (due) => due.type === event.type && due.path === event.path && zxidEquals(due.zxid, event.zxid),
    );
    if (!isRight) {
      const expected = candidates.length === 0 ? 'nothing' : candidates.map(describe).join(' or ');
      this.#violation('Watches', `${this.#name} got ${describe(event)} instead of ${expected}`);
    }
    this.end();
  }

  caughtUp(): void {
    if (this.over || this.#due === null || this.#received !== null) return;
    this.#violation('Watches', `${this.#name} did not get ${describe(this.#due)}`);
    this.end();
  }

  end(): void {
    this.over = true;
    this.#owner.life.listeners.delete(this.#step);
  }
}

export interface Checked {
  readonly over: boolean;
  /** Called when no event may be outstanding. */
  caughtUp(): void;
  /**
   * The session has ended. `complete` means that it was connected until then, so that no event was
   * held back.
   */
  end(complete?: boolean): void;
}

const isOverWire = (check: Checked): check is Checked & WireWatch => 'restored' in check;

/** All checked watches of a run, by their owners. */
export class WatchChecks {
  readonly #sessions = new Map<Handle, Set<Checked>>();
  readonly #nodes = new Map<ProcessLife, PersistentCheck>();
  /** All persistent watches with a listener, ended ones included. */
  readonly persistent: (PersistentCheck | WirePersistentCheck)[] = [];

  readonly #oneShots: LostWatch[] = [];

  addOneShot(watch: LostWatch): void {
    this.#oneShots.push(watch);
  }

  addNode(check: PersistentCheck): void {
    this.persistent.push(check);
    this.#nodes.set(check.owner.life, check);
  }

  add(handle: Handle, check: Checked): void {
    if (check instanceof PersistentCheck || check instanceof WirePersistentCheck) this.persistent.push(check);
    if (isOverWire(check)) handle.wire?.watches.add(check);
    const checks = this.#sessions.get(handle);
    if (checks === undefined) this.#sessions.set(handle, new Set([check]));
    else checks.add(check);
  }

  /**
   * Called when a connected session has got an answer, for example. Its watches must have reported
   * everything that the session may have seen.
   */
  caughtUp(handle: Handle): void {
    if (handle.life.over || handle.state !== 'connected') return;
    const checks = this.#sessions.get(handle) ?? new Set();
    for (const check of checks) {
      if (check.over) checks.delete(check);
      else check.caughtUp();
    }
  }

  /**
   * While a session is connected no events are held back, so none is outstanding when its state
   * changes. Later events are due when it is connected again.
   */
  stateChanged(handle: Handle, before: SessionState): void {
    const checks = this.#sessions.get(handle) ?? [];
    if (before === 'connected' || handle.state === 'connected') for (const check of checks) check.caughtUp();
    if (handle.state !== 'expired' && handle.state !== 'closed') return;
    for (const check of checks) check.end(before === 'connected');
    this.#sessions.delete(handle);
  }

  /**
   * The node is about to report that it does not serve any more. Until then it held no event back.
   */
  nodeSuspends(life: NodeLife): void {
    this.#nodes.get(life)?.caughtUp();
  }

  ended(life: ProcessLife): void {
    for (const [handle, checks] of this.#sessions) {
      if (handle.life !== life) continue;
      for (const check of checks) check.end();
      this.#sessions.delete(handle);
    }
    this.#nodes.get(life)?.end();
    this.#nodes.delete(life);
  }

  finish(): void {
    for (const lost of this.#oneShots) lost.finish();
    for (const handle of [...this.#sessions.keys()]) this.caughtUp(handle);
    for (const check of this.#nodes.values()) if (check.owner.life.serving) check.caughtUp();
  }
}
