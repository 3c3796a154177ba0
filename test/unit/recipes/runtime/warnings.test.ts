import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { Session } from 'zab-ensemble';
import {
  Group,
  json,
  mirrorTree,
  Queue,
  Registration,
  Schedule,
  SharedMap,
  SharedValue,
  text,
} from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import type { Simulator } from '../../../../src/testing/simulator.ts';

const PATH = '/recipe';
const SECRET = { acl: [{ perms: 31, scheme: 'digest', id: 'owner:hash' }] };

let sim: Simulator;
let session: Session;
let warnings: string[];

beforeEach(async () => {
  sim = createSimulation({ seed: 4, servers: 1 });
  await sim.start();
  warnings = [];
  const logger = (level: string, line: string): void =>
    void (level === 'warn' && line.startsWith(PATH) && warnings.push(line));
  session = await sim.run(sim.connect({ logger }));
  await sim.run(session.create(PATH));
});
afterEach(() => sim.close());

const broken = (): never => {
  throw new Error('broken');
};

/** Opens a recipe, passes it to `listen`, and makes it lose work or data. */
type Loss = (listen: (recipe: { on(event: never, listener: () => void): unknown }) => void) => Promise<unknown>;

const losses: [name: string, event: string, warning: string, loss: Loss][] = [
  [
    'a worker',
    'deadLetter',
    'became the dead letter',
    async (listen) => {
      const queue = new Queue(session, PATH, { codec: text });
      listen(queue.on('failed', () => {}));
      await queue.putAll(['a', 'b', 'c']);
      queue.work(broken, { attempts: 1 }).catch(() => {});
    },
  ],
  [
    'a worker',
    'failed',
    'attempt 1 of',
    async (listen) => {
      const queue = new Queue(session, PATH, { codec: text });
      listen(queue);
      await queue.putAll(['a', 'b', 'c']);
      queue.work((_, attempt) => attempt === 1 && broken()).catch(() => {});
    },
  ],
  ...['deadLetter', 'unreadable'].map((event): (typeof losses)[number] => [
    'a consumer',
    event,
    'cannot be read',
    async (listen) => {
      const queue = new Queue(session, PATH, { codec: json() });
      listen(queue);
      await new Queue(session, PATH, { codec: text }).putAll(['{', '[']);
      await queue.tryTake();
    },
  ]),
  [
    'a map',
    'unreadable',
    'cannot read the key "a"',
    async (listen) => {
      listen(await SharedMap.open(session, PATH, { codec: json() }));
      for (const key of ['a', 'b']) await session.create(`${PATH}/${key}`, '{');
    },
  ],
  [
    'a live value',
    'unreadable',
    'keeps its last value',
    async (listen) => {
      listen(await new SharedValue(session, PATH, { codec: json(), initial: 1 }).follow());
      await session.setData(PATH, '{');
    },
  ],
  [
    'a live value',
    'end',
    'no longer updated',
    async (listen) => {
      listen(await new SharedValue(session, PATH, { codec: json(), initial: 1 }).follow());
      sim.crash(1);
    },
  ],
  [
    'a group',
    'unreadable',
    'omits secret',
    async (listen) => {
      await session.create(`${PATH}/secret`, '', { ...SECRET, mode: 'ephemeral' });
      listen(new Group(session, PATH));
    },
  ],
  [
    'a group',
    'failed',
    'NO_AUTH',
    async (listen) => {
      await session.setAcl(PATH, SECRET.acl);
      listen(new Group(session, PATH));
    },
  ],
  ['a registration', 'failed', 'NODE_EXISTS', async (listen) => listen(new Registration(session, PATH, ''))],
  [
    'a mirror',
    'unreadable',
    'NO_AUTH',
    async (listen) => {
      await session.create(`${PATH}/secret`, '', SECRET);
      listen(mirrorTree(session, PATH));
    },
  ],
  [
    'a schedule',
    'failed',
    'attempt 1 for',
    async (listen) => {
      const schedule = new Schedule(session, PATH, { every: 10_000, attempts: 2, backoff: () => 0 });
      listen(schedule);
      schedule.run((_, attempt) => attempt === 1 && broken()).catch(() => {});
    },
  ],
  [
    'a schedule',
    'missed',
    'was not started',
    async (listen) => {
      const schedule = new Schedule(session, PATH, { every: 1000 });
      listen(schedule);
      schedule.run(() => new Promise<void>((resolve) => sim.clock.setTimer(5000, resolve))).catch(() => {});
    },
  ],
  [
    'a schedule',
    'interrupted',
    'is not repeated',
    async (listen) => {
      const other = await sim.openSession(1);
      await new Promise((started) => {
        const job = (): Promise<never> => new Promise(() => started(other.close()));
        new Schedule(other, PATH, { every: 10_000 }).run(job).catch(() => {});
      });
      const schedule = new Schedule(session, PATH, { every: 10_000 });
      listen(schedule);
      schedule.run(() => {}).catch(() => {});
    },
  ],
];

describe.each(losses)('%s with the event %s', (_, event, warning, loss) => {
  it('warns once if it has no listener', async () => {
    await sim.run(loss(() => {}));
    await sim.until(() => warnings.length > 0);
    await sim.advance(30_000);
    expect(warnings).toEqual([expect.stringContaining(warning)]);
  });

  it('does not warn if it has one', async () => {
    let isHeard = false;
    await sim.run(loss((recipe) => recipe.on(event as never, () => (isHeard = true))));
    await sim.until(() => isHeard);
    expect(warnings).toEqual([]);
  });
});

it('warns of the entries that a map cannot read when it opens', async () => {
  for (const key of ['a', 'b']) await sim.run(session.create(`${PATH}/${key}`, '{'));
  await sim.run(SharedMap.open(session, PATH, { codec: json() }));
  expect(warnings).toEqual([expect.stringContaining('cannot read 2 of its entries')]);
});

it('warns of an element that is left to other consumers', async () => {
  await sim.run(new Queue(session, PATH, { codec: json() }).putAll([1, 2]));
  await sim.run(new Queue(session, PATH, { codec: json(broken) }).tryTake());
  expect(warnings).toEqual([expect.stringContaining('left to other consumers')]);
});

it('does not warn of a live value whose session the application closes', async () => {
  const live = await sim.run(new SharedValue(session, PATH, { codec: json(), initial: 1 }).follow());
  await sim.run(session.close());
  await sim.until(() => !live.isCurrent);
  await sim.advance(1000);
  expect(warnings).toEqual([]);
});
