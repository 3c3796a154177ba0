import type { Clock } from '../../seams/clock.ts';
import type { Service, ServiceHost } from '../../server/node/service.ts';
import { Autopilot } from './autopilot.ts';
import type { Surveyed } from './survey.ts';

/** Runs an autopilot while its node leads. It belongs to the replica's thread, where no application can delay it. */
export class AutopilotService implements Service {
  readonly #clock: Clock;
  #host: ServiceHost | null = null;
  #autopilot: Autopilot | null = null;

  /** `replica` is not called before the node has been constructed. */
  constructor(
    clock: Clock,
    readonly replica: () => Surveyed,
  ) {
    this.#clock = clock;
  }

  open(host: ServiceHost): void {
    this.#host = host;
  }

  changed(): void {
    if (this.#host === null) return;
    const { node, logger } = this.#host;
    if (node.serving && node.role === 'leading')
      this.#autopilot ??= new Autopilot({ node, logger, clock: this.#clock, replica: this.replica() });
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

/** Undefined unless the node is an instance of a fleet, and has its replica in this thread. */
export const fleetOf = ({ services }: ServiceHost): Surveyed | undefined =>
  services.find((service) => service instanceof AutopilotService)?.replica();
