import type Long from 'long';
import type { Id } from '../base/model/records.ts';
import type { CallOptions, CreateOptions, DataInput, MultiResult } from './operations.ts';
import type { TreeReader } from './tree.ts';

/** The reads of a {@link Transaction}. */
export type ProcedureTree = Pick<
  TreeReader,
  'getData' | 'exists' | 'getChildren' | 'getAcl' | 'getAllChildrenNumber' | 'walk'
>;

/**
 * The first argument of a procedure. Its writes become one transaction when the procedure returns. If the procedure
 * refuses or throws, nothing is written.
 *
 * Its reads are those of {@link TreeReader}. They see its own writes and every transaction that the leader has proposed.
 * They throw NO_AUTH where the caller's own request would be rejected, unless `procedureReads` is `'all'`.
 *
 * Writes are checked like those of the calling session. One that is rejected throws, and the call fails with that
 * error even if the procedure catches it. Missing parents are created without data, with the caller's default ACL.
 */
export interface Transaction extends ProcedureTree {
  /** Replaces the data of a znode, or creates it and its missing parents. Throws if it exists without the `options`. */
  set(path: string, data: DataInput, options?: CreateOptions): { created: boolean };
  /** Creates a znode and its missing parents, and returns its path with any sequence number. Throws NODE_EXISTS. */
  create(path: string, data?: DataInput, options?: CreateOptions): { path: string };
  /** Deletes a znode, and returns whether it existed. Throws NOT_EMPTY if it has children. */
  delete(path: string): boolean;
  /** Deletes a znode and all its descendants, and returns whether it existed. */
  deleteTree(path: string): boolean;
  /**
   * Ends the procedure and discards its writes. The call rejects with a `ProcedureError` that has the code
   * EXPLICIT_REFUSAL, this `reason` (1 to 100 letters, digits, `_`, `-` or `.`) and these `details`, sent as JSON.
   */
  refuse(reason: string, details?: unknown): never;
}

/** The session that calls a procedure, and the time of the call. */
export interface ProcedureCaller {
  /**
   * The session id. The caller owns an ephemeral znode if `stat.ephemeralOwner.equals(caller.session)`. `===` compares
   * the objects, and is false even for the owner.
   */
  readonly session: Long;
  /** The authenticated identities of the session. The ACL checks of the procedure's writes use them. */
  readonly identities: readonly Id[];
  /** The leader's wall-clock time, in ms since 1970. It becomes the `ctime` or `mtime` of what the procedure writes. */
  readonly time: number;
}

/**
 * A function that runs on the leader for a {@link Session.call}. It writes through `tx`, and returns `{ result }` or
 * nothing. It must be synchronous and depend only on its parameters: the transaction, the caller's `args` after a JSON
 * round trip, and the caller.
 */
export type Procedure = {
  /** The signature is that of a method, so that a procedure can narrow the type of `args`. */
  // biome-ignore lint/suspicious/noConfusingVoidType: a function without a `return` returns `void`
  run(tx: Transaction, args: unknown, caller: ProcedureCaller): { readonly result: unknown } | void;
}['run'];

/** The outcome of a successful {@link Session.call}. */
export interface ProcedureResult<Result = unknown> {
  /** The result of each write of the procedure, including that of each parent. */
  readonly results: readonly MultiResult[];
  /** The procedure's own `result`, after a JSON round trip. */
  readonly result: Result;
  /**
   * The zxid of the call's transaction, which is the `czxid` of every znode that it created. It increases from call to
   * call and compares like the `token` of a hold, so it can serve as a fencing token.
   */
  readonly zxid: Long;
}

/**
 * The type of a `T` after a JSON round trip. A `Date` becomes a string, and methods are dropped. What JSON would lose,
 * such as a `bigint`, a `Long`, a `Uint8Array` or a `Map`, is refused and becomes `never`.
 */
export type JsonOf<T> = unknown extends T
  ? T
  : T extends string | number | boolean | null
    ? T
    : T extends
          | bigint
          | Long
          | ArrayBufferView
          | ArrayBuffer
          | ReadonlyMap<unknown, unknown>
          | ReadonlySet<unknown>
          | RegExp
      ? never
      : // biome-ignore lint/suspicious/noConfusingVoidType: `void` also covers `undefined`
        T extends void | symbol | ((...args: never) => unknown)
        ? undefined
        : T extends Record<'toJSON', (...args: never) => infer Replacement>
          ? JsonOf<Replacement>
          : T extends readonly (infer Element)[]
            ? Element[] extends T
              ? T extends unknown[]
                ? JsonOf<Element>[]
                : readonly JsonOf<Element>[]
              : { [Index in keyof T]: JsonOf<T[Index]> }
            : {
                [Key in keyof T as Key extends symbol
                  ? never
                  : T[Key] extends (...args: never) => unknown
                    ? never
                    : Key]: JsonOf<T[Key]>;
              };

/**
 * The signature of {@link Session.call}. If `Procedures` is the type of a `procedures` object, it accepts only its
 * names, each with the type of that procedure's `args`, and its result is the {@link JsonOf} the procedure's `result`.
 * A procedure cannot be called if JSON does not preserve the type of its `args`. If the names are not known, it accepts
 * any name and arguments, and the caller states the type of the result.
 */
export type SessionCall<Procedures> = string extends (unknown extends Procedures ? string : keyof Procedures)
  ? {
      /** The untyped form. It is declared as a method, so that an implementation can narrow its parameters. */
      call<Result = unknown>(
        procedure: string,
        args?: unknown,
        options?: CallOptions,
      ): Promise<ProcedureResult<Result>>;
    }['call']
  : (<Name extends keyof Procedures & string>(
      procedure: Name,
      ...rest: Procedures[Name] extends (...parameters: infer Parameters) => unknown
        ? [JsonOf<Parameters[1]>] extends [Parameters[1]]
          ? undefined extends Parameters[1]
            ? [args?: JsonOf<Parameters[1]>, options?: CallOptions]
            : [args: JsonOf<Parameters[1]>, options?: CallOptions]
          : [args: { 'JSON does not preserve the type of these arguments': never }, options?: CallOptions]
        : never
    ) => Promise<
      ProcedureResult<
        Procedures[Name] extends (...parameters: never) => infer Returned
          ? Returned extends unknown
            ? 'result' extends keyof Returned
              ? JsonOf<Returned['result']>
              : undefined
            : never
          : never
      >
    >) & {
      /** Never set. It makes the compiler compare the procedures of two typed sessions. */
      readonly '~procedures'?: Procedures;
    };
