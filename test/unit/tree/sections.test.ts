import { expect, it } from 'vitest';
import { Err, Op } from '../../../src/base/model/codes.ts';
import { footprintOf } from '../../../src/tree/footprint.ts';
import { manifestOf, verdictIn } from '../../../src/tree/sections.ts';
import { check, create, del, Rig, set, text } from './support.ts';

const MARKER = '/mark-1';

function bed(options = {}) {
  const rig = new Rig(options);
  const owner = rig.open(1);
  rig.run(create(MARKER, { flags: 1 }), owner);
  rig.run(create('/a'));
  let version = 0;
  const propose = (sections, head = []) => {
    const manifest = set(MARKER, manifestOf(sections.map(({ length }) => length)), version++);
    return rig.propose({ op: Op.multi, ops: [manifest, ...head, ...sections.flat()] }, owner);
  };
  const verdict = () => verdictIn(rig.tree.getData(MARKER)!.text()).refusals;
  const run = (sections, head = []) => {
    propose(sections, head);
    return rig.commit()[0].err || verdict();
  };
  return { rig, owner, propose, verdict, run };
}

it('undoes a refused section, keeps the others, and logs only ordinary operations', () => {
  const { rig, run } = bed();
  const refused = [set('/a', 'lost'), create('/a/lost'), check('/a', 9), del('/a/kept')];
  expect(run([[set('/a', 'kept'), create('/a/kept')], refused, [], [check('/a', 1), create('/a/last')]])).toEqual([
    { section: 1, operation: 2, err: Err.badVersion },
  ]);
  expect([rig.tree.getData('/a')!.text(), rig.tree.getChildren('/a')!.sort()]).toEqual(['kept', ['kept', 'last']]);
  const types = [Op.setData, Op.setData, Op.create, ...Array(5).fill(Op.check), Op.create];
  expect(rig.log.at(-1)!.body.txns.map(({ type }) => type)).toEqual(types);
});

it('applies no section if the head fails', () => {
  const { rig, run } = bed();
  expect(run([[create('/b')], [create('/c')]], [check('/fence', -1)])).toBe(Err.noNode);
  expect([rig.tree.has('/b'), rig.tree.has('/c'), rig.tree.exists(MARKER)!.version]).toEqual([false, false, 0]);
});

it('gives random sections the results of separate multis, also while transactions are outstanding', () => {
  const [shared, separate] = [bed(), bed()];
  let state = 1;
  const pick = (choices) => choices[(state = (state * 48271) % 0x7fffffff) % choices.length];
  const operation = () => {
    const [path, version] = [pick(['/a', '/b', '/a/c', '/a/d']), pick([-1, -1, 0, 1])];
    return pick([
      create(path, { flags: pick([0, 1]) }),
      del(path, version),
      set(path, `${state}`, version),
      check(path, version),
    ]);
  };
  const view = ({ rig }) =>
    [...rig.tree.walk('/')]
      .filter(([path]) => path !== MARKER)
      .map(([path, znode]) => `${path} ${znode.text()} ${znode.stat.version} ${znode.stat.cversion}`);
  for (let round = 0; round < 300; round++) {
    const expected = [0, 1, 2].map(() => {
      const sections = Array.from({ length: 6 }, () => Array.from({ length: pick([1, 2, 3]) }, operation));
      const errors = sections.map((ops, section) => ({
        section,
        err: separate.rig.err({ op: Op.multi, ops }, separate.owner),
      }));
      return { txn: shared.propose(sections), refusals: errors.filter(({ err }) => err !== 0), tree: view(separate) };
    });
    for (const { txn, refusals, tree } of expected) {
      expect(shared.rig.commit(1)[0].err).toBe(0);
      expect(shared.verdict()).toMatchObject(refusals);
      expect(view(shared)).toEqual(tree);
      expect(Object.values(txn.digest!)).toContainEqual(shared.rig.tree.sum.toLong());
    }
  }
});

const sized = (path: string, bytes: number) => create(path, { data: text('x'.repeat(bytes)) });
const GROWING = [
  [sized('/a/1', 4000)],
  [sized('/a/2', 4000), del('/missing')],
  [sized('/a/3', 4000)],
  [sized('/a/4', 4000)],
];
const OVER_LIMIT = [
  { section: 1, err: Err.noNode },
  { section: 3, err: Err.quotaExceeded },
];

it('counts only the applied sections against the memory budget', () => {
  let budget = Number.POSITIVE_INFINITY;
  const { rig, run } = bed({ budget: () => budget });
  budget = footprintOf(rig.tree) + 10_000;
  expect(run(GROWING)).toMatchObject(OVER_LIMIT);
});

it('counts only the applied sections against a quota', () => {
  const { rig, run } = bed({ enforceQuota: true });
  rig.run(create('/zookeeper/quota/a'));
  rig.run(create('/zookeeper/quota/a/zookeeper_limits', { data: text('count=-1,bytes=-1=;byteHardLimit=10000') }));
  rig.run(create('/zookeeper/quota/a/zookeeper_stats', { data: text('count=0,bytes=0') }));
  expect(run(GROWING)).toMatchObject(OVER_LIMIT);
});

it.each([
  ['is not in a marker', [set('/own', manifestOf([1, 1]), 0)]],
  ['is in a znode that the session does not own', [set('/mark-2', manifestOf([1, 1]), 0)]],
  ['has no version', [set(MARKER, manifestOf([1, 1]))]],
  ['includes itself', [set(MARKER, manifestOf([2, 1]), 0)]],
  ['has a negative length', [set(MARKER, manifestOf([-1, 1, 1]), 0)]],
  ['has no numbers', [set(MARKER, manifestOf(['x', 1]), 0)]],
  ['has too many sections', [set(MARKER, manifestOf([...Array(5000).fill(0), 1, 1]), 0)]],
  ['is in a marker that the multi deletes', [set(MARKER, manifestOf([1, 1]), 0), del(MARKER)]],
])('a multi stays all or nothing if its manifest %s', (_name, head) => {
  const { rig, owner } = bed();
  rig.run(create('/own', { flags: 1 }), owner);
  rig.run(create('/mark-2'), owner);
  expect(rig.err({ op: Op.multi, ops: [...head, create('/b'), del('/missing')] }, owner)).toBe(Err.noNode);
  expect(rig.tree.has('/b')).toBe(false);
});
