import { type Call, type History, isAheadInLane, type Step, subjectsOf } from './history.ts';
import { EMPTY, type State, statesAfter, textOf } from './model.ts';

/*
 * The search for a serial order is depth-first. The *due* call is the resolved one that ends first among those that are
 * left. Only calls that started before its end can precede it, and only those that are linked to it by shared keys or
 * queues need to. An `unknown` call can be placed at any time after its start, or never.
 */

const MOST_VISITS = 1_000_000;

/** The longest order that the model accepts, with the calls that could come next by their times. */
export interface DeadEnd {
  readonly order: readonly Call[];
  readonly state: State;
  /** The first is the due call. */
  readonly next: readonly Call[];
  readonly hasGivenUp: boolean;
}

interface Item {
  readonly call: Call;
  readonly bit: bigint;
  readonly subjects: readonly string[];
  /** The calls that are ahead in its lane and have certainly happened. */
  readonly after: bigint;
  /** The other calls that are ahead in its lane. They cannot happen after it. */
  readonly overtakes: bigint;
}

/** Returns undefined if the history is strictly serializable. */
export function findDeadEnd({ calls, clockSteps }: History, mostVisits = MOST_VISITS): DeadEnd | undefined {
  let items = itemsOf(calls.filter(({ outcome }) => outcome !== 'not-done'));
  while (items.length > 0) {
    const group = linkedTo(items[0], items);
    const deadEnd = search(group, (state, call) => statesAfter(state, call, clockSteps), mostVisits);
    if (deadEnd !== undefined) return deadEnd;
    items = items.filter((item) => !group.includes(item));
  }
  return undefined;
}

function itemsOf(calls: readonly Call[]): Item[] {
  const items = calls.map((call, i) => ({ call, bit: 1n << BigInt(i), subjects: subjectsOf(call) }));
  const valuesOf = ({ runs }: Call, op: 'put' | 'take'): string[] =>
    runs.flat().flatMap((step) => (step.op === op ? step.value : []));
  const taken = new Set(calls.flatMap((call) => (call.outcome === 'done' ? valuesOf(call, 'take') : [])));
  // Values are unique, so an `unknown` put has happened if its element was taken.
  const hasHappened = (call: Call): boolean =>
    call.outcome === 'done' || valuesOf(call, 'put').some((value) => taken.has(value));
  const ahead = (of: Call, isCertain: boolean): bigint =>
    maskOf(items.filter(({ call }) => isAheadInLane(call, of) && hasHappened(call) === isCertain));
  return items
    .map((item) => ({ ...item, after: ahead(item.call, true), overtakes: ahead(item.call, false) }))
    .sort((a, b) => a.call.end - b.call.end || a.call.start - b.call.start);
}

const maskOf = (items: readonly Pick<Item, 'bit'>[]): bigint => items.reduce((mask, { bit }) => mask | bit, 0n);

/** The items that share a subject with `first`, directly or through others. They keep their order. */
function linkedTo(first: Item, items: readonly Item[]): Item[] {
  const reached = new Set(first.subjects);
  for (const subject of reached)
    for (const { subjects } of items) if (subjects.includes(subject)) for (const one of subjects) reached.add(one);
  return items.filter((item) => item === first || reached.has(item.subjects[0]));
}

function search(
  items: readonly Item[],
  step: (state: State, call: Call) => State[],
  mostVisits: number,
): DeadEnd | undefined {
  const resolved = maskOf(items.filter(({ call }) => call.outcome === 'done'));
  /** For each state and set of resolved calls, the sets of all calls that were used up when it was reached. */
  const seen = new Map<string, bigint[]>();
  const order: Call[] = [];
  let furthest: Omit<DeadEnd, 'hasGivenUp'> | undefined;
  let visits = 0;

  function visit(state: State, used: bigint, left: readonly Item[]): boolean {
    const [due] = left;
    if (due?.call.outcome !== 'done') return true;
    if (++visits > mostVisits && furthest !== undefined) return false;
    const key = `${(used & resolved).toString(32)} ${textOf(state)}`;
    const earlier = seen.get(key) ?? [];
    // A visit that had all these `unknown` calls left, or more, covers this one.
    if (earlier.some((other) => (other & used) === other)) return false;
    seen.set(key, [...earlier, used]);
    const started = left.filter(({ call }) => call.start < due.call.end);
    const next = linkedTo(due, started);
    if (furthest === undefined || due.call.end > furthest.next[0].end)
      furthest = { order: [...order], state, next: next.map(({ call }) => call) };
    const moves = next
      .filter(({ after }) => (after & used) === after)
      .flatMap((item) => step(state, item.call).map((result) => ({ item, result })));
    // A call that can change nothing is best placed as soon as it fits.
    const read = moves.find(
      ({ item, result }) => result === state && (item.overtakes & used) === item.overtakes && onlyReads(item.call),
    );
    moves.sort((a, b) => Number(strands(state, a.result, left)) - Number(strands(state, b.result, left)));
    for (const { item, result } of read ? [read] : moves) {
      const gone = item.bit | item.overtakes;
      const rest = left.filter(({ bit }) => (bit & gone) === 0n);
      order.push(item.call);
      if (visit(result, used | gone, rest)) return true;
      order.pop();
    }
    return false;
  }

  return visit(EMPTY, 0n, items) ? undefined : { ...furthest!, hasGivenUp: visits > mostVisits };
}

/**
 * Whether a move makes an element available that none of the calls `left` takes or removes. Such a move is tried last,
 * because only the final drain refutes it. An example is a release before the `unknown` completion that did happen.
 */
function strands(before: State, after: State, left: readonly Item[]): boolean {
  if (after.elements === before.elements) return false;
  const freed = after.elements.filter(
    (element) => element.hold === undefined && element.stage !== 'dead' && !before.elements.includes(element),
  );
  return freed.some(({ queue, value, id }) => {
    const consumes = (step: Step): boolean =>
      step.on === queue &&
      (step.op === 'take' ? step.value === value : step.op === 'remove' && step.id === id && step.result !== false);
    return !left.some(({ call }) => call.runs.some((steps) => steps.some(consumes)));
  });
}

const READS = new Set(['get', 'peek', 'has', 'differs', 'empty']);

const onlyReads = ({ outcome, runs }: Call): boolean =>
  outcome === 'done' &&
  runs.every(
    (steps) =>
      steps.at(-1)?.op === 'throw' ||
      steps.every((step) => READS.has(step.op) || ('result' in step && step.result === false)),
  );
