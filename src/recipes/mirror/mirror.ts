import type { KeptSession } from '../../api/kept-session.ts';
import type { EnsembleNode } from '../../api/node.ts';
import type { Session } from '../../api/session.ts';
import { clockOf } from '../../client/kept/session-state.ts';
import { checkOptions } from '../../client/session/call-options.ts';
import type { Clock } from '../../seams/clock.ts';
import { refusal } from '../runtime/errors.ts';
import { CopiedMirror } from './copied-mirror.ts';
import type { TreeMirror } from './mirror-view.ts';
import { NodeMirror } from './node-mirror.ts';

/** Options of {@link mirrorTree}. */
export interface MirrorOptions {
  /**
   * How long changes can be held back while the mirror waits for a consistent snapshot, in ms. After that it exposes
   * each znode as last read, which can be part of a transaction. It has no effect over the network at a server of this
   * release, which sends only whole states.
   *
   * @default Infinity
   */
  readonly maxDelay?: number | undefined;
  /** @default the session's clock */
  readonly clock?: Clock | undefined;
}

/**
 * Creates a live, local cache of the znode at `path` and its descendants. Given a node, it is a view of that node's
 * tree and copies nothing. With a `KeptSession` it survives session expiry; with a plain session it stops when the
 * session ends.
 */
export function mirrorTree(
  source: EnsembleNode | Session | KeptSession,
  path: string,
  options: MirrorOptions = {},
): TreeMirror {
  const { maxDelay = Number.POSITIVE_INFINITY, clock = clockOf(source) } = options;
  checkOptions({ call: 'mirrorTree', takes: ['maxDelay', 'clock'] }, options, path);
  if (typeof source?.on !== 'function') {
    throw refusal('BAD_ARGUMENTS', 'the first argument must be a node or a session');
  }
  if (!(typeof maxDelay === 'number' && maxDelay > 0)) {
    throw refusal('BAD_ARGUMENTS', `maxDelay must be a positive number of ms, not ${String(maxDelay)}`);
  }
  return 'tree' in source ? new NodeMirror(source, path, clock) : new CopiedMirror(source, path, { clock, maxDelay });
}
