import type { KeptSession } from '../../api/kept-session.ts';
import type { MultiOperation } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { ZabError } from '../../model/errors.ts';
import type { Clock } from '../../seams/clock.ts';
import { MultiError } from '../../session/results.ts';
import { CONFLICT, compareAndSet } from '../compare-and-set.ts';
import { ExactlyOnce, type Incarnation } from '../exactly-once.ts';
import { inSession } from '../in-session.ts';
import { hasCode, retried } from '../retry.ts';
import { explained } from './errors.ts';
import { Draft, type MapParts } from './transaction.ts';

/** One call that changes a map. */
export interface Write<T, Input, Result> {
  /** Undefined for a transaction. */
  readonly key?: string;
  /** Where the call waits for its turn after a conflict. Without it, the call is retried immediately. */
  readonly queue?: string;
  /** Fills an attempt. */
  readonly body: (draft: Draft<T, Input>) => Result;
}

/** Resolves when the map shows everything that `session` has seen. */
export type CatchUp = (session: Session, signal: AbortSignal) => Promise<void>;

interface Attempt<Result> {
  readonly operations: readonly MultiOperation[];
  readonly incarnation: Incarnation | undefined;
  readonly isValid: () => boolean;
  /** Returns what the body returned, or throws what it threw. */
  readonly result: () => Result;
}

/** Applies writes exactly once. Each is prepared from the local state, with checks that fail if that is outdated. */
export class Writer<T, Input> {
  readonly #source: () => Session | KeptSession;
  readonly #parts: MapParts<T, Input>;
  readonly #clock: Clock;
  readonly #catchUp: CatchUp;

  constructor(source: () => Session | KeptSession, parts: MapParts<T, Input>, clock: Clock, catchUp: CatchUp) {
    this.#source = source;
    this.#parts = parts;
    this.#clock = clock;
    this.#catchUp = catchUp;
  }

  /** Resolves when the map shows everything that was committed before the call. */
  async sync(session: Session, signal: AbortSignal): Promise<void> {
    await retried(session, signal, () => session.sync(this.#parts.layout.path, { signal }));
    await this.#catchUp(session, signal);
  }

  /** Resolves when the map shows the write. */
  async submit<Result>(write: Write<T, Input, Result>, signal: AbortSignal): Promise<Result> {
    const [session, attempt] = await inSession(
      this.#source(),
      signal,
      async (current) => [current, await this.#commit(current, write, signal)] as const,
    ).catch((error: unknown) => {
      throw explained(error, this.#parts.layout, write.key);
    });
    if (attempt.operations.length === 0) return attempt.result();
    try {
      await this.#catchUp(session, signal);
    } catch (cause) {
      if (!(cause instanceof ZabError)) throw cause;
      // `not-done` would invite a retry.
      const { path } = this.#parts.layout;
      const message = `${cause.code} ${path}: the write was applied, but this map does not show it yet`;
      throw new ZabError(cause.code, message, 'unknown', path, { cause });
    }
    return attempt.result();
  }

  async #commit<Result>(
    session: Session,
    { queue, body }: Write<T, Input, Result>,
    signal: AbortSignal,
  ): Promise<Attempt<Result>> {
    const write = async (): Promise<Attempt<Result> | typeof CONFLICT> => {
      let attempt = this.#attempt(body);
      // No transaction will verify what it has read.
      if (attempt.operations.length === 0) {
        await this.sync(session, signal);
        if (attempt.isValid()) return attempt;
        attempt = this.#attempt(body);
      }
      return attempt.operations.length === 0 || (await this.#send(session, attempt, signal)) ? attempt : CONFLICT;
    };
    if (queue !== undefined)
      return compareAndSet(session, { queue, signal, read: () => this.#catchUp(session, signal), write });
    for (;;) {
      const attempt = await write();
      if (attempt !== CONFLICT) return attempt;
      await this.sync(session, signal);
    }
  }

  #attempt<Result>(body: (draft: Draft<T, Input>) => Result): Attempt<Result> {
    const draft = new Draft(this.#parts);
    const isValid = (): boolean => draft.isValid;
    try {
      const result = body(draft);
      return { operations: draft.finish(), incarnation: draft.incarnation, isValid, result: () => result };
    } catch (error) {
      draft.finish();
      const result = (): never => {
        throw error;
      };
      return { operations: [], incarnation: undefined, isValid, result };
    }
  }

  /** Resolves to false on a conflict. */
  async #send(session: Session, { operations, incarnation }: Attempt<unknown>, signal: AbortSignal): Promise<boolean> {
    try {
      await ExactlyOnce.of(session, this.#parts.layout.internal, this.#clock).multi(operations, signal, incarnation);
      return true;
    } catch (error) {
      if (!(error instanceof ZabError) || error.outcome !== 'not-done') throw error;
      if (error.code === 'BAD_VERSION') return false;
      if (!(error instanceof MultiError) || (error.code !== 'NO_NODE' && error.code !== 'NODE_EXISTS')) throw error;
      // The map omits a znode that the session may not read, so that conflict would recur forever.
      if (error.code === 'NODE_EXISTS') await this.#checkReadable(session, error.path!, signal);
      return false;
    }
  }

  async #checkReadable(session: Session, path: string, signal: AbortSignal): Promise<void> {
    try {
      await retried(session, signal, () => session.getData(path, { signal }));
    } catch (error) {
      if (!hasCode(error, 'NO_NODE')) throw error;
    }
  }
}
