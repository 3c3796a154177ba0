import type { Queue, SharedMap } from '../../../../src/recipes/index.ts';
import type { Caller } from '../caller.ts';
import type { Put } from '../history.ts';

/* Random arguments of calls. `on` is the name of a key or a queue in the history. */

export const keyName = (map: number, key: number): string => `m${map}/k${key}`;

export function drawKey({ chance, maps, stage }: Caller): { map: SharedMap<string>; key: string; on: string } {
  const [map, key] = [chance.below(maps.length), chance.below(stage.mix.keys)];
  return { map: maps[map], key: `k${key}`, on: keyName(map, key) };
}

export const drawTtl = (caller: Caller): { ttl?: number; keepTtl?: boolean } =>
  caller.draws('ttl') ? { ttl: caller.lifetime(), keepTtl: caller.chance.chance(0.3) } : {};

export function drawQueue({ chance, queues }: Caller): { queue: Queue<string>; on: string } {
  const index = chance.below(queues.length);
  return { queue: queues[index], on: `q${index}` };
}

export const drawId = ({ chance, stage }: Caller): string => `i${chance.below(stage.mix.ids)}`;

export const drawOrderingKey = (caller: Caller): { orderingKey?: string } =>
  caller.draws('orderingKey') ? { orderingKey: `o${caller.chance.below(caller.stage.mix.keys)}` } : {};

export function drawPut(caller: Caller): Put {
  const id = caller.draws('id') ? drawId(caller) : undefined;
  const keepId = id !== undefined && caller.draws('keepId') ? caller.lifetime() : undefined;
  const order = drawOrderingKey(caller);
  const priority = order.orderingKey === undefined && caller.draws('priority') ? 50 : undefined;
  return { value: caller.unique(), priority, id, keepId, ...order };
}
