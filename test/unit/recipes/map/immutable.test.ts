import { runInNewContext } from 'node:vm';
import { expect, it } from 'vitest';
import { orUndefined } from '../../../../src/base/util/exceptions.ts';
import { frozenJson, immutable, readable } from '../../../../src/recipes/map/immutable.ts';

it('leaves instances of classes alone, with all that they refer to', () => {
  const locale = { cache: {} };
  class Day {
    readonly locale = locale;
  }
  class Registry extends Map {}
  const value = { days: [new Day()], by: new Map([['a', new Day()]]), registry: new Registry(), pattern: /a/g };
  expect(immutable(value)).toBe(value);
  const foreign = [value.days[0], value.by.get('a'), value.registry, value.pattern, locale, locale.cache];
  expect(foreign.filter((object) => Object.isFrozen(object))).toEqual([]);
  expect([value, value.days, value.by].every((object) => Object.isFrozen(object))).toBe(true);
});

it('freezes objects without a prototype, and those of another realm', () => {
  const value = [Object.create(null), runInNewContext('({ list: [{}] })')];
  immutable(value);
  expect([...value, value[1].list[0]].every((object) => Object.isFrozen(object))).toBe(true);
});

it.each(['{"a":[1,"two",{"b":null}],"__proto__":{"c":[[]]}}', '"text"', `${'['.repeat(5000)}${']'.repeat(5000)}`])(
  'parsed JSON is frozen and counted like any other value (%#)',
  (text) => {
    const [fast, general] = [frozenJson, immutable].map((freeze) => {
      const size = { data: 0, objects: 0, isOpaque: false };
      const all = [freeze(JSON.parse(text), size)];
      for (const value of all) if (typeof value === 'object' && value !== null) all.push(...Object.values(value));
      return [size, all.map((value) => Object.isFrozen(value))];
    });
    expect(fast).toEqual(general);
  },
);

it.each([() => new Map([[1, 2]]), () => new Set([1]), () => new Date(0)])('no method changes %s', (create) => {
  const value = immutable(create());
  for (const name of Object.getOwnPropertyNames(Object.getPrototypeOf(value)))
    for (const args of [[1], [3, 4], [5, () => 6]]) {
      orUndefined(() => value[name](...args));
      expect(value, name).toEqual(create());
    }
});

it('gives each reader binary data that it can overwrite or transfer', () => {
  const memory = () => Uint8Array.of(0, 0, 1, 2).buffer;
  const create = () => [
    new Uint8Array(memory(), 2),
    new Float16Array(memory(), 2),
    new DataView(memory(), 2),
    memory(),
  ];
  const stored = immutable(create());
  for (const binary of readable(stored)) (binary.buffer ?? binary).transfer();
  expect(readable(stored)).toEqual(create());
});
