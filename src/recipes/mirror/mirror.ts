import type { EnsembleNode } from '../../api/node.ts';
import type { Session } from '../../api/session.ts';
import { ZabError } from '../../model/errors.ts';
import type { Clock } from '../../seams/clock.ts';
import { systemClock } from '../../seams/system-clock.ts';
import type { KeptSession } from '../kept-session.ts';
import { CopiedMirror } from './copied-mirror.ts';
import type { TreeMirror } from './mirror-view.ts';
import { NodeMirror } from './node-mirror.ts';

export interface MirrorOptions {
  /**
   * How long changes may be kept back until all that belongs to one moment has been read, ms. After
   * that each znode is shown as it was last read. `Infinity` shows nothing but states that the whole
   * subtree has had.
   * @default 1000
   */
  readonly maxDelay?: number;
  /** @default the clock of the host */
  readonly clock?: Clock;
}

/**
 * Makes a live copy of the znode at `path` and all below it, which is read without a network. From a
 * node of this process it is the node's own tree, without a copy. With a `KeptSession` it continues
 * after an expiry. With a plain session it ends with that.
 */
export function mirrorTree(
  source: EnsembleNode | Session | KeptSession,
  path: string,
  options: MirrorOptions = {},
): TreeMirror {
  const { maxDelay = 1000, clock = systemClock() } = options;
  if (typeof source?.on !== 'function') {
    throw new ZabError('BAD_ARGUMENTS', 'BAD_ARGUMENTS: the first argument must be a node or a session');
  }
  if (!(typeof maxDelay === 'number' && maxDelay > 0)) {
    throw new ZabError(
      'BAD_ARGUMENTS',
      `BAD_ARGUMENTS: maxDelay must be a number of ms above 0, not ${String(maxDelay)}`,
    );
  }
  return 'tree' in source ? new NodeMirror(source, path, clock) : new CopiedMirror(source, path, { clock, maxDelay });
}
