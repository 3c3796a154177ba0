import { realpathSync } from 'node:fs';
import { ZabError } from '../base/model/errors.ts';
import { acrossCopies } from '../base/util/across-copies.ts';
import { orElse } from '../base/util/exceptions.ts';
import { monotonicNow, setTimeout } from '../base/util/host-timers.ts';
import { loggerOf } from '../client/session/logging.ts';
import type { Logger, ObjectLogger } from '../seams/logger.ts';
import type { LocalNode } from '../server/node/ensemble-node.ts';

/*
 * A start waits for the previous holder of its data directory to exit. If that is a running node of the same process,
 * because a module was evaluated twice, it never does. The directory's lock cannot tell whether its holder is stopping.
 */

/** How long a start waits for a running node of this process to begin stopping, in ms. A reload may start first. */
const GRACE = 1000;
const POLL = 20;

/** Other copies and releases of this package read it too. */
interface Claim {
  readonly dataDir: string;
  isStopping(): boolean;
}

/** What a start has been given. */
export interface ClaimOptions {
  readonly dataDir: string;
  /** Undefined if the application has not set it. */
  readonly releaseTimeout?: number;
  readonly signal?: AbortSignal;
  readonly logger?: Logger | ObjectLogger;
}

/**
 * Runs `start` unless another node of this process is starting or running in the directory. With a `releaseTimeout` the
 * application has asked for the wait, so that only causes a warning.
 */
export async function startInDirectory(options: ClaimOptions, start: () => Promise<LocalNode>): Promise<LocalNode> {
  const { dataDir, releaseTimeout, signal } = options;
  const claims = acrossCopies('claimed-directories', () => new Set<Claim>());
  const earlier = [...claims].filter((claim) => realPath(claim.dataDir) === realPath(dataDir));
  const isTaken = (): boolean => !signal?.aborted && earlier.some((claim) => claims.has(claim) && !claim.isStopping());
  let node: LocalNode | undefined;
  const own: Claim = { dataDir, isStopping: () => node?.isStopping ?? signal?.aborted === true };
  const release = (): void => void claims.delete(own);
  claims.add(own);
  try {
    if (isTaken()) {
      const staysTaken = lastsForGrace(isTaken);
      const logger = loggerOf(options.logger);
      if (releaseTimeout !== undefined)
        void staysTaken.then((stays) => stays && claims.has(own) && logger('warn', adviceFor(dataDir)));
      else {
        logger('info', `waiting up to ${GRACE} ms for the previous node of this process to begin stopping`);
        if (await staysTaken) throw new ZabError('DIRECTORY_LOCKED', adviceFor(dataDir));
      }
    }
    node = await start();
    void node.released.then(release);
    return node;
  } catch (error) {
    release();
    throw error;
  }
}

async function lastsForGrace(holds: () => boolean): Promise<boolean> {
  const end = monotonicNow() + GRACE;
  while (holds() && monotonicNow() < end) await new Promise((resolve) => setTimeout(resolve, POLL));
  return holds();
}

const adviceFor = (dataDir: string): string =>
  `${dataDir}: the data directory is in use by another node of this process, which is not stopping. ` +
  'If this code runs more than once, as after a hot reload or in several bundles, share the first call: ' +
  '`await (globalThis.ensemble ??= createEnsembleNode(options))`. To replace the node, call its shutdown() first';

export const realPath = (path: string): string => orElse(() => realpathSync.native(path), path);
