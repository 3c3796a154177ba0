import type { ResolvedOptions } from '../options/resolve.ts';

/**
 * The options for the application's node when its replica is in another thread. Ports, reports and measurements belong
 * to the node in that thread, which gets the original options.
 */
export function applicationOptions(options: ResolvedOptions): ResolvedOptions {
  const { port, processMeter } = options;
  return {
    ...options,
    port: { ...port, plain: null, secure: null },
    audit: null,
    // A blocked application does not stall the replica, so there is nothing to report.
    processMeter: { ...processMeter, start: () => {}, stop: () => {} },
    sessionIds: 'even',
  };
}
