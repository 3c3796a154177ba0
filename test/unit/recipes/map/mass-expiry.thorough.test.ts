import { afterEach, expect, it, vi } from 'vitest';
import { SharedMap, text } from 'zab-ensemble/recipes';
import { Draft } from '../../../../src/recipes/map/draft.ts';
import { numbered, QueueBed } from '../support/queue-bed.ts';

const KEYS = 10_000;

const bed = new QueueBed(3);

afterEach(() => void vi.restoreAllMocks());

it('the maps of a fleet leave a mass expiry to one of them', async () => {
  const { sim, run } = bed;
  const open = (id: number) => SharedMap.open(sim.node(id), '/map', { codec: text });
  const writer = await run(open(1));
  await run(Promise.all(numbered(KEYS).map((key) => writer.set(key, '', { ttl: 10_000 }))));
  await run(writer.close());
  await sim.advance(11_000);
  const planned = vi.spyOn(Draft.prototype, 'delete');
  await run(Promise.all(sim.servers.map(open)));
  expect(sim.node(1).tree.getChildren('/map')).toEqual(['.map']);
  expect(planned.mock.calls.length).toBeLessThan(1.5 * KEYS);
});
