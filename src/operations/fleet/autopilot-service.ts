import type { Clock } from '../../seams/clock.ts';
import type { Service, ServiceHost } from '../../server/node/service.ts';
import type { Surveyed } from '../../server/replica/survey.ts';
import { Autopilot } from './autopilot.ts';

/** Runs an autopilot while its node leads. It belongs to the replica's thread, where no application can delay it. */
export class AutopilotService implements Service {
  readonly #clock: Clock;
  readonly #replica: () => Surveyed;
  #host: ServiceHost | null = null;
  #autopilot: Autopilot | null = null;

  /** `replica` is first called when the node leads. */
  constructor(clock: Clock, replica: () => Surveyed) {
    this.#clock = clock;
    this.#replica = replica;
  }

  open(host: ServiceHost): void {
    this.#host = host;
  }

  changed(): void {
    if (this.#host === null) return;
    const { node, logger } = this.#host;
    if (node.serving && node.role === 'leading')
      this.#autopilot ??= new Autopilot({ node, logger, clock: this.#clock, replica: this.#replica() });
    else this.#endTerm();
  }

  async close(): Promise<void> {
    this.#host = null;
    this.#endTerm();
  }

  #endTerm(): void {
    this.#autopilot?.stop();
    this.#autopilot = null;
  }
}
