import type { ClientPort } from '../port/client-port.ts';
import type { ResolvedOptions } from '../replica/options.ts';
import { ReleaseWait } from '../replica/release-wait.ts';
import type { Service, ServiceHost } from './service.ts';

/** Opens the client ports and the services of a starting node, within `releaseTimeout`. */
export class PortOpening {
  readonly #wait: ReleaseWait;
  readonly #waits: boolean;
  /** For each service, resolves when it is open, or to the reason why it is not. */
  #services: Promise<Error | null>[] = [];
  #isCancelled = false;

  constructor(options: ResolvedOptions) {
    this.#wait = new ReleaseWait(options);
    this.#waits = options.releaseTimeout > 0;
  }

  /** The services open first, so that a liveness probe succeeds during a long recovery. */
  begin(services: readonly Service[], host: ServiceHost): void {
    this.#wait.begin();
    if (this.#waits) this.#services = services.map((service) => this.#openWhenFree(service, host));
    else for (const service of services) service.open(host);
  }

  #openWhenFree(service: Service, host: ServiceHost): Promise<Error | null> {
    return new Promise((resolve) => {
      const attempt = async (): Promise<void> => {
        const error = (await service.checkPort?.()) ?? null;
        if (this.#isCancelled || (error !== null && this.#wait.retries(error, attempt))) return;
        if (error === null) service.open(host);
        resolve(error);
      };
      void attempt();
    });
  }

  /**
   * Opens the client ports once the data directory is locked, whose error therefore takes precedence. `proceed` is
   * called when all ports are open, or immediately without `releaseTimeout`.
   */
  finish(port: ClientPort, failed: (error: Error) => void, proceed: () => void): void {
    const clientPorts = port.open(failed, this.#wait);
    if (!this.#waits) return proceed();
    const services = this.#services.map(async (opening) => {
      const error = await opening;
      if (error !== null) failed(error);
    });
    void Promise.all([clientPorts, ...services]).then(() => this.#isCancelled || proceed());
  }

  cancel(): void {
    this.#isCancelled = true;
    this.#wait.end();
  }
}
