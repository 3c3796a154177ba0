import { type Caller, seen } from '../caller.ts';
import type { Call, Step } from '../history.ts';
import { Refusal } from '../recorder.ts';
import { drawKey, drawTtl, keyName } from './arguments.ts';

export function set(caller: Caller): Promise<Call> {
  const [{ map, key, on }, value, ttl] = [drawKey(caller), caller.unique(), drawTtl(caller)];
  return caller.write('map.set', on, async ({ options, might, pad }) => {
    const steps: Step[] = [{ op: 'set', on, value, ...ttl }];
    might(steps);
    await map.set(key, pad(value), { ...options, ...ttl });
    return steps;
  });
}

export function deleteKey(caller: Caller, { map, key, on } = drawKey(caller)): Promise<Call> {
  return caller.write('map.delete', on, async ({ options, might }) => {
    const step: Step = { op: 'delete', on };
    might([step]);
    const result = await map.delete(key, options);
    return [{ op: 'has', on, result }, ...(result ? [step] : [])];
  });
}

export function expire(caller: Caller, { map, key, on } = drawKey(caller)): Promise<Call> {
  const ttl = caller.lifetime();
  return caller.write('map.expire', undefined, async ({ options, might }) => {
    const step: Step = { op: 'expire', on, ttl };
    might([step]);
    const result = await map.expire(key, ttl, options);
    return [{ op: 'has', on, result }, ...(result ? [step] : [])];
  });
}

/** Renews a key just before its deadline, so that others see it expire while the renewal is in flight. */
export async function renewLate(caller: Caller): Promise<void> {
  const target = drawKey(caller);
  const left = target.map.ttlOf(target.key) ?? Infinity;
  if (left > 1000) return;
  await caller.instance.sleep(left - caller.chance.between(1, 10));
  await expire(caller, target);
}

export function trySet(caller: Caller): Promise<Call> {
  const [{ map, key, on }, value, ttl] = [drawKey(caller), caller.unique(), drawTtl(caller)];
  const version = caller.chance.chance(0.7) ? map.versionOf(key) : undefined;
  const expected = version === undefined ? null : seen(map.get(key));
  return caller.write('map.trySet', on, async ({ options, might, pad }) => {
    const steps: Step[] = [
      { op: 'get', on, value: expected },
      { op: 'set', on, value, ...ttl },
    ];
    might(steps);
    const isSet = await map.trySet(key, pad(value), version, { ...options, ...ttl });
    return isSet ? steps : [{ op: 'differs', on, value: expected }];
  });
}

export function update(caller: Caller): Promise<Call> {
  const [{ map, key, on }, ttl, throws] = [drawKey(caller), drawTtl(caller), caller.draws('throw')];
  const value = caller.chance.chance(0.15) ? undefined : caller.unique();
  const other = caller.chance.chance(0.3) ? drawKey(caller) : undefined;
  const writes: Step[] = value === undefined ? [] : [{ op: 'set', on, value, keepTtl: true, ...ttl }];
  return caller.write('map.update', on, async ({ options, might, pad }) => {
    let steps: Step[] = [];
    let lacksResult = false;
    const change = (old: string | undefined): string | undefined => {
      const reads: Step[] = [{ op: 'get', on, value: seen(old) }];
      if (other?.map === map) reads.push({ op: 'get', on: other.on, value: seen(map.get(other.key)) });
      if (throws) throw new Refusal(reads);
      steps = [...reads, ...writes];
      lacksResult = value === undefined && old !== undefined;
      if (value !== undefined) might(steps);
      return value && pad(value);
    };
    const result = await map.update(key, change, { ...options, ...ttl }).catch((error) => {
      throw lacksResult && error.code === 'BAD_ARGUMENTS' ? new Refusal(steps) : error;
    });
    return [...steps, { op: 'get', on, value: seen(result) }];
  });
}

/** Reads all keys of one map after a sync. */
export function peek(caller: Caller, index = caller.chance.below(caller.maps.length)): Promise<Call> {
  const map = caller.maps[index];
  return caller.call('map.sync', async () => {
    await map.sync();
    const read = (key: number): Step => ({ op: 'peek', on: keyName(index, key), value: seen(map.get(`k${key}`)) });
    return Array.from({ length: caller.stage.mix.keys }, (_, key) => read(key));
  });
}

/** Waits briefly until a key exists, is missing, or has another value than this map shows at the call. */
export function when(caller: Caller): Promise<Call> {
  const [{ map, key, on }, timeout] = [drawKey(caller), caller.chance.between(10, 300)];
  const before = map.get(key);
  const accept = caller.chance.pick<(value: string | undefined) => boolean>([
    (value) => value !== undefined,
    (value) => value === undefined,
    (value) => value !== before,
  ]);
  const wait = async (): Promise<Step[]> => {
    const value = await map.when(key, accept, { timeout });
    if (!accept(value)) throw new Error(`the condition does not hold for ${value}`);
    return [{ op: 'peek', on, value: seen(value) }];
  };
  return caller.call('map.when', wait, ['OPERATION_TIMEOUT']);
}
