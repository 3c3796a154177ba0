import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { thorough } from '../../support/thorough.ts';
import { mutated } from './build.ts';
import { mutants } from './list.ts';
import { unknownNames } from './unknown-names.ts';

/* Every mutant still applies to the source. */

describe('the list', () => {
  it('has enough mutants, each with a unique name and a limit', () => {
    expect(mutants.length).toBeGreaterThanOrEqual(45);
    expect(new Set(mutants.map(({ name }) => name)).size).toBe(mutants.length);
    expect(mutants.filter(({ seeds }) => !Number.isSafeInteger(seeds) || seeds < 1 || seeds > 300)).toEqual([]);
  });

  it.each(mutants.map((mutant) => [mutant.name, mutant] as const))(
    '%s: matches exactly once and changes the code',
    (_name, mutant) => {
      const source = readFileSync(mutant.file, 'utf8');
      expect(mutated(mutant)).not.toBe(source);
    },
  );

  // A mutant that throws a ReferenceError is killed for the wrong reason, or survives where the error is caught.
  thorough(it)('has no mutant that uses a name which its file lacks', () => {
    const files = new Set(mutants.map(({ file }) => file));
    const before = new Map([...files].map((file) => [file, unknownNames(readFileSync(file, 'utf8'))]));
    const stale = mutants.flatMap((mutant) =>
      [...unknownNames(mutated(mutant))]
        .filter((name) => !before.get(mutant.file)!.has(name))
        .map((name) => `${mutant.name}: ${name}`),
    );
    expect(stale).toEqual([]);
  });

  it('would notice such a name', () => {
    const source = `import { a } from './a.ts';
      class Other { #gone; }
      class C { #known = a.b; m(p: Type) { { const inner = p; } return [this.#known, this.#gone, { short }, inner, Math]; } }`;
    expect([...unknownNames(source)]).toEqual(['Type', '#gone', 'short', 'inner']);
  });

  it('rejects a pattern that is missing or matches twice', () => {
    const change = { file: 'somewhere.ts', find: 'a', replace: 'b' };
    expect(mutated(change, 'xay')).toBe('xby');
    expect(() => mutated(change, 'xy')).toThrow('found 0 times');
    expect(() => mutated(change, 'aa')).toThrow('found 2 times');
  });

  it('finds code that is wrapped differently, also in a CRLF checkout', () => {
    const change = { file: 'somewhere.ts', find: 'f(a, b);\n', replace: 'g();\n' };
    expect(mutated(change, 'x;\r\nf(\r\n  a,\r\n  b,\r\n);\r\ny;')).toBe('x;\ng();\ny;');
    expect(() => mutated(change, 'f(a, c);\n')).toThrow('found 0 times');
  });
});
