import { expect, test } from 'vitest';
import { JsonLimitError, parseLimitedJson } from '../../../../src/base/util/json.ts';
import { parseSubtree } from '../../../../src/cli/subtree/file-format.ts';
import { bestFormat } from '../../../../src/operations/admin/page/format.ts';
import { json } from '../../../../src/recipes/values/codecs.ts';
import { recordCodec } from '../../../../src/recipes/values/records.ts';
import { Chance } from '../../../../src/testing/time/chance.ts';

const STRINGS = ['', 'a', '"', '\\', '\\"', '\\\\', '[{', ']}', ',:', '":', '\n', 'é'];
const nested = (depth: number): Uint8Array => Buffer.from('['.repeat(depth) + ']'.repeat(depth));

/** `JSON.parse` of Node.js 26 can read an escaped key as the backslash that an earlier text had in its place. */
const MISREADS_KEYS = ['\\', '\n'].some((key) => !(key in JSON.parse(JSON.stringify({ probe: 1, [key]: 1 }))));

function randomValue(chance: Chance, levels: number): unknown {
  if (levels === 0 || chance.chance(0.2)) return chance.pick([...STRINGS, -1.5e30, 0, true, null]);
  const items = Array.from({ length: chance.below(4) }, () => randomValue(chance, levels - 1));
  return chance.chance(0.5) ? items : Object.fromEntries(items.map((item) => [chance.pick(STRINGS), item]));
}

function measure(root: unknown) {
  const keys = new Set<string>();
  const found = { depth: 0, values: 0, containers: 0 };
  const visit = (value: unknown, depth: number): void => {
    found.values++;
    if (typeof value !== 'object' || value === null) return;
    found.containers++;
    found.depth = Math.max(found.depth, depth);
    if (!Array.isArray(value)) for (const key of Object.keys(value)) keys.add(key);
    for (const item of Object.values(value)) visit(item, depth + 1);
  };
  visit(root, 1);
  return { ...found, keys: keys.size };
}

test('each limit is exact, whatever the strings and the whitespace contain', () => {
  const chance = new Chance(1, 'json');
  for (let i = 0; i < 500; i++) {
    const value = [{ a: 0 }, randomValue(chance, 5)];
    const text = JSON.stringify(value, null, i % 3);
    const limits = measure(value);
    const parsed = parseLimitedJson(text, limits);
    if (!MISREADS_KEYS || !text.includes('\\')) expect(parsed).toEqual(value);
    for (const [name, limit] of Object.entries(limits))
      expect(() => parseLimitedJson(text, { ...limits, [name]: limit - 1 }), text).toThrow(JsonLimitError);
  }
});

test.each(['', '"', '"\\', '[1,', ']]', '{"a"::1}'])('%j is a syntax error', (text) => {
  expect(() => parseLimitedJson(text, { depth: 2, keys: 5 })).toThrow(SyntaxError);
});

test('the densest valid export is within the limits', () => {
  const acl = Array(20_000).fill({ scheme: '', id: '', perms: '' });
  const children = Array.from({ length: 20_000 }, (_, i) => ({ path: `/${i.toString(36)}`, data: '' }));
  const file = { format: 'zab-ensemble subtree', version: 1, path: '/', znodes: [{ path: '/', acl }, ...children] };
  expect(parseSubtree(JSON.stringify(file)).znodes).toHaveLength(20_001);
});

test("a recipe's own record has limits, and a value of the application has none", () => {
  const plan = { ...Array(60_000).fill('a') };
  expect(recordCodec().decode(Buffer.from(JSON.stringify(plan)))).toEqual(plan);
  expect(() => recordCodec().decode(nested(9))).toThrow('more than 8 levels of nesting');
  expect(Array.isArray(json().decode(nested(20_000)))).toBe(true);
});

test('the page shows JSON beyond its limits as text', () => {
  const wide = Buffer.from(JSON.stringify(Array(100_000).fill(0)));
  expect([nested(100), nested(101), wide].map(bestFormat)).toEqual(['json', 'text', 'text']);
});
