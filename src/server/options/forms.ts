import type { PortableNodeOptions } from '../../api/node-options.ts';

type Defaults = Pick<PortableNodeOptions, 'releaseTimeout' | 'leaderTimeout' | 'selfRepair'>;

/** What distinguishes one way to start a node from the others. */
interface FormTraits {
  /** The form's own defaults, which replace those of `settings.ts`. */
  readonly defaults: Defaults;
  /** The default of the session option. */
  readonly transparentFailover: boolean;
  readonly hasAutopilot: boolean;
  /** Whether the memory budget is on by default. */
  readonly hasBudget: boolean;
}

const RELEASE_TIMEOUT = 60_000;
/** The application cannot block a replica that has its own thread, so a short silence means a failure. */
const THREAD_LEADER_TIMEOUT = 600;

/** The forms of a node, in production and in the test tools. A `member` is listed in `servers`, or uses `join`. */
export const FORMS = {
  member: { defaults: {}, transparentFailover: false, hasAutopilot: false, hasBudget: false },
  single: {
    defaults: { releaseTimeout: RELEASE_TIMEOUT },
    transparentFailover: true,
    hasAutopilot: false,
    hasBudget: true,
  },
  fleet: {
    // Without a thread, the leader's timeout must also cover the pauses of the application.
    defaults: { releaseTimeout: RELEASE_TIMEOUT, leaderTimeout: 1000, selfRepair: true },
    transparentFailover: true,
    hasAutopilot: true,
    hasBudget: true,
  },
} as const satisfies Record<string, FormTraits>;

export type Form = keyof typeof FORMS;

/** Adds the defaults of a fleet. A storage without a quarantine cannot repair itself. */
export function withFleetDefaults<T extends Partial<Pick<PortableNodeOptions, 'storage'>>>(
  options: T,
  hasThread: boolean,
): Required<Defaults> & T {
  const { storage } = options;
  return {
    ...FORMS.fleet.defaults,
    ...(hasThread && { leaderTimeout: THREAD_LEADER_TIMEOUT }),
    ...(storage !== undefined && storage.quarantine === undefined && { selfRepair: false }),
    ...options,
  };
}

type Timing = Pick<PortableNodeOptions, 'tickTime' | 'syncLimit' | 'leaderTimeout'>;

/**
 * Adds the `leaderTimeout` of a replica thread, unless the options set any of the timing. A fleet always has one by
 * then, from {@link withFleetDefaults}.
 */
export function withThreadDefaults<T extends Timing>(options: T): T {
  const { tickTime, syncLimit, leaderTimeout } = options;
  return (tickTime ?? syncLimit ?? leaderTimeout) === undefined
    ? { ...options, leaderTimeout: THREAD_LEADER_TIMEOUT }
    : options;
}
