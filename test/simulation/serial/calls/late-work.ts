import type { Session } from '../../../../src/index.ts';
import { Lock, Queue, text, type WriteOptions } from '../../../../src/recipes/index.ts';
import type { ElementDelivery } from '../../../../src/recipes/queues/delivery.ts';
import { type Caller, type Fence, seen } from '../caller.ts';
import type { Call, Step } from '../history.ts';
import { type Perform, Refusal } from '../recorder.ts';

/* Work that is lost, and then writes a key that other callers use too. */

/** A late write has no fence, and can be refused all the same. */
const UNFENCED = {} as Fence;

/** The calls of a session itself are not repeated. */
const SESSION_ERRORS = ['CONNECTION_LOSS', 'SESSION_EXPIRED'];

/** How work writes one kind of key. `replace` is a call that may be refused. */
interface Target {
  readonly on: string;
  replace(value: string, options: WriteOptions): Promise<unknown>;
  remove?(options: WriteOptions): Promise<unknown>;
  add?(amount: number, options: WriteOptions): Promise<unknown>;
  read(): Promise<string | undefined>;
}

const sessionOf = ({ instance: { session } }: Caller): Promise<Session> | Session =>
  'set' in session ? session : session.ready();

function targetsOf(caller: Caller, key: string): Target[] {
  const { chance, counts, maps, stage, value } = caller;
  const [[map], znode] = [maps, `${stage.root}/znode`];
  return [
    {
      on: `m0/${key}`,
      replace: (next, options) =>
        chance.chance(0.5) ? map.set(key, next, options) : map.transaction((tx) => tx.set(key, next), options),
      remove: (options) => map.delete(key, options),
      read: () => map.transaction((tx) => tx.get(key)),
    },
    {
      on: `counts/${key}`,
      replace: (next, options) => counts.set(key, Number(next), options),
      add: (amount, options) => counts.increment(key, amount, options),
      read: () => counts.transaction((tx) => tx.get(key)?.toString()),
    },
    {
      on: 'value',
      replace: (next, options) => value.set(next, options),
      read: () => caller.sync().then(async () => (await value.get()).value),
    },
    {
      on: 'znode',
      replace: async (next) => (await sessionOf(caller)).set(znode, next),
      read: async () => {
        await caller.sync();
        const [result] = await (await sessionOf(caller)).multiRead([{ type: 'getData', path: znode }]);
        return result.type === 'getData' ? result.value.text() : undefined;
      },
    },
  ];
}

export function setZnode(caller: Caller): Promise<Call> {
  const steps: Step[] = [{ op: 'set', on: 'znode', value: caller.unique() }];
  const perform: Perform = async (might) => {
    might(steps);
    await (await sessionOf(caller)).set(`${caller.stage.root}/znode`, (steps[0] as { value: string }).value);
    return steps;
  };
  return caller.call('session.set', perform, SESSION_ERRORS);
}

/** One write of `work`, or of no work. Only one that starts after the loss must be judged. */
function write(caller: Caller, target: Target, work: string | undefined, isLate: boolean): Promise<Call> {
  const { on, remove, add } = target;
  const [value, amount] = [caller.unique('9'), caller.chance.between(1, 99_999)];
  const may = (result: boolean): Step => ({ op: 'may', on, work, result });
  const choices: [Step[], (options: WriteOptions) => Promise<unknown>][] = [
    [[...(isLate ? [may(true)] : []), { op: 'set', on, work, value }], (options) => target.replace(value, options)],
  ];
  if (isLate && remove) choices.push([[may(true), { op: 'delete', on, work }], remove]);
  if (isLate && add)
    choices.push([[{ op: 'add', on, work, amount, keepTtl: true }], (options) => add(amount, options)]);
  const [steps, send] = caller.chance.pick(choices);
  const perform = async (might: Parameters<Perform>[0], options: WriteOptions): Promise<Step[]> => {
    might(steps);
    await send(options).catch((error) => {
      if (error.code !== 'ENDED_HOLD') throw error;
      throw steps[0].op === 'add' ? new Error('an increment was refused') : new Refusal([may(false)]);
    });
    return steps;
  };
  const name = isLate ? 'late write' : 'write beside a loss';
  if (on === 'znode') return caller.call(name, (might) => perform(might, {}), SESSION_ERRORS);
  return caller.write(name, undefined, ({ might, options }) => perform(might, options), UNFENCED);
}

/** Runs `body` as work. Its argument loses that work, which the end of its session can have done before. */
type Runner = (caller: Caller, body: (lose: () => Promise<unknown>) => Promise<void>) => Promise<unknown>;

const asJob: Runner = async ({ instance, stage }, body) => {
  const queue = new Queue(instance.session, `${stage.root}/lost-${instance.name}`, { codec: text });
  await queue.put('job').catch((error) => stage.mix.endsSessions || Promise.reject(error));
  await using job = (await queue.tryTake()) as ElementDelivery<string> | undefined;
  const limit = new AbortController();
  let running: Promise<void> | undefined;
  await job?.perform(() => (running = body(async () => limit.abort('timed out'))), limit.signal).catch(() => {});
  await running;
};

/** The body is a branch that outlives the failure of its function. */
const underLock: Runner = async (caller, body) => {
  const failure = Promise.withResolvers<void>();
  let running: Promise<void> | undefined;
  const lock = new Lock(caller.instance.session, `${caller.stage.root}/${caller.unique('lost-')}`);
  await lock
    .run(({ lost }) => {
      const released = new Promise((resolve) => lost.addEventListener('abort', resolve));
      running = body(() => Promise.all([failure.reject('failed'), released]));
      return failure.promise;
    })
    .catch((error) => error === 'failed' || Promise.reject(error));
  await running;
};

/**
 * In the history the loss is a call. It begins with the work's last sync, because a write that the work has not seen
 * can count as a later one. It ends when the hold does, or with a write that is then in flight.
 */
export async function lateWork(caller: Caller): Promise<void> {
  const { chance, instance, stage } = caller;
  const [key, kind, work] = [`k${chance.below(stage.mix.keys)}`, chance.below(4), caller.unique('work')];
  const target = targetsOf(caller, key)[kind];
  const { on } = target;
  const lost = Promise.withResolvers<void>();
  const recordLoss = () => caller.call('loss', () => lost.promise.then(() => [{ op: 'lose', on, work }]));
  // The end of a session can precede any sync in the work.
  let loss = stage.mix.endsSessions ? recordLoss() : undefined;
  const id = (await sessionOf(caller)).id;
  const closing = loss && stage.endings.closing(instance, id, 600).then(() => stage.endings.since(instance, Infinity));
  /** An instance can give a session up, and start the work in the next, before the leader has closed it. */
  let isStarted = false;
  // The successor writes while the instance of the work can still be paused.
  const succession = closing?.then(async (isEnding) => {
    if (!isEnding || !isStarted) return;
    lost.resolve();
    await loss;
    const other = chance.pick(stage.callers.filter((one) => one !== caller));
    await write(other, targetsOf(other, key)[kind], undefined, false);
  });
  await chance.pick([asJob, underLock])(caller, async (lose) => {
    isStarted = 'current' in instance.session && instance.session.current?.id.equals(id) === true;
    await (closing ?? caller.pause());
    if (closing) await stage.endings.over(instance);
    else loss = recordLoss();
    if (!closing) await caller.sync();
    const early = !closing && chance.chance(0.5) ? write(caller, target, work, false) : undefined;
    await instance.sleep(chance.below(20) / 10);
    await lose();
    let last = await early;
    lost.resolve();
    await loss;
    // A write of its own whose outcome is unknown can count as another's.
    for (let left = chance.between(1, 3); left > 0 && last?.outcome !== 'unknown'; left--) {
      await caller.pause();
      last = await write(caller, target, work, true);
    }
  });
  lost.resolve();
  await Promise.all([loss, succession]);
  const read: Perform = async () => [{ op: 'get', on, value: seen(await target.read()) }];
  await caller.call('read after late work', read, on === 'znode' ? SESSION_ERRORS : []);
}
