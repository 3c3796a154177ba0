import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import type { JsonTestResults } from 'vitest/node';

/* Ends `.ci/run`: sums up the JSON reports in the given directory, and fails unless every test has passed. */

const COSTLIEST = 20;

const directory = process.argv[2];
const reports: JsonTestResults[] = readdirSync(directory).map((name) =>
  JSON.parse(readFileSync(join(directory, name), 'utf8')),
);
// Some parts of `--full` run only programs.
if (reports.length === 0) process.exit(0);

const files = reports.flatMap(({ testResults }) => testResults);
const costs = files.map(({ name, startTime, endTime }) => ({ name, seconds: (endTime - startTime) / 1000 }));
const total = costs.reduce((sum, { seconds }) => sum + seconds, 0);
console.log(`\nThe costliest of ${files.length} files, which have taken ${total.toFixed(0)} s in their workers:`);
for (const { name, seconds } of costs.sort((a, b) => b.seconds - a.seconds).slice(0, COSTLIEST))
  console.log(`${seconds.toFixed(0).padStart(5)} s  ${relative('.', name)}`);

const tests = files.flatMap(({ assertionResults }) => assertionResults);
for (const { status, fullName } of tests) if (status !== 'passed') console.log(`${status}: ${fullName}`);
// Two runs of the same files print the same digest.
const names = tests.map(({ fullName }) => fullName).sort();
console.log(
  `\ndigest of the tests' names: ${createHash('sha256').update(names.join('\n')).digest('hex').slice(0, 16)}`,
);

const [passed, failed] = ['passed', 'failed'].map((wanted) => tests.filter(({ status }) => status === wanted).length);
console.log(`${passed} passed, ${failed} failed, ${tests.length - passed - failed} skipped`);
process.exitCode = passed > 0 && passed === tests.length ? 0 : 1;
