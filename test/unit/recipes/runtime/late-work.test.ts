import { AsyncResource } from 'node:async_hooks';
import { describe, expect, it } from 'vitest';
import type { Session } from 'zab-ensemble';
import {
  Barrier,
  CountdownLatch,
  Counter,
  Election,
  IdAllocator,
  int,
  Lock,
  MultiLock,
  Partitioner,
  Queue,
  Registration,
  Schedule,
  Semaphore,
  SharedMap,
  SharedValue,
  text,
} from 'zab-ensemble/recipes';
import { sleep } from '../../../../src/io/async/waits.ts';
import { aborted } from '../support/activities.ts';
import { countCalls, QueueBed } from '../support/queue-bed.ts';

/* Lost work never replaces or deletes what others have written since, and all else that it writes is applied. */

const bed = new QueueBed(3);
const { run } = bed;
const node = (id = 1) => bed.sim.node(id);
const pause = (ms: number) => sleep(bed.sim.clock, ms);
const outcomeOf = (call: Promise<unknown>): Promise<unknown> =>
  call.then(
    () => 'applied',
    (error) => error.code ?? error,
  );
const stored = async (path = '/status/order'): Promise<string | undefined> => {
  await run(node(2).sync());
  return node(2).tree.getData(path)?.text();
};
const statusAt = (source: Parameters<typeof SharedMap.open>[0]) =>
  run(SharedMap.open(source, '/status', { codec: text }));
const ignore = () => {};

type Body = (held: { readonly signal: AbortSignal }) => Promise<unknown>;
type Start = (session: Session, body: Body, timeout?: number) => Promise<unknown>;

/** Each calls `body` once. */
const KINDS = {
  job: async (session, body, timeout) => {
    const queue = new Queue(session, '/jobs', { codec: text }).on('failed', ignore).on('deadLetter', ignore);
    await queue.put('job');
    return queue.work(body, { attempts: 1, timeout });
  },
  'queue.run': async (session, body) => {
    const queue = new Queue(session, '/jobs', { codec: text });
    return queue.put('job').then(() => queue.run(body));
  },
  run: (session, body, timeout) =>
    new Schedule(session, '/runs', { every: 1000, timeout }).on('failed', ignore).on('missed', ignore).run(body),
  term: (session, body) => new Election(session, '/held').lead(body),
  item: (session, body) => new Partitioner(session, '/held', ['a']).run((_, term) => body(term)),
  'lock.run': (session, body) => new Lock(session, '/held').run(body),
  MultiLock: (session, body) => new MultiLock(session, ['/held', '/held-too']).run(body),
  Semaphore: (session, body) => new Semaphore(session, '/held', 1).run(body),
} satisfies Record<string, Start>;

/** Starts work at server 1. `inWork` runs a function as one of its branches, and `end` settles its function. */
async function begin(start: Start = KINDS.job, timeout?: number, session: Session = node().session) {
  const end = Promise.withResolvers<void>();
  let enter: (<T>(call: () => T) => T) | undefined;
  let held!: Parameters<Body>[0];
  const body: Body = (given) => {
    if (enter !== undefined) return new Promise(ignore);
    [enter, held] = [AsyncResource.bind((call) => call()), given];
    return end.promise;
  };
  start(session, body, timeout).catch(ignore);
  await bed.sim.until(() => enter !== undefined);
  const inWork = (call: () => Promise<unknown>) => run(outcomeOf(enter!(call)));
  const fail = async () => {
    end.reject(new Error('a branch has failed'));
    await bed.sim.advance(100);
  };
  return { inWork, enter: enter!, held, end, fail };
}

/** A job that has failed, and whose branch goes on. */
async function lostJob(session?: Session) {
  const work = await begin(KINDS.job, undefined, session);
  await work.fail();
  return work;
}

/** Cuts server 1 off until its session has expired, and calls `meanwhile` before it learns of that. */
async function expire(meanwhile: () => Promise<unknown>): Promise<void> {
  const { id, timeout } = node().session;
  bed.sim.isolate(1);
  await bed.sim.advance(2 * timeout);
  await run(meanwhile());
  bed.sim.heal();
  await bed.sim.until(() => node().session.state === 'connected' && !node().session.id.equals(id));
}

type Begun = Awaited<ReturnType<typeof begin>>;

/** Each loses the work, and calls `successor` as soon as one could write. */
const LOSSES: Record<string, (work: Begun, successor: () => Promise<unknown>) => Promise<unknown>> = {
  failure: (work, successor) => work.fail().then(() => run(successor())),
  timeout: (_, successor) => bed.sim.advance(3000).then(() => run(successor())),
  expiry: (_, successor) => expire(successor),
};

const CASES = Object.keys(KINDS).flatMap((kind) =>
  Object.keys(LOSSES).flatMap((loss) => (loss !== 'timeout' || kind === 'job' || kind === 'run' ? [[kind, loss]] : [])),
);

describe('every kind of work', () => {
  it.each(CASES)('%s after its %s replaces only what is older than that', async (kind, loss) => {
    const [here, there] = [await statusAt(node()), await statusAt(node(2))];
    const work = await begin(KINDS[kind], loss === 'timeout' ? 2000 : undefined);
    await run(there.set('older', 'during the work').then(() => here.sync()));
    await LOSSES[loss](work, () => there.set('newer', 'successor'));
    const outcomes = [];
    for (const key of ['newer', 'older', 'missing']) outcomes.push(await work.inWork(() => here.set(key, 'late')));
    expect(outcomes).toEqual(['ENDED_HOLD', 'applied', 'applied']);
    await run(there.sync());
    expect(Object.fromEntries(there)).toEqual({ newer: 'successor', older: 'late', missing: 'late' });
  });

  it.each(Object.keys(KINDS))('%s that has succeeded leaves healthy branches', async (kind) => {
    const [here, there] = [await statusAt(node()), await statusAt(node(2))];
    const work = await begin(KINDS[kind]);
    work.end.resolve();
    await bed.sim.advance(100);
    // The term of an item goes on, and ends with its session.
    await (kind === 'item' ? run(there.set('order', 'newer')) : expire(() => there.set('order', 'newer')));
    expect(await work.inWork(() => here.set('order', 'healthy'))).toBe('applied');
  });

  it('a term that has returned after its withdrawal is lost', async () => {
    const [status, withdrawal] = [await statusAt(node()), new AbortController()];
    const lead: Start = (session, body) =>
      new Election(session, '/held').lead((term) => Promise.race([body(term), aborted(term.signal)]), {
        signal: withdrawal.signal,
      });
    const work = await begin(lead);
    withdrawal.abort();
    await bed.sim.advance(100);
    await run(status.set('order', 'successor'));
    expect(await work.inWork(() => status.set('order', 'late'))).toBe('ENDED_HOLD');
  });

  it.each([
    ['lock.run', '/held'],
    ['job', '/jobs/taken'],
  ])('%s whose znode is deleted does not overwrite what precedes the news of that', async (kind, parent) => {
    const [here, there] = [await statusAt(node()), await statusAt(node(2))];
    const work = await begin(KINDS[kind]);
    expect(await work.inWork(() => here.set('own', 'healthy'))).toBe('applied');
    const [name] = node().tree.getChildren(parent)!;
    await run(
      node(2)
        .session.delete(`${parent}/${name}`)
        .then(() => there.set('order', 'successor')),
    );
    await bed.sim.advance(200);
    expect(await work.inWork(() => here.set('order', 'late'))).toBe('ENDED_HOLD');
    expect(await work.inWork(() => here.set('own', 'late'))).toBe('applied');
  });
});

interface Subject {
  /** Writes as someone else would. */
  write(): Promise<unknown>;
  late(): Promise<unknown>;
}

type MapWrite = (map: SharedMap<string>) => Promise<unknown>;

const ofMap = (late: MapWrite) => async (session: Session) => {
  const map = await SharedMap.open(session, '/status', { codec: text });
  return { write: () => map.set('order', 'newer'), late: () => map.sync().then(() => late(map)) };
};
const ofValue = (late: (value: SharedValue<string>) => Promise<unknown>) => async (session: Session) => {
  const value = new SharedValue(session, '/status/order', { codec: text, initial: '' });
  return { write: () => value.set('newer'), late: () => late(value) };
};
const ofZnode = (late: (session: Session) => Promise<unknown>) => async (session: Session) => ({
  write: () => session.set('/status/order', 'newer'),
  late: () => late(session),
});

const REPLACEMENTS: Record<string, (session: Session) => Promise<Subject>> = {
  'map.set': ofMap((map) => map.set('order', 'late')),
  'map.update': ofMap((map) => map.update('order', () => 'late')),
  'map.trySet': ofMap((map) => map.trySet('order', 'late', map.versionOf('order'))),
  'map.expire': ofMap((map) => map.expire('order', 60_000)),
  'map.delete': ofMap((map) => map.delete('order')),
  'tx.set': ofMap((map) => map.transaction((tx) => [tx.set('other', 'late'), tx.set('order', 'late')])),
  'tx.in': async (session) => {
    const other = await SharedMap.open(session, '/other', { codec: text });
    return ofMap((map) => other.transaction((tx) => [tx.set('order', 'late'), tx.in(map).delete('order')]))(session);
  },
  'value.set': ofValue((value) => value.set('late')),
  'value.update': ofValue((value) => value.update(async () => 'late')),
  'value.trySet': ofValue(async (value) => value.trySet('late', (await value.get()).version)),
  'session.set': ofZnode((session) => session.set('/status/order', 'late')),
  'session.setData': ofZnode((session) => session.setData('/status/order', 'late')),
  'session.delete': ofZnode((session) => session.delete('/status/order')),
  'session.deleteTree': ofZnode((session) => session.deleteTree('/status')),
  'session.multi': ofZnode((session) =>
    session.multi([
      { type: 'create', path: '/other' },
      { type: 'setData', path: '/status/order', data: 'late' },
      { type: 'setData', path: '/status/order', data: 'later' },
    ]),
  ),
  'barrier.remove': async (session) => {
    const barrier = new Barrier(session, '/barrier');
    return { write: () => barrier.remove().then(() => barrier.set()), late: () => barrier.remove() };
  },
  'queue.remove': async (session) => {
    const queue = new Queue(session, '/reminders', { codec: text });
    return { write: () => queue.remove('a').then(() => queue.put('', { id: 'a' })), late: () => queue.remove('a') };
  },
  'registration.update': async (session) => {
    const registration = new Registration(session, '/registered');
    await registration.ready();
    return { write: () => registration.update('newer'), late: () => registration.update('late') };
  },
};

const SESSIONS: Record<string, () => Promise<Session> | Session> = {
  'node.session': () => node().session,
  'a network session': () =>
    run(new Promise((resolve) => bed.sim.client().spawn(async ({ connect }) => resolve(await connect())))),
};

describe.each(Object.keys(SESSIONS))('on %s', (source) => {
  describe.each(Object.keys(REPLACEMENTS))('a late %s', (name) => {
    async function prepare() {
      const session = await SESSIONS[source]();
      const subject = await run(REPLACEMENTS[name](session));
      await run(subject.write());
      return { ...subject, ...(await lostJob(session)) };
    }

    it('is refused after another has written, and changes nothing', async () => {
      const { write, late, inWork, enter } = await prepare();
      await run(write());
      const before = await stored();
      await expect(run(enter(late))).rejects.toMatchObject({
        code: 'ENDED_HOLD',
        outcome: 'not-done',
        message: expect.stringContaining('the work under /jobs/taken/'),
      });
      expect(await inWork(late)).toBe('ENDED_HOLD');
      expect([await stored(), await stored('/status/other'), await stored('/other/order')]).toEqual([
        before,
        undefined,
        undefined,
      ]);
    });

    it('is applied otherwise, also after late writes of its own', async () => {
      const { write, late, inWork } = await prepare();
      expect([await inWork(write), await inWork(write), await inWork(late)]).toEqual(['applied', 'applied', 'applied']);
    });
  });

  it.each(['map.set', 'tx.set', 'value.set', 'session.set', 'session.setData', 'session.multi'])(
    'a %s that is in flight at the loss is its own',
    async (name) => {
      const session = await SESSIONS[source]();
      const { write, late } = await run(REPLACEMENTS[name](session));
      await run(write());
      for (const delay of [0, 0.3, 1, 2, 4]) {
        const { enter, end, inWork } = await begin(KINDS['lock.run'], undefined, session);
        const first = outcomeOf(enter(name === 'session.multi' ? write : late));
        await bed.sim.advance(delay);
        end.reject(new Error('failed'));
        expect([await run(first), await inWork(write)]).toEqual(['applied', 'applied']);
      }
    },
  );

  it('a late set does not undo a deletion, unless that is its own or an expiry', async () => {
    const session = await SESSIONS[source]();
    const [here, there] = [await statusAt(session), await statusAt(node(2))];
    await run(Promise.all([here.set('order', ''), here.set('own', ''), here.set('brief', '', { ttl: 1000 })]));
    const { inWork } = await lostJob(session);
    await run(there.sync().then(() => there.delete('order')));
    await bed.sim.advance(3000);
    expect(await inWork(() => here.set('order', 'late'))).toBe('ENDED_HOLD');
    expect(await inWork(() => here.delete('order'))).toBe('applied');
    expect(await inWork(() => here.delete('own').then(() => here.set('own', 'late')))).toBe('applied');
    expect(await inWork(() => here.set('brief', 'late'))).toBe('applied');
  });
});

describe('late work', () => {
  it('can increment, put and count beside its successor', async () => {
    const { session } = node();
    const counts = await run(SharedMap.open(node(), '/counts', { codec: int }));
    const codec = { encode: String, decode: (data: Uint8Array) => Number(new TextDecoder().decode(data)) };
    const counters = [new Counter(session, '/counter'), new Counter(session, '/custom', { codec })];
    const [queue, latch] = [new Queue(session, '/mails', { codec: text }), new CountdownLatch(session, '/latch', 9)];
    const ids = new IdAllocator(session, '/ids', { block: 1 });
    const all = () =>
      Promise.all([
        counts.increment('running'),
        ...counters.map((counter) => counter.add()),
        queue.put('mail'),
        counts.transaction((tx) => tx.put(queue, 'mail')),
        latch.countDown(),
        ids.next(),
        new Lock(session, '/lock').run(ignore),
      ]);
    const { inWork } = await lostJob();
    for (let round = 0; round < 3; round++)
      expect([await run(outcomeOf(all())), await inWork(all)]).toEqual(['applied', 'applied']);
    const totals = [
      ...counters.map((counter) => counter.get()),
      latch.left(),
      queue.counts().then(({ entries }) => entries),
    ];
    expect([counts.get('running'), ...(await run(Promise.all(totals)))]).toEqual([6, 6, 6, 3, 12]);
  });

  it('can replace its own increments, but not those of others below them', async () => {
    const counts = await run(SharedMap.open(node(), '/counts', { codec: int }));
    const { inWork } = await lostJob();
    await run(counts.increment('shared', 100));
    const reset = (key: string) => inWork(() => counts.increment(key, -1).then(() => counts.delete(key)));
    expect([await reset('own'), await reset('shared'), await reset('shared')]).toEqual([
      'applied',
      'ENDED_HOLD',
      'ENDED_HOLD',
    ]);
    expect([...counts]).toEqual([['shared', 98]]);
  });

  it('shares transactions with the increments of other lost work', async () => {
    const { session } = node();
    const [counts, counter] = [
      await run(SharedMap.open(node(), '/counts', { codec: int })),
      new Counter(session, '/counter'),
    ];
    const add = () => Promise.all([counts.increment('a'), counter.add()]);
    const branches: (() => Promise<unknown>)[] = [];
    const fail = () => Promise.reject(branches.push(AsyncResource.bind(add)));
    await run(
      Promise.allSettled([add(), ...Array.from({ length: 100 }, (_, i) => new Lock(session, `/locks/${i}`).run(fail))]),
    );
    const writes = countCalls(session.current!, 'multi');
    await run(Promise.all(branches.map((branch) => branch())));
    expect([counts.get('a'), await run(counter.get()), writes()]).toEqual([101, 101, 2]);
  });

  it('shares transactions among its writes of a key', async () => {
    const counts = await run(SharedMap.open(node(), '/counts', { codec: int }));
    const { inWork } = await lostJob();
    await run(counts.set('first', 0));
    const writes = countCalls(node().session.current!, 'multi');
    await inWork(() => Promise.all(Array.from({ length: 100 }, (_, i) => counts.set('own', i))));
    expect([counts.get('own'), writes()]).toEqual([99, 1]);
  });
});

describe('a late write in a race', () => {
  it.each(['map.set', 'value.set', 'session.set'])(
    'loses a race of its %s with a successor at any moment',
    async (name) => {
      const [here, there] = await run(Promise.all([1, 2].map((id) => REPLACEMENTS[name](node(id).session))));
      const outcomes = new Set();
      for (let delay = 0; delay < 16; delay += 0.25) {
        const { enter, fail } = await begin(KINDS['lock.run']);
        await fail();
        const late = outcomeOf(enter(() => pause(delay).then(here.late)));
        const newer = pause(8).then(there.write);
        await run(Promise.all([late, newer]));
        outcomes.add(await late);
        expect(await stored()).toBe('newer');
      }
      expect(outcomes).toEqual(new Set(['applied', 'ENDED_HOLD']));
    },
  );

  it.each(['map.set', 'value.set'])('has a %s judged that was planned before its session ended', async (name) => {
    const [here, there] = await run(Promise.all([1, 2].map((id) => REPLACEMENTS[name](node(id).session))));
    const { enter } = await begin();
    const late = outcomeOf(enter(() => pause(5000).then(here.late)));
    await expire(there.write);
    expect([await run(late), await stored()]).toEqual(['ENDED_HOLD', 'newer']);
  });

  it('has a write judged that has waited for its marker in another session', async () => {
    const slow = await run(node(3).openSession());
    const [here, there] = [await statusAt(slow), await statusAt(node(2))];
    await run(there.set('order', 'older').then(() => here.sync()));
    const { enter, fail } = await begin();
    bed.sim.isolate(3);
    const late = outcomeOf(enter(() => here.set('order', 'late')));
    await bed.sim.advance(3000);
    await fail();
    await run(there.set('order', 'newer'));
    bed.sim.heal();
    expect([await run(late), await stored()]).toEqual(['ENDED_HOLD', 'newer']);
  });

  it('has a call of node.session judged that has waited for the next session', async () => {
    const { enter } = await begin();
    let late: Promise<unknown> | undefined;
    node().session.once('lost', () => (late = outcomeOf(enter(() => node().session.set('/status/order', 'late')))));
    await expire(() => node(2).session.set('/status/order', 'newer'));
    expect([await run(late!), await stored()]).toEqual(['ENDED_HOLD', 'newer']);
  });
});

describe('a late write', () => {
  it("keeps the order of its work's calls, and their own errors", async () => {
    const { session } = node();
    await run(session.set('/status/order', 'older'));
    const { enter, inWork } = await lostJob();
    const both = () => Promise.all([session.setData('/status/order', 'late'), session.getData('/status/order')]);
    const [{ version }, read] = await run(enter(both));
    expect(read.text()).toBe('late');
    expect(await inWork(() => session.setData('/status/order', '', { version: version + 1 }))).toBe('BAD_VERSION');
    expect(await inWork(() => session.setData('/missing', ''))).toBe('NO_NODE');
    expect(await inWork(() => session.delete('no path'))).toBe('BAD_ARGUMENTS');
    expect(await inWork(() => session.delete('/status/order', { signal: AbortSignal.abort() }))).toBe('ABORTED');
  });

  it('delays no call of others in its session, and shares transactions with its next sets', async () => {
    const { session } = node();
    const { enter } = await lostJob();
    const writes = countCalls(session.current!, 'multi');
    const done: string[] = [];
    const all = (write: (i: number) => Promise<unknown>) =>
      Promise.all(Array.from({ length: 500 }, (_, i) => write(i)));
    const late = enter(() =>
      all((i) => session.set(`/late/${i}`, '')).then(() => all((i) => session.delete(`/late/${i}`))),
    );
    await run(
      Promise.all([
        late.then(() => done.push('late')),
        session.set('/healthy', '').then(() => done.push(`${node().tree.getChildren('/late')?.length ?? 0}`)),
      ]),
    );
    expect([Number(done[0]) <= 101, done[1], node().tree.getChildren('/late')]).toEqual([true, 'late', []]);
    expect(writes()).toBeLessThan(10);
  });

  it.each(['map.set', 'value.set'])('of %s is refused behind a write of another in its transaction', async (name) => {
    const { write } = await run(REPLACEMENTS[name](node().session));
    const [first, second] = [await begin(KINDS['lock.run']), await begin()];
    for (const { fail } of [first, second]) await fail();
    const outcomes = [first, first, second, first].map(({ enter }) => outcomeOf(enter(write)));
    expect(await run(Promise.all(outcomes))).toEqual(['applied', 'applied', 'ENDED_HOLD', 'applied']);
  });
});

describe('a late write of a map', () => {
  it('is not refused behind the deletion of a missing key, which writes nothing', async () => {
    const status = await statusAt(node());
    const { enter } = await lostJob();
    const calls = [() => status.delete('order'), () => status.set('order', 'late')];
    const both = Promise.all([status.update('order', () => undefined), status.delete('order'), ...calls.map(enter)]);
    expect([await run(outcomeOf(both)), status.get('order')]).toEqual(['applied', 'late']);
  });

  it('does not take a write for its own that has shared its turn', async () => {
    const status = await statusAt(node());
    const { enter, inWork } = await lostJob();
    const late = outcomeOf(enter(() => status.set('order', 'late')));
    await run(Promise.all([late, status.set('order', 'newer')]));
    expect([await late, await inWork(() => status.set('order', 'later'))]).toEqual(['applied', 'ENDED_HOLD']);
  });

  it('is refused whatever it writes if it names its fence', async () => {
    const counts = await run(SharedMap.open(node(), '/counts', { codec: int }));
    const { inWork, held } = await lostJob();
    expect(await inWork(() => counts.increment('a', 1, { fence: held as never }))).toBe('ENDED_HOLD');
  });
});

describe('work inside work', () => {
  const underLock = (write: (fence: never) => Promise<unknown>) => () =>
    new Lock(node().session, '/inner').run(write as never);

  it('a lost job stays late under a lock that it acquires, and with its fence', async () => {
    const status = await statusAt(node());
    const { inWork } = await lostJob();
    await run(status.set('order', 'newer'));
    expect(await inWork(underLock(() => status.set('order', 'late')))).toBe('ENDED_HOLD');
    expect(await inWork(underLock((fence) => status.set('order', 'late', { fence })))).toBe('ENDED_HOLD');
  });

  it('a lost lock stays late under another while its function runs, but not in a loop that it has scheduled', async () => {
    const [here, there] = [await statusAt(node()), await statusAt(node(2))];
    const { inWork, fail } = await begin(KINDS['lock.run']);
    await expire(() => there.set('order', 'newer'));
    const write = underLock(() => here.set('order', 'next'));
    expect(await inWork(write)).toBe('ENDED_HOLD');
    await fail();
    expect(await inWork(write)).toBe('applied');
  });

  it.each([1, 2])(
    'the next holder of a lost lock is its successor, also inside its function at server %i',
    async (id) => {
      const [here, there] = [await statusAt(node()), await statusAt(node(id))];
      const { inWork } = await begin(KINDS['lock.run']);
      await expire(() => node(2).session.set('/status/order', 'newer'));
      const next = () => new Lock(node(id).session, '/held').run(() => there.set('order', 'successor'));
      expect([await inWork(next), await inWork(() => here.set('order', 'late'))]).toEqual(['applied', 'ENDED_HOLD']);
    },
  );

  it('what lost work writes through another instance is its own only there', async () => {
    const [here, there] = [await statusAt(node()), await statusAt(node(2))];
    const { inWork } = await lostJob();
    const outcomes = [];
    for (const map of [there, there, here]) outcomes.push(await inWork(() => map.set('order', 'late')));
    expect(outcomes).toEqual(['applied', 'applied', 'ENDED_HOLD']);
  });

  it('a job or a term that lost work has started is healthy', async () => {
    const status = await statusAt(node());
    const { inWork } = await lostJob();
    const queue = new Queue(node().session, '/inner-jobs', { codec: text });
    const write = () => status.set('order', 'inner');
    await run(Promise.all([status.set('order', 'newer'), queue.put('job')]));
    expect(await inWork(() => queue.run(write))).toBe('applied');
    expect(await inWork(() => new Election(node().session, '/inner').lead(write))).toBe('applied');
  });
});

describe('healthy work', () => {
  it('sends one request for each write', async () => {
    const [status, session] = [await statusAt(node()), node().session.current!];
    await run(status.set('order', 'new'));
    const { inWork } = await begin(KINDS['lock.run']);
    const counts = ['multi', 'exists', 'getData', 'sync', 'setData'].map((name) => countCalls(session, name as never));
    await inWork(() => status.set('order', 'paid').then(() => session.setData('/status/order', 'sent')));
    expect(counts.map((count) => count())).toEqual([1, 0, 0, 0, 1]);
  });

  it('knows its own writes in a session that is ahead of its own', async () => {
    const there = await statusAt(node(2));
    const { inWork, fail } = await begin(KINDS['lock.run']);
    bed.sim.isolate(1);
    expect(await inWork(() => there.set('order', 'running'))).toBe('applied');
    await fail();
    expect(await inWork(() => there.set('order', 'failed'))).toBe('applied');
  });
});
