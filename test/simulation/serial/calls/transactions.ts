import type { MapTransaction } from '../../../../src/recipes/index.ts';
import { type Caller, seen } from '../caller.ts';
import type { Call, Step } from '../history.ts';
import { Refusal } from '../recorder.ts';
import { drawKey, drawPut, drawQueue, drawTtl } from './arguments.ts';

/** A part of a transaction's function. It is drawn before the call, so that every run does the same. */
type Part = (tx: MapTransaction<string>, pad: (value: string) => string) => Step[];

function keyPart(caller: Caller, kind: 'get' | 'set' | 'any'): Part {
  const [{ map, key, on }, value, expiry] = [drawKey(caller), caller.unique(), drawTtl(caller)];
  const { ttl } = expiry;
  const get: Part = (tx) => [{ op: 'get', on, value: seen(tx.get(key)) }];
  const has: Part = (tx) => [{ op: 'has', on, result: tx.has(key) }];
  const set: Part = (tx, pad) => {
    tx.set(key, pad(value), expiry);
    return [{ op: 'set', on, value, ...expiry }];
  };
  const replace: Part = (tx, pad) => [...get(tx, pad), ...set(tx, pad)];
  const create: Part = (tx, pad) => (tx.has(key) ? has : replace)(tx, pad);
  const remove: Part = (tx) => [
    { op: 'has', on, result: tx.delete(key) },
    { op: 'delete', on },
  ];
  const renew: Part = (tx) => [
    { op: 'has', on, result: tx.expire(key, ttl!) },
    { op: 'expire', on, ttl: ttl! },
  ];
  const direct: Part = () => [{ op: 'get', on, value: seen(map.get(key)) }];
  const any = caller.chance.pick([get, direct, has, set, replace, create, remove, ttl ? renew : replace]);
  const part = { get, set, any }[kind];
  return (tx, pad) => part(tx.in(map), pad);
}

function putPart(caller: Caller): Part {
  const [{ queue, on }, { value, ...terms }] = [drawQueue(caller), drawPut(caller)];
  return (tx, pad) => {
    const result = tx.put(queue, pad(value), terms) as boolean | undefined;
    return [{ op: 'put', on, value, ...terms, result }];
  };
}

/** A transaction of random parts, which follow `completion` if there is one. */
export function transaction(caller: Caller, completion?: Part): Promise<Call> {
  const { chance } = caller;
  const kind = caller.draws('readOnly') ? 'get' : 'any';
  const parts = completion ? [completion] : [];
  for (let i = chance.pick([1, 1, 2]); i > 0; i--) if (caller.draws('txPut')) parts.push(putPart(caller));
  for (let i = chance.below(3) + Number(parts.length === 0); i > 0; i--) parts.push(keyPart(caller, kind));
  return commit(caller, parts);
}

/** Writes a key and puts the job that is to read it. */
export const publish = (caller: Caller): Promise<Call> => commit(caller, [keyPart(caller, 'set'), putPart(caller)]);

function commit(caller: Caller, parts: readonly Part[]): Promise<Call> {
  const throws = caller.draws('throw');
  return caller.write('map.transaction', undefined, ({ options, might, pad }) =>
    caller.chance.pick(caller.maps).transaction((tx) => {
      const steps = parts.flatMap((part) => part(tx, pad));
      if (throws) throw new Refusal(steps);
      might(steps);
      return steps;
    }, options),
  );
}
