import { expect, it } from 'vitest';
import { StateSink } from '../../../../src/operations/archive/state-sink.ts';
import { ExactSnapshot } from '../../../../src/tree/exact-snapshot.ts';
import { Monkey, mulberry } from '../../tree/monkey.ts';
import { dump, Rig } from '../../tree/support.ts';

it('holds its initial state while random transactions change the tree', () => {
  for (let seed = 1; seed <= 100; seed++) {
    const random = mulberry(seed);
    const [rig, monkey] = [new Rig(), new Monkey(random)];
    const { tree } = rig;
    const apply = tree.apply.bind(tree);
    tree.apply = (txn, wantResult) => {
      ExactSnapshot.beforeApply(tree, txn);
      return apply(txn, wantResult);
    };
    const change = (count: number): void => {
      for (let i = 0; i < count; i++) monkey.step(rig);
      rig.commit();
    };
    change(200);
    const [before, source, sink] = [dump(tree), new ExactSnapshot(tree), new StateSink(true)];
    sink.begin(source.zxid, source.head);
    for (let batch = source.next(); batch.length > 0; batch = source.next()) {
      sink.nodes(batch);
      change(random(30));
    }
    sink.end(source.digest());
    source.close();
    expect(dump(sink.state().tree), `seed ${seed}`).toEqual(before);
    expect(sink.state().isExact).toBe(true);
  }
});
