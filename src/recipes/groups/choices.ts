import type { Random } from '../../seams/random.ts';
import { badArgument, show } from '../../session/arguments.ts';
import type { ServiceInstance } from './service-instance.ts';

/** Picks one of several instances, of which there is at least one. They are sorted by their ids. */
export type Choice<Payload = unknown> = (instances: readonly ServiceInstance<Payload>[]) => ServiceInstance<Payload>;

/** One after the other, `random`ly, or always the same for as long as it is there. */
export type ChoiceName = 'round-robin' | 'random' | 'sticky';

const randomly =
  <Payload>(random: Random): Choice<Payload> =>
  (instances) =>
    instances[random.below(instances.length)];

/** The index of the first instance whose id is above `id`. */
function indexAfter(instances: readonly ServiceInstance[], id: string): number {
  let [from, to] = [0, instances.length];
  while (from < to) {
    const middle = (from + to) >>> 1;
    if (instances[middle].id > id) to = middle;
    else from = middle + 1;
  }
  return from;
}

/** The first one is chosen at random: otherwise all clients would begin with the same. */
function inTurn<Payload>(random: Random): Choice<Payload> {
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
      return inTurn(random);
    case 'random':
      return randomly(random);
    case 'sticky':
      return sticky(random);
    default:
      // A copy, which the function may sort.
      if (typeof choice === 'function') return (instances) => choice([...instances]);
      throw badArgument(`the choice must be round-robin, random, sticky or a function, not ${show(choice)}`);
  }
}
