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
  /** An element with an ordering key is `started` by its first delivery. The model does not know when a delay ends. */
  readonly stage?: 'started' | 'postponed' | 'dead';
}

/** Whether anyone else has written a key since some work was lost. If that one has deleted it, `either` can count. */
type Since = 'untouched' | 'written' | 'either';

export interface State {
  /** By key, and then by lost work. */
  readonly losses: Readonly<Record<string, Readonly<Record<string, Since>> | undefined>>;
  readonly keys: Readonly<Record<string, Entry | undefined>>;
  /** In the order in which their puts started. */
  readonly elements: readonly Element[];
}

export const EMPTY: State = { losses: {}, keys: {}, elements: [] };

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

const appended = (state: State, element: Element): State => ({
  ...state,
  elements: [...state.elements, element].sort((a, b) => a.call.start - b.call.start),
});

/** The element of an ordering key that has been delivered, and that no other may overtake. */
const headOf = (elements: readonly Element[], key: string | undefined): Element | undefined =>
  elements.find(({ orderingKey, stage }) => orderingKey === key && (stage === 'started' || stage === 'postponed'));

/** The elements of an ordering key that can be its first. */
function possibleHeads(elements: readonly Element[], key: string, call: Call): Element[] {
  const own = elements.filter(({ orderingKey, stage }) => orderingKey === key && stage !== 'dead');
  const head = headOf(own, key);
  return head
    ? [head]
    : own.filter((one, at) => !own.some((other, i) => i !== at && goesFirst(other, one, i < at, call)));
}

const isBlocked = (head: Element | undefined): boolean => head?.hold !== undefined || head?.stage === 'postponed';

const withLosses = (state: State, key: string, losses: Record<string, Since>): State => ({
  ...state,
  losses: { ...state.losses, [key]: losses },
});

/** Notes for all lost work who writes a key. An increment keeps what others have written, and so does not hide that. */
function noteWrite(state: State, step: Step): State {
  if (step.op !== 'set' && step.op !== 'add' && step.op !== 'delete' && step.op !== 'expire') return state;
  const [losses, isMissing] = [state.losses[step.on], state.keys[step.on] === undefined];
  if (losses === undefined || (isMissing && step.op !== 'set' && step.op !== 'add')) return state;
  const after = (work: string, since: Since): Since => {
    if (work !== step.work) return 'written';
    if (step.op !== 'add') return 'untouched';
    return since === 'written' && isMissing ? 'either' : since;
  };
  const noted = Object.entries(losses).map(([work, since]) => [work, after(work, since)]);
  return withLosses(state, step.on, Object.fromEntries(noted));
}

/** Returns false if the step is impossible. */
function apply(before: State, step: Step, call: Call): State | false {
  if (step.op === 'throw') return before;
  const state = noteWrite(before, step);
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
    case 'lose':
      return withLosses(state, step.on, { ...state.losses[step.on], [step.work!]: 'untouched' });
    case 'may': {
      const since = state.losses[step.on]?.[step.work!] ?? 'untouched';
      return (step.result ? since !== 'written' || entry === undefined : since !== 'untouched') && state;
    }
    case 'add':
    case 'set': {
      const lifetime = (step.keepTtl ? entry?.lifetime : undefined) ?? lifetimeOf(call, step.ttl);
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
  const unheld = elements.filter(({ hold }) => hold === undefined);
  const free = unheld.filter(({ stage }) => stage !== 'dead');
  const held = 'hold' in step ? elements.find(({ hold }) => hold === step.hold) : undefined;
  switch (step.op) {
    case 'put': {
      const { on: queue, value, priority, id, keepId, orderingKey, result } = step;
      const isKept = state.keys[keptId(step)] !== undefined && state.keys[keptId(step)]?.completedBy !== call;
      if (id !== undefined && (isKept || elements.some((other) => other.id === id))) return result !== true && state;
      const kept = keepId ? { value: 'kept', lifetime: lifetimeOf(call, keepId) } : undefined;
      return (
        result !== false &&
        withKey(appended(state, { queue, value, priority, id, orderingKey, call }), keptId(step), kept)
      );
    }
    case 'remove': {
      const element = unheld.find(({ id }) => id === step.id);
      if (element === undefined) return step.result !== true && state;
      return step.result !== false && withKey(replaced(state, element), keptId(step), undefined);
    }
    case 'retry': {
      const letter = elements.find(({ id, stage }) => id === step.id && stage === 'dead');
      if (letter === undefined) return step.result !== true && state;
      return step.result !== false && appended(replaced(state, letter), { ...letter, call, stage: undefined });
    }
    case 'runNow':
    case 'setAsideById':
      return intervene(state, elements, step, call);
    case 'inspect': {
      const size = elements.filter(
        ({ orderingKey, stage }) => orderingKey === step.orderingKey && stage !== 'dead',
      ).length;
      const heads = possibleHeads(elements, step.orderingKey, call);
      return size === step.size && (step.id === undefined || heads.some(({ id }) => id === step.id)) && state;
    }
    case 'drained': {
      const values = unheld.map(({ value }) => value);
      return free.length === 0 && `${values.sort()}` === `${step.values.toSorted()}` && state;
    }
    case 'take': {
      const at = free.findIndex(({ value }) => value === step.value);
      if (at < 0) return false;
      const { orderingKey, stage } = free[at];
      // Only the elements of one key, or those without any, have an order.
      const isAhead = (other: Element, i: number): boolean =>
        other.orderingKey === orderingKey && goesFirst(other, free[at], i < at, call);
      const isNext =
        orderingKey === undefined
          ? !step.inOrder || !free.some(isAhead)
          : stage !== undefined || !(headOf(elements, orderingKey) || free.some(isAhead));
      return (
        isNext &&
        replaced(state, free[at], {
          ...free[at],
          hold: step.hold,
          stage: orderingKey === undefined ? undefined : 'started',
        })
      );
    }
    case 'empty':
      return free.every(({ orderingKey }) => isBlocked(headOf(elements, orderingKey))) && state;
    case 'holds':
      return held !== undefined && state;
    case 'done': {
      if (held === undefined) return false;
      const key = keptId({ on: step.on, id: held.id });
      return withKey(replaced(state, held), key, state.keys[key] && { ...state.keys[key], completedBy: call });
    }
    case 'setAside':
      return held !== undefined && replaced(state, held, { ...held, hold: undefined, stage: 'dead' });
    case 'postpone':
      return held === undefined ? state : replaced(state, held, { ...held, hold: undefined, stage: 'postponed' });
    case 'release':
      return held === undefined ? state : replaced(state, held, { ...held, hold: undefined });
  }
}

function intervene(
  state: State,
  elements: readonly Element[],
  step: Extract<QueueStep, { op: 'runNow' | 'setAsideById' }>,
  call: Call,
): State | false {
  const element = elements.find(({ id }) => id === step.id);
  const gives = (result: string): boolean => (step.result ?? result) === result;
  if (element === undefined) return gives('missing') && state;
  if (element.stage === 'dead') return gives('dead') && state;
  if (element.hold !== undefined) return gives('running') && state;
  if (step.op === 'setAsideById') return gives('applied') && replaced(state, element, { ...element, stage: 'dead' });
  if (element.orderingKey === undefined) return gives('applied') && state;
  const heads = possibleHeads(elements, element.orderingKey, call);
  if (step.result === 'blocked') return heads.some((head) => head !== element) && state;
  if (step.result === undefined && element.stage === undefined) return state;
  return gives('applied') && heads.includes(element) && replaced(state, element, { ...element, stage: 'started' });
}

/** Whether `take` must prefer `a` to `b`. Overlapping puts can arrive in either order, unless they share a lane. */
function goesFirst(a: Element, b: Element, isListedFirst: boolean, take: Call): boolean {
  const isOlder = a.call === b.call ? isListedFirst : a.call.end < b.call.start || isAheadInLane(a.call, b.call);
  const lead = (b.priority ?? 100) - (a.priority ?? 100);
  return lead === 0 ? isOlder : lead > 0 && (isOlder || a.call.end < take.start);
}

/** A state as text, which differs for states that behave differently. */
export function textOf({ losses, keys, elements }: State): string {
  const parts: string[] = [];
  for (const [key, entry] of Object.entries(keys)) {
    if (entry === undefined) continue;
    const { value, lifetime, isRenewed } = entry;
    const expiry = lifetime ? ` for ${lifetime.ms} ms from #${lifetime.since.start}` : '';
    parts.push(`${key}=${value}${isRenewed ? ' renewed' : ''}${expiry}`);
  }
  for (const [key, ofKey] of Object.entries(losses))
    for (const [work, since] of Object.entries(ofKey!)) parts.push(`${key} ${since} since ${work}`);
  parts.sort();
  for (const { queue, value, id, orderingKey, stage, call, hold } of elements) {
    const ofKey = orderingKey === undefined ? '' : ` of ${orderingKey} ${stage ?? `from #${call.start}`}`;
    parts.push(`${queue}:${value}${id ? ` id ${id}` : ''}${ofKey}${hold ? ` held as ${hold}` : ''}`);
  }
  return parts.join(', ');
}
