import { partitionPoint } from '../../base/util/partition-point.ts';
import { show } from '../../base/validation/values.ts';
import { badArgument } from '../../client/session/arguments.ts';
import type { Random } from '../../seams/random.ts';
import type { ServiceInstance } from './service-instance.ts';

/** A load-balancing strategy: picks one instance from a non-empty list that is sorted by id. */
export type Choice<Payload = unknown> = (instances: readonly ServiceInstance<Payload>[]) => ServiceInstance<Payload>;

/** The built-in strategies. `sticky` keeps the same instance for as long as it is available. */
export type ChoiceName = 'round-robin' | 'random' | 'sticky';

const randomly =
  <Payload>(random: Random): Choice<Payload> =>
  (instances) =>
    instances[random.below(instances.length)];

/** Starts at a random instance, so that clients do not all pick the same one first. */
function roundRobin<Payload>(random: Random): Choice<Payload> {
  let last: string | undefined;
  return (instances) => {
    const next =
      last === undefined
        ? randomly<Payload>(random)(instances)
        : (instances[indexAfter(instances, last)] ?? instances[0]);
    last = next.id;
    return next;
  };
}

function sticky<Payload>(random: Random): Choice<Payload> {
  let own: string | undefined;
  return (instances) => {
    const known = own === undefined ? undefined : instances[indexAfter(instances, own) - 1];
    const chosen = known !== undefined && known.id === own ? known : randomly<Payload>(random)(instances);
    own = chosen.id;
    return chosen;
  };
}

/** Throws BAD_ARGUMENTS for an unknown name. */
export function choiceOf<Payload>(choice: ChoiceName | Choice<Payload>, random: Random): Choice<Payload> {
  switch (choice) {
    case 'round-robin':
      return roundRobin(random);
    case 'random':
      return randomly(random);
    case 'sticky':
      return sticky(random);
    default:
      // Pass a copy, so that the function can sort it.
      if (typeof choice === 'function') return (instances) => choice([...instances]);
      throw badArgument(`the choice must be round-robin, random, sticky or a function, not ${show(choice)}`);
  }
}

/** The index of the first instance with a greater id. The instances are sorted by id. */
const indexAfter = (instances: readonly ServiceInstance[], id: string): number =>
  partitionPoint(instances, (instance) => !(instance.id > id));
