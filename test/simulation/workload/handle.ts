import type Long from 'long';
import type { EnsembleNode } from '../../../src/api/node.ts';
import type { CallOptions, MultiOperation } from '../../../src/api/operations.ts';
import type { Session, SessionState } from '../../../src/api/session.ts';
import type { WatchEvent, Watcher, WatchOptions } from '../../../src/api/watches.ts';
import { type ErrorCode, ZabError } from '../../../src/base/model/errors.ts';
import type { Acl, Id, Stat } from '../../../src/base/model/records.ts';
import { zxidHex } from '../../../src/base/model/zxid.ts';
import { Violation } from '../../../src/testing/probes/probe.ts';
import {
  type Call,
  type CallHistory,
  type CallKind,
  type CallOutcome,
  type CallResult,
  describeCall,
  type Part,
} from './call-history.ts';
import type { CommittedHistory, NodeLife } from './committed.ts';
import type { ProcessLife } from './process-life.ts';
import { checkTransparency } from './transparency.ts';
import type { WireLog } from './wire-log.ts';

/** What all handles of a run use and report to. */
export interface HandleContext {
  /** Simulated ms. */
  readonly now: () => number;
  readonly history: CallHistory;
  readonly committed: CommittedHistory;
  readonly report: (violation: Violation) => void;
  /** Called when a call has ended, with an answer or an error. */
  readonly settled: (handle: Handle, call: Call) => void;
  readonly stateChanged: (handle: Handle, before: SessionState) => void;
  /** Called when the id of a handle's session has changed. */
  readonly renamed: (handle: Handle, before: string) => void;
}

/**
 * Codes with which the ensemble answers a request. Such an answer belongs to a point of its
 * history.
 */
const ANSWERS: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'NO_NODE',
  'NO_AUTH',
  'BAD_VERSION',
  'NO_CHILDREN_FOR_EPHEMERALS',
  'NODE_EXISTS',
  'NOT_EMPTY',
  'INVALID_ACL',
  'QUOTA_EXCEEDED',
]);

const READS: ReadonlySet<CallKind> = new Set<CallKind>(['getData', 'exists', 'getChildren']);

/** Codes that, with the outcome `not-done`, mean that the write never left the process. */
const KEPT_BACK: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'CONNECTION_LOSS',
  'NODE_STOPPED',
  'OVERLOADED',
  'ABORTED',
]);

export function outcomeOf(error: ZabError): CallOutcome {
  if (ANSWERS.has(error.code)) return 'refused';
  if (error.outcome === 'not-done' && KEPT_BACK.has(error.code)) return 'not-sent';
  return error.outcome;
}

/** An identity for clients. They authenticate with {@link CREDENTIAL}. */
export const USER: Id = { scheme: 'digest', id: 'u:Jq7wMyA/w2Vd5WIDAKdu4OIIFEQ=' };
export const CREDENTIAL = 'u:p';

/** A promise that never settles, for code whose process has died. */
export const never = <T>(): Promise<T> => new Promise(() => {});

/**
 * Makes a call and records it. Resolves when the call has ended in any way, or never if the process has died by then.
 */
export function record<T>(
  ledger: HandleContext,
  life: ProcessLife,
  call: Call,
  run: () => Promise<T>,
  answerOf: (value: T) => CallResult,
): Promise<T | null> {
  const settle = (outcome: CallOutcome, code: ErrorCode | null, answer: CallResult): void => {
    // Over the wire the answering server is unknown, unless the answer itself shows the position.
    call.shownAfter = isNode(life) ? (life.position ?? 0) : (call.shown ?? ledger.committed.latest);
    if (call.shown !== null) call.shownBefore = call.shown;
    ledger.history.end(call, outcome, code, answer);
  };
  return run().then(
    (value) => {
      if (life.over) return never();
      settle('ok', null, answerOf(value));
      return value;
    },
    (error: unknown) => {
      if (life.over) return never();
      if (error instanceof ZabError) settle(outcomeOf(error), error.code, {});
      else {
        settle('unknown', null, {});
        ledger.report(new Violation('OnlyZabErrors', `${describeCall(call)} rejected with ${String(error)}`));
      }
      return null;
    },
  );
}

const isNode = (place: ProcessLife): place is NodeLife => 'serving' in place;

/** How far a session has seen the history, and through which kind of call. */
export interface Frontier {
  readonly position: number;
  readonly by: 'write' | 'read' | 'sync' | 'nothing';
}

export const later = (a: Frontier, b: Frontier): Frontier => (b.position > a.position ? b : a);

/** A session of one client. Records every call, and none of its promises rejects. */
export class Handle {
  readonly client: string;
  /** The process that has the session. */
  readonly life: ProcessLife;
  /** The node in that process; null for a session over the wire, which has {@link wire} instead. */
  readonly node: NodeLife | null;
  readonly wire: WireLog | null;
  readonly session: Session;
  /**
   * Session id in hexadecimal digits. It changes only when a session that began without a quorum
   * reaches a server with one.
   */
  key: string;
  /** Simulated ms. */
  readonly openedAt: number;
  /** Number and time of the call that opened the session. */
  readonly openedBy: number;
  readonly askedAt: number;
  /** When the session was last connected and last suspended, simulated ms. */
  connectedAt: number;
  suspendedAt = Number.NEGATIVE_INFINITY;
  /** When the session began to look for its last connection, simulated ms. */
  soughtAt = Number.NEGATIVE_INFINITY;
  /**
   * Over the wire: since when there has been no connection, and how long the process had been
   * paused until then; ms on its clock.
   */
  away: { readonly since: number; readonly stalled: number } | null = null;
  /** Until when the process had the session; Infinity while it has it. */
  heldUntil = Number.POSITIVE_INFINITY;
  /** Whether a leader that was already replaced may have given it the session. */
  isDoubtful = false;
  /** Whether the session was opened with `transparentFailover`. */
  isTransparent = false;
  state: SessionState;
  /**
   * Writes and syncs that have left the process, in order. Each has the next request number (cxid).
   */
  readonly sent: Call[] = [];
  /** The request number before the first of these; null until an answer reveals it. */
  firstCxid: number | null;
  seen: Frontier;
  /** The identities of the session, as far as ACLs of the run use them. */
  ids: readonly Id[] = [];
  /** Number of the last call that was answered in order. */
  lastAnswered = 0;
  connection = 0;
  readonly #ledger: HandleContext;
  readonly #syncing: Call[] = [];

  /** @param opening the call that opened the session */
  constructor(
    ledger: HandleContext,
    client: string,
    life: ProcessLife,
    session: Session,
    opening: Call,
    resumedFrom: Frontier | null,
    wire: WireLog | null = null,
  ) {
    this.#ledger = ledger;
    this.client = client;
    this.life = life;
    this.node = isNode(life) ? life : null;
    this.wire = wire;
    this.session = session;
    this.key = zxidHex(session.id);
    this.openedAt = ledger.now();
    this.connectedAt = this.openedAt;
    this.openedBy = opening.number;
    this.askedAt = opening.invokedAt;
    this.state = session.state;
    this.firstCxid = resumedFrom === null ? 0 : null;
    this.seen = resumedFrom ?? { position: 0, by: 'nothing' };
    session.on('state', (state) => {
      if (life.over) return;
      const before = this.state;
      this.state = state;
      if (state === 'suspended') {
        this.connection++;
        this.suspendedAt = ledger.now();
      }
      if (state === 'connected') {
        this.connectedAt = ledger.now();
        this.soughtAt = this.suspendedAt;
        this.#rename();
      }
      ledger.stateChanged(this, before);
    });
  }

  #rename(): void {
    const before = this.key;
    this.key = zxidHex(this.session.id);
    if (this.key !== before) this.#ledger.renamed(this, before);
  }

  /** For reports. */
  get name(): string {
    return `${this.client} at ${this.life.name}, session 0x${this.key},`;
  }

  /**
   * Since when the leader has continuously received heartbeats for the session; Infinity while it does not. In
   * simulated ms.
   */
  get keptAliveSince(): number {
    if (this.node !== null)
      return this.node.serving ? Math.max(this.node.servingSince, this.openedAt) : Number.POSITIVE_INFINITY;
    return this.state === 'connected' ? this.connectedAt : Number.POSITIVE_INFINITY;
  }

  /**
   * Since when a suspended session could have continued; Infinity while it cannot. Simulated ms.
   */
  get couldResumeSince(): number {
    if (this.node !== null) return this.node.serving ? this.node.servingSince : Number.POSITIVE_INFINITY;
    return this.suspendedAt;
  }

  /** Whether the process still has the session, as far as it knows. */
  get isHeld(): boolean {
    return !this.life.over && (this.state === 'connected' || this.state === 'suspended');
  }

  #begin(kind: CallKind, path: string, parts: readonly Part[]): Call {
    const { history, committed } = this.#ledger;
    const { client, life, node, key, connection } = this;
    return history.begin({
      client,
      place: life,
      session: key,
      kind,
      path,
      parts,
      committedBefore: committed.latest,
      shownBefore: node?.position ?? 0,
      connection,
      ids: this.ids,
      sync: null,
    });
  }

  async #call<T>(
    kind: CallKind,
    path: string,
    parts: readonly Part[],
    run: () => Promise<T>,
    answerOf: (value: T) => CallResult = () => ({}),
  ): Promise<Call> {
    const call = this.#begin(kind, path, parts);
    if (kind === 'sync' || parts.length > 0) this.sent.push(call);
    if (kind === 'sync') this.#syncing.push(call);
    else if (READS.has(kind)) call.sync = this.#syncing.at(-1) ?? null;
    this.wire?.begin(call);
    const steps = this.node?.steps.length;
    await record(this.#ledger, this.life, call, run, (value) => answerOf(value));
    this.wire?.end(call);
    if (this.isTransparent) {
      const wasReplaced =
        call.code === 'CONNECTION_LOSS' && this.node!.steps.slice(steps).some((step) => step.kind === 'replaced');
      checkTransparency(call, wasReplaced, (rule, what) => this.#ledger.report(new Violation(rule, what)));
    }
    if (kind === 'sync') this.#syncing.splice(this.#syncing.indexOf(call), 1);
    // A call that was not sent uses no request number.
    if (call.outcome === 'not-sent' && this.sent.includes(call)) this.sent.splice(this.sent.indexOf(call), 1);
    this.#ledger.settled(this, call);
    return call;
  }

  /** Authenticates as {@link USER}. */
  async identify(): Promise<void> {
    if (!this.isHeld) return;
    const isProven = await this.session.addAuth(USER.scheme, CREDENTIAL).then(
      () => true,
      // The session has ended, or has lost its connection before the answer. It continues without
      // the identity.
      () => false,
    );
    if (isProven) this.ids = [USER];
  }

  // ---- writes ----

  create(part: Part, acl: readonly Acl[] | undefined, ttl: number | undefined, options: CallOptions): Promise<Call> {
    const { path, data, mode } = part;
    const run = () => this.session.create(path, data, { mode, acl, ttl, ...options });
    return this.#call('create', path, [part], run, (result) => result);
  }

  setData(part: Part, options: CallOptions): Promise<Call> {
    const run = () => this.session.setData(part.path, part.data, { version: part.version, ...options });
    return this.#call('setData', part.path, [part], run, (stat) => ({ stat }));
  }

  delete(part: Part, options: CallOptions): Promise<Call> {
    const run = () => this.session.delete(part.path, { version: part.version, ...options });
    return this.#call('delete', part.path, [part], run);
  }

  setAcl(part: Part, acl: readonly Acl[]): Promise<Call> {
    return this.#call(
      'setAcl',
      part.path,
      [part],
      () => this.session.setAcl(part.path, acl, { version: part.version }),
      (stat) => ({ stat }),
    );
  }

  multi(parts: readonly Part[], options: CallOptions): Promise<Call> {
    const run = () => this.session.multi(parts.map(operationOf), options);
    return this.#call('multi', parts[0].path, parts, run, (results) => ({ results }));
  }

  close(): Promise<Call> {
    return this.#call('close', '', [], () => this.session.close());
  }

  /** Abandons the session without closing it, unless another client already has it. */
  detach(): Promise<Call> {
    return this.#call('detach', '', [], () => this.session.detach());
  }

  // ---- reads ----

  sync(): Promise<Call> {
    return this.#call('sync', '/', [], () => this.session.sync());
  }

  getData(path: string, watch: Watcher | undefined, options: CallOptions): Promise<Call> {
    const run = () => this.session.getData(path, { watch, ...options });
    return this.#call('getData', path, [], run, ({ octets, stat }) => ({ octets, stat }));
  }

  exists(path: string, watch: Watcher | undefined, options: CallOptions): Promise<Call> {
    const run = () => this.session.exists(path, { watch, ...options });
    return this.#call('exists', path, [], run, (stat) => ({ stat }));
  }

  getChildren(path: string, watch: Watcher | undefined, options: CallOptions): Promise<Call> {
    const run = () => this.session.getChildren(path, { watch, ...options });
    return this.#call('getChildren', path, [], run, (result) => result);
  }

  // ---- watches: null when the session is over ----

  watch(path: string, listener: Watcher, options: WatchOptions): (() => void) | null {
    return this.#unlessOver(() => this.session.watch(path, listener, options));
  }

  stream(path: string, capacity: number): AsyncIterableIterator<WatchEvent> | null {
    return this.#unlessOver(() => this.session.watch(path, { capacity }));
  }

  #unlessOver<T>(run: () => T): T | null {
    try {
      return run();
    } catch (error) {
      if (!(error instanceof ZabError))
        this.#ledger.report(new Violation('OnlyZabErrors', `watch threw ${String(error)}`));
      return null;
    }
  }

  /** A sync of the node itself, which belongs to no session. */
  nodeSync(node: EnsembleNode): Promise<Call> {
    const toResult = (zxid: Long): CallResult => ({ zxid });
    const call = this.#begin('nodeSync', '/', []);
    return record(this.#ledger, this.life, call, () => node.sync(), toResult).then(() => {
      this.#ledger.settled(this, call);
      return call;
    });
  }

  /** Whether the numbers of its requests are known. */
  get isNumbered(): boolean {
    return this.wire !== null || this.firstCxid !== null;
  }

  /** The request number of a call that was sent; undefined if it is not known yet. */
  cxidOf(call: Call): number | undefined {
    if (this.wire !== null) return call.xid ?? undefined;
    const index = this.sent.lastIndexOf(call);
    return this.firstCxid === null || index < 0 ? undefined : this.firstCxid + index + 1;
  }
}

function operationOf({ type, path, data, version, mode }: Part): MultiOperation {
  if (type === 'create') return { type, path, data, mode };
  if (type === 'setData') return { type, path, data, version };
  return type === 'delete' ? { type, path, version } : { type: 'check', path, version };
}

/** The zxid of the call's transaction, from the Stat in the answer; undefined if there is none. */
export function reportedZxid({ kind, answer }: Call): Stat['mzxid'] | undefined {
  if (kind === 'create' || kind === 'setData') return answer.stat?.mzxid;
  for (const result of answer.results ?? []) if ('stat' in result && result.stat !== null) return result.stat.mzxid;
  return undefined;
}
