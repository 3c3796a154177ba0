import type { KeptSession } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import { show } from '../../base/validation/values.ts';
import { randomOf } from '../../client/kept/session-state.ts';
import { badArgument } from '../../client/session/arguments.ts';
import { checkOptions } from '../../client/session/call-options.ts';
import type { Random } from '../../seams/random.ts';
import type { ZnodeData } from '../../tree/znode-data.ts';
import { childPath } from '../runtime/znodes/own-znode.ts';
import { type Choice, type ChoiceName, choiceOf } from './choices.ts';
import type { RegistrationOptions } from './kept-znode.ts';
import { LiveList } from './live-list.ts';
import { checkedName, decodeInstance, type ServiceInstance } from './service-instance.ts';

/** Options of {@link ServiceInstances}. */
export interface ServiceInstancesOptions<Payload = unknown> extends RegistrationOptions {
  /** The load-balancing strategy of `choose()`. @default 'round-robin' */
  readonly choice?: ChoiceName | Choice<Payload> | undefined;
  /** @default the session's random numbers */
  readonly random?: Random | undefined;
}

/** How long an instance is avoided by default, in ms. */
const AVOIDED = 30_000;

/** A live, in-memory list of a service's instances, with client-side load balancing. */
export class ServiceInstances<Payload = unknown> extends LiveList<ServiceInstance<Payload>> {
  readonly name: string;
  readonly #choice: Choice<Payload>;
  /** The time until which each instance is avoided, on the monotonic clock. */
  readonly #avoided = new Map<string, number>();
  /** The eligible instances, cached until the list `of` or the set of avoided instances changes. */
  #eligible: {
    readonly of: readonly ServiceInstance<Payload>[];
    readonly instances: readonly ServiceInstance<Payload>[];
  } | null = null;

  constructor(
    source: Session | KeptSession,
    basePath: string,
    name: string,
    options: ServiceInstancesOptions<Payload> = {},
  ) {
    checkOptions({ call: 'ServiceInstances', takes: ['choice', 'random', 'clock'] }, options, basePath);
    const choice = choiceOf(options.choice ?? 'round-robin', options.random ?? randomOf(source));
    super(source, childPath(basePath, checkedName('name', name)), options.clock);
    this.name = name;
    this.#choice = choice;
  }

  /** All instances as last read, sorted by id. Throws NOT_LOADED until the first read, which `ready` awaits. */
  get instances(): readonly ServiceInstance<Payload>[] {
    return this.items;
  }

  /**
   * Picks an instance that is enabled and not avoided, or any enabled one if all are avoided. Returns undefined if
   * there is none, and throws NOT_LOADED like {@link instances}.
   */
  choose(): ServiceInstance<Payload> | undefined {
    const now = this.clock.now();
    for (const [key, until] of this.#avoided) if (until <= now && this.#avoided.delete(key)) this.#eligible = null;
    if (this.#eligible?.of !== this.items) {
      const enabled = this.items.filter((instance) => instance.enabled);
      const good = enabled.filter((instance) => !this.#avoided.has(keyOf(instance)));
      this.#eligible = { of: this.items, instances: good.length > 0 ? good : enabled };
    }
    const { instances } = this.#eligible;
    return instances.length === 0 ? undefined : this.#choice(instances);
  }

  /** Takes a failed instance out of load balancing for `ms` milliseconds, or until it registers again. */
  avoid(instance: ServiceInstance<Payload>, ms: number = AVOIDED): void {
    if (!(typeof ms === 'number' && ms >= 0))
      throw badArgument(`the time must be a non-negative number of ms, not ${show(ms)}`);
    this.#avoided.set(keyOf(instance), this.clock.now() + ms);
    this.#eligible = null;
  }

  protected read(name: string, znode: ZnodeData): ServiceInstance<Payload> {
    return decodeInstance<Payload>(this.name, name, znode);
  }
}

const keyOf = ({ id, registrationTimeUTC }: ServiceInstance): string => `${registrationTimeUTC} ${id}`;
