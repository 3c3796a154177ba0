import { expect, it } from 'vitest';
import { Err, Op } from '../../../src/base/model/codes.ts';
import { INCREMENT, manifestOf, verdictIn } from '../../../src/tree/sections.ts';
import { check, create, del, Rig, set } from './support.ts';

const MARKER = '/m/.map/mark-1';

function bed(options = {}) {
  const rig = new Rig(options);
  const owner = rig.open(1);
  for (const path of ['/m', '/m/.map']) rig.run(create(path));
  rig.run(create(MARKER, { flags: 1 }), owner);
  let version = 0;
  const propose = (ops, head = [create(MARKER)]) => {
    const manifest = set(MARKER, manifestOf(ops.map(() => INCREMENT)), version++);
    return rig.propose({ op: Op.multi, ops: [manifest, ...head, ...ops] }, owner);
  };
  const commit = () => rig.commit(1)[0].err || verdictIn(rig.tree.getData(MARKER)!.text());
  return { rig, propose, commit };
}

it('adds to outstanding increments, and logs only ordinary operations', () => {
  const { rig, propose, commit } = bed();
  const txns = ['decimal 1,2 +9000 keep .', 'decimal 4 . keep .', 'decimal 8 . . .'].map((instruction) =>
    propose([set('/m/a', instruction)]),
  );
  for (const [i, before] of [0, 3, 7].entries()) {
    expect(commit()).toEqual({ counts: [before], refusals: [] });
    expect(txns[i].digest!.value).toEqual(rig.tree.sum.toLong());
  }
  expect(txns.map(({ body }) => body.txns.slice(1).map(({ type }) => type))).toEqual([
    [Op.create, Op.create],
    [Op.setData, Op.setData],
    [Op.setData, Op.delete],
  ]);
  expect(rig.tree.getData('/m/a')!.text()).toBe('15');
});

it.each([
  set('/m/a', null),
  set('/m/a', 'int 1'),
  set('/m/a', 'float 1 . . .'),
  set('/m/a', 'int 1,x . . .'),
  set('/m/a', 'int 2147483647,1,-1 . . .'),
  set('/m/a', 'decimal Infinity . . .'),
  set('/m//', 'int 1 . . .'),
  set('', 'int 1 . . .'),
  set('/', 'int 1 +5 . .'),
  set('/missing/a', 'int 1 +5 . .'),
  del('/m/a'),
])('refuses only the malformed increment %j', (op) => {
  const { rig, propose, commit } = bed();
  propose([op, set('/m/b', 'decimal 1 . . .')]);
  expect(commit()).toMatchObject({ counts: [undefined, 0], refusals: [{ section: 0 }] });
  expect([rig.tree.getChildren('/m'), rig.tree.getChildren('/m/.map')]).toEqual([['.map', 'b'], ['mark-1']]);
});

it('computes nothing if the head fails', () => {
  const { rig, propose, commit } = bed();
  propose([set('/m/a', 'int 1 . . .')], [check('/fence', -1), create(MARKER)]);
  expect([commit(), rig.tree.has('/m/a')]).toEqual([Err.noNode, false]);
});

it('refuses the increments whose creates would make the transaction too large', () => {
  const { rig, propose, commit } = bed({ maxData: 20_000 });
  const acl = Array.from({ length: 20 }, (_, i) => ({ perms: 31, scheme: 'ip', id: `10.0.0.${i}` }));
  const ops = Array.from({ length: 100 }, (_, i) => set(`/m/${i}`, 'int 1 +5 . .'));
  propose(ops, [create(MARKER, { acl })]);
  expect([commit().refusals.length, rig.tree.getChildren('/m')!.length - 1]).toEqual([97, 3]);
});
