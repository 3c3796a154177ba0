import type { MultiOperation } from '../api/operations.ts';
import type { ProcedureCaller } from '../api/procedures.ts';
import { Err, Op } from '../model/codes.ts';
import type { MultiOp } from '../model/records.ts';
import { copyOfLong } from '../model/zxid.ts';
import { Access } from '../session/access.ts';
import { show } from '../session/arguments.ts';
import { checkSize, multiOps } from '../session/operations.ts';
import type { PendingTree } from '../tree/pending-tree.ts';
import { type ProcedureCall, responsePart } from '../tree/procedure-call.ts';
import type { ProcedureOutcome, ProcedureRunner } from '../tree/procedure-runner.ts';
import { octetsToText } from '../util/bytes.ts';
import { type JsonLimits, parseLimitedJson } from '../util/json.ts';
import { BoundedTree } from './bounded-tree.ts';
import type { ResolvedOptions } from './options.ts';

/** The time limit for a procedure, in ms. The leader does nothing else in the meantime. */
const MAX_TIME = 200;
/** How many characters of a procedure's error are reported to its caller. */
const MAX_REASON = 1000;
/** Keeps the parsing of any client's arguments well below `MAX_TIME`. */
const ARGUMENT_LIMITS: JsonLimits = { depth: 1000, containers: 50_000, keys: 50_000 };

/** Runs the application's procedures while this server leads. Whatever a procedure does, only its own call fails. */
export class Procedures implements ProcedureRunner {
  readonly #options: ResolvedOptions;
  #isRunning = false;
  #hasSentRequest = false;

  constructor(options: ResolvedOptions) {
    this.#options = options;
  }

  /**
   * Whether a request comes from within a procedure. It must be rejected: it would be proposed in the middle of another
   * proposal.
   */
  refuses(): boolean {
    if (this.#isRunning) this.#hasSentRequest = true;
    return this.#isRunning;
  }

  run(call: ProcedureCall, caller: ProcedureCaller, pending: PendingTree): ProcedureOutcome {
    this.#isRunning = true;
    this.#hasSentRequest = false;
    try {
      return this.#attempt(call, caller, pending);
    } catch (error) {
      const problem = `failed: ${reasonOf(error)}`;
      this.#options.logger('debug', `procedure ${call.name} ${problem}`, { server: this.#options.id, error });
      return { err: Err.systemError, failure: { problem } };
    } finally {
      this.#isRunning = false;
    }
  }

  #attempt(call: ProcedureCall, caller: ProcedureCaller, pending: PendingTree): ProcedureOutcome {
    const { id, procedures, clock, maxRequestBytes, skipAcl, auth, procedureReads } = this.#options;
    const procedure = procedures.get(call.name);
    if (procedure === undefined)
      return {
        err: Err.unimplemented,
        failure: { problem: `is not registered on the leader, server ${id}` },
      };
    const args: unknown = call.args === null ? undefined : parseLimitedJson(octetsToText(call.args), ARGUMENT_LIMITS);
    const startedAt = clock.now();
    const access = new Access(() => pending.applied, skipAcl || procedureReads === 'all', auth);
    const tree = new BoundedTree(pending, { access, identities: caller.identities }, clock, startedAt + MAX_TIME);
    let value: unknown;
    try {
      const identities = caller.identities.map((one) => ({ ...one }));
      value = procedure(tree, args, { session: copyOfLong(caller.session), identities, time: caller.time });
    } catch (error) {
      const path = tree.refusedBy(error);
      if (path === undefined) throw error;
      return { err: Err.noAuth, failure: { refused: { path, isCreate: false, isRead: true } } };
    } finally {
      tree.end();
      this.#warn(call.name, clock.now() - startedAt);
    }
    if (clock.now() - startedAt > MAX_TIME) throw new Error(`it took longer than ${MAX_TIME} ms`);
    if (tree.problem !== null) throw new Error(tree.problem);
    const { operations, result } = checkReturned(value);
    const ops = multiOps(operations, undefined, call.defaultAcl);
    const answer = responseOf(result);
    const parts: readonly MultiOp[] = [responsePart(answer), ...ops];
    checkSize({ op: Op.multi, ops: parts }, '', maxRequestBytes);
    if (this.#hasSentRequest)
      throw new Error('it used its node or a session, but may only read the tree that it is given');
    return { ops, answer };
  }

  #warn(name: string, taken: number): void {
    if (taken <= MAX_TIME) return;
    this.#options.logger('warn', `procedure ${name} blocked the leader for ${Math.round(taken)} ms`, {
      server: this.#options.id,
    });
  }
}

/** Validates a procedure's return value. */
function checkReturned(value: unknown): { readonly operations: readonly MultiOperation[]; readonly result?: unknown } {
  if (value instanceof Promise) {
    // Nothing else would handle its rejection.
    value.catch(() => {});
    throw new Error('it returned a promise, but must be synchronous');
  }
  if (Array.isArray(value)) return { operations: value };
  if (typeof value === 'object' && value !== null && 'operations' in value && Array.isArray(value.operations)) {
    return { operations: value.operations, result: 'result' in value ? value.result : undefined };
  }
  throw new Error(`it returned ${show(value)} instead of a list of operations or { operations, result }`);
}

/** The JSON that is returned to the caller. */
function responseOf(result: unknown): string {
  if (result === undefined) return '{}';
  const json = JSON.stringify(result) as string | undefined;
  if (json === undefined) throw new Error(`its result cannot be serialised as JSON: it is ${show(result)}`);
  return `{"result":${json}}`;
}

/** A description of any thrown value. */
function reasonOf(thrown: unknown): string {
  try {
    return String(thrown instanceof Error ? thrown.message : thrown).slice(0, MAX_REASON);
  } catch {
    return 'it threw a value that cannot be converted to a string';
  }
}
