import { type ErrorCode, ZabError } from '../../base/model/errors.ts';
import { isSystemCode } from '../../base/model/system-codes.ts';
import { clearTimeout, monotonicNow, setTimeout } from '../../base/util/host-timers.ts';
import { isThenable, typeName } from '../../base/validation/rules.ts';
import { defaultLogger } from '../../client/session/logging.ts';
import type { Clock, TimerHandle } from '../../seams/clock.ts';
import type { Logger } from '../../seams/logger.ts';
import { WITH_SECRETS } from '../../seams/secret-sockets.ts';
import { systemClock } from '../../seams/system-clock.ts';

/*
 * The library relies on each callback of a seam being called once, later, and with null or an Error. A guard makes that
 * true of an application's implementation, or names its mistake. It adds no event to a call that keeps the contract.
 */

/** How long a method that seems to have ended can take to call `done` before it causes a warning, in ms. */
const PATIENCE = 1000;
const MAX_TEXT = 200;

/** The contract of a method that has a callback. */
export interface CallContract {
  /** The position of the callback among the arguments. */
  readonly done: number;
  /** Says what is wrong with a result, if anything. */
  readonly problemOf?: (result: unknown) => string | undefined;
  /** The contract of a result that has callbacks itself, or that is such a function. */
  readonly resultCalls?: Calls;
  readonly resultCall?: CallContract;
  /** Whether the first argument has the node's clock and logger. */
  readonly bringsNode?: boolean;
  /** How long the call can be pending before it causes a warning, in ms of real time. */
  readonly overdueAfter?: number;
  /** Whether success promises durability. */
  readonly isWrite?: boolean;
  /** Whether the callback takes no error, so that a failure can only be a warning. */
  readonly cannotFail?: boolean;
  /** Whether the node keeps working if the callback never comes. */
  readonly isUnawaited?: boolean;
  /** Whether a synchronous callback is passed on as the method returns, because events can follow it at once. */
  readonly isUrgent?: boolean;
}

export type Calls = Readonly<Record<string, CallContract>>;

type Method = (...args: unknown[]) => unknown;
type Answer = readonly [error: Error | null, ...results: unknown[]];

/** Guards one implementation of a seam, and the objects that it hands out. */
export class SeamGuard {
  readonly #code: ErrorCode;
  #logger: Logger | undefined;
  readonly #warnings = new Set<string>();
  readonly #targets = new WeakMap<object, object>();
  readonly #forwarders = new WeakMap<Method, Method>();
  #clock: Clock | undefined;
  /** The deferred callbacks, which later ones must not overtake. */
  readonly #deferred: (() => void)[] = [];
  /** The methods that have called `done` before, or are being watched for it. */
  readonly #known = new Set<string>();
  /** The failure of a write that had already reported success. The next write reports it. */
  #lateFailure: Error | null = null;

  /** `code` is that of the errors about mistakes. Without a `logger`, warnings go to the node's once it is known. */
  constructor(code: ErrorCode, logger?: Logger) {
    this.#code = code;
    this.#logger = logger;
  }

  /** A live view of `target`. */
  view<T extends object>(target: T, name: string, calls: Calls): T {
    // The proxy has a target of its own, because it could not replace the methods of a frozen one.
    const view = new Proxy({} as T, {
      has: (_, key) => key in target,
      get: (_, key): unknown => {
        const value: unknown = Reflect.get(target, key);
        // The encrypted sockets still use the application's `lookup`.
        if (key === WITH_SECRETS && typeof value === 'function')
          return (shared: unknown): unknown => {
            const encrypted: object | undefined = value.call(target, shared);
            return encrypted && this.view(encrypted, name, calls);
          };
        if (typeof key !== 'string' || !Object.hasOwn(calls, key))
          return typeof value === 'function' ? this.#forwarder(value as Method, target) : value;
        if (typeof value !== 'function') return undefined;
        return (...args: unknown[]) => this.#call(`${name}.${key}`, calls[key], target, value as Method, args);
      },
    });
    this.#targets.set(view, target);
    return view;
  }

  /** Calls `method` on the target of a view. Equal methods stay equal, because encryption compares them. */
  #forwarder(method: Method, first: object): Method {
    const targets = this.#targets;
    function forward(this: object, ...args: unknown[]): unknown {
      return method.apply(targets.get(this) ?? first, args);
    }
    return this.#forwarders.getOrInsertComputed(method, () => forward);
  }

  #call(name: string, call: CallContract, target: unknown, method: Method, args: unknown[]): void {
    if (call.bringsNode) {
      const node = args[0] as { readonly clock: Clock; readonly logger: Logger };
      this.#clock = node.clock;
      this.#logger ??= node.logger;
    }
    const done = args[call.done] as Method;
    let answer: Answer | undefined;
    let hasReturned = false;
    let watch: { readonly timer: TimerHandle } | undefined;
    const cancelOverdue = this.#watchOverdue(name, call);

    const deliver = (): void => {
      const [error, ...results] = answer!;
      if (call.cannotFail) {
        if (error !== null) this.#warn(error.message);
        done();
      } else done(error ?? (call.isWrite ? this.#takeLateFailure() : null), ...results);
    };
    const settle = (given: Answer, how: string): void => {
      if (answer !== undefined) return this.#repeated(`${name} ${how}`, call, given[0], answer[0] === null);
      answer = given;
      cancelOverdue?.();
      if (watch !== undefined) this.#time.clearTimer(watch.timer);
      if (hasReturned ? this.#deferred.length > 0 : !call.isUrgent) this.#defer(deliver);
      else if (hasReturned) deliver();
    };
    const fail = (mistake: string, cause?: unknown): void =>
      settle([cause instanceof ZabError ? cause : this.#error(`${name} ${mistake}`, cause)], 'failed after its done');
    const ended = (isPromise: boolean): void => {
      if (answer !== undefined || this.#known.has(name)) return;
      const lacksDone = cannotSee(method, call.done);
      if (!isPromise && !lacksDone) return;
      const advice = `it must call done, its argument ${call.done + 1}, because what it returns is ignored`;
      if (isPromise && lacksDone && !call.isUnawaited)
        return fail(`returned a promise and takes no callback: ${advice}`);
      const what = isPromise ? `has not called done ${PATIENCE} ms after its promise resolved` : 'takes no callback';
      this.#known.add(name);
      cancelOverdue?.();
      watch = {
        timer: this.#time.setTimer(PATIENCE, () => this.#warn(`${name} ${what}, so the call is pending: ${advice}`)),
      };
    };

    args[call.done] = (...given: unknown[]): void => {
      this.#known.add(name);
      settle(this.#answerOf(name, call, given), 'called done more than once');
    };
    try {
      const returned: unknown = method.apply(target, args);
      if (!isThenable(returned)) ended(false);
      else
        returned.then(
          () => ended(true),
          (cause) => fail(`returned a promise that rejected instead of calling done(error): ${textOf(cause)}`, cause),
        );
    } catch (cause) {
      fail(`threw instead of calling done(error): ${textOf(cause)}`, cause);
    }
    hasReturned = true;
    if (call.isUrgent && answer !== undefined) deliver();
  }

  /** Returns what cancels the warning. Real time says nothing about a node on a simulated or manual clock. */
  #watchOverdue(name: string, { overdueAfter }: CallContract): (() => void) | undefined {
    if (overdueAfter === undefined || this.#time.now !== monotonicNow) return undefined;
    const message = `${name} has not called done after ${overdueAfter} ms; the node keeps waiting for it`;
    const timer = setTimeout(() => this.#warn(message), overdueAfter);
    (timer as { unref?(): void }).unref?.();
    return () => clearTimeout(timer);
  }

  /** Turns the arguments that `done` has received into those that the contract promises. */
  #answerOf(name: string, call: CallContract, [error, given, ...more]: readonly unknown[]): Answer {
    if (call.cannotFail) return [null];
    if (isError(error)) return [error];
    if (error !== null && error !== undefined) {
      const success = call.problemOf === undefined ? 'done(null)' : 'done(null, result)';
      const advice = `call done(error) with an Error, or ${success}`;
      return [this.#error(`${name} called done with ${textOf(error)} as its first argument: ${advice}`, error)];
    }
    const result = given ?? undefined;
    const problem = call.problemOf?.(result);
    if (problem !== undefined) return [this.#error(`${name} called done(null, result), but the result ${problem}`)];
    const { resultCalls, resultCall } = call;
    if (resultCalls) return [null, this.view(result as object, `${name}()`, resultCalls)];
    if (resultCall)
      return [null, (...args: unknown[]) => this.#call(`${name}()`, resultCall, undefined, result as Method, args)];
    return [null, result, ...more];
  }

  #repeated(mistake: string, { isWrite }: CallContract, error: Error | null, hadSucceeded: boolean): void {
    if (error === null) return this.#warn(`${mistake}; only the first call counts`);
    const failure = this.#error(`${mistake}: ${error.message}`, error);
    this.#warn(failure.message);
    if (isWrite && hadSucceeded) this.#lateFailure ??= failure;
  }

  #warn(message: string): void {
    if (!this.#warnings.has(message)) (this.#logger ?? defaultLogger)('warn', message);
    this.#warnings.add(message);
  }

  #takeLateFailure(): Error | null {
    const failure = this.#lateFailure;
    this.#lateFailure = null;
    return failure;
  }

  /** The error keeps a system code, because callers act on codes such as ENOENT. */
  #error(message: string, cause?: unknown): ZabError {
    const { code } = Object(cause) as { readonly code?: unknown };
    const outcome = this.#code === 'STORAGE_FAILED' ? 'unknown' : 'not-done';
    return new ZabError(isSystemCode(code) ? code : this.#code, message, outcome, undefined, { cause });
  }

  #defer(deliver: () => void): void {
    this.#deferred.push(deliver);
    this.#time.defer(() => this.#deferred.shift()!());
  }

  get #time(): Clock {
    return (this.#clock ??= systemClock());
  }
}

/** An error of another realm, as under Jest, is no instance of this realm's Error. */
const isError = (value: unknown): value is Error => typeof (value as Error | null | undefined)?.message === 'string';

function textOf(value: unknown): string {
  if (isError(value)) return value.message;
  return typeof value === 'string' ? JSON.stringify(value.slice(0, MAX_TEXT)) : typeName(value);
}

/** Whether a function certainly cannot reach an argument. Its `length` omits rest and default parameters. */
function cannotSee(method: Method, position: number): boolean {
  if (method.length > position) return false;
  const source = Function.prototype.toString.call(method);
  return /^[\w\s$]*(?:\([\w\s$,:{}]*\)|=>)/.test(source) && !/\barguments\b|\[native code\]/.test(source);
}
