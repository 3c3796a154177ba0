import type { ClientPort, PortListener } from '../client-port/client-port.ts';
import type { ResolvedOptions } from '../options/resolve.ts';
import { ReleaseWait } from '../replica/release-wait.ts';
import { OPENING_PORTS } from '../replica/start-steps.ts';
import type { Service, ServiceHost } from './service.ts';

/** Opens the client ports and the services of a starting node, within `releaseTimeout`. */
export class PortOpening {
  /** What the start waits for, from {@link finish} until all ports are open. */
  obstacle: string | undefined;
  readonly #wait: ReleaseWait;
  readonly #waits: boolean;
  /** Whether the operating system chooses a client port. */
  readonly #hasPortZero: boolean;
  /** For each service that the start waits for, resolves when it is open, or to the reason why it is not. */
  #services: Promise<Error | null>[] = [];
  #isCancelled = false;

  constructor(options: ResolvedOptions) {
    this.#wait = new ReleaseWait(options, (reason) => (this.obstacle &&= reason));
    this.#waits = options.releaseTimeout > 0;
    this.#hasPortZero = options.port.plain?.port === 0 || options.port.secure?.port === 0;
  }

  /** The services open first, so that a liveness probe succeeds during a long recovery. */
  begin(services: readonly Service[], host: ServiceHost): void {
    this.#wait.begin();
    this.#services = services.flatMap((service) => {
      if (this.#waits) return this.#openWhenFree(service, host);
      const opened = service.open(host);
      return opened instanceof Promise ? opened.then(() => null) : [];
    });
  }

  #openWhenFree(service: Service, host: ServiceHost): Promise<Error | null> {
    return new Promise((resolve) => {
      const attempt = async (): Promise<void> => {
        const error = (await service.checkPort?.()) ?? null;
        if (this.#isCancelled || (error !== null && this.#wait.retries(error, attempt))) return;
        if (error === null) await service.open(host);
        resolve(error);
      };
      void attempt();
    });
  }

  /**
   * Opens the client ports once the data directory is locked, whose error therefore takes precedence. `proceed` is
   * called when all ports are open, or immediately if there is neither a `releaseTimeout` nor a port 0.
   */
  finish(port: ClientPort, listening: PortListener, failed: (error: Error) => void, proceed: () => void): void {
    const clientPorts = port.open(failed, this.#wait, listening);
    if (!this.#waits && !this.#hasPortZero && this.#services.length === 0) return proceed();
    this.obstacle = OPENING_PORTS;
    const services = this.#services.map(async (opening) => {
      const error = await opening;
      if (error !== null) failed(error);
    });
    void Promise.all([clientPorts, ...services]).then(() => {
      this.obstacle = undefined;
      if (!this.#isCancelled) proceed();
    });
  }

  cancel(): void {
    this.#isCancelled = true;
    this.#wait.end();
  }
}
