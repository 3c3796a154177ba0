import { Err, Op, Perms } from '../../../src/base/model/codes.ts';
import { type ErrorCode, ZabError } from '../../../src/base/model/errors.ts';
import type { CreateTxn, Id, Stat, TxnBody } from '../../../src/base/model/records.ts';
import { zxidEquals, zxidHex } from '../../../src/base/model/zxid.ts';
import { type Call, describeCall, type Part, tagOf } from './call-history.ts';
import { type CommittedHistory, type CommittedTxn, longsAsHex } from './committed.ts';
import { type Frontier, type Handle, later, reportedZxid } from './handle.ts';
import { allows, isWithin, parentOf, type ReportViolation, sameStat, type Znode } from './reference.ts';
import { ResentWrites } from './resent-writes.ts';

/**
 * The rule that is broken when a session sees an older state than before, by the call that had
 * shown the newer one.
 */
const STALE: Readonly<Record<Frontier['by'], string>> = {
  write: 'ReadYourWrites',
  read: 'MonotonicReads',
  sync: 'SyncedReads',
  nothing: 'ReadsAreCommitted',
};

/**
 * Compares the answers of clients with the committed history. Each acknowledged write is in the
 * history exactly once, with the answer as its result. Each read shows the state at a point of the
 * history, and for each session these points follow the order of its calls.
 */
export class AnswerChecks {
  readonly #committed: CommittedHistory;
  readonly #violation: ReportViolation;
  /** How far each session has seen the history, through any of its handles. */
  readonly #frontiers = new Map<string, Frontier>();
  readonly #handles: Handle[] = [];
  /** Writes whose request number is not known yet. */
  readonly #unchecked = new Map<Handle, Call[]>();
  readonly #resent = new Map<Handle, ResentWrites>();
  /** Writes by their data, which is unique. */
  readonly #byTag = new Map<string, Call>();

  constructor(committed: CommittedHistory, violation: ReportViolation) {
    this.#committed = committed;
    this.#violation = violation;
  }

  opened(handle: Handle): void {
    this.#handles.push(handle);
    if (handle.isTransparent) this.#resent.set(handle, new ResentWrites(this.#committed, this.#violation, handle));
    if (!this.#frontiers.has(handle.key)) this.#frontiers.set(handle.key, handle.seen);
  }

  /**
   * How far the session has seen the history. A client that resumes it must see at least as much.
   */
  frontier(session: string): Frontier {
    return this.#frontiers.get(session) ?? { position: 0, by: 'nothing' };
  }

  settled(handle: Handle, call: Call): void {
    const { outcome, kind } = call;
    if (kind === 'nodeSync')
      return outcome === 'ok' ? this.#checkSync(call, this.#committed.positionOf(call.answer.zxid!)) : undefined;
    if (outcome === 'ok' || outcome === 'refused') this.#inTurn(handle, call);
    if (kind === 'sync') return outcome === 'ok' ? this.#synced(handle, call) : undefined;
    if (kind === 'detach') return;
    if (kind === 'close' && handle.wire !== null) return this.#closedOverWire(call);
    if (kind === 'close') return outcome === 'ok' ? this.#closed(handle, call) : undefined;
    if (call.parts.length > 0) return this.#written(handle, call);
    if (outcome === 'ok' || outcome === 'refused') this.#read(handle, call);
  }

  /** Over the wire a close never rejects, and its result does not say whether the session was closed. */
  #closedOverWire(call: Call): void {
    if (call.outcome !== 'ok') this.#violation('CloseResolves', `${describeCall(call)} was rejected`);
  }

  #inTurn(handle: Handle, call: Call): void {
    if (call.number < handle.lastAnswered)
      this.#violation('SessionOrder', `${describeCall(call)} was answered after call #${handle.lastAnswered}`);
    handle.lastAnswered = call.number;
  }

  #saw(handle: Handle, position: number, by: Frontier['by']): void {
    handle.seen = later(handle.seen, { position, by });
    this.#frontiers.set(handle.key, later(this.frontier(handle.key), handle.seen));
  }

  // ---- syncs and reads ----

  #checkSync(call: Call, reached: number): void {
    if (reached >= call.committedBefore) return;
    const what = `the server is at ${reached} of ${call.committedBefore} transactions that were committed before`;
    this.#violation('SyncedReads', `${describeCall(call)}: ${what}`);
  }

  #synced(handle: Handle, call: Call): void {
    this.#checkSync(call, call.shownAfter);
    this.#saw(handle, call.committedBefore, 'sync');
  }

  #closed(handle: Handle, call: Call): void {
    const closed = this.#committed.reference.sessions.get(handle.key)?.closed ?? Number.POSITIVE_INFINITY;
    if (closed > call.shownAfter)
      this.#violation('AcknowledgedWrites', `${describeCall(call)}: the session is not closed`);
  }

  #read(handle: Handle, call: Call): void {
    const { path } = call;
    const { reference, latest } = this.#committed;
    const wanted = (znode: Znode | null, position: number): boolean => this.#shows(call, znode, position);
    const low = Math.max(handle.seen.position, call.shownBefore);
    const found = reference.find(path, low, call.shownAfter, wanted);
    if (found !== undefined) return this.#saw(handle, found, 'read');
    const instead = reference.find(path, 0, latest, wanted);
    if (instead === undefined)
      return this.#violation('ReadsAreCommitted', `${describeCall(call)} shows a state that never existed`);
    const stale = reference.find(path, low, latest, wanted) === undefined;
    const rule = stale && handle.seen.position >= call.shownBefore ? STALE[handle.seen.by] : 'ReadsAreCommitted';
    const should = `between ${low} and ${call.shownAfter}`;
    this.#violation(
      rule,
      `${describeCall(call)} shows the state after ${instead} transactions; the session is ${should}`,
    );
  }

  /** Whether an answer shows this znode. */
  #shows({ kind, path, outcome, code, answer, ids }: Call, znode: Znode | null, position: number): boolean {
    const isHidden = znode !== null && !allows(znode, Perms.READ, ids);
    if (outcome === 'refused') return znode === null ? code === 'NO_NODE' : isHidden && code === 'NO_AUTH';
    if (isHidden) return false;
    const { stat, octets, children } = answer;
    if (stat === null || stat === undefined || znode === null) return stat === null && znode === null;
    if (!sameStat(znode, stat)) return false;
    if (kind === 'getData') return octets === znode.data;
    if (kind !== 'getChildren') return true;
    const names = new Set(this.#committed.reference.childNames(path, position));
    return children !== undefined && children.length === names.size && children.every((name) => names.has(name));
  }

  // ---- writes ----

  #written(handle: Handle, call: Call): void {
    for (const { data } of call.parts) if (data !== null) this.#byTag.set(tagOf(data), call);
    if (!handle.isNumbered) this.#learnNumbers(handle, call);
    const waiting = this.#unchecked.get(handle) ?? [];
    waiting.push(call);
    if (!handle.isNumbered) return void this.#unchecked.set(handle, waiting);
    this.#unchecked.delete(handle);
    for (const one of waiting) this.#checkWrite(handle, one);
  }

  /**
   * The first request number of a resumed session is unknown. The first answer that names its
   * transaction reveals it.
   */
  #learnNumbers(handle: Handle, call: Call): void {
    const zxid = call.outcome === 'ok' ? reportedZxid(call) : undefined;
    const entry = zxid === undefined ? undefined : this.#committed.withZxid(zxid);
    const index = handle.sent.lastIndexOf(call);
    if (entry !== undefined && index >= 0) handle.firstCxid = entry.txn.header.cxid - index - 1;
  }

  #entryOf(handle: Handle, call: Call): CommittedTxn | undefined {
    const resent = this.#resent.get(handle);
    if (resent !== undefined) return resent.entryOf(call, (entry) => this.#problem(handle, call, entry) === null);
    const cxid = handle.cxidOf(call);
    return cxid === undefined ? undefined : this.#committed.withRequest(handle.key, cxid);
  }

  #checkWrite(handle: Handle, call: Call): void {
    const { outcome } = call;
    if (outcome !== 'ok' && outcome !== 'refused') return;
    const entry = this.#entryOf(handle, call);
    if (entry === undefined || entry.position > call.shownAfter) {
      return this.#violation(
        'AcknowledgedWrites',
        `${describeCall(call)} is ${entry === undefined ? 'not' : 'not yet'} in the committed history`,
      );
    }
    const problem =
      call.shown === null || call.shown === entry.position
        ? this.#problem(handle, call, entry)
        : 'the reply has a different zxid';
    if (problem !== null) {
      const txn = JSON.stringify(entry.txn, longsAsHex);
      this.#violation('AcknowledgedWrites', `${describeCall(call)}: ${problem}; it is ${txn.slice(0, 400)}`);
    }
    if (entry.position < handle.seen.position && handle.seen.by === 'write') {
      this.#violation('SessionOrder', `${describeCall(call)} was committed before an earlier write of its session`);
    }
    this.#saw(handle, entry.position, 'write');
  }

  /** The difference between a call's answer and its transaction; null if there is none. */
  #problem(handle: Handle, call: Call, entry: CommittedTxn): string | null {
    const { body, header } = entry.txn;
    const reported = reportedZxid(call);
    if (reported !== undefined && call.outcome === 'ok' && !zxidEquals(reported, header.zxid))
      return `the reply has zxid 0x${zxidHex(reported)}`;
    const bodies = body.type === Op.multi ? body.txns : [body];
    const failed = bodies.find((part) => part.type === Op.error);
    if (call.outcome === 'refused') {
      if (failed === undefined || failed.type !== Op.error) return 'it was refused but took effect';
      const code = ZabError.fromNumber(failed.err).code;
      if (code !== call.code) return `the transaction says ${code}`;
    } else {
      if (failed !== undefined) return 'it was acknowledged but has failed';
      if (bodies.length !== call.parts.length) return 'the transaction differs';
      for (let i = 0; i < bodies.length; i++)
        if (!matches(call.parts[i], bodies[i])) return `part ${i} of the transaction differs`;
    }
    if (call.kind === 'multi') return call.outcome === 'ok' ? this.#multiProblem(call, entry) : null;
    const right = this.#codeOf(call.parts[0], entry.position - 1, call.ids);
    if (right !== call.code) return `the history before it requires ${right ?? 'success'}`;
    return call.outcome === 'ok' ? this.#resultProblem(handle, call, entry) : null;
  }

  /**
   * Checks the results of a multi, one for each part. A Stat can be checked only if no other part
   * concerns the same znode or one below it.
   */
  #multiProblem({ parts, answer }: Call, { position }: CommittedTxn): string | null {
    const results = answer.results ?? [];
    if (results.length !== parts.length) return `it has ${results.length} results`;
    for (const [i, { type, path }] of parts.entries()) {
      const result = results[i];
      if (result.type !== type) return `result ${i} has type ${result.type}`;
      if (!('stat' in result) || parts.filter((part) => isWithin(part.path, path)).length > 1) continue;
      const stat: Stat | null = result.stat;
      // Over the wire the result of a create in a multi has only the path.
      if (result.type === 'create' && stat === null) continue;
      const znode = this.#committed.reference.at(result.type === 'create' ? result.path : path, position);
      if (znode === null || stat === null || !sameStat(znode, stat)) return `the Stat of part ${i} differs`;
    }
    return null;
  }

  #resultProblem(handle: Handle, { kind, answer, parts }: Call, entry: CommittedTxn): string | null {
    if (kind === 'delete') return null;
    if (kind === 'create' && parts[0].mode.includes('Sequential')) {
      const parent = this.#committed.reference.at(parentOf(parts[0].path), entry.position - 1);
      // The number of children created so far (docs/internals/protocol/znodes.md#types).
      const number = parent === null ? 0 : (parent.stat.cversion + parent.stat.numChildren) / 2;
      if (answer.path !== parts[0].path + String(number).padStart(10, '0')) return `the sequence number is ${number}`;
    }
    const path = answer.path ?? parts[0].path;
    const znode = this.#committed.reference.at(path, entry.position);
    if (znode === null) return `there is no ${path} after it`;
    if (!sameStat(znode, answer.stat as Stat)) return `the Stat is ${JSON.stringify(znode.stat, longsAsHex)}`;
    const isOwn = zxidEquals(znode.stat.ephemeralOwner, handle.session.id);
    return kind === 'create' && parts[0].mode.startsWith('ephemeral') !== isOwn ? 'the ephemeral owner differs' : null;
  }

  /**
   * The error that a request must have at a position; null when it must succeed
   * (docs/internals/protocol/znodes.md#checks-of-a-request).
   */
  #codeOf({ type, path, version, mode }: Part, position: number, ids: readonly Id[]): ErrorCode | null {
    const { reference } = this.#committed;
    const parent = reference.at(parentOf(path), position);
    const znode = reference.at(path, position);
    if (type === 'create') {
      if (parent === null) return 'NO_NODE';
      if (!allows(parent, Perms.CREATE, ids)) return 'NO_AUTH';
      if (!mode.includes('Sequential') && znode !== null) return 'NODE_EXISTS';
      return parent.kind === 'ephemeral' ? 'NO_CHILDREN_FOR_EPHEMERALS' : null;
    }
    if (type === 'delete' && parent !== null && !allows(parent, Perms.DELETE, ids)) return 'NO_AUTH';
    if (znode === null) return 'NO_NODE';
    const demanded = type === 'setData' ? Perms.WRITE : type === 'setAcl' ? Perms.ADMIN : 0;
    if (demanded !== 0 && !allows(znode, demanded, ids)) return 'NO_AUTH';
    const { stat } = znode;
    if (version !== -1 && version !== (type === 'setAcl' ? stat.aversion : stat.version)) return 'BAD_VERSION';
    return type === 'delete' && stat.numChildren > 0 ? 'NOT_EMPTY' : null;
  }

  // ---- the end ----

  /**
   * Checks what only the end of the run can show: writes that must not have happened, and the order
   * of those that did. Returns how many writes could not be identified.
   */
  finish(): number {
    const done = new Set<string>();
    for (const { txn } of this.#committed.entries) {
      for (const tag of tagsIn(txn.body)) {
        const call = this.#byTag.get(tag);
        if (call !== undefined && done.has(tag))
          this.#violation('AcknowledgedWrites', `${describeCall(call)} happened twice`);
        done.add(tag);
        if (call === undefined || call.outcome === 'ok' || call.outcome === 'unknown') continue;
        if (txn.body.type === Op.multi && txn.body.txns.some((part) => part.type === Op.error)) continue;
        this.#violation(
          'AcknowledgedWrites',
          `${describeCall(call)}, but it happened at 0x${zxidHex(txn.header.zxid)}`,
        );
      }
    }
    for (const handle of this.#handles) this.#checkOrder(handle);
    let untold = 0;
    for (const calls of this.#unchecked.values()) untold += calls.length;
    return untold;
  }

  /** The writes of one connection must be committed in the order of the calls and without a gap. */
  #checkOrder(handle: Handle): void {
    if (!handle.isNumbered) return;
    if (handle.isTransparent) return this.#resent.get(handle)?.finish();
    let last: CommittedTxn | undefined;
    let missing: Call | null = null;
    for (const call of handle.sent) {
      if (call.kind === 'sync') continue;
      const entry = this.#entryOf(handle, call);
      // After a client has moved to another server, a request may still arrive through the old one.
      // It comes too late and must have no effect.
      if (entry === undefined || isRefused(entry.txn.body, Err.sessionMoved)) {
        if (missing?.connection !== call.connection) missing = call;
        continue;
      }
      // A request after the end of the session must have no effect either.
      if (isRefused(entry.txn.body, Err.sessionExpired)) continue;
      // A shutdown closes the session with the next number, and refuses the later calls without sending them.
      if (call.code === 'SESSION_EXPIRED' && call.parts.length > 0 && entry.txn.body.type === Op.closeSession) continue;
      if (call.outcome === 'not-done' && succeeded(entry.txn.body)) {
        this.#violation(
          'AcknowledgedWrites',
          `${describeCall(call)}, but it happened at 0x${zxidHex(entry.txn.header.zxid)}`,
        );
      }
      if (missing?.connection === call.connection) {
        this.#violation(
          'SessionOrder',
          `${describeCall(call)} was committed without the earlier ${describeCall(missing)}`,
        );
      }
      if (last !== undefined && last.position >= entry.position) {
        this.#violation('SessionOrder', `${describeCall(call)} was committed before an earlier write of its session`);
      }
      last = entry;
    }
  }
}

const succeeded = (body: TxnBody): boolean =>
  body.type !== Op.error && !(body.type === Op.multi && body.txns.some((part) => part.type === Op.error));

const isRefused = (body: TxnBody, err: number): boolean => body.type === Op.error && body.err === err;

function* tagsIn(body: TxnBody): Generator<string> {
  if (body.type === Op.multi) for (const part of body.txns) yield* tagsIn(part);
  else if ('data' in body && body.data !== null) yield tagOf(body.data);
}

const CREATES: readonly number[] = [Op.create, Op.create2, Op.createContainer, Op.createTtl];

/** Whether a part of a transaction does what the call asked for. */
function matches(part: Part, body: TxnBody): boolean {
  switch (part.type) {
    case 'create':
      return CREATES.includes(body.type) && isCreateOf(part, body as CreateTxn);
    case 'setData':
      return (
        body.type === Op.setData &&
        body.path === part.path &&
        body.data === part.data &&
        follows(part.version, body.version)
      );
    case 'delete':
      return body.type === Op.delete && body.path === part.path;
    case 'check':
      return body.type === Op.check && body.path === part.path;
    case 'setAcl':
      return body.type === Op.setAcl && body.path === part.path && follows(part.version, body.version);
  }
}

const follows = (asked: number, got: number): boolean => asked === -1 || got === asked + 1;

function isCreateOf({ path, data, mode }: Part, body: CreateTxn): boolean {
  const sequential = mode.includes('Sequential');
  const samePath = sequential
    ? body.path.startsWith(path) && /^-?\d{9,10}$/.test(body.path.slice(path.length))
    : body.path === path;
  return samePath && body.data === data && body.ephemeral === mode.startsWith('ephemeral');
}
