import type Long from 'long';
import { ZabError } from '../../../base/model/errors.ts';
import { abortError, stoppedError } from '../../../client/session/calls.ts';

/** The steps of an `openSession`. Each attempt can reject with CONNECTION_LOSS. */
export interface OpenSteps<S> {
  /** Why no attempt can be made now; null if one can. */
  refusal(): ZabError | null;
  /** Waits until the replica serves. Rejects if it never will. */
  ready(): Promise<void>;
  newId(): Long;
  create(id: Long): Promise<S>;
  resume(id: Long): Promise<S>;
}

/**
 * Opens a session with `transparentFailover`, or resumes the one with the id `saved`. If the response to a creation is
 * lost, an attempt to resume that session shows whether it exists.
 */
export async function openAcrossFailovers<S>(
  steps: OpenSteps<S>,
  saved: Long | null,
  signal: AbortSignal | undefined,
): Promise<S> {
  let inDoubt: Long | null = null;
  for (;;) {
    let created: Long | null = null;
    try {
      while (steps.refusal() !== null) await steps.ready();
      const id = saved ?? inDoubt;
      if (id !== null) return await steps.resume(id);
      created = steps.newId();
      return await steps.create(created);
    } catch (error) {
      if (!(error instanceof ZabError)) throw error;
      if (error.code === 'CONNECTION_LOSS') {
        if (error.outcome === 'unknown') inDoubt ??= created;
      } else if (inDoubt === null) throw error;
      else if (error.code === 'SESSION_EXPIRED') inDoubt = null;
      else if (error.code === 'ABORTED') throw abortError(signal!, undefined, 'unknown');
      else
        throw error.code === 'NODE_STOPPED'
          ? stoppedError('unknown', (error.cause as Error | undefined) ?? null)
          : error;
    }
  }
}
