import type { KeptSession, WaitOptions } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import { clockOf } from '../../client/kept/session-state.ts';
import { checkedTarget } from '../../client/session/arguments.ts';
import { checkOptions, type Usage } from '../../client/session/call-options.ts';
import { markWrites } from '../../client/session/repeatable.ts';
import { checkedLength } from '../runtime/options.ts';
import { isRefusal } from '../runtime/retry.ts';
import { childPath } from '../runtime/znodes/own-znode.ts';
import { KeptZnode, type RegistrationOptions } from './kept-znode.ts';
import { checkedName, encodeInstance, type ServiceDetails, type ServiceInstance } from './service-instance.ts';

/** An instance to register. */
export interface NewService<Payload = unknown> extends ServiceDetails<Payload> {
  /** Name of the service. */
  readonly name: string;
  /** Must be unique: a newer instance replaces an older one with the same id. */
  readonly id: string;
}

/** A registered instance. Others can find it until this process exits or calls `close()`. */
export class ServiceRegistration<Payload = unknown> extends KeptZnode {
  #instance: ServiceInstance<Payload>;

  constructor(
    source: Session | KeptSession,
    basePath: string,
    service: NewService<Payload>,
    options: RegistrationOptions = {},
  ) {
    const { clock = clockOf(source) } = options;
    checkOptions({ call: 'ServiceRegistration', takes: ['clock'] }, options, basePath);
    const { name, id } = checkOptions({ call: 'A service', takes: ['name', 'id', ...DETAILS] }, service, basePath);
    const path = checkedTarget(
      childPath(childPath(checkedLength('a path', basePath), checkedName('name', name)), checkedName('id', id)),
    );
    const registered = { name, id, registrationTimeUTC: clock.wall(), serviceType: 'DYNAMIC' } as const;
    const instance = { ...registered, ...changed(NO_DETAILS, service) };
    super(source, () => path, encodeInstance(instance), clock, { path });
    this.#instance = copyOf(instance);
  }

  /** The instance as others see it, or will see it once `update()` has resolved. */
  get instance(): ServiceInstance<Payload> {
    return copyOf(this.#instance);
  }

  /**
   * Changes some details. Resolves when the change is committed. If the ensemble rejects it, the call rejects and the
   * old details remain.
   */
  async update(changes: ServiceDetails<Payload>, options?: WaitOptions): Promise<void> {
    const before = this.#instance;
    const wanted = { ...before, ...changed(before, checkOptions(UPDATE, changes)) };
    const data = encodeInstance(wanted);
    const instance = copyOf(wanted);
    this.#instance = instance;
    try {
      await this.write(data, options);
    } catch (error) {
      if (isRefusal(error) && this.#instance === instance) this.#instance = before;
      throw error;
    }
  }
}
markWrites(ServiceRegistration.prototype, 'update');

/** A deep copy of an instance that was encoded without an error. The next update stores it again. */
const copyOf = <Payload>(instance: ServiceInstance<Payload>): ServiceInstance<Payload> =>
  JSON.parse(JSON.stringify(instance));

const NO_DETAILS = { address: null, port: null, sslPort: null, payload: null, uriSpec: null, enabled: true };
const DETAILS = Object.keys(NO_DETAILS);
const UPDATE: Usage = { call: 'The update of a service', takes: DETAILS };

/** Applies changes to the details. Undefined fields are left unchanged. */
function changed<Payload>(
  details: Required<ServiceDetails<Payload>>,
  changes: ServiceDetails<Payload>,
): Required<ServiceDetails<Payload>> {
  const {
    address = details.address,
    port = details.port,
    sslPort = details.sslPort,
    payload = details.payload,
    uriSpec = details.uriSpec,
    enabled = details.enabled,
  } = changes;
  return { address, port, sslPort, payload, uriSpec, enabled };
}
