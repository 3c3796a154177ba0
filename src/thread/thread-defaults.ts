import type { PortableNodeOptions } from '../api/node-options.ts';

const LEADER_TIMEOUT = 600;

type Timing = Pick<PortableNodeOptions, 'tickTime' | 'syncLimit' | 'leaderTimeout'>;

/**
 * The application cannot block a replica that has its own thread, so a short silence means a failure.
 * A configuration that sets the timing keeps it.
 */
export function withThreadDefaults<T extends Timing>(options: T): T {
  const { tickTime, syncLimit, leaderTimeout } = options;
  return (tickTime ?? syncLimit ?? leaderTimeout) === undefined
    ? { ...options, leaderTimeout: LEADER_TIMEOUT }
    : options;
}
