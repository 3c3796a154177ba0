import Long from 'long';
import { beforeAll, expect, test, vi } from 'vitest';
import { makeZxid } from '../../../src/base/model/zxid.ts';
import { SnapshotFileReader, SnapshotFileWriter } from '../../../src/io/wire/snapshot.ts';
import { compareTrees } from '../../../src/testing/checks/compare.ts';
import { STAT_WORDS } from '../../../src/tree/store/row.ts';
import { ACL_KEY } from '../../../src/tree/store/znode-table.ts';
import { ZnodeTree } from '../../../src/tree/tree.ts';
import { TreeLoader } from '../../../src/tree/tree-loader.ts';
import { thorough } from '../../support/thorough.ts';
import { create, del, Rig, session, set, text } from './support.ts';

/** More than have strings and a `Map`, which are loaded by records. */
const MANY = 180_000;

/** A tree of which the last znodes are of every kind. */
function varied(): ZnodeTree {
  const rig = new Rig({ extendedTypes: true }, new ZnodeTree());
  rig.open(1);
  rig.run(create('/many'));
  for (let i = 0; i < MANY; i++) rig.run(create(`/many/${i}`));
  const datas = [null, '', 'x', 'y'.repeat(300), 'z'.repeat(9000), 'ü'];
  for (let i = 0; i < 3000; i++) {
    const parent = i % 100 === 0 ? `/dir${i}` : `/dir${i - (i % 100)}`;
    const path = i % 100 === 0 ? parent : `${parent}/${i % 7 === 0 ? 'ä€' : 'name'}-${i}`;
    const data = datas[i % datas.length];
    rig.run(create(path, { data: data === null ? null : text(data) }), session(1));
    if (i % 11 === 0) rig.run(set(path, 'changed'));
    if (i % 13 === 0) rig.run(create(`${path}/child`));
    if (i % 26 === 0) rig.run(del(`${path}/child`));
    if (i % 17 === 0) rig.run(create(`${parent}/e${i}`, { flags: 1 }), session(1));
  }
  return rig.tree;
}

/** With `passedFor` the loader believes that there are so many znodes, once the reader knows how many there are. */
function load(file: readonly Uint8Array[], takesEncoded: boolean, passedFor = 0) {
  const loader = new TreeLoader();
  const counts = { encoded: 0, records: 0, expected: 0 };
  const size = file.reduce((sum, piece) => sum + piece.length, 0);
  const reader = new SnapshotFileReader(
    makeZxid(9, 9),
    {
      begin: (zxid, head) => loader.begin(zxid, head),
      expect(znodes) {
        counts.expected = znodes;
        loader.expect(passedFor);
      },
      nodes(batch) {
        counts.records += batch.length;
        loader.nodes(batch);
      },
      encoded(znode) {
        const isTaken = takesEncoded && loader.encoded(znode);
        if (isTaken) counts.encoded++;
        return isTaken;
      },
      end: (digest) => loader.end(digest),
    },
    size,
  );
  for (const piece of file) reader.push(piece);
  reader.end();
  return { tree: loader.tree as ZnodeTree, counts };
}

function fileOf(tree: ZnodeTree, source = tree.openSnapshot(), pieceBytes = 50_000): Uint8Array[] {
  const writer = new SnapshotFileWriter(source, pieceBytes);
  const file: Uint8Array[] = [];
  for (let piece = writer.next(); piece !== null; piece = writer.next()) file.push(Uint8Array.from(piece));
  return file;
}

let file: Uint8Array[];
beforeAll(() => {
  file = fileOf(varied());
});

test('znodes loaded from bytes equal those loaded from records', () => {
  const slow = load(file, false);
  const fast = load(file, true);
  expect(fast.counts.encoded + fast.counts.records).toBe(slow.counts.records);
  expect(fast.counts.encoded).toBeGreaterThan(10_000);
  expect(compareTrees(fast.tree, slow.tree)).toBeNull();
  expect(fast.tree.recomputeDigest()).toEqual(slow.tree.recomputeDigest());
  expect(fast.tree.table.bytes).toBe(slow.tree.table.bytes);
  expect(fast.tree.sessions.get(session(1))?.timeout).toBe(slow.tree.sessions.get(session(1))?.timeout);
  expect(fast.tree.lastZxid).toEqual(Long.fromBits(9, 9, true));
});

thorough(test)('a tree that is expected to be large is the same, also after changes of its first znodes', () => {
  const plain = load(file, true);
  const large = load(file, true, 1 << 20);
  expect(large.counts.encoded).toBeGreaterThan(plain.counts.encoded + 100_000);
  const count = plain.tree.nodeCount;
  expect(large.counts.expected / count).toBeCloseTo(1, 1);
  for (const { tree } of [plain, large]) {
    const rig = new Rig({}, tree);
    const names = tree.getChildren('/many')!.sort();
    for (const name of names.slice(0, 2000)) rig.run(del(`/many/${name}`));
    for (const name of names.slice(0, 3000)) rig.run(create(`/many/${name}`));
    for (const name of names.slice(2000, 6000)) rig.run(set(`/many/${name}`, name.repeat(20)));
  }
  expect(compareTrees(large.tree, plain.tree)).toBeNull();
  expect(large.tree.table.bytes).toBe(plain.tree.table.bytes);
});

test.each([700, 50_000])(
  'znodes written from bytes equal those written from records, in chunks of %i bytes',
  (pieceBytes) => {
    const tree = new ZnodeTree();
    const { table } = tree;
    table.expectMany();
    for (let i = 0; i < 5000; i++) {
      const name = i % 211 === 0 ? ['ä', 'abcä', '€'][i % 3] : 'n'.repeat(i % 5);
      const data = i % 9 === 0 ? null : text(i % 701 === 0 ? 'z'.repeat(9000) : 'ü'.repeat(i % 4) + 'x'.repeat(i % 7));
      const slot = table.insert(`/${i}${name}`, table.find(''), data);
      table.setCreated(slot, makeZxid(3, i), 2 ** 40 + i, 0, 0);
      table.set(slot, ACL_KEY, (i % 3) - 1);
      if (i % 2 === 0) for (let word = 0; word < STAT_WORDS; word++) table.set(slot, word, 100 * i + word);
    }
    const source = tree.openSnapshot();
    const next = vi.spyOn(source, 'next');
    const fast = fileOf(tree, source, pieceBytes);
    const slow = fileOf(tree, Object.assign(tree.openSnapshot(), { encode: undefined }));
    expect(next.mock.results.flatMap(({ value }) => value).length).toBeLessThan(4500);
    expect(Buffer.concat(fast).equals(Buffer.concat(slow))).toBe(true);
  },
);
