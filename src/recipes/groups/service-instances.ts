import type { Session } from '../../api/session.ts';
import type { Random } from '../../seams/random.ts';
import { systemRandom } from '../../seams/system-clock.ts';
import { badArgument, show } from '../../session/arguments.ts';
import type { ZnodeData } from '../../tree/znode-data.ts';
import type { KeptSession } from '../kept-session.ts';
import { inFolder } from '../own-znode.ts';
import { type Choice, type ChoiceName, choiceOf } from './choices.ts';
import type { RegistrationOptions } from './kept-znode.ts';
import { LiveList } from './live-list.ts';
import { checkedName, decodeInstance, type ServiceInstance } from './service-instance.ts';

export interface ServiceInstancesOptions<Payload = unknown> extends RegistrationOptions {
  /** How `choose()` picks one. @default 'round-robin' */
  readonly choice?: ChoiceName | Choice<Payload>;
  /** @default the host's */
  readonly random?: Random;
}

/** How long an instance is avoided, ms. */
const AVOIDED = 30_000;

/** The instances of one service, kept current in memory, and the choice of one of them. */
export class ServiceInstances<Payload = unknown> extends LiveList<ServiceInstance<Payload>> {
  readonly name: string;
  readonly #choice: Choice<Payload>;
  /** Until when instances are avoided, by the clock. */
  readonly #avoided = new Map<string, number>();
  /** Those that can be chosen, for as long as the list is `of` and the same ones are avoided. */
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
    const choice = choiceOf(options.choice ?? 'round-robin', options.random ?? systemRandom());
    super(source, inFolder(basePath, checkedName('name', name)), options.clock);
    this.name = name;
    this.#choice = choice;
  }

  /** All instances as they were read last, by their ids. */
  get instances(): readonly ServiceInstance<Payload>[] {
    return this.items;
  }

  /**
   * Picks an instance that is enabled and not avoided, or any enabled one if all are avoided. Undefined
   * when there is none.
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

  /**
   * Chooses others for so many ms, because this instance has failed. One that registers anew is not avoided any more.
   */
  avoid(instance: ServiceInstance<Payload>, ms: number = AVOIDED): void {
    if (!(typeof ms === 'number' && ms >= 0))
      throw badArgument(`the time must be a number of ms from 0, not ${show(ms)}`);
    this.#avoided.set(keyOf(instance), this.clock.now() + ms);
    this.#eligible = null;
  }

  protected read(name: string, znode: ZnodeData): ServiceInstance<Payload> {
    return decodeInstance<Payload>(this.name, name, znode);
  }
}

const keyOf = ({ id, registrationTimeUTC }: ServiceInstance): string => `${registrationTimeUTC} ${id}`;
