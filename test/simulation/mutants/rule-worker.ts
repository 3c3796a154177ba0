import type { Rule } from '../../unit/recipes/support/contest.ts';
import type { Report } from './hunt.ts';

/*
 * Judges a recipe: `ROOM/RULE` is an export of test/unit/recipes/rules/ROOM.ts. Runs the seeds that the
 * other arguments name. Prints a line of JSON for each.
 */

const [name, ...seeds] = process.argv.slice(2);
const [room, rule] = name.split('/');
// The bundler takes all files that this can name.
const rules: Readonly<Record<string, Rule>> = await import(`../../unit/recipes/rules/${room}.ts`);

for (const seed of seeds.map(Number)) {
  let failure: string | null = null;
  await rules[rule]({ seeds: [seed], shrinkRuns: 0, print: () => {} }).catch((error: Error) => {
    failure = error.message;
  });
  const report: Report = { seed, failure };
  console.log(JSON.stringify(report));
}
// A mutant may leave things behind that keep the process alive.
process.exit(0);
