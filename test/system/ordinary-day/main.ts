import { basename, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import * as recipes from '../../../src/recipes/index.ts';
import * as testing from '../../../src/testing/index.ts';
import { APPLICATIONS } from './applications.ts';
import { type Counts, type Library, runDay } from './day.ts';

/* Prints the counts of the ordinary day. Each `--against` adds a column for a checkout of a release after `npm ci`. */

const { values } = parseArgs({
  options: {
    against: { type: 'string', multiple: true, default: [] },
    only: { type: 'string' },
    seed: { type: 'string', default: '1' },
  },
});

if (values.only !== undefined && !(values.only in APPLICATIONS))
  throw new Error(`--only takes one of ${Object.keys(APPLICATIONS).join(', ')}`);

async function builtIn(folder: string): Promise<Library> {
  const load = (entry: string) => import(pathToFileURL(resolve(folder, 'dist', entry, 'index.js')).href);
  return { ...(await load('recipes')), ...(await load('testing')) };
}

const libraries = new Map<string, Library>();
for (const folder of values.against) libraries.set(basename(resolve(folder)), await builtIn(folder));
libraries.set('now', { ...recipes, ...testing });

const printRow = (title: string, cells: readonly unknown[]): void =>
  console.log(title.padEnd(22) + cells.map((cell) => ` ${cell}`.padStart(12)).join(''));

for (const [name, application] of Object.entries(APPLICATIONS)) {
  if (values.only !== undefined && values.only !== name) continue;
  const days = [];
  for (const library of libraries.values()) days.push(await runDay(library, application, Number(values.seed)));
  printRow(name, [...libraries.keys()]);
  for (const count of Object.keys(days[0].counts) as (keyof Counts)[])
    printRow(
      `  ${count}`,
      days.map(({ counts }) => counts[count]),
    );
  for (const warning of days.at(-1)!.warnings) console.log(`  ${warning}`);
  console.log();
}
