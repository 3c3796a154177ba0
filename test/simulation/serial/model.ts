import { type Call, type ClockStep, isAheadInLane, type Put, type QueueStep, type Step } from './history.ts';
import { isOver, type Lifetime } from './lifetime.ts';

/*
 * The sequential model: what maps, values, counters and queues do if one call runs at a time. It follows the manual, and
 * imports nothing from the library. A value, a counter, a kept id and the hold of a lock are keys like those of a map.
 */

interface Entry {
  readonly value: string;
  readonly lifetime?: Lifetime;
  /** Whether `expire` has given the value a further version. */
  readonly isRenewed?: boolean;
  /** For a kept id: the call that has completed its element, and alone can put it again. */
  readonly completedBy?: Call;
}

interface Element extends Put {
  readonly queue: string;
  readonly call: Call;
  readonly hold?: string;
}

export interface State {
  readonly keys: Readonly<Record<string, Entry | undefined>>;
  /** In the order in which their puts started. */
  readonly elements: readonly Element[];
}

export const EMPTY: State = { keys: {}, elements: [] };

/** The states in which a call can leave `state`. There is none if its results are impossible there. */
export function statesAfter(state: State, call: Call, clockSteps: readonly ClockStep[]): State[] {
  return call.runs.flatMap((steps) =>
    expiries(state, steps, call, clockSteps).flatMap((before) => {
      let after: State | false = before;
      for (const step of steps) after &&= step.op === 'throw' ? before : apply(after, step, call);
      if (!after || (after !== before && call.fence && !apply(before, call.fence, call))) return [];
      return steps[0]?.op === 'peek' ? state : after;
    }),
  );
}

/** Each key that a call uses can expire just before it, if its time has come. It then stays deleted. */
function expiries(state: State, steps: readonly Step[], call: Call, clockSteps: readonly ClockStep[]): State[] {
  let states = [state];
  for (const key of new Set(steps.flatMap((step) => (step.op === 'put' ? keptId(step) : (step.on ?? []))))) {
    const lifetime = state.keys[key]?.lifetime;
    const verdict = lifetime === undefined ? 'no' : isOver(lifetime, call, clockSteps);
    if (verdict === 'no') continue;
    const expired = states.map((one) => withKey(one, key, undefined));
    states = verdict === 'yes' ? expired : [...states, ...expired];
  }
  return states;
}

const keptId = ({ on, id }: { on: string; id?: string }): string => `${on}#${id}`;

const lifetimeOf = (since: Call, ms: number | undefined): Lifetime | undefined => (ms ? { since, ms } : undefined);

const withKey = (state: State, key: string, entry: Entry | undefined): State =>
  state.keys[key] === entry ? state : { ...state, keys: { ...state.keys, [key]: entry } };

const replaced = (state: State, element: Element, ...by: Element[]): State => ({
  ...state,
  elements: state.elements.flatMap((other) => (other === element ? by : other)),
});

/** Returns false if the step is impossible. */
function apply(state: State, step: Step, call: Call): State | false {
  if (step.op === 'throw') return state;
  const entry = state.keys[step.on];
  const value = entry?.value ?? null;
  switch (step.op) {
    case 'get':
    case 'peek':
      return value === step.value && state;
    case 'has':
      return (entry !== undefined) === step.result && state;
    case 'differs':
      return (value !== step.value || entry?.isRenewed === true) && state;
    case 'add':
    case 'set': {
      const lifetime = step.keepTtl && entry ? entry.lifetime : lifetimeOf(call, step.ttl);
      return withKey(state, step.on, {
        value: step.op === 'set' ? step.value : `${Number(value) + step.amount}`,
        lifetime,
      });
    }
    case 'expire':
      return withKey(state, step.on, entry && { ...entry, lifetime: lifetimeOf(call, step.ttl), isRenewed: true });
    case 'delete':
      return withKey(state, step.on, undefined);
    default:
      return applyToQueue(state, step, call);
  }
}

function applyToQueue(state: State, step: QueueStep, call: Call): State | false {
  const elements = state.elements.filter(({ queue }) => queue === step.on);
  const free = elements.filter(({ hold }) => hold === undefined);
  const held = 'hold' in step ? elements.find(({ hold }) => hold === step.hold) : undefined;
  switch (step.op) {
    case 'put': {
      const { on: queue, value, priority, id, keepId, result } = step;
      const isKept = state.keys[keptId(step)] !== undefined && state.keys[keptId(step)]?.completedBy !== call;
      if (id !== undefined && (isKept || elements.some((other) => other.id === id))) return result !== true && state;
      const all = [...state.elements, { queue, value, priority, id, call }].sort((a, b) => a.call.start - b.call.start);
      const kept = keepId ? { value: 'kept', lifetime: lifetimeOf(call, keepId) } : undefined;
      return result !== false && withKey({ ...state, elements: all }, keptId(step), kept);
    }
    case 'remove': {
      const element = free.find(({ id }) => id === step.id);
      if (element === undefined) return step.result !== true && state;
      return step.result !== false && withKey(replaced(state, element), keptId(step), undefined);
    }
    case 'take': {
      const at = free.findIndex(({ value }) => value === step.value);
      if (at < 0 || (step.inOrder && free.some((other, i) => goesFirst(other, free[at], i < at, call)))) return false;
      return replaced(state, free[at], { ...free[at], hold: step.hold });
    }
    case 'empty':
      return free.length === 0 && state;
    case 'holds':
      return held !== undefined && state;
    case 'done': {
      if (held === undefined) return false;
      const key = keptId({ on: step.on, id: held.id });
      return withKey(replaced(state, held), key, state.keys[key] && { ...state.keys[key], completedBy: call });
    }
    case 'release':
      return held === undefined ? state : replaced(state, held, { ...held, hold: undefined });
  }
}

/** Whether `take` must prefer `a` to `b`. Overlapping puts can arrive in either order, unless they share a lane. */
function goesFirst(a: Element, b: Element, isListedFirst: boolean, take: Call): boolean {
  const isOlder = a.call === b.call ? isListedFirst : a.call.end < b.call.start || isAheadInLane(a.call, b.call);
  const lead = (b.priority ?? 100) - (a.priority ?? 100);
  return lead === 0 ? isOlder : lead > 0 && (isOlder || a.call.end < take.start);
}

/** A state as text, which differs for states that behave differently. */
export function textOf({ keys, elements }: State): string {
  const parts: string[] = [];
  for (const [key, entry] of Object.entries(keys)) {
    if (entry === undefined) continue;
    const { value, lifetime, isRenewed } = entry;
    const expiry = lifetime ? ` for ${lifetime.ms} ms from #${lifetime.since.start}` : '';
    parts.push(`${key}=${value}${isRenewed ? ' renewed' : ''}${expiry}`);
  }
  parts.sort();
  for (const { queue, value, id, hold } of elements)
    parts.push(`${queue}:${value}${id ? ` id ${id}` : ''}${hold ? ` held as ${hold}` : ''}`);
  return parts.join(', ');
}
