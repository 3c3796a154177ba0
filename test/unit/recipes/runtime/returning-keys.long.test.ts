import { expect, it } from 'vitest';
import type { Session } from 'zab-ensemble';
import { int, SharedMap } from 'zab-ensemble/recipes';
import { repeatedDeletions } from '../../../support/table-churn.ts';
import { numbered, QueueBed } from '../support/queue-bed.ts';

const bed = new QueueBed();
const { run, queueOf } = bed;
const OTHERS = numbered(300);
const ignore = (): void => {};

/** Repeats `step`, and expects that no key has left one dead entry in a large table for each time. */
async function expectSteady(step: () => Promise<unknown>): Promise<void> {
  const deletions = await repeatedDeletions(async () => {
    for (let i = 0; i < 20; i++) await run(step());
  });
  expect(deletions).toBeLessThan(3);
}

const SESSIONS: [string, () => Promise<Session>][] = [
  ['in process', bed.open],
  ['over the network', () => run(bed.sim.connect())],
];

it.each(SESSIONS)('an ephemeral znode with its own ACL comes and goes among many, %s', async (_, open) => {
  const session = await open();
  const create = (name: string) =>
    session.create(`/${name}`, '', {
      mode: 'ephemeral',
      acl: [
        { perms: 31, scheme: 'world', id: 'anyone' },
        { perms: 1, scheme: 'digest', id: `${name}:hash` },
      ],
    });
  await run(Promise.all(OTHERS.map(create)));
  await expectSteady(() => create('flag').then(() => session.delete('/flag')));
});

it.each(SESSIONS)('watches come and go among many, %s', async (_, open) => {
  const session = await open();
  for (const name of OTHERS) session.watch(`/${name}`, ignore);
  await run(Promise.all(OTHERS.map((name) => session.exists(`/absent-${name}`, { watch: ignore }))));
  await expectSteady(async () => {
    const stop = session.watch('/other', ignore);
    await session.exists('/flag', { watch: ignore });
    await session.create('/flag');
    await session.delete('/flag');
    stop();
  });
});

it('a session gains and loses its only ephemeral znode and its only watch among many sessions', async () => {
  for (const name of OTHERS) {
    const other = await bed.open();
    await run(other.create(`/${name}`, '', { mode: 'ephemeral' }));
    await run(other.exists('/flag', { watch: ignore }));
    await run(other.exists('/absent', { watch: ignore }));
  }
  const session = await bed.open();
  await expectSteady(async () => {
    await session.exists('/flag', { watch: ignore });
    await session.create('/flag', '', { mode: 'ephemeral' });
    await session.delete('/flag');
  });
});

it.each(SESSIONS)('a key is absent or comes and goes in a large map, %s', async (_, open) => {
  const map = await run(SharedMap.open(await open(), '/map', { codec: int }));
  await run(Promise.all(OTHERS.map((key) => map.set(key, 1, { ttl: 600_000 }))));
  await expectSteady(async () => {
    await map.transaction((tx) => tx.get('paused') ?? tx.set('0', 2));
    await map.increment('flag', 1, { ttl: 60_000 });
    await map.delete('flag');
  });
});

it('an id comes and goes in a long queue', async () => {
  const queue = queueOf(await bed.open());
  await run(queue.putAll(OTHERS));
  await run(queue.run(ignore));
  await expectSteady(async () => {
    await queue.put('urgent', { id: 'same', priority: 1 });
    await queue.run(ignore);
  });
});
