import { type Caller, seen } from '../caller.ts';
import type { Call, Step } from '../history.ts';
import { Refusal } from '../recorder.ts';

const on = 'value';

export function setValue(caller: Caller): Promise<Call> {
  const value = caller.unique();
  return caller.write('value.set', on, async ({ options, might, pad }) => {
    const steps: Step[] = [{ op: 'set', on, value }];
    might(steps);
    await caller.value.set(pad(value), options);
    return steps;
  });
}

export async function trySetValue(caller: Caller): Promise<Call> {
  const [value, found] = [caller.unique(), await caller.value.get()];
  const expected = seen(found.value);
  return caller.write('value.trySet', on, async ({ options, might, pad }) => {
    const steps: Step[] = [
      { op: 'get', on, value: expected },
      { op: 'set', on, value },
    ];
    might(steps);
    if (await caller.value.trySet(pad(value), found.version, options)) return steps;
    // Any write first creates the znode with the initial value, which changes only the version.
    return [found.version < 0 ? { op: 'differs', on, value } : { op: 'differs', on, value: expected }];
  });
}

export function updateValue(caller: Caller): Promise<Call> {
  const [throws, isAsync] = [caller.draws('throw'), caller.chance.chance(0.1)];
  return caller.write('value.update', on, async ({ options, might, pad }) => {
    /** Each run returns another value, so the result tells which one has counted. */
    const runs = new Map<string | null, Step[]>();
    const change = (old: string): string => {
      const read: Step = { op: 'get', on, value: seen(old) };
      if (throws) throw new Refusal([read]);
      const value = caller.unique();
      runs.set(value, [read, { op: 'set', on, value }]);
      might(runs.get(value)!);
      return pad(value);
    };
    const slowly = (old: string): Promise<string> => caller.pause().then(() => change(old));
    const result = seen(await caller.value.update(isAsync ? slowly : change, options));
    if (!runs.has(result)) throw new Error(`the function has never returned ${result}`);
    return runs.get(result)!;
  });
}

export const getValue = (caller: Caller): Promise<Call> =>
  caller.call('value.get', async () => {
    await caller.sync();
    return [{ op: 'get', on, value: seen((await caller.value.get()).value) }];
  });

const total = (count: number): Step => ({ op: 'get', on: 'counter', value: count === 0 ? null : `${count}` });

export function add(caller: Caller): Promise<Call> {
  const amount = caller.chance.between(1, 99_999);
  return caller.write('counter.add', 'counter', async ({ options, might }) => {
    const step: Step = { op: 'add', on: 'counter', amount };
    might([step]);
    return [step, total(await caller.counter.add(amount, options))];
  });
}

export const getCount = (caller: Caller): Promise<Call> =>
  caller.call('counter.get', async () => {
    await caller.sync();
    return [total(await caller.counter.get())];
  });
