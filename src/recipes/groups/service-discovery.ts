import type { Session } from '../../api/session.ts';
import { ZabError } from '../../model/errors.ts';
import { systemClock } from '../../seams/system-clock.ts';
import { badArgument, checkedPath } from '../../session/arguments.ts';
import { type KeptSession, sessionOf } from '../kept-session.ts';
import { steadily, type WaitOptions, within } from '../waits.ts';
import { ServiceInstances, type ServiceInstancesOptions } from './service-instances.ts';
import { type NewService, ServiceRegistration } from './service-registration.ts';

export interface ServiceDiscoveryOptions extends Omit<ServiceInstancesOptions, 'choice'> {}

/**
 * Tells processes where the others are: each registers what it offers, and finds what it needs by name.
 * `basePath` is the folder of all services. `Payload` is what instances tell beside their addresses. It
 * is not checked when it is read.
 */
export class ServiceDiscovery<Payload = unknown> {
  readonly #source: Session | KeptSession;
  readonly #basePath: string;
  readonly #options: ServiceDiscoveryOptions;

  constructor(source: Session | KeptSession, basePath: string, options: ServiceDiscoveryOptions = {}) {
    if (typeof source?.on !== 'function') throw badArgument('the first argument must be a session');
    this.#source = source;
    this.#basePath = checkedPath(basePath);
    this.#options = { clock: options.clock, random: options.random };
  }

  /** Lets others find this process, until the result is closed. */
  register(service: NewService<Payload>): ServiceRegistration<Payload> {
    return new ServiceRegistration(this.#source, this.#basePath, service, this.#options);
  }

  /** Follows the instances of a service, until the result is closed. */
  instancesOf(name: string, choice?: ServiceInstancesOptions<Payload>['choice']): ServiceInstances<Payload> {
    return new ServiceInstances(this.#source, this.#basePath, name, { ...this.#options, choice });
  }

  /** Names of all services that have ever had an instance. */
  names(options?: WaitOptions): Promise<string[]> {
    const subject = { clock: this.#options.clock ?? systemClock(), source: this.#source, path: this.#basePath };
    return within(subject, options, async ({ signal }) => {
      const session = await sessionOf(this.#source, signal);
      try {
        const { children } = await steadily(session, signal, () => session.getChildren(this.#basePath, { signal }));
        return children.sort();
      } catch (error) {
        if (error instanceof ZabError && error.code === 'NO_NODE') return [];
        throw error;
      }
    });
  }
}
