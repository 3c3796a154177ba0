import { afterEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { CREATOR_ALL_ACL } from 'zab-ensemble';
import { bytes, decimal, json, keepSession, Lock, Queue, SharedMap, Topic, text } from 'zab-ensemble/recipes';
import { createSimulation, type SimulationOptions } from 'zab-ensemble/testing';
import { THRESHOLDS } from '../../../../src/base/util/thresholds.ts';
import { resetThresholds } from '../../../simulation/sim/tiny-sizes.ts';
import { BUDGET, fillUp } from '../support/full-tree.ts';
import { countCalls, numbered } from '../support/queue-bed.ts';

afterEach(resetThresholds);

const PATH = '/topics/news';

async function start(options: Partial<SimulationOptions> = {}) {
  const sim = createSimulation({ seed: 1, ...options, ensemble: { tickTime: 200, ...options.ensemble } });
  onTestFinished(() => sim.close());
  await sim.start();
  const run = <T>(promise: Promise<T>): Promise<T> => sim.run(promise);
  const [node, other] = sim.servers.filter((id) => id !== sim.leader).map((id) => sim.node(id));
  const topicOf = (source = node.session, path = PATH) => new Topic(source, path, { codec: text });
  const take = async (messages, count: number) => {
    const taken = [];
    while (taken.length < count) taken.push((await run(messages.next())).value);
    return taken;
  };
  const values = async (messages, count: number) => (await take(messages, count)).map(({ value }) => value);
  const send = (topic, ...all: string[]) => run(Promise.all(all.map((value) => topic.publish(value))));
  const remote = () => run(sim.client('remote').connect());
  return { sim, run, node, other, topicOf, take, values, send, remote };
}

describe.each([
  ['in the thread of the application', {}],
  ['with a replica thread', { threadLatency: [0.1, 1] }],
] as const)('%s', (_name, options) => {
  test('a subscription begins at its call, and all instances get the same messages and positions', async () => {
    const { other, topicOf, take, send, remote } = await start(options);
    const topic = topicOf();
    await send(topic, 'before');
    const here = topic.subscribe();
    await send(topic, 'a', '', 'c');
    await send(topicOf(await remote()), 'd');
    await send(topicOf(undefined, `${PATH}/sport`), 'of another topic');
    await send(topicOf(other.session), 'e');
    const messages = await take(here, 5);
    expect(messages.map(({ value }) => value)).toEqual(['a', '', 'c', 'd', 'e']);
    expect(new Set(messages.map(({ position }) => position)).size).toBe(5);
    for (const [i, { position }] of messages.entries()) {
      const resumed = topicOf(other.session).subscribe({ since: position });
      expect(await take(resumed, 4 - i)).toEqual(messages.slice(i + 1));
    }
  });

  test('a position inside the first transaction of an epoch is the same live and in the log', async () => {
    const { sim, run, node, other, topicOf, take, send } = await start({ ...options, ensemble: { commitLogCount: 1 } });
    const topic = topicOf();
    const live = topic.subscribe();
    await send(topic, 'old');
    const [old] = await take(live, 1);
    await run(node.session.set('/unrelated', ''));
    const { epoch } = node;
    sim.crash(sim.leader!);
    await sim.until(() => node.serving && node.epoch > epoch);
    await send(topic, 'a', 'b', 'c');
    const messages = await take(live, 3);
    expect(messages[2].position).toMatch(/00000001(@|$)/);
    await run(node.session.set('/unrelated', ''));
    expect(await take(topicOf(other.session).subscribe({ since: old.position }), 3)).toEqual(messages);
    expect(await take(topicOf(other.session).subscribe({ since: messages[0].position }), 2)).toEqual(messages.slice(1));
  });

  test('a waiting subscriber outlasts the purge of the log, and a stored position does not', async () => {
    THRESHOLDS.changeBufferBytes = 0;
    const { sim, run, node, topicOf, take, values, send } = await start({
      ...options,
      ensemble: { snapCount: 10, commitLogCount: 1 },
    });
    const topic = topicOf();
    const [messages, quiet] = [topic.subscribe(), topicOf(undefined, '/quiet').subscribe()];
    await send(topic, 'old');
    const [{ position }] = await take(messages, 1);
    const waiting = [messages.next(), quiet.next()];
    for (const i of numbered(100)) await run(node.session.set('/unrelated', i));
    // These transactions overflow the buffer before the subscriber has run.
    const sessions = await run(Promise.all(numbered(3).map(() => node.openSession())));
    await run(Promise.all(sessions.map((session) => topicOf(session).publish('new'))));
    expect([(await run(waiting[0])).value.value, ...(await values(messages, 2))]).toEqual(['new', 'new', 'new']);
    sim.isolate(node.id);
    await sim.until(() => !node.serving);
    await run(sim.node(sim.leader!).session.ready());
    sim.heal();
    await send(topicOf(undefined, '/quiet'), 'at last');
    expect((await run(waiting[1])).value.value).toBe('at last');
    await expect(take(topic.subscribe({ since: position }), 1)).rejects.toMatchObject({
      code: 'EXPIRED_HISTORY',
      path: PATH,
      message: expect.stringMatching(/the messages of \/topics\/news after .* Subscribe again without since/),
    });
  });
});

test('a new instance resumes after the last message without a log, and reports the loss of any other', async () => {
  const { sim, run, topicOf, take, send } = await start({ fleet: true, ensemble: { commitLogCount: 1 } });
  const messages = topicOf().subscribe();
  await send(topicOf(), 'a', 'b');
  await send(topicOf(), 'c', 'd');
  const positions = (await take(messages, 4)).map(({ position }) => position);
  await run(sim.node(sim.leader!).session.set('/unrelated', ''));
  const { id } = sim.addServer();
  await sim.settled();
  const newcomer = sim.node(id);
  const [last, ...earlier] = positions.reverse().map((since) => topicOf(newcomer.session).subscribe({ since }));
  for (const lost of earlier) await expect(take(lost, 1)).rejects.toMatchObject({ code: 'EXPIRED_HISTORY' });
  const next = last.next();
  await send(topicOf(), 'e');
  expect((await run(next)).value.value).toBe('e');
});

test('a subscription that is made before the node serves begins when it does', async () => {
  const { sim, run, node, other, topicOf, values, send } = await start();
  await send(topicOf(), 'before');
  sim.crash(other.id);
  sim.restart(other.id);
  const restarted = sim.node(other.id);
  const messages = topicOf(restarted.session).subscribe();
  expect(restarted.serving).toBe(false);
  await run(restarted.ready());
  await send(topicOf(node.session), 'after');
  expect(await values(messages, 1)).toEqual(['after']);
});

test('concurrent calls share transactions and keep their order, and a slow subscriber reads from the log', async () => {
  Object.assign(THRESHOLDS, { changeBufferBytes: 2000, changeBatchBytes: 500 });
  const { run, node, topicOf, values, send } = await start();
  const session = await run(node.openSession());
  const topic = topicOf(session);
  const messages = topic.subscribe();
  await send(topic, 'first');
  await values(messages, 1);
  const multis = countCalls(session, 'multi');
  await send(topic, ...numbered(2000));
  expect(multis()).toBeLessThan(6);
  expect(await values(messages, 2000)).toEqual(numbered(2000));
});

test('a burst for many subscribers comes from one buffer, and leaves the event loop its turns', async () => {
  const { sim, run, node, topicOf, send } = await start();
  const readBatch = vi.spyOn(sim.replicaOf(node.id)!, 'readBatch');
  let [delivered, longest] = [0, 0];
  const subscribers = numbered(300).map(async () => {
    let count = 0;
    for await (const _ of topicOf().subscribe()) if (++delivered && ++count === 1000) break;
  });
  const { clock } = sim.machine(node.id);
  const { defer } = clock;
  let before = 0;
  vi.spyOn(clock, 'defer').mockImplementation((fn) =>
    defer(() => {
      [longest, before] = [Math.max(longest, delivered - before), delivered];
      fn();
    }),
  );
  await send(topicOf(), ...numbered(1000));
  await run(Promise.all(subscribers));
  expect(Math.max(longest, delivered - before)).toBeLessThan(3000);
  expect(readBatch).not.toHaveBeenCalled();
});

test('subscribers of many topics that resume at different positions share a scan of the log', async () => {
  THRESHOLDS.changeBatchBytes = 100;
  const { sim, run, node, topicOf, take, values, send } = await start({ ensemble: { commitLogCount: 1 } });
  const topics = numbered(40).map((i) => topicOf(undefined, `/topics/${i}`));
  const positions = [];
  for (const topic of topics) {
    const messages = topic.subscribe();
    await send(topic, 'old');
    positions.push((await take(messages, 1))[0].position);
    await messages.return();
  }
  for (const i of numbered(100)) await run(node.session.set('/unrelated', i));
  for (const [i, topic] of topics.entries()) await send(topic, `${i}a`, `${i}b`);
  const readBatch = vi.spyOn(sim.replicaOf(node.id)!, 'readBatch');
  await values(topics[0].subscribe({ since: positions[0] }), 2);
  const alone = readBatch.mock.calls.length;
  const resumed = [...topics, ...topics].map((topic, i) => topic.subscribe({ since: positions[i % 40] }));
  const got = await run(Promise.all(resumed.map(async (one) => [await one.next(), await one.next()])));
  expect(got.map((two) => two.map(({ value }) => value.value))).toEqual(
    got.map((_, i) => [`${i % 40}a`, `${i % 40}b`]),
  );
  expect(readBatch.mock.calls.length - alone).toBeLessThan(4 * alone);
});

test('concurrent calls of next get one message each, and each subscriber has its own copy', async () => {
  const { run, node } = await start();
  const topic = new Topic(node.session, PATH, { codec: bytes });
  const [one, two] = [topic.subscribe(), topic.subscribe()];
  const waiting = Promise.all([one.next(), one.next(), one.next()]);
  await run(Promise.all([1, 2].map((n) => topic.publish(Uint8Array.of(n)))));
  await run(topic.publish(Uint8Array.of(3)));
  const got = (await run(waiting)).map(({ value }) => value.value);
  expect(got.map((data) => data[0])).toEqual([1, 2, 3]);
  got[0].fill(9);
  expect([...(await run(two.next())).value.value]).toEqual([1]);
});

test('a message that the codec rejects is an error, after which the subscription continues', async () => {
  const { node, topicOf, values, send } = await start();
  const messages = new Topic(node.session, PATH, { codec: json() }).subscribe();
  await send(topicOf(), '1', '{', '3');
  expect(await values(messages, 1)).toEqual([1]);
  await expect(values(messages, 1)).rejects.toMatchObject({ code: 'MARSHALLING_ERROR', path: PATH });
  expect(await values(messages, 1)).toEqual([3]);
});

test('a signal, a return, a closed session and a stopped node each end a subscription', async () => {
  const { run, node, topicOf, values, send } = await start();
  const [leave, session] = [new AbortController(), await run(node.openSession())];
  const [aborted, left, stopped] = [{ signal: leave.signal }, {}, {}].map((options) => topicOf().subscribe(options));
  const closed = topicOf(session).subscribe();
  await send(topicOf(), 'a', 'b');
  await values(aborted, 1);
  leave.abort();
  expect(await aborted.next()).toEqual({ done: true, value: undefined });
  for (const [messages, end] of [
    [left, () => left.return()],
    [closed, () => session.close()],
    [stopped, () => node.stop()],
  ]) {
    await values(messages, 2);
    const waiting = messages.next();
    await run(end());
    expect(await run(waiting)).toEqual({ done: true, value: undefined });
  }
  expect(() => topicOf().subscribe()).toThrow('NODE_STOPPED');
});

test('subscribing says that it needs a replica, and refuses what is no position', async () => {
  const { node, topicOf, remote } = await start();
  const kept = keepSession(() => node.openSession());
  onTestFinished(() => void kept.close());
  for (const source of [await remote(), kept])
    expect(() => topicOf(source).subscribe()).toThrow(/UNIMPLEMENTED .* needs a replica in this process/);
  for (const since of ['', 'now', '0x1.', '1.5', {}])
    expect(() => topicOf().subscribe({ since })).toThrow('since must');
});

test('the session of openSession gets only the messages that it may read', async () => {
  const { run, node, topicOf, values, send } = await start();
  const [owner, stranger] = await run(
    Promise.all([{ defaultAcl: CREATOR_ALL_ACL }, {}].map((own) => node.openSession(own))),
  );
  await run(owner.addAuth('digest', 'owner:secret'));
  const [own, foreign] = [owner, stranger].map((session) => topicOf(session).subscribe());
  await send(topicOf(owner), 'private');
  expect(await values(own, 1)).toEqual(['private']);
  await expect(values(foreign, 1)).rejects.toMatchObject({ code: 'NO_AUTH', path: PATH });
  await expect(send(topicOf(stranger), 'forged')).rejects.toMatchObject({ code: 'NO_AUTH', outcome: 'not-done' });
});

test('a message that is too large or has lost its fence is refused alone', async () => {
  const { run, node, topicOf, values } = await start();
  const topic = topicOf();
  const messages = topic.subscribe();
  const lock = new Lock(node.session, '/lock');
  const fence = await run(lock.acquire());
  await run(topic.publish('fenced', { fence }));
  await run(node.session.deleteTree('/lock'));
  const calls = [['a'], ['late', { fence }], ['x'.repeat(1_100_000)], ['b']].map((args) => topic.publish(...args));
  const results = await run(Promise.allSettled(calls));
  expect(results.map(({ reason }) => reason?.code)).toEqual([undefined, 'ENDED_HOLD', 'BAD_ARGUMENTS', undefined]);
  expect(await values(messages, 3)).toEqual(['fenced', 'a', 'b']);
});

test('a topic works in a full tree, needs one transaction after a silence, and leaves no znode', async () => {
  const ensemble = { memoryBudget: BUDGET, containerCheckInterval: 1000 };
  const { sim, run, node, topicOf, values, send } = await start({ ensemble });
  const session = await run(node.openSession());
  const map = await run(SharedMap.open(session, '/map', { codec: text }));
  await run(map.set('key', 'a'));
  await run(fillUp(session));
  const [topic, second] = [topicOf(session), topicOf(session, '/topics/second')];
  const [messages, transacted] = [topic.subscribe(), second.subscribe()];
  const large = 'x'.repeat(500_000);
  await send(topic, large);
  await run(map.transaction((tx) => tx.publish(second, large)));
  expect([await values(messages, 1), await values(transacted, 1)]).toEqual([[large], [large]]);
  await sim.advance(20_000);
  const multis = countCalls(session, 'multi');
  await send(topic, 'after a silence');
  expect(multis()).toBe(1);
  await run(session.close());
  await sim.until(() => node.tree.exists('/topics') === undefined);
});

test('a topic is refused inside a map', async () => {
  const { run, node, topicOf, send, remote } = await start();
  const map = await run(SharedMap.open(node.session, '/rooms', { codec: text }));
  await run(map.set('a', ''));
  const refusal = /a topic cannot be inside the map \/rooms.* such as \/topics\/rooms\/b/;
  for (const source of [node.session, await remote()])
    await expect(send(topicOf(source, '/rooms/b'), 'message')).rejects.toThrow(refusal);
  await expect(run(map.transaction((tx) => tx.publish(topicOf(undefined, '/rooms/b'), '')))).rejects.toThrow(refusal);
  expect([...map.keys()]).toEqual(['a']);
});

describe('tx.publish', () => {
  test('sends a message exactly if its transaction commits, in the order of the writes', async () => {
    const { run, node, other, topicOf, values, send } = await start();
    const messages = topicOf().subscribe();
    const count = async ({ session }) => {
      const [map, topic] = [await SharedMap.open(session, '/map', { codec: decimal }), topicOf(session)];
      const add = (i: number) =>
        map.transaction((tx) => {
          tx.set('count', (tx.get('count') ?? 0) + 1);
          tx.publish(topic, `${tx.get('count')}`);
          if (i % 3 === 0) throw new Error('rolled back');
        });
      await Promise.allSettled(numbered(30).map((_, i) => add(i)));
    };
    await run(Promise.all([node, other].map(count)));
    await send(topicOf(), 'end');
    expect(await values(messages, 41)).toEqual([...numbered(41).slice(1), 'end']);
  });

  test('shows the writes of the transaction to the subscriber, and completes a job with its message', async () => {
    const { run, node, other, topicOf } = await start();
    const [map, theirs] = await run(
      Promise.all([node, other].map((on) => SharedMap.open(on, '/map', { codec: text }))),
    );
    const queue = new Queue(node.session, '/queue', { codec: text });
    const seen = topicOf(other.session)
      .subscribe()
      .next()
      .then(({ value }) => theirs.get(value.value));
    await run(queue.put('job'));
    const job = await run(queue.take());
    await run(
      map.transaction((tx) => {
        tx.publish(topicOf(), 'key');
        tx.set('key', 'result');
        tx.done(job);
      }),
    );
    expect([await run(seen), (await run(queue.counts())).entries]).toEqual(['result', 0]);
  });

  test.each(['in process', 'over the network'])('recreates the containers of several topics %s', async (where) => {
    const { sim, run, node, topicOf, values, remote } = await start({ ensemble: { containerCheckInterval: 1000 } });
    const source = where === 'in process' ? node.session : await remote();
    const map = await run(SharedMap.open(source, '/map', { codec: text }));
    const paths = ['/topics/a', '/topics/b', '/topics/a'];
    const [a, b] = paths.map((path) => topicOf(undefined, path).subscribe());
    for (const round of numbered(2)) {
      const publish = (path: string, i: number) =>
        map.transaction((tx) => {
          tx.set(`${i}`, round);
          tx.publish(topicOf(source, path), `${round}.${i}`);
        });
      await run(Promise.all(paths.map(publish)));
      expect([(await values(a, 2)).sort(), await values(b, 1)]).toEqual([[`${round}.0`, `${round}.2`], [`${round}.1`]]);
      await sim.until(() => sim.servers.every((id) => sim.node(id).tree.exists('/topics') === undefined));
    }
  });

  test('refuses the topic of another session, and a plain publish inside the function', async () => {
    const { run, node, other, topicOf } = await start();
    const map = await run(SharedMap.open(node, '/map', { codec: text }));
    await expect(run(map.transaction((tx) => tx.publish(topicOf(other.session), '')))).rejects.toThrow('same node');
    await expect(run(map.transaction(() => void topicOf().publish('')))).rejects.toThrow('tx.publish');
  });
});
