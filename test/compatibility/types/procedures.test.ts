import { expect, expectTypeOf, test } from 'vitest';
import type { EnsembleNode, Session } from '../../../src/index.ts';
import { createSimulation } from '../../../src/testing/index.ts';
import { type Procedures, procedures } from './procedures.ts';

test('the type of a result describes the value that arrives, in process and over the network', async () => {
  using sim = createSimulation({ seed: 1, ensemble: { procedures } });
  await sim.start();
  await sim.run(async () => {
    const node: EnsembleNode<Procedures> = sim.node(1);
    const remote: Session<Procedures> = await sim.connect();
    for (const session of [node.session, await node.openSession(), remote]) {
      const { result: sum } = await session.call('add', { a: 1, b: 2 });
      const { result: nothing } = await session.call('touch');
      const { result: greeting } = await session.call('greet', 'you');
      const { result: lossy } = await session.call('lossy');
      expectTypeOf(sum).toEqualTypeOf<number>();
      expectTypeOf(nothing).toEqualTypeOf<undefined>();
      expectTypeOf(greeting).toEqualTypeOf<string | undefined>();
      expect([sum, nothing, greeting]).toEqual([3, undefined, 'hi you']);
      expect(lossy).toEqual({
        date: '1970-01-01T00:00:00.000Z',
        list: [1, null],
        point: { x: 1 },
        missing: undefined,
      } satisfies typeof lossy);
    }
  });
});
