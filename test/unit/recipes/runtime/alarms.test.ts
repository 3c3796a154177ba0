import { describe, expect, it } from 'vitest';
import { Queue, type QueueOptions, Schedule, SharedMap, text } from 'zab-ensemble/recipes';
import { Meter } from '../support/meter.ts';
import { countCalls, numbered, PATH, QueueBed } from '../support/queue-bed.ts';

/* Idle recipes do not poll. These tests cover what must wake them. */

const MINUTE = 60_000;
const DAY = 86_400_000;

const bed = new QueueBed();
const { run, open, queueOf, namesIn } = bed;

/** A process whose clock starts right. */
async function remote(name: string) {
  const client = bed.sim.client(name);
  client.machine.jumpWall(bed.sim.machine(1).clock.wall() - client.machine.clock.wall());
  return { client, session: await run(client.connect({ timeout: 40_000 })) };
}

async function expectWithin(ms: number, promise: Promise<unknown>): Promise<void> {
  let isDone = false;
  void promise.then(() => (isDone = true));
  await bed.sim.until(() => isDone, ms);
}

describe('a sleeping waiter bypasses a stalled head', () => {
  /** Returns a function that stalls the head. */
  async function head(wait: (queue: Queue<string>) => Promise<unknown>, options: Partial<QueueOptions<string>> = {}) {
    const { client, session } = await remote('head');
    wait(new Queue(session, PATH, { codec: text, ...options })).catch(() => {});
    await bed.sim.advance(500);
    return () => bed.sim.pause(client.id, 20_000);
  }

  it('for an element that comes due', async () => {
    const stall = await head((queue) => queue.take());
    const queue = queueOf(await open());
    await run(queue.put('', { delay: 30_000 }));
    const taking = queue.take();
    await bed.sim.advance(29_000);
    stall();
    await expectWithin(3500, taking);
  });

  it('for free capacity', async () => {
    const queue = queueOf(await open(), { limit: 1 });
    await run(queue.put(''));
    const stall = await head((own) => own.put(''), { limit: 1 });
    const putting = queue.put('');
    await bed.sim.advance(10_000);
    stall();
    await run(queue.run(() => {}));
    await expectWithin(2500, putting);
  });

  it('for a new element, by its present position', async () => {
    for (let i = 0; i < 3; i++)
      queueOf(await open())
        .take({ timeout: 15_000 })
        .catch(() => {});
    await bed.sim.until(() => namesIn('consumers').length === 3);
    const stall = await head((queue) => queue.take());
    const queue = queueOf(await open());
    const taking = queue.take();
    await bed.sim.advance(30_000);
    stall();
    await run(queue.put(''));
    await expectWithin(2500, taking);
  });
});

it('an element causes no request of the waiters further back while the head has time', async () => {
  const meters: Meter[] = [];
  for (let i = 0; i < 5; i++) {
    meters.push(new Meter(await open(), bed.sim.machine(1).clock));
    queueOf(meters[i].session)
      .take()
      .catch(() => {});
    await bed.sim.advance(10_000);
  }
  for (const meter of meters) meter.requests = 0;
  await run(queueOf(await open()).put(''));
  await bed.sim.advance(1500);
  expect([namesIn('taken').length, ...meters.slice(2).map(({ requests }) => requests)]).toEqual([1, 0, 0, 0]);
});

it('a waiting consumer keeps its list of many elements', async () => {
  const session = await open();
  const queue = queueOf(session);
  await run(queueOf(session).putAll(numbered(110)));
  await run(queueOf(await open()).takeAll(110));
  const lists = countCalls(session, 'getChildren', /entries$/);
  const taking = queue.take();
  await bed.sim.advance(11 * MINUTE);
  await run(queue.put('new'));
  expect([(await run(taking)).value, lists()]).toEqual(['new', 1]);
});

it('a consumer sleeps while another holds an element that it cannot decode', async () => {
  const [meter, other] = [new Meter(await open(), bed.sim.machine(1).clock), queueOf(await open())];
  const codec = { encode: text.encode, decode: (): string => expect.unreachable() };
  await run(other.put(''));
  queueOf(meter.session, { codec, unreadableTimeout: 5000 })
    .take()
    .catch(() => {});
  await bed.sim.advance(1000);
  const delivery = await run(other.take());
  await bed.sim.advance(10_000);
  meter.requests = 0;
  await bed.sim.advance(10_000);
  expect(meter.requests).toBe(0);
  await run(delivery.release());
  // The element's time has stood still while it was held.
  await bed.sim.advance(3000);
  expect(namesIn('set-aside')).toEqual([]);
  await bed.sim.until(() => namesIn('set-aside').length === 1, 3000);
});

describe('a step past a distant time', () => {
  const firstRun = (schedule: Schedule) => new Promise((resolve) => schedule.run(resolve).catch(() => {}));

  it('of the ensemble alone reaches all queues of a session with its next reading', async () => {
    const { session } = await remote('worker');
    const queues = numbered(10).map((i) => new Queue(session, `/${i}`, { codec: text }));
    const taking = Promise.all(queues.map((queue) => queue.put('', { delay: DAY }).then(() => queue.take())));
    await bed.sim.advance(5000);
    bed.sim.machine(1).jumpWall(DAY);
    await expectWithin(MINUTE, taking);
  });

  it('of the ensemble alone reaches all schedules of a session with its next poll', async () => {
    const { session } = await remote('worker');
    const runs = Promise.all(numbered(3).map((i) => firstRun(new Schedule(session, `/${i}`, { every: 1000 * DAY }))));
    await bed.sim.advance(2 * MINUTE);
    bed.sim.machine(1).jumpWall(1000 * DAY);
    await expectWithin(9 * MINUTE, runs);
  });

  it('of the other processes of a schedule reaches the elected one', async () => {
    const all = [await remote('a'), await remote('b'), await remote('c')];
    const runs: Promise<unknown>[] = [];
    for (const { session } of all) {
      runs.push(firstRun(new Schedule(session, '/job', { every: 1000 * DAY })));
      await bed.sim.advance(1000);
    }
    await bed.sim.advance(3 * MINUTE);
    for (const { client } of all.slice(1)) client.machine.jumpWall(1000 * DAY);
    await expectWithin(MINUTE + 5000, runs[0]);
  });

  it('expires the key of a map', async () => {
    const map = await run(SharedMap.open(await open(), '/map', { codec: text }));
    await run(map.set('key', '', { ttl: DAY }));
    await bed.sim.advance(5000);
    bed.sim.machine(1).jumpWall(DAY);
    await expectWithin(2000, new Promise((resolve) => map.on('change', resolve)));
  });
});
