import type { Caller } from '../caller.ts';
import type { Call, Step } from '../history.ts';
import { drawKey, drawTtl } from './arguments.ts';
import { deleteKey, expire } from './maps.ts';

/* The calls of a map of numbers. The amounts are random, so a result tells which calls have preceded it. */

const drawCount = ({ chance, counts, stage }: Caller) => {
  const key = `k${chance.below(stage.mix.keys)}`;
  return { map: counts, key, on: `counts/${key}` };
};

const drawAmount = ({ chance }: Caller): number => chance.between(1, 99_999);

const read = (on: string, count: number | undefined): Step => ({ op: 'get', on, value: count?.toString() ?? null });

function adding(name: 'increment' | 'update') {
  return (caller: Caller): Promise<Call> => {
    const [{ map, key, on }, amount, ttl] = [drawCount(caller), drawAmount(caller), drawTtl(caller)];
    return caller.write(`counts.${name}`, on, async ({ options, might }) => {
      const step: Step = { op: 'add', on, amount, keepTtl: true, ...ttl };
      const all = { ...options, ...ttl };
      might([step]);
      const sum = name === 'update' ? map.update(key, (n = 0) => n + amount, all) : map.increment(key, amount, all);
      return [step, read(on, await sum)];
    });
  };
}

export const increment = adding('increment');
export const updateCount = adding('update');
export const deleteCount = (caller: Caller): Promise<Call> => deleteKey(caller, drawCount(caller));
export const expireCount = (caller: Caller): Promise<Call> => expire(caller, drawCount(caller));

export function setCount(caller: Caller): Promise<Call> {
  const [{ map, key, on }, value, ttl] = [drawCount(caller), drawAmount(caller), drawTtl(caller)];
  return caller.write('counts.set', on, async ({ options, might }) => {
    const steps: Step[] = [{ op: 'set', on, value: `${value}`, ...ttl }];
    might(steps);
    await map.set(key, value, { ...options, ...ttl });
    return steps;
  });
}

/** Reads two counts, deletes one, and notes that in another map. */
export function drainCount(caller: Caller): Promise<Call> {
  const [drained, other, note, value] = [drawCount(caller), drawCount(caller), drawKey(caller), caller.unique()];
  return caller.write('counts.transaction', undefined, ({ options, might }) =>
    caller.counts.transaction((tx) => {
      const steps = [drained, other].map(({ key, on }) => read(on, tx.get(key)));
      tx.delete(drained.key);
      tx.in(note.map).set(note.key, value);
      steps.push({ op: 'delete', on: drained.on }, { op: 'set', on: note.on, value });
      might(steps);
      return steps;
    }, options),
  );
}

export const peekCounts = (caller: Caller): Promise<Call> =>
  caller.call('counts.sync', async () => {
    await caller.counts.sync();
    const keys = Array.from({ length: caller.stage.mix.keys }, (_, i) => `k${i}`);
    return keys.map((key) => ({ ...read(`counts/${key}`, caller.counts.get(key)), op: 'peek' }));
  });
