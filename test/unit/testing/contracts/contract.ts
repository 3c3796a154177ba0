import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import type { ConformanceCase } from '../../../../src/testing/conformance/conformance.ts';

/**
 * Maps a quotation from a contract to the implementations that break its sentence. Each has a name, a part of the name
 * of the case that must reject it, and the fault itself. ` + ` joins quotations of sentences that state one rule.
 */
export type Breaches<Fault> = Record<string, readonly (readonly [name: string, rejectedBy: string, fault: Fault])[]>;

interface Contract<Fault> {
  /** The contract is in the doc comments of this file of src/seams. */
  readonly file: string;
  readonly suite: (fault: Fault) => readonly ConformanceCase[];
  /** This fault changes nothing. */
  readonly harmless: Fault;
  readonly breaches: Breaches<Fault>;
  /** These sentences describe, grant a freedom or bind the caller. */
  readonly noDuty: readonly string[];
  /** The suite cannot observe a breach of these sentences. */
  readonly unseen: readonly string[];
}

function sentencesOf(file: string): string[] {
  const source = readFileSync(new URL(`../../../../src/seams/${file}`, import.meta.url), 'utf8');
  return [...source.matchAll(/\/\*\*(.*?)\*\//gs)].flatMap(([, comment]) =>
    comment
      .replace(/(\s*\n\s*\*)+/g, '')
      .trim()
      .split(/(?<=\.) /),
  );
}

/** Runs the one case whose name contains `part`, and fails if it is skipped. */
export function runCase(cases: readonly ConformanceCase[], part: string): Promise<void> {
  const found = cases.filter(({ name }) => name.includes(part));
  expect(
    found.map(({ name }) => name),
    part,
  ).toHaveLength(1);
  return found[0].run({ skip: (reason: string) => expect.fail(`skipped: ${reason}`) });
}

/** Tests that a suite rejects every breach, and that the table accounts for every sentence of the contract. */
export function itEnforces<Fault>({ file, suite, harmless, breaches, noDuty, unseen }: Contract<Fault>): void {
  it('accounts for every sentence of the contract', () => {
    const sentences = sentencesOf(file);
    const quotes = [...Object.keys(breaches).flatMap((key) => key.split(' + ')), ...noDuty, ...unseen];
    expect({
      unlisted: sentences.filter((sentence) => !quotes.some((quote) => sentence.includes(quote))),
      obsolete: quotes.filter((quote) => !sentences.some((sentence) => sentence.includes(quote))),
    }).toEqual({ unlisted: [], obsolete: [] });
  });

  const controls = new Map<string, Promise<void>>();
  for (const [quote, rows] of Object.entries(breaches))
    describe(quote, () => {
      for (const [name, rejectedBy, fault] of rows)
        it(`rejects ${name}`, async () => {
          await controls.getOrInsertComputed(rejectedBy, () => runCase(suite(harmless), rejectedBy));
          const error = await runCase(suite(fault), rejectedBy).catch((thrown: unknown) => thrown);
          // A skip, or a mistake in the fault itself, would be another class of error.
          expect(String(error)).toMatch(/^(Zab)?Error: /);
        });
    });
}

/** Returns an object with the members of `changes`, and otherwise those of `base`, which need not exist yet. */
export function overlay<T extends object>(base: () => T, changes: Partial<NoInfer<T>>): T {
  return new Proxy({} as T, {
    get(_, key) {
      const owner = key in changes ? changes : base();
      const value: unknown = Reflect.get(owner, key);
      return typeof value === 'function' ? value.bind(owner) : value;
    },
  });
}

export const nothing = (): void => {};

export function refuse(): never {
  throw new Error('refused');
}

/** Evaluates its arguments, so that a fault with several steps stays one expression. */
export const all = (..._steps: unknown[]): void => {};
