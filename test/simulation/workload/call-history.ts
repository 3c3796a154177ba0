import type Long from 'long';
import type { CreateMode, MultiResult } from '../../../src/api/operations.ts';
import type { ErrorCode } from '../../../src/base/model/errors.ts';
import type { Id, Stat } from '../../../src/base/model/records.ts';
import { zxidHex } from '../../../src/base/model/zxid.ts';
import type { Octets } from '../../../src/base/util/bytes.ts';
import type { ProcessLife } from './process-life.ts';

export type CallKind =
  | 'open'
  | 'resume'
  | 'close'
  | 'detach'
  | 'create'
  | 'setData'
  | 'delete'
  | 'setAcl'
  | 'multi'
  | 'getData'
  | 'exists'
  | 'getChildren'
  | 'sync'
  | 'nodeSync';

/** One change that a write asks for. */
export interface Part {
  readonly type: 'create' | 'setData' | 'delete' | 'check' | 'setAcl';
  readonly path: string;
  /** ASCII text, for create and setData. Unique in the run, unless it is null. */
  readonly data: string | null;
  /** -1 for any version. */
  readonly version: number;
  /** For create. */
  readonly mode: CreateMode;
}

/** The answer of a call. Only the fields of its kind are set. */
export interface CallResult {
  /** Null if the znode does not exist. */
  readonly stat?: Stat | null;
  readonly path?: string;
  readonly octets?: Octets | null;
  readonly children?: readonly string[];
  readonly results?: readonly MultiResult[];
  /** For nodeSync. */
  readonly zxid?: Long;
}

/**
 * How a call has ended. `ok` and `refused`: the ensemble has answered, in order and at a point of
 * its history. `not-sent`: the request never left the process. `not-done` and `unknown`: as in
 * ZabError. `dead`: the process died before the answer. `open`: there is no answer yet.
 */
export type CallOutcome = 'open' | 'ok' | 'refused' | 'not-sent' | 'not-done' | 'unknown' | 'dead';

/** A call of a client, from its invocation to its answer. */
export interface Call {
  /** Counts the calls of the run, from 1. */
  readonly number: number;
  readonly client: string;
  readonly place: ProcessLife;
  /** Session id in hexadecimal digits; '' before the session exists. */
  readonly session: string;
  readonly kind: CallKind;
  readonly path: string;
  readonly parts: readonly Part[];
  /**
   * When the call was made: in simulated ms, and as a number in the order of all calls and answers
   * of the run.
   */
  readonly invokedAt: number;
  readonly invoked: number;
  /**
   * Positions in the history when the call was made: how much was committed, and how much the
   * session had certainly seen.
   */
  readonly committedBefore: number;
  shownBefore: number;
  /** How often the session had been suspended before the call. */
  readonly connection: number;
  /** The identities of the session. */
  readonly ids: readonly Id[];
  outcome: CallOutcome;
  code: ErrorCode | null;
  returnedAt: number;
  returned: number;
  /** The latest position of the history that the answer can show. */
  shownAfter: number;
  /**
   * Over the wire: the xid of the request, and the position of the history that the answer shows.
   * Null until they are known, and always null in a server's process.
   */
  xid: number | null;
  shown: number | null;
  answer: CallResult;
  /** For a read that was sent while a sync waited for its answer: that sync. */
  sync: Call | null;
}

/** How many calls of each kind had each outcome. */
export type CallCounts = Partial<Record<CallKind, Partial<Record<CallOutcome, number>>>>;

/**
 * All calls of the clients in a run, with their replies.
 *
 * @internal
 */
export class CallHistory {
  readonly calls: Call[] = [];
  readonly #now: () => number;
  #events = 0;

  constructor(now: () => number) {
    this.#now = now;
  }

  begin(
    call: Omit<
      Call,
      | 'number'
      | 'invokedAt'
      | 'invoked'
      | 'outcome'
      | 'code'
      | 'returnedAt'
      | 'returned'
      | 'shownAfter'
      | 'xid'
      | 'shown'
      | 'answer'
    >,
  ): Call {
    const open = {
      outcome: 'open',
      code: null,
      returnedAt: Number.POSITIVE_INFINITY,
      returned: Number.POSITIVE_INFINITY,
    } as const;
    const begun: Call = {
      ...call,
      ...open,
      number: this.calls.length + 1,
      invokedAt: this.#now(),
      invoked: ++this.#events,
      shownAfter: 0,
      xid: null,
      shown: null,
      answer: {},
    };
    this.calls.push(begun);
    return begun;
  }

  end(call: Call, outcome: CallOutcome, code: ErrorCode | null, answer: CallResult): void {
    call.outcome = outcome;
    call.code = code;
    call.answer = answer;
    call.returnedAt = this.#now();
    call.returned = ++this.#events;
  }

  counts(): CallCounts {
    const counts: CallCounts = {};
    for (const { kind, outcome } of this.calls) {
      counts[kind] ??= {};
      const ofKind = counts[kind];
      ofKind[outcome] = (ofKind[outcome] ?? 0) + 1;
    }
    return counts;
  }

  /** One line for each call. */
  lines(): string[] {
    return this.calls.map(describeCall);
  }
}

export function describeCall(call: Call): string {
  const { number, client, place, session, kind, path, invokedAt, returnedAt, outcome, code } = call;
  const what =
    kind === 'multi'
      ? call.parts.map(describePart).join(' + ')
      : [path, ...call.parts.map(describeArguments)].join(' ');
  const when = Number.isFinite(returnedAt)
    ? `${invokedAt.toFixed(3)}-${returnedAt.toFixed(3)}`
    : `${invokedAt.toFixed(3)}-`;
  const result = describeAnswer(call.answer);
  return `#${number} ${client} at ${place.name} 0x${session} ${kind} ${what} [${when}] ${outcome}${code === null ? '' : ` ${code}`}${result}`;
}

const describePart = (part: Part): string => `${part.type} ${part.path} ${describeArguments(part)}`;

function describeArguments({ type, data, version, mode }: Part): string {
  if (type === 'create') return `${mode} ${tagOf(data)}`;
  return type === 'setData' ? `${tagOf(data)} v${version}` : `v${version}`;
}

function describeAnswer({ stat, path, octets, children, results }: CallResult): string {
  const parts: string[] = [];
  if (path !== undefined) parts.push(path);
  if (octets !== undefined) parts.push(tagOf(octets));
  if (children !== undefined) parts.push(`${children.length} children`);
  if (stat === null) parts.push('no znode');
  else if (stat !== undefined) parts.push(`c0x${zxidHex(stat.czxid)} m0x${zxidHex(stat.mzxid)} v${stat.version}`);
  if (results !== undefined) parts.push(`${results.length} results`);
  return parts.length === 0 ? '' : `: ${parts.join(' ')}`;
}

/** The unique part of a write's data: the text before the padding. */
export function tagOf(data: string | null): string {
  if (data === null) return 'null';
  const end = data.indexOf('|');
  return end < 0 ? data : data.slice(0, end);
}
