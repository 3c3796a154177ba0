import type { Family } from '../base/metrics/families.ts';

/** Platform-specific process metrics. */
export interface ProcessMeter {
  /** Monitors the event loop until `stop`. `blocked` receives the duration of each stall, in ms. */
  start(blocked: (ms: number) => void): void;
  /** Stops measuring. */
  stop(): void;
  /** The metrics that `mntr` also reports. */
  gauges(): Iterable<Family>;
  /** Memory, CPU time and similar metrics, under the names that ZooKeeper dashboards expect. */
  families(): Iterable<Family>;
}
