import type { ProcedureCaller } from '../../api/procedures.ts';
import { Err, Op } from '../../base/model/codes.ts';
import { copyOfLong } from '../../base/model/zxid.ts';
import { octetsToText } from '../../base/util/bytes.ts';
import { ExceptionThrottle, orElse, ownMessageOf, stacksOf } from '../../base/util/exceptions.ts';
import { type JsonLimits, MAX_JSON_DEPTH, parseLimitedJson } from '../../base/util/json.ts';
import { losslessJson } from '../../base/util/lossless-json.ts';
import { show } from '../../base/validation/values.ts';
import { Access } from '../../client/session/access.ts';
import { checkSize } from '../../client/session/operations.ts';
import type { PendingTree } from '../../tree/pending-tree.ts';
import { type ProcedureCall, type ProcedureResponse, responsePart } from '../../tree/procedure-call.ts';
import type { ProcedureOutcome, ProcedureRunner, Write } from '../../tree/procedure-runner.ts';
import type { ResolvedOptions } from '../options/resolve.ts';
import { ProcedureTransaction } from './procedure-transaction.ts';

/** The time limit for a procedure, in ms. The leader does nothing else in the meantime. */
const MAX_TIME = 200;
/** How many characters of a procedure's error are reported to its caller. */
const MAX_REASON = 1000;
const UNPRINTABLE = 'it threw a value that cannot be converted to a string';
/** Keeps the parsing of any client's arguments well below `MAX_TIME`. */
const ARGUMENT_LIMITS: JsonLimits = { depth: MAX_JSON_DEPTH, containers: 50_000, keys: 50_000 };

/** Runs the application's procedures while this server leads. Whatever a procedure does, only its own call fails. */
export class Procedures implements ProcedureRunner {
  readonly #options: ResolvedOptions;
  /** The procedures whose late use has been reported. */
  readonly #reported = new Set<string>();
  readonly #exceptions = new ExceptionThrottle();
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

  run(call: ProcedureCall, caller: ProcedureCaller, pending: PendingTree, write: Write): ProcedureOutcome {
    this.#isRunning = true;
    this.#hasSentRequest = false;
    try {
      return this.#attempt(call, caller, pending, write);
    } catch (error) {
      const problem = `failed: ${reasonOf(error)}`;
      this.#options.logger('debug', `procedure ${call.name} ${problem}`, { server: this.#options.id, error });
      return failure(Err.systemError, { problem });
    } finally {
      this.#isRunning = false;
    }
  }

  #attempt(call: ProcedureCall, caller: ProcedureCaller, pending: PendingTree, write: Write): ProcedureOutcome {
    const { id, procedures, clock, maxRequestBytes, skipAcl, auth, procedureReads } = this.#options;
    const procedure = procedures.get(call.name);
    if (procedure === undefined) {
      const advice =
        "Procedures run in the leader's version of the application: deploy one to every instance before the first call, and remove it only after the last";
      return failure(Err.unimplemented, { problem: `is not registered on the leader, server ${id}. ${advice}` });
    }
    const args: unknown = call.args === null ? undefined : parseLimitedJson(octetsToText(call.args), ARGUMENT_LIMITS);
    const startedAt = clock.now();
    const access = new Access(() => pending.applied, skipAcl || procedureReads === 'all', auth);
    const usedLate = (): void => this.#usedLate(call.name);
    const bounds = { access, identities: caller.identities, clock, until: startedAt + MAX_TIME, usedLate };
    const tx = new ProcedureTransaction(pending, bounds, {
      write,
      caller,
      defaultAcl: call.defaultAcl,
      maxRequestBytes,
    });
    let value: unknown;
    try {
      const identities = caller.identities.map((one) => ({ ...one }));
      value = procedure(tx, args, { session: copyOfLong(caller.session), identities, time: caller.time });
    } catch (error) {
      if (!tx.isRejected && tx.refusal === null) {
        const path = tx.refusedBy(error);
        if (path !== undefined) return failure(Err.noAuth, { refused: { path, isCreate: false, isRead: true } });
        if (tx.problem === null) this.#threw(call.name, error);
        throw error;
      }
    } finally {
      tx.end();
      this.#warn(call.name, clock.now() - startedAt);
    }
    if (value instanceof Promise) {
      // Nothing else would handle its rejection.
      value.catch(() => {});
      throw new Error('it returned a promise, but must be synchronous');
    }
    if (clock.now() - startedAt > MAX_TIME) throw new Error(`it took longer than ${MAX_TIME} ms`);
    if (tx.problem !== null) throw new Error(tx.problem);
    const outcome = outcomeOf(tx, value);
    // The writes before a rejected one stay in the transaction, as in a multi.
    const parts = outcome.err === undefined ? tx.ops : [];
    checkSize({ op: Op.multi, ops: [responsePart(outcome.answer), ...parts] }, '', maxRequestBytes);
    if (this.#hasSentRequest) throw new Error('it used its node or a session, but may only use its first argument');
    return outcome;
  }

  /** Only the leader has the stack. It stays here, because the caller can be any client. */
  #threw(procedure: string, error: unknown): void {
    const { applicationLogger, clock, id } = this.#options;
    const stack = stacksOf(error);
    if (!this.#exceptions.admitsException(procedure, error, stack, clock.now())) return;
    const text = `procedure ${procedure} threw, so its call failed and wrote nothing: ${reasonOf(error)}`;
    applicationLogger('warn', text, { server: id, procedure, ...(stack !== undefined && { stack }) });
  }

  /** Fails the procedure that is running, if there is one. Otherwise no call is left to fail, so it is reported. */
  #usedLate(name: string): void {
    const rule = `procedure ${name} can use its transaction only until it returns`;
    if (this.#isRunning) throw new Error(rule);
    if (this.#reported.has(name)) return;
    this.#reported.add(name);
    const { applicationLogger, id } = this.#options;
    const message = `${rule}: a later use was ignored, and has read and written nothing`;
    applicationLogger('error', message, { server: id });
  }

  #warn(name: string, taken: number): void {
    if (taken <= MAX_TIME) return;
    this.#options.logger('warn', `procedure ${name} blocked the leader for ${Math.round(taken)} ms`, {
      server: this.#options.id,
    });
  }
}

const failure = (err: number, response: ProcedureResponse): ProcedureOutcome => ({
  err,
  answer: JSON.stringify(response),
});

/** What becomes of a call whose procedure has ended with `value`, with a refusal or with a rejected write. */
function outcomeOf(tx: ProcedureTransaction, value: unknown): ProcedureOutcome {
  const { refusal } = tx;
  if (refusal?.details !== undefined) jsonOf('the detail of its refusal', refusal.details);
  if (refusal !== null) return failure(Err.systemError, { problem: `refused the call: ${refusal.reason}`, refusal });
  const result = tx.isRejected ? undefined : resultOf(value);
  return { answer: result === undefined ? '{}' : `{"result":${jsonOf('its result', result)}}` };
}

/** Validates a procedure's return value. Any other key than `result` might be a write that would be lost. */
function resultOf(value: unknown): unknown {
  if (value === undefined) return undefined;
  if (typeof value === 'object' && value !== null && 'result' in value && Object.keys(value).length === 1)
    return value.result;
  throw new Error(
    `it returned ${show(value)} instead of { result } without other keys, or nothing. It can write only through its first argument`,
  );
}

/** The JSON of what is returned to the caller. */
function jsonOf(what: string, value: unknown): string {
  try {
    return losslessJson(value);
  } catch (error) {
    throw new Error(`${what} cannot be sent: ${reasonOf(error)}`);
  }
}

/** A description of any thrown value. */
const reasonOf = (thrown: unknown): string => orElse(() => ownMessageOf(thrown).slice(0, MAX_REASON), UNPRINTABLE);
