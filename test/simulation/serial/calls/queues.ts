import type { Delivery } from '../../../../src/recipes/index.ts';
import type { Caller } from '../caller.ts';
import type { Call, Step } from '../history.ts';
import type { Perform } from '../recorder.ts';
import { drawId, drawOrderingKey, drawPut, drawQueue } from './arguments.ts';
import { transaction } from './transactions.ts';

export function put(caller: Caller): Promise<Call> {
  const [{ queue, on }, { value, ...terms }] = [drawQueue(caller), drawPut(caller)];
  return caller.write('queue.put', `${on}${terms.id ?? ''}`, async ({ options, might, pad }) => {
    const step: Step = { op: 'put', on, value, ...terms };
    might([step]);
    const result: unknown = await queue.put(pad(value), { ...options, ...terms });
    return [{ ...step, result: result !== false }];
  });
}

export function putAll(caller: Caller): Promise<Call> {
  const [{ queue, on }, values] = [drawQueue(caller), [caller.unique(), caller.unique()]];
  const order = drawOrderingKey(caller);
  return caller.write('queue.putAll', on, async ({ options, might, pad }) => {
    const steps = values.map((value): Step => ({ op: 'put', on, value, ...order }));
    might(steps);
    await queue.putAll(values.map(pad), { ...options, ...order });
    return steps;
  });
}

export async function remove(caller: Caller): Promise<void> {
  // A take that times out can claim an element for a moment, which no history shows and `remove` would notice.
  if (caller.stage.mix.consumers === 'impatient') return;
  const [{ queue, on }, id] = [drawQueue(caller), drawId(caller)];
  await caller.write('queue.remove', `${on}${id}`, async ({ options, might }) => {
    might([{ op: 'remove', on, id }]);
    return [{ op: 'remove', on, id, result: await queue.remove(id, options) }];
  });
}

export function retry(caller: Caller): Promise<Call> {
  const [{ queue, on }, id] = [drawQueue(caller), drawId(caller)];
  return caller.write('queue.retry', `${on}${id}`, async ({ options, might }) => {
    might([{ op: 'retry', on, id }]);
    return [{ op: 'retry', on, id, result: await queue.retry(id, options) }];
  });
}

export async function intervene(caller: Caller): Promise<void> {
  // These calls too would notice the claim of a take that has timed out.
  if (caller.stage.mix.consumers === 'impatient') return;
  const [{ queue, on }, id] = [drawQueue(caller), drawId(caller)];
  const [method, op] = caller.chance.pick([
    ['runNow', 'runNow'],
    ['setAside', 'setAsideById'],
  ] as const);
  await caller.write(`queue.${method}`, `${on}${id}`, async ({ options, might }) => {
    might([{ op, on, id }]);
    return [{ op, on, id, result: await queue[method](id, options) }];
  });
}

export async function inspect(caller: Caller): Promise<void> {
  const [{ queue, on }, { orderingKey }] = [drawQueue(caller), drawOrderingKey(caller)];
  if (orderingKey === undefined || caller.stage.mix.endsSessions) return;
  await caller.call('queue.inspect', async () => {
    const state = await queue.inspect(orderingKey);
    return [{ op: 'inspect', on, orderingKey, size: state?.size ?? 0, id: state?.first.callerId }];
  });
}

/** Takes elements and ends their deliveries. A single consumer syncs first, so that its view counts. */
export async function consume(caller: Caller): Promise<void> {
  if (!caller.mayConsume) return;
  const { chance, stage } = caller;
  const { queue, on } = drawQueue(caller);
  const [inOrder, isImpatient] = [stage.mix.consumers === 'single', stage.mix.consumers === 'impatient'];
  const held = new Map<string, Delivery<string>>();
  const take = async (): Promise<Step[]> => {
    if (inOrder) await caller.sync();
    const count = chance.pick([1, 1, 1, 3]);
    const found = await (isImpatient
      ? queue.takeAll(count, { timeout: chance.between(1, 150) })
      : Promise.all([queue.tryTake()]));
    for (const delivery of found) if (delivery) held.set(caller.unique('d'), delivery);
    if (inOrder && held.size === 0) return [{ op: 'empty', on }];
    return Array.from(held, ([hold, { value }]) => ({ op: 'take', on, value, hold, inOrder }));
  };
  caller.mayConsume = !inOrder;
  const { startedAt } = await caller.call('queue.take', take, isImpatient ? ['OPERATION_TIMEOUT'] : []);
  const end = async ([hold, delivery]: [string, Delivery<string>]): Promise<void> => {
    const finishing = finish(caller, on, hold, delivery);
    if (!stage.mix.endsSessions) return finishing;
    // The end of the session returns the element at some moment of the delivery.
    await caller.call('end of a session', async () => {
      await finishing;
      await stage.endings.over(caller.instance);
      return stage.endings.since(caller.instance, startedAt) ? [{ op: 'release', on, hold }] : [];
    });
  };
  await Promise.all(Array.from(held, end));
  caller.mayConsume = true;
}

async function finish(caller: Caller, on: string, hold: string, delivery: Delivery<string>): Promise<void> {
  const done: Step[] = [{ op: 'done', on, hold }];
  const end = (op: 'done' | 'setAside'): Promise<Call> => {
    const perform: Perform = async (might) => {
      might([{ op, on, hold }]);
      await delivery[op]();
      return [{ op, on, hold }];
    };
    return caller.call(`delivery.${op}`, perform, caller.stage.mix.endsSessions ? ['SESSION_EXPIRED'] : []);
  };
  // Only elements with an ordering key fail, because the model has no order for the other ones afterwards.
  const fails = delivery.orderingKey !== undefined && caller.chance.chance(0.4);
  const delay = fails ? caller.chance.between(1, 60) : 0;
  caller.deliveryFence = { hold: delivery, step: { op: 'holds', on, hold } };
  if (caller.chance.chance(0.5)) await caller.pause();
  if (fails) {
    if (caller.chance.chance(0.3)) await end('setAside');
  } else if (caller.draws('txDone'))
    await transaction(caller, (tx) => {
      tx.done(delivery);
      return done;
    });
  else if (caller.chance.chance(0.8)) await end('done');
  await caller.call('delivery.release', async () => {
    // A release does nothing while the transaction of a cancelled call is in flight.
    for (await delivery.release({ delay }); !delivery.lost.aborted; await delivery.release())
      await caller.instance.sleep(20);
    return [{ op: fails ? 'postpone' : 'release', on, hold }];
  });
  caller.deliveryFence = undefined;
}

/** Takes all that is left in a queue, once every other call has ended. */
export function drain(caller: Caller, index: number): Promise<Call> {
  const [queue, on, inOrder] = [caller.queues[index], `q${index}`, caller.stage.mix.consumers === 'single'];
  return caller.call('drain', async () => {
    await caller.sync();
    const steps: Step[] = [];
    while ((await queue.counts()).entries > 0) {
      const deliveries = await queue.takeAll(8);
      for (const { value } of deliveries) steps.push({ op: 'take', on, value, hold: value, inOrder });
      for (const { value } of deliveries) steps.push({ op: 'done', on, hold: value });
      await Promise.all(deliveries.map((delivery) => delivery.done()));
    }
    const values = await Array.fromAsync(queue.deadLetters(), ({ value }) => value!);
    return [...steps, { op: 'drained', on, values }];
  });
}
