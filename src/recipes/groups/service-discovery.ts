import type { KeptSession, WaitOptions } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import { sessionOf } from '../../client/kept/kept-session.ts';
import { clockOf } from '../../client/kept/session-state.ts';
import { checkOptions } from '../../client/session/call-options.ts';
import { withWaitOptions } from '../runtime/call.ts';
import { checkSession, recipePath } from '../runtime/options.ts';
import { namesIn } from '../runtime/znodes/reads.ts';
import { ServiceInstances, type ServiceInstancesOptions } from './service-instances.ts';
import { type NewService, ServiceRegistration } from './service-registration.ts';

/** Options of {@link ServiceDiscovery}. */
export interface ServiceDiscoveryOptions extends Omit<ServiceInstancesOptions, 'choice'> {}

/**
 * Service discovery: processes register the services that they offer, and look up others by name. `basePath` is the
 * parent znode of all services. `Payload` is the type of an instance's custom metadata, which is not validated when it
 * is read.
 */
export class ServiceDiscovery<Payload = unknown> {
  readonly #source: Session | KeptSession;
  readonly #basePath: string;
  readonly #options: ServiceDiscoveryOptions;

  constructor(source: Session | KeptSession, basePath: string, options: ServiceDiscoveryOptions = {}) {
    checkSession(source);
    checkOptions({ call: 'ServiceDiscovery', takes: ['clock', 'random'] }, options, basePath);
    this.#source = source;
    this.#basePath = recipePath(basePath);
    this.#options = { clock: options.clock, random: options.random };
  }

  /** Registers an instance until the returned registration is closed. */
  register(service: NewService<Payload>): ServiceRegistration<Payload> {
    return new ServiceRegistration(this.#source, this.#basePath, service, { clock: this.#options.clock });
  }

  /** Watches the instances of a service until the returned list is closed. */
  instancesOf(name: string, choice?: ServiceInstancesOptions<Payload>['choice']): ServiceInstances<Payload> {
    return new ServiceInstances(this.#source, this.#basePath, name, { ...this.#options, choice });
  }

  /** The names of all services that have ever had an instance. */
  names(options?: WaitOptions): Promise<string[]> {
    const subject = {
      clock: this.#options.clock ?? clockOf(this.#source),
      source: this.#source,
      path: this.#basePath,
    };
    return withWaitOptions(subject, options, async ({ signal }) => {
      const session = await sessionOf(this.#source, signal);
      return (await namesIn(session, this.#basePath, signal)).toSorted();
    });
  }
}
