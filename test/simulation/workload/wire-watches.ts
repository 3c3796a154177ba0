import type { WatchEvent } from '../../../src/api/watches.ts';
import { Perms } from '../../../src/base/model/codes.ts';
import { compareZxid } from '../../../src/base/model/zxid.ts';
import type { Call } from './call-history.ts';
import type { CommittedHistory, CommittedTxn } from './committed.ts';
import type { Handle } from './handle.ts';
import { allows, isWithin, parentOf, type ReportViolation, type TreeEvent } from './reference.ts';
import type { WireWatch } from './wire-log.ts';

/*
 * Watches over the wire. They differ from those in a server's process in three ways:
 *
 * - The header of each reply shows which events must have arrived before it.
 * - A watch exists only on its connection. After a reconnect a one-shot watch gets at most one
 *   event for what it has missed, without a zxid and with a type that follows from the current
 *   state (setWatches). A persistent watch gets `overflow`.
 * - A session that may not read a znode gets no events about it (ZOOKEEPER-4799).
 */

/** An event that a watch must get. */
interface Due extends TreeEvent {
  readonly position: number;
  /**
   * Whether the event may be missing. This is so for a change of children that was caused by a
   * child hidden from the session, because the client sometimes derives one event from the other.
   */
  readonly optional: boolean;
  /** Whether the event is hidden from the session. */
  readonly hidden: boolean;
}

const describe = ({ type, path }: TreeEvent): string => `${type} ${path}`;

const isHidden = (
  { reference }: CommittedHistory,
  handle: Handle,
  { position }: CommittedTxn,
  { type, path }: TreeEvent,
): boolean => {
  const znode = reference.at(path, type === 'deleted' ? position - 1 : position);
  return znode !== null && !allows(znode, Perms.READ, handle.ids);
};

/** The matching events after a position. The list grows with the history. */
class Script {
  readonly #committed: CommittedHistory;
  readonly #handle: Handle;
  readonly #matches: (event: TreeEvent) => boolean;
  readonly #events: Due[] = [];
  #scanned: number;

  constructor(committed: CommittedHistory, handle: Handle, from: number, matches: (event: TreeEvent) => boolean) {
    this.#committed = committed;
    this.#handle = handle;
    this.#scanned = from;
    this.#matches = matches;
  }

  get events(): readonly Due[] {
    const { entries } = this.#committed;
    for (; this.#scanned < entries.length; this.#scanned++) this.#scan(entries[this.#scanned]);
    return this.#events;
  }

  #scan(entry: CommittedTxn): void {
    entry.events.forEach((event, i) => {
      if (!this.#matches(event)) return;
      const cause = event.type === 'childrenChanged' ? entry.events[i - 1] : undefined;
      const optional =
        cause !== undefined &&
        parentOf(cause.path) === event.path &&
        isHidden(this.#committed, this.#handle, entry, cause);
      this.#events.push({
        ...event,
        position: entry.position,
        optional,
        hidden: isHidden(this.#committed, this.#handle, entry, event),
      });
    });
  }

  /** Whether an event reports this change. An event for a missed change has no zxid to compare. */
  is(due: Due, { type, path, zxid }: WatchEvent): boolean {
    return (
      due.type === type && due.path === path && (zxid.isZero() || this.#committed.positionOf(zxid) === due.position)
    );
  }

  /** Index of the first event after a position. */
  indexAfter(position: number): number {
    const index = this.events.findIndex((event) => event.position > position);
    return index < 0 ? this.#events.length : index;
  }

  /** The first event between two positions that must be delivered. */
  between(from: number, to: number): Due | undefined {
    return this.events.find((due) => due.position > from && due.position <= to && !due.optional && !due.hidden);
  }
}

const matcher = (path: string, recursive: boolean) => (event: TreeEvent) =>
  recursive ? event.type !== 'childrenChanged' && isWithin(event.path, path) : event.path === path;

/**
 * The possible positions of a watch in its script. There are several while equal events follow each other. Initially it
 * is unknown since when the server has had the watch, and the client also delivers the events of its other watches on
 * the same znodes, so events can be missing.
 */
class Cursor {
  readonly #script: Script;
  /** Null means any position from `#low` on. */
  #at: ReadonlySet<number> | null = new Set([0]);
  #low = 0;
  /** Events before this position can be missing. */
  #gapsUntil = Number.POSITIVE_INFINITY;
  /** Positions at which the watch might have restarted. */
  readonly #again = new Set<number>();

  constructor(script: Script) {
    this.#script = script;
  }

  /** The server has had the watch since some point before this position. */
  begunBy(position: number): void {
    if (this.#gapsUntil === Number.POSITIVE_INFINITY) this.#gapsUntil = this.#script.indexAfter(position);
  }

  /**
   * The watch has started again at a server that may lag behind the previous one. The client does
   * not send the zxid of its last event, so the server may repeat earlier events.
   */
  againFrom(position: number): void {
    this.#again.add(this.#script.indexAfter(position));
  }

  startBehind(position: number): void {
    this.#at = new Set([this.#script.indexAfter(position)]);
    this.#gapsUntil = 0;
  }

  /** Any events may be missing from here to the next one that is delivered. */
  loosen(): void {
    if (this.#at !== null) this.#low = Math.min(...this.#at);
    this.#at = null;
  }

  /** Moves past a delivered event. Returns false if it cannot be the next one. */
  step(event: WatchEvent): boolean {
    const { events } = this.#script;
    const starts = this.#at ?? Array.from({ length: Math.max(0, events.length - this.#low) }, (_, i) => this.#low + i);
    const next = new Set<number>();
    for (const start of [...starts, ...this.#again]) {
      for (let i = start; i < events.length; i++) {
        if (!events[i].hidden && this.#script.is(events[i], event)) next.add(i + 1);
        if (!this.#mayBeLeftOut(i)) break;
      }
    }
    if (next.size === 0) return false;
    this.#at = next;
    return true;
  }

  #mayBeLeftOut(i: number): boolean {
    const { hidden, optional } = this.#script.events[i];
    return hidden || optional || i < this.#gapsUntil;
  }

  /**
   * Removes the candidates that would leave an event up to `position` undelivered. If none remains, returns that event.
   */
  reach(position: number): Due | null {
    if (this.#at === null) return null;
    const { events } = this.#script;
    const kept = new Set<number>();
    let undelivered: Due | null = null;
    for (const start of this.#at) {
      let i = start;
      while (i < events.length && events[i].position <= position && this.#mayBeLeftOut(i)) i++;
      if (i === events.length || events[i].position > position) kept.add(start);
      else undelivered = events[i];
    }
    if (kept.size === 0) return undelivered;
    this.#at = kept;
    return null;
  }

  /** For reports. */
  expected(): string {
    const { events } = this.#script;
    const next = [...(this.#at ?? [])].map((i) => (i < events.length ? describe(events[i]) : 'nothing'));
    return this.#at === null ? 'no such event' : next.join(' or ');
  }
}

/**
 * Checks a persistent watch with a listener. While connected it gets each change exactly once and
 * in order. After a reconnect it gets `overflow` if it may have missed something.
 */
export class WirePersistentCheck implements WireWatch {
  readonly path: string;
  readonly #name: string;
  readonly #violation: ReportViolation;
  readonly #committed: CommittedHistory;
  readonly #script: Script;
  readonly #cursor: Cursor;
  /** `restoring`: the client has asked the server to set the watch again, but has no answer yet. */
  #phase: 'on' | 'off' | 'restoring';
  /**
   * The position from which the watch may have missed events. Null if it was not set when a
   * connection was lost.
   */
  #missedSince: number | null = null;
  /**
   * Whether the watch began while older ones were restored. It may rest on one of those, and get its
   * overflow, or have a request of its own.
   */
  #isLate: boolean;
  /**
   * Number of the last call before the watch. When a later call is answered, the server has the
   * watch.
   */
  readonly #before: number;
  over = false;
  received = 0;

  /** @param calls number of calls so far */
  constructor(
    committed: CommittedHistory,
    violation: ReportViolation,
    handle: Handle,
    path: string,
    recursive: boolean,
    calls: number,
  ) {
    const wire = handle.wire!;
    this.#committed = committed;
    this.#violation = violation;
    this.path = path;
    this.#name = `${recursive ? 'recursive' : 'persistent'} watch of ${handle.name} on ${path}`;
    this.#script = new Script(committed, handle, wire.position, matcher(path, recursive));
    this.#cursor = new Cursor(this.#script);
    this.#isLate = wire.isGranted && wire.isRestoring;
    if (wire.isGranted) this.#phase = this.#isLate ? 'restoring' : 'on';
    else this.#phase = 'off';
    this.#before = calls;
  }

  readonly deliver = (event: WatchEvent): void => {
    this.received++;
    if (this.over) return this.#wrong(`got ${describe(event)} after its end`);
    if (event.type === 'overflow') return this.#overflow(event);
    if (this.#phase === 'off') return this.#wrong(`got ${describe(event)} without a connection`);
    if (event.zxid.isZero()) return this.#wrong(`got ${describe(event)} without a zxid`);
    // The answer that restores the watch was in the same piece of data. If the watch had missed
    // anything, an overflow would have come first.
    if (this.#phase === 'restoring') this.#restore(this.#missedSince);
    const expected = this.#cursor.expected();
    if (!this.#cursor.step(event)) this.#wrong(`got ${describe(event)} while ${expected} is due`);
  };

  #wrong(what: string): void {
    this.#violation('Watches', `${this.#name} ${what}`);
    this.end();
  }

  #overflow({ zxid }: WatchEvent): void {
    if (this.#phase !== 'restoring') return this.#wrong('got overflow, but it cannot have missed anything');
    this.#restore(this.#committed.positionOf(zxid));
  }

  /** @param position null if it is not known yet */
  #restore(position: number | null): void {
    this.#phase = 'on';
    this.#missedSince = null;
    if (position !== null) this.#cursor.startBehind(position);
  }

  granted(): void {
    this.#phase = 'restoring';
    this.#isLate = false;
  }

  restored(position: number): void {
    if (this.over || this.#phase !== 'restoring') return;
    if (this.#isLate) return this.#restore(null);
    const missed = this.#missedSince === null ? undefined : this.#script.between(this.#missedSince, position);
    if (missed !== undefined)
      return this.#wrong(`did not get overflow, but it may have missed events such as ${describe(missed)}`);
    this.#restore(position);
  }

  shown(position: number, call: Call | null): void {
    if (this.over || this.#phase !== 'on') return;
    if (call !== null && call.number > this.#before) this.#cursor.begunBy(position);
    const undelivered = this.#cursor.reach(position);
    if (undelivered !== null)
      this.#wrong(`did not get ${describe(undelivered)}, but the session has seen the state after it`);
  }

  lost(since: number): void {
    this.#phase = 'off';
    this.#missedSince ??= since;
  }

  caughtUp(): void {}

  end(): void {
    this.over = true;
  }
}

/**
 * Checks a persistent watch as an iterator. It may lose events if its consumer is slow or the
 * connection is lost, but then it must give `overflow`.
 */
export class WireStreamCheck implements WireWatch {
  readonly #name: string;
  readonly #violation: ReportViolation;
  readonly #cursor: Cursor;
  readonly #before: number;
  /** Whether the watch existed when a connection began. */
  #wasAsked = false;
  over = false;

  /** @param calls number of calls so far */
  constructor(
    committed: CommittedHistory,
    violation: ReportViolation,
    handle: Handle,
    path: string,
    capacity: number,
    calls: number,
  ) {
    this.#violation = violation;
    this.#before = calls;
    this.#cursor = new Cursor(new Script(committed, handle, handle.wire!.position, matcher(path, false)));
    this.#name = `iterator of ${handle.name} on ${path} with capacity ${capacity}`;
  }

  /** Called when the consumer took an event. */
  took(event: WatchEvent): void {
    if (event.type === 'overflow') return this.#cursor.loosen();
    const expected = this.#cursor.expected();
    if (this.#cursor.step(event)) return;
    this.#violation('Watches', `${this.#name} gave ${describe(event)} where ${expected} is due`);
    this.end();
  }

  drained(): void {
    this.end();
  }
  granted(): void {
    this.#wasAsked = true;
  }
  restored(position: number): void {
    // A watch that was created since then has a request of its own.
    if (this.#wasAsked) this.#cursor.begunBy(position);
    this.#cursor.againFrom(position);
  }
  shown(position: number, call: Call | null): void {
    if (call !== null && call.number > this.#before) this.#cursor.begunBy(position);
  }
  lost(): void {}
  caughtUp(): void {}
  end(): void {
    this.over = true;
  }
}

type Table = 'data' | 'child';

const TYPES: Readonly<Record<Table, readonly WatchEvent['type'][]>> = {
  data: ['created', 'deleted', 'dataChanged'],
  child: ['childrenChanged', 'deleted'],
};

/**
 * Checks a one-shot watch. It must get the first change after the read that set it, exactly once,
 * and before an answer shows the change. If it missed a change without a connection, it gets the
 * event that follows from the later state.
 */
export class WireOneShotCheck implements WireWatch {
  readonly #name: string;
  readonly #path: string;
  readonly #table: Table;
  readonly #committed: CommittedHistory;
  readonly #violation: ReportViolation;
  readonly #script: Script;
  #phase: 'asked' | 'on' | 'off' | 'restoring' = 'asked';
  /** The first change after this position is due. */
  #base = 0;
  /** Whether the read found no znode, so that the watch waits for its creation. */
  #absent = false;
  /** Position up to which the watch has missed nothing. */
  #since = 0;
  #received: WatchEvent | null = null;
  /**
   * Whether the server may have used the watch up for a missed change that is hidden from the
   * session.
   */
  #mayBeSpent = false;
  readonly #handle: Handle;
  over = false;

  constructor(committed: CommittedHistory, violation: ReportViolation, handle: Handle, path: string, table: Table) {
    this.#committed = committed;
    this.#handle = handle;
    this.#violation = violation;
    this.#path = path;
    this.#table = table;
    this.#name = `one-shot ${table} watch of ${handle.name} on ${path}`;
    this.#script = new Script(
      committed,
      handle,
      handle.wire!.position,
      (event) => event.path === path && TYPES[table].includes(event.type),
    );
  }

  #wrong(what: string): void {
    this.#violation('Watches', `${this.#name} ${what}`);
    this.end();
  }

  readonly deliver = (event: WatchEvent): void => {
    if (this.over) return this.#wrong(`got ${describe(event)} after its end`);
    if (this.#received !== null) return this.#wrong(`got ${describe(event)} again`);
    if (this.#phase === 'off') return this.#wrong(`got ${describe(event)} without a connection`);
    this.#received = event;
    if (this.#phase === 'on') this.#judge(event);
  };

  /** Called when the read was answered. */
  settled(call: Call): void {
    if (call.outcome !== 'ok') {
      if (this.#received !== null) this.#wrong('got an event, but its read has failed');
      return this.end();
    }
    this.#phase = 'on';
    this.#base = call.shown ?? 0;
    this.#absent = call.answer.stat === null;
    if (this.#received !== null) this.#judge(this.#received);
  }

  /** The event that is due after `#base` on this connection. */
  #next(): Due | undefined {
    return this.#script.events[this.#script.indexAfter(this.#base)];
  }

  #judge(event: WatchEvent): void {
    const next = this.#next();
    const isIt = (due: Due): boolean => !due.hidden && this.#script.is(due, event);
    // After an optional event any later one may come first. A hidden event uses up the watch on the
    // server but not in the client, which then fires it with an event for another watch on the
    // znode.
    const isLater =
      (next?.hidden || this.#mayBeSpent) && this.#script.events.some((due) => due.position > this.#base && isIt(due));
    const isRight = next?.optional
      ? TYPES[this.#table].includes(event.type)
      : isLater || (next !== undefined && isIt(next));
    if (!isRight || event.path !== this.#path)
      this.#wrong(`got ${describe(event)} instead of ${next === undefined ? 'nothing' : describe(next)}`);
    this.end();
  }

  shown(position: number): void {
    if (this.over || this.#phase !== 'on' || this.#mayBeSpent) return;
    const next = this.#next();
    if (next === undefined || next.hidden || next.optional || next.position > position) return;
    this.#wrong(`did not get ${describe(next)}, but the session has seen the state after it`);
  }

  lost(since: number): void {
    if (this.over || this.#phase === 'asked') return;
    // An event that arrived with a lost reply cannot be checked, because the state that it belongs to is unknown.
    if (this.#received !== null) return this.end();
    if (this.#phase === 'on') this.#since = Math.max(this.#base, since);
    this.#phase = 'off';
  }

  granted(): void {
    if (this.#phase === 'off') this.#phase = 'restoring';
  }

  restored(position: number): void {
    if (this.over || this.#phase !== 'restoring') return;
    this.#phase = 'on';
    const due = this.#missed(position);
    const received = this.#received;
    const znode = this.#committed.reference.at(this.#path, position);
    if (due !== null && received === null && znode !== null && !allows(znode, Perms.READ, this.#handle.ids)) {
      this.#mayBeSpent = true;
    } else if (due !== null) {
      if (received === null) return this.#wrong(`did not get ${due}, which it had missed`);
      if (received.type !== due) return this.#wrong(`got ${describe(received)} instead of ${due}, which it had missed`);
      return this.end();
    }
    this.#base = position;
    if (received !== null) this.#judge(received);
  }

  /**
   * The event for a watch that was not set since `#since`. It follows from the state at `position`
   * (docs/internals/protocol/watches.md, setWatches).
   */
  #missed(position: number): WatchEvent['type'] | null {
    const znode = this.#committed.reference.at(this.#path, position);
    if (this.#absent) return znode === null ? null : 'created';
    if (znode === null) return 'deleted';
    const changed = this.#table === 'data' ? znode.stat.mzxid : znode.stat.pzxid;
    const entry = this.#committed.entries[this.#since - 1];
    const isLater = entry === undefined || compareZxid(changed, entry.txn.header.zxid) > 0;
    if (!isLater) return null;
    return this.#table === 'data' ? 'dataChanged' : 'childrenChanged';
  }

  caughtUp(): void {}

  end(): void {
    this.over = true;
  }
}
