import { type TreeReader, ZabError } from 'zab-ensemble';
import { type Delivery, json, Queue, text } from 'zab-ensemble/recipes';
import { expected as expectedOfActivity } from '../support/activities.ts';
import { type Client, contest, type Rule } from '../support/contest.ts';
import { IdHistory } from '../support/id-history.ts';
import type { Operator } from '../support/operator.ts';
import { QueueHistory } from '../support/queue-history.ts';
import { ClearSignals } from '../support/signals.ts';

const PATH = '/queue';
const LIMIT = 20;

/** A consumer has a turn with an element only while none is left behind for so long. */
const LONGEST_MS = 5000;

const effectOf = (value: string): string => `/effect-${value.replaceAll(' ', '-')}`;

/** Errors that a failing ensemble may give. An effect that exists would be a second one. */
function expected(error: unknown): void {
  if (!(error instanceof ZabError)) throw error;
  if (error.code === 'NODE_EXISTS' || error.code === 'BAD_ARGUMENTS') throw new Error(`EffectOnce: ${error.message}`);
}

/** Runs a step for ever. Errors of the ensemble end only the step. */
async function repeat(step: () => Promise<void>, pause: () => Promise<void>): Promise<never> {
  for (;;) {
    await step().catch(expected);
    await pause();
  }
}

/** Counts a delivery as a hold on its element. */
function hold(
  signals: ClearSignals,
  client: Client,
  { value, signal, token }: Delivery<string>,
  operator?: Operator,
): void {
  signals.hold(client, value, signal, {
    isDeleted: () => operator?.hasDeleted(({ czxid }) => czxid.equals(token)) === true,
  });
}

/** Adds so many other znodes to the queue's directories that consumers watch them instead of listing them. */
async function pad({ source }: Client): Promise<void> {
  const session = await source.ready();
  for (const directory of ['entries', 'taken', 'delayed']) {
    await session.createPath(`${PATH}/${directory}/padding`);
    await session.multi(
      Array.from({ length: 101 }, (_, i) => ({ type: 'create', path: `${PATH}/${directory}/padding-${i}` })),
    );
  }
}

interface Terms {
  /**
   * Who takes elements. All clients put some, and those that take none have a turn with each.
   * @default all
   */
  readonly isConsumer?: (label: string) => boolean;
  readonly isOrdered?: boolean;
  readonly limit?: number;
  readonly isOperated?: boolean;
  readonly isPadded?: boolean;
}

const contestFor =
  ({ isConsumer = () => true, isOrdered, limit = Number.POSITIVE_INFINITY, isOperated, isPadded }: Terms): Rule =>
  (options) =>
    contest((sim, _eventually, operate) => {
      const operator = isOperated ? operate([PATH], { pause: [50, 600] }) : undefined;
      const signals = new ClearSignals(sim);
      const history = new QueueHistory(sim, { path: PATH, limit, isOrdered, effectOf, operator });
      let count = 0;
      return async (client) => {
        const { source, clock, sleep, chance, label, turn } = client;
        if (isPadded && label === 'first') await pad(client).catch(() => {});
        const decode = (data: Uint8Array): string => {
          if (chance.chance(0.02)) throw new Error('unreadable');
          return text.decode(data);
        };
        const queue = new Queue(source, PATH, {
          codec: { ...text, decode },
          clock,
          label,
          limit,
          unreadableTimeout: 0,
        });
        const producer = new Queue(source, PATH, { codec: text, clock, limit });
        const timeout = (): { timeout?: number } => (chance.chance(0.1) ? { timeout: chance.between(1, 50) } : {});
        const produce = async (): Promise<void> => {
          const values = Array.from({ length: chance.between(1, 2) }, () => `${label} ${count++}`);
          const delay = chance.chance(0.2) ? chance.between(1, 300) : 0;
          await producer.putAll(values, { priority: chance.pick([50, 100]), delay, ...timeout() });
          for (const value of values) history.acknowledged(value);
          if (!isConsumer(label)) turn();
        };
        const consume = async (delivery: Delivery<string>): Promise<void> => {
          history.delivered(delivery.value);
          hold(signals, client, delivery, operator);
          await sleep(chance.between(0, 50));
          if (chance.chance(0.1)) return delivery.release(chance.chance(0.5) ? { delay: chance.between(1, 300) } : {});
          await delivery.done([{ type: 'create', path: effectOf(delivery.value) }]);
          if (!history.hasOlderThan(LONGEST_MS)) turn();
        };
        const takeSome = async (): Promise<void> => {
          const deliveries = await queue.takeAll(chance.between(1, 3), timeout());
          const results = await Promise.allSettled(deliveries.map(consume));
          for (const result of results) if (result.status === 'rejected') expected(result.reason);
          // Those whose end has failed are still taken.
          await Promise.all(deliveries.map((delivery) => delivery.release()));
        };
        const work = [repeat(produce, () => sleep(chance.between(100, 500)))];
        if (isConsumer(label)) work.push(repeat(takeSome, () => sleep(chance.between(0, 20))));
        await Promise.all(work);
      };
    }, options);

/**
 * No element is lost, put twice or delivered after its removal, and each has its effect once,
 * unless it was set aside. None is left behind. The queue is never over its limit.
 */
export const queue: Rule = contestFor({ limit: LIMIT });

/**
 * The same while each client over the wire in turn gets no answers for a time. Without a limit,
 * because producers with one read before they write, and so have few writes under way.
 */
export const lostAnswers: Rule = (options) =>
  contestFor({})({
    duration: 9000,
    faults: [-1, -2].map((client, i) => ({
      at: 1000 + 4000 * i,
      kind: 'oneWay',
      servers: [client],
      how: 'to',
      ms: 3000,
    })),
    ...options,
  });

/** A single consumer takes elements in order, also from directories that are so long that it follows them by events. */
export const watchedOrder: Rule = contestFor({
  isConsumer: (label) => label === 'first',
  isOrdered: true,
  isPadded: true,
});

/** An operator deletes elements, claims, directories and the whole queue. Only what was deleted is lost. */
export const operated: Rule = contestFor({ isOperated: true, limit: LIMIT });

const ATTEMPTS = 3;
const CONCURRENCY = 3;

/**
 * Workers that stop and start again. An element succeeds, fails once, always fails, or ends the session
 * of its consumer. None has an attempt twice or more attempts than allowed, none is left behind, and
 * those that cannot succeed become dead letters.
 */
export const worker: Rule = (options) =>
  contest((sim, eventually, operate) => {
    const operator = operate([PATH]);
    const signals = new ClearSignals(sim);
    const history = new QueueHistory(sim, { path: PATH, limit: Number.POSITIVE_INFINITY, effectOf, operator });
    const begun = new Set<string>();
    const hopeless: string[] = [];
    let breach: string | undefined;
    let count = 0;
    sim.always('Worker', () => {
      if (breach !== undefined) throw new Error(`${breach} (${sim.now} ms)`);
      return true;
    });
    eventually(
      'DeadLetters',
      () => operator.hasDeleted() || hopeless.slice(0, 3).every((value) => history.setAside.includes(value)),
    );
    return async (client) => {
      const { source, clock, sleep, chance, label, turn } = client;
      const queue = new Queue(source, PATH, { codec: text, clock, label });
      let running = 0;
      const produce = async (): Promise<void> => {
        const kind = count === 4 ? 'killer' : chance.pick(['good', 'good', 'flaky', 'poison']);
        const value = `${kind} ${count++}`;
        await queue.put(value);
        history.acknowledged(value);
        if (kind === 'killer' || kind === 'poison') hopeless.push(value);
      };
      const handle = async (delivery: Delivery<string>, attempt: number): Promise<void> => {
        const { value } = delivery;
        hold(signals, client, delivery, operator);
        if (attempt > ATTEMPTS) breach ??= `Attempts: ${value} has attempt ${attempt}`;
        if (begun.has(`${value}/${attempt}`) && !operator.hasDeleted())
          breach ??= `Attempts: ${value} has attempt ${attempt} again`;
        begun.add(`${value}/${attempt}`);
        if (++running > CONCURRENCY) breach ??= `Concurrency: ${label} runs ${running} handlers`;
        try {
          await sleep(chance.between(0, 50));
          if (value.startsWith('killer') && !delivery.lost.aborted) {
            await source.current?.close();
          }
          if (!value.startsWith('good') && !(value.startsWith('flaky') && attempt > 1)) throw new Error('failed');
          await delivery.done([{ type: 'create', path: effectOf(value) }]);
          if (!history.hasOlderThan(LONGEST_MS)) turn();
        } finally {
          running--;
        }
      };
      queue.on('failed', (error) => {
        if (error instanceof ZabError && error.code === 'NODE_EXISTS') breach ??= `EffectOnce: ${error.message}`;
      });
      const shift = async (): Promise<void> => {
        const stop = new AbortController();
        void sleep(chance.between(200, 3000)).then(() => stop.abort());
        const backoff = (): number => chance.pick([0, 100]);
        await queue
          .work(handle, { signal: stop.signal, concurrency: CONCURRENCY, attempts: ATTEMPTS, backoff })
          .catch((error: ZabError) => {
            if (error.code !== 'NODE_STOPPED') breach ??= `Worker: ${label} has stopped with ${error.message}`;
          });
        if (running > 0) breach ??= `GracefulStop: ${label} has stopped before ${running} handlers`;
      };
      await Promise.all([repeat(produce, () => sleep(chance.between(200, 800))), repeat(shift, () => sleep(10))]);
    };
  }, options);

/**
 * Workers that fail, time out and lose their sessions start the elements of a key in order. Each client puts to keys of
 * its own without waiting, so that the order of the calls counts. With every other seed the queue is padded,
 * so that all consumers watch it.
 */
export const orderingKeys: Rule = (options) =>
  contest((sim, eventually) => {
    const signals = new ClearSignals(sim);
    const [acknowledged, begun, latest] = [new Set<string>(), new Set<string>(), new Map<string, number>()];
    let breach: string | undefined;
    let count = 0;
    sim.always('KeyOrder', () => {
      for (const value of acknowledged) {
        const [key, number] = value.split('#');
        if (begun.has(value)) acknowledged.delete(value);
        else if (Number(number) < (latest.get(key) ?? 0)) breach ??= `${value} was passed over`;
      }
      if (breach !== undefined) throw new Error(`${breach} (${sim.now} ms)`);
      return true;
    });
    let due: readonly string[] | undefined;
    eventually('NoKeyIsStuck', () => (due ??= [...acknowledged]).every((value) => begun.has(value)));
    return async (client) => {
      const { source, clock, sleep, chance, label, turn } = client;
      const queue = new Queue(source, PATH, { codec: text, clock, label }).on('failed', () => {});
      if (sim.seed % 2 === 0) await pad(client).catch(() => {});
      const put = async (): Promise<void> => {
        const orderingKey = `${label} ${chance.below(2)}`;
        const value = `${orderingKey}#${++count}`;
        await queue.put(value, { orderingKey, id: chance.pick([value, undefined]) });
        acknowledged.add(value);
      };
      const handle = async (job: Delivery<string>, attempt: number): Promise<void> => {
        const [key, number] = job.value.split('#');
        signals.hold(client, key, job.signal);
        if (Number(number) < (latest.get(key) ?? 0)) breach ??= `${job.value} has started after a later element`;
        begun.add(job.value);
        latest.set(key, Number(number));
        await sleep(chance.between(0, 60));
        if (chance.chance(0.01)) await source.current?.close();
        if (attempt < 3 && chance.chance(0.3)) throw new Error('failed');
        if (chance.chance(0.3)) await job.done();
        turn();
      };
      const terms = { concurrency: CONCURRENCY, attempts: 100, timeout: 55, backoff: () => chance.pick([0, 100]) };
      const hurry = async (): Promise<void> => {
        const state = await queue.inspect(`${label} ${chance.below(2)}`);
        if (state !== undefined) await queue.runNow(state.first.id);
      };
      await Promise.all([
        repeat(hurry, () => sleep(chance.between(100, 500))),
        repeat(
          async () => void (await Promise.all([put(), put(), put()])),
          () => sleep(chance.between(300, 1200)),
        ),
        repeat(
          () => queue.work(handle, terms),
          () => sleep(10),
        ),
      ]);
    };
  }, options);

/** Work that returns early when its signal is aborted. An element leaves the queue only if some work has finished it. */
export const interrupted: Rule = (options) =>
  contest((sim) => {
    const finished = new Set<string>();
    /** With the zxid of the claim. */
    const abandoned = new Map<string, Delivery<string>['token']>();
    const isStored = (tree: TreeReader, value: string): boolean =>
      [...tree.walk(PATH)].some(([, znode]) => znode.text() === value);
    let count = 0;
    let checkAt = 0;
    sim.always('FinishedWork', () => {
      const { leader, now } = sim;
      if (now < checkAt || leader === undefined) return true;
      checkAt = now + 200;
      const { tree } = sim.node(leader);
      for (const [value, claimed] of abandoned) {
        if (finished.has(value) || tree.lastZxid.lt(claimed) || isStored(tree, value)) continue;
        throw new Error(`${value} was removed although its work gave up (${now} ms)`);
      }
      return true;
    });
    return async ({ source, clock, sleep, chance, label, turn }) => {
      const queue = new Queue(source, PATH, { codec: text, clock, label });
      const handle = async ({ value, signal, token }: Delivery<string>): Promise<void> => {
        await sleep(chance.between(100, 400));
        if (signal.aborted) return void abandoned.set(value, token);
        finished.add(value);
        turn();
      };
      const produce = (): Promise<void> => queue.put(`job ${count++}`);
      const consume = (): Promise<void> =>
        label === 'first' ? queue.run(handle) : queue.work(handle, { attempts: 2, backoff: () => 50 });
      await Promise.all([repeat(produce, () => sleep(chance.between(200, 500))), repeat(consume, () => sleep(10))]);
    };
  }, options);

/**
 * Bursts of short jobs, which are claimed, counted and completed in shared transactions. An element leaves the queue only
 * if some work has finished it, has no attempt twice, and is not delivered after its completion.
 */
export const bursts: Rule = (options) =>
  contest((sim) => {
    const signals = new ClearSignals(sim);
    const [finished, completed, begun] = [new Set<string>(), new Set<string>(), new Set<string>()];
    const waiting = new Map<string, string>();
    let breach: string | undefined;
    let lastZxid = 0n;
    sim.always('Bursts', () => {
      if (breach !== undefined) throw new Error(`${breach} (${sim.now} ms)`);
      return true;
    });
    sim.addProbe({
      applied(_server, _txn, tree) {
        if (BigInt(`${tree.lastZxid}`) <= lastZxid) return;
        lastZxid = BigInt(`${tree.lastZxid}`);
        const names = new Set(tree.getChildren(`${PATH}/entries`));
        for (const name of names)
          if (!waiting.has(name)) waiting.set(name, tree.getData(`${PATH}/entries/${name}`)!.text());
        const moved = ['delayed', 'set-aside'].flatMap((parent) =>
          (tree.getChildren(`${PATH}/${parent}`) ?? []).map((name) =>
            tree.getData(`${PATH}/${parent}/${name}`)!.text(),
          ),
        );
        for (const [name, value] of waiting) {
          if (names.has(name)) continue;
          waiting.delete(name);
          if (finished.has(value)) completed.add(value);
          else if (!moved.includes(value)) breach ??= `FinishedWork: ${value} was removed`;
        }
      },
    });
    let count = 0;
    return async (client) => {
      const { source, clock, sleep, chance, label, turn } = client;
      const queue = new Queue(source, PATH, { codec: text, clock, label });
      const handle = async (delivery: Delivery<string>, attempt?: number): Promise<void> => {
        const { value } = delivery;
        hold(signals, client, delivery);
        if (attempt !== undefined && begun.has(`${value}/${attempt}`))
          breach ??= `Attempts: ${value} has ${attempt} again`;
        begun.add(`${value}/${attempt}`);
        if (chance.chance(0.2)) await sleep(chance.between(0, 20));
        if (attempt !== undefined && value.endsWith('7')) throw new Error('poison');
        finished.add(value);
        turn();
      };
      const takeSome = async (): Promise<void> => {
        const deliveries = await queue.takeAll(8);
        const done = deliveries.map(async (delivery) => {
          await handle(delivery);
          await delivery.done();
          if (sim.leader !== undefined && !completed.has(delivery.value)) breach ??= `Done: ${delivery.value} remains`;
        });
        for (const result of await Promise.allSettled(done)) if (result.status === 'rejected') expected(result.reason);
      };
      const produce = (): Promise<void> => queue.putAll(Array.from({ length: 12 }, () => `job ${count++}`));
      const work = (): Promise<void> => queue.work(handle, { concurrency: 8, attempts: 2, backoff: () => 10 });
      queue.on('deadLetter', () => {});
      await Promise.all([
        repeat(produce, () => sleep(chance.between(500, 2000))),
        repeat(label === 'first' ? takeSome : work, () => sleep(10)),
      ]);
    };
  }, options);

/** The time limit of an attempt, ms. */
const TIMEOUT = 300;

/**
 * Workers of two versions with a timeout. The old ones cannot decode elements of the new kind, and some first attempts
 * hang or give up at the timeout. An element leaves the queue only if some work has finished it, an old worker
 * dead-letters no new one, and none is left behind.
 */
export const versions: Rule = (options) =>
  contest((sim, eventually) => {
    const finished = new Set<string>();
    const acknowledged: string[] = [];
    const stored = new Map<string, string>();
    let last: TreeReader['lastZxid'] | undefined;
    let breach: string | undefined;
    let count = 0;
    sim.addProbe({
      applied: (_server, _txn, tree) => {
        if (last?.gte(tree.lastZxid)) return;
        last = tree.lastZxid;
        const before = [...stored.keys()];
        stored.clear();
        for (const folder of ['entries', 'delayed', 'set-aside']) {
          for (const name of tree.getChildren(`${PATH}/${folder}`) ?? [])
            stored.set(JSON.parse(tree.getData(`${PATH}/${folder}/${name}`)!.text()), folder);
        }
        for (const value of before)
          if (!stored.has(value) && !finished.has(value)) breach ??= `${value} was removed, and no work finished it`;
        for (const [value, folder] of stored) if (folder === 'set-aside') breach ??= `${value} is a dead letter`;
      },
    });
    sim.always('FinishedWork', () => {
      if (breach !== undefined) throw new Error(`${breach} (${sim.now} ms)`);
      return true;
    });
    eventually('NoneLeftBehind', () => acknowledged.slice(0, 20).every((value) => finished.has(value)));
    return async ({ source, clock, sleep, chance, label, turn }) => {
      const isOld = label === 'first' || label === 'server 1';
      const check = (value: unknown): string => {
        if (isOld && String(value).startsWith('new')) throw new Error('unknown kind');
        return String(value);
      };
      const queue = new Queue(source, PATH, { codec: json(check), clock, label });
      const handle = async ({ value, signal }: Delivery<string>, attempt: number): Promise<void> => {
        if (attempt === 1 && value.includes('hangs')) await new Promise(() => {});
        await sleep(attempt === 1 && value.includes('slow') ? 2 * TIMEOUT : chance.between(0, 100));
        if (signal.aborted) return;
        finished.add(value);
        turn();
      };
      const produce = async (): Promise<void> => {
        const value = `${isOld ? 'old' : chance.pick(['old', 'new'])} ${chance.pick(['quick', 'quick', 'slow', 'hangs'])} ${count++}`;
        await queue.put(value);
        acknowledged.push(value);
      };
      const consume = (): Promise<void> => queue.work(handle, { attempts: 100, backoff: () => 50, timeout: TIMEOUT });
      await Promise.all([repeat(produce, () => sleep(chance.between(300, 900))), repeat(consume, () => sleep(10))]);
    };
  }, options);

/** Few ids, so that calls collide, and some that no znode name can hold. */
const IDS = ['a', 'a/b', '', '..', '\u0000', '\ud800', '%0;'];

/**
 * The queue never has two elements with one id, whichever state they are in. A put is ignored only if an element had
 * its id during the call, and `remove` removes only what no consumer holds. Every reply is true.
 */
export const ids: Rule = (options) =>
  contest((sim) => {
    // In every other run the queue is often full.
    const limit = sim.seed % 2 === 0 ? 3 : Number.POSITIVE_INFINITY;
    const history = new IdHistory(sim, PATH, limit);
    let count = 0;
    return async ({ source, clock, sleep, chance, label, turn }) => {
      const queue = new Queue(source, PATH, { codec: text, clock, label, limit });
      const produce = async (): Promise<void> => {
        const id = chance.pick(IDS);
        const value = JSON.stringify([id, count++]);
        const delay = chance.chance(0.3) ? chance.between(1, 300) : 0;
        const timeout = chance.chance(0.1) ? chance.between(1, 50) : 2000;
        await history.put(value, () => queue.put(value, { id, delay, priority: chance.pick([50, 100]), timeout }));
      };
      const remove = async (): Promise<void> => {
        const id = chance.pick(IDS);
        await history.remove(id, () => queue.remove(id));
      };
      const revive = async (): Promise<void> => {
        for await (const { id, value, callerId } of queue.deadLetters()) {
          // The letter can be gone before its id is read.
          if (callerId !== undefined) history.delivered(value!, callerId);
          await queue.retry(id);
        }
      };
      const consume = async (): Promise<void> => {
        await using delivery = await queue.take();
        if (!delivery.lost.aborted) history.delivered(delivery.value, delivery.callerId);
        await sleep(chance.between(0, 100));
        const end = chance.pick(['done', 'done', 'done', 'delay', 'release', 'setAside']);
        if (end === 'done') await delivery.done([{ type: 'create', path: history.effectOf(delivery.value) }]);
        else if (end === 'setAside') await delivery.setAside();
        else await delivery.release({ delay: end === 'delay' ? chance.between(1, 300) : 0 });
        turn();
      };
      const now = (step: () => Promise<void>, most: number): Promise<never> =>
        repeat(step, () => sleep(chance.between(0, most)));
      const settled = (): Promise<void> => consume().catch(expectedOfActivity);
      await Promise.all([now(produce, 600), now(produce, 600), now(remove, 900), now(revive, 2000), now(settled, 100)]);
    };
  }, options);
