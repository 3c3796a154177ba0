import { expect, it } from 'vitest';
import { Err, Op, Perms } from '../../../src/base/model/codes.ts';
import { footprintOf } from '../../../src/tree/footprint.ts';
import { manifestOf, textOfIncrements, verdictIn } from '../../../src/tree/sections.ts';
import { check, create, Rig, set, text } from './support.ts';

const HOME = '/m/.map';
const MARKER = `${HOME}/mark-1`;

function bed(options = {}) {
  const rig = new Rig(options);
  const owner = rig.open(1);
  for (const path of ['/m', HOME]) rig.run(create(path));
  rig.run(create(MARKER, { flags: 1 }), owner);
  let version = 0;
  const propose = (fields, { head = [], sections = [], ...more } = {}) => {
    const manifest = set(MARKER, manifestOf(sections.map(({ length }) => length)), version++);
    const sentinel = create(HOME, { data: text(textOfIncrements(fields)), ...more });
    return rig.propose({ op: Op.multi, ops: [manifest, ...head, sentinel, ...sections.flat()] }, owner);
  };
  const commit = () => rig.commit(1)[0].err || verdictIn(rig.tree.getData(MARKER)!.text());
  return { rig, propose, commit };
}

it('adds to outstanding increments, and logs only ordinary operations', () => {
  const { rig, propose, commit } = bed();
  const txns = [
    ['é', '1,2', 'decimal +9000 keep'],
    ['é', '4', 'decimal  keep'],
    ['é', '8', 'decimal'],
  ].map((fields) => propose(fields));
  for (const [i, before] of [0, 3, 7].entries()) {
    expect(commit()).toEqual({ counts: [before], refusals: [] });
    expect(txns[i].digest!.value).toEqual(rig.tree.sum.toLong());
  }
  expect(txns.map(({ body }) => body.txns.slice(1).map(({ type }) => type))).toEqual([
    [Op.check, Op.create, Op.create],
    [Op.check, Op.setData, Op.setData],
    [Op.check, Op.setData, Op.delete],
  ]);
  expect(rig.tree.getData('/m/é')!.text()).toBe('15');
});

it('reports the sections and the increments of one multi', () => {
  const { rig, propose, commit } = bed();
  propose(['a', '5', 'decimal', 'b', '7', ''], { sections: [[check('/missing', -1)], [create('/m/c')]] });
  expect(commit()).toEqual({ counts: [0, 0], refusals: [{ section: 0, operation: 0, err: Err.noNode }] });
  expect(['a', 'b', 'c'].map((name) => rig.tree.getData(`/m/${name}`)?.text())).toEqual(['5', '7', 'x']);
});

it.each([
  ['a', '1', ''],
  ['a', '1', 'float'],
  ['a', '1,x', 'int'],
  ['a', '2147483647,1,-1', 'int'],
  ['a', 'Infinity', 'decimal'],
  ['..', '1', 'int +5'],
  ['\0', '1', 'int'],
  ['.map', '1', 'int'],
  ['', '1', 'int'],
])('refuses only the increment %j, %j, %j', (...fields) => {
  const { rig, propose, commit } = bed();
  propose([...fields, 'b', '1', 'decimal']);
  expect(commit().counts).toEqual([{ err: expect.any(Number) }, 0]);
  expect([rig.tree.getChildren('/m'), rig.tree.getChildren(HOME)]).toEqual([['.map', 'b'], ['mark-1']]);
});

it.each([
  ['the head fails', ['a', '1', 'int'], [check('/fence', -1)], Err.noNode],
  ['a field is missing', ['a', '1', 'int', 'b'], [], Err.nodeExists],
  ['there are too many', Array(5000).fill(['a', '1', 'int']).flat(), [], Err.nodeExists],
])('computes nothing if %s', (_what, fields, head, err) => {
  const { rig, propose, commit } = bed();
  propose(fields, { head });
  expect([commit(), rig.tree.has('/m/a')]).toEqual([err, false]);
});

it('refuses the increments whose creates would make the transaction too large', () => {
  const { rig, propose, commit } = bed({ maxData: 20_000 });
  const acl = Array.from({ length: 20 }, (_, i) => ({ perms: 31, scheme: 'ip', id: `10.0.0.${i}` }));
  propose(Array.from({ length: 100 }, (_, i) => [`${i}`, '1', 'int +5']).flat(), { acl });
  expect([commit().counts.filter((count) => count === 0).length, rig.tree.getChildren('/m')!.length - 1]).toEqual([
    2, 2,
  ]);
});

it('refuses the increments of existing keys that would make the transaction too large', () => {
  const { rig, propose, commit } = bed({ maxData: 20_000 });
  const names = Array.from({ length: 100 }, (_, i) => `${i}`.padStart(34, 'k'));
  for (const name of names) rig.run(create(`/m/${name}`, { data: text('7') }));
  propose(names.flatMap((name) => [name, '1', 'decimal']));
  expect(commit().counts).toEqual([...Array(48).fill(7), ...Array(52).fill({ err: Err.badArguments })]);
});

it.each(['decimal', 'decimal +5000'])('refuses a key that the sender may only read, with the terms %s', (terms) => {
  const { rig, propose, commit } = bed();
  rig.run(create('/m/a', { data: text('7'), acl: [{ perms: Perms.READ, scheme: 'world', id: 'anyone' }] }));
  propose(['a', '1', terms, 'b', '1', '']);
  expect([commit().counts, rig.tree.getData('/m/a')!.text()]).toEqual([[{ err: Err.noAuth }, 0], '7']);
});

it.each(['int', 'int +5000'])('a full tree refuses only a new key, with the terms %s', (terms) => {
  let budget = Infinity;
  const { rig, propose, commit } = bed({ budget: () => budget });
  propose(['a', '1', terms]);
  commit();
  budget = footprintOf(rig.tree);
  propose(['b'.repeat(200), '1', terms, 'a', '1', '']);
  expect(commit().counts).toEqual([{ err: Err.quotaExceeded }, 1]);
  expect(rig.tree.getChildren('/m')).toEqual(['.map', 'a']);
});

it('never writes the marker, to which the verdict is added later', () => {
  const rig = new Rig();
  const owner = rig.open(1);
  rig.run(create('/mark-1', { flags: 1 }), owner);
  const expiry = create('/expires-mark-1', { data: text('0') });
  const sentinel = create('/', { data: text(textOfIncrements(['mark-1', '1', 'int'])) });
  const txn = rig.propose({ op: Op.multi, ops: [set('/mark-1', manifestOf([]), 0), expiry, sentinel] }, owner);
  rig.commit();
  expect(txn.digest!.value).toEqual(rig.tree.sum.toLong());
  expect(verdictIn(rig.tree.getData('/mark-1')!.text()).counts).toEqual([{ err: Err.badArguments }]);
});
