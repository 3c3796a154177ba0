import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { ENSEMBLE_FILE, packEnsemble } from './ensemble.ts';
import { FLEET_FILE, packFleet } from './fleet.ts';
import { JOBS_FILE, packJobs } from './jobs.ts';
import { makeRelease } from './make.ts';
import { ORDERING_FILE, packOrdering } from './ordering.ts';
import { packRecovery, RECOVERY_FILE } from './recovery.ts';
import { PREVIOUS, releases } from './releases.ts';
import { keepTutorial } from './tutorial.ts';

/*
 * `npm run release:keep -- COMMIT` stores what this version writes, and its tutorial in place of the previous one.
 */

const [commit] = process.argv.slice(2);
if (commit === undefined) throw new Error('which commit? For example: npm run release:keep -- dbb94588');
const folder = join(releases, commit);
// This fails for a release that is already stored, whose files must never change.
mkdirSync(folder);
rmSync(join(releases, PREVIOUS.commit, 'tutorial'), { recursive: true, force: true });
keepTutorial(join(folder, 'tutorial'));
await makeRelease(join(releases, `${commit}.tar.gz`));
await packEnsemble(join(folder, ENSEMBLE_FILE));
await packJobs(join(folder, JOBS_FILE));
await packOrdering(join(folder, ORDERING_FILE));
// Instances dial their former addresses, so those are outside the range that other tests use.
await packFleet(join(folder, FLEET_FILE), [9880, 9883, 9886, 9889]);
await packRecovery(join(folder, RECOVERY_FILE), [9880, 9883, 9886]);
