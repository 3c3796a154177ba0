import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { readDeclarations, withoutComments } from './declarations.ts';
import { ENSEMBLE_FILE, packEnsemble } from './ensemble.ts';
import { FLEET_FILE, packFleet } from './fleet.ts';
import { JOBS_FILE, packJobs } from './jobs.ts';
import { makeRelease } from './make.ts';
import { programsOf, releases, root, runProgram } from './programs.ts';
import { packRecovery, RECOVERY_FILE } from './recovery.ts';
import { keepTutorial } from './tutorial.ts';

/*
 * `npm run release:keep [-- NAME]`: keeps what the built package publishes, writes and prints, under NAME or its
 * version.
 */

const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { version: string };
const version = process.argv[2] ?? manifest.version;
const folder = join(releases, version);
const types = join(folder, 'types');
if (existsSync(types)) throw new Error(`${types} exists: the declarations of a release stay as they were published`);
for (const [name, text] of readDeclarations(join(root, 'dist'))) {
  const path = join(types, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, withoutComments(name, text));
}
for (const name of programsOf(version)) writeFileSync(join(folder, `${name}.txt`), runProgram(version, name));
keepTutorial(join(folder, 'tutorial'));
await makeRelease(join(releases, `${version}.tar.gz`));
await packEnsemble(join(folder, ENSEMBLE_FILE));
await packJobs(join(folder, JOBS_FILE));
// Instances dial their former addresses, so those are outside the range that other tests use.
await packFleet(join(folder, FLEET_FILE), [9880, 9883, 9886, 9889]);
await packRecovery(join(folder, RECOVERY_FILE), [9880, 9883, 9886]);
