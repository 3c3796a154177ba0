import { runChildSync } from '../support/children.ts';
import { buildOptions } from './earlier.ts';
import { type Result, type Row, tenths } from './report.ts';
import { spread } from './stats.ts';

/** The start time that is aimed at, in ms. */
const AIM = 50;

/** Plain JavaScript on the built package, because a loader would distort the first start. */
const PROGRAM = `
const since = (begin) => performance.now() - begin;
let begin = performance.now();
const { createTestEnsemble } = await import('zab-ensemble/testing');
const times = [since(begin)];
for (const clientPorts of [false, false, true]) {
  begin = performance.now();
  const ensemble = await createTestEnsemble({ clientPorts });
  times.push(since(begin));
  await ensemble.close();
}
console.log(JSON.stringify(times));`;

const STEPS = ['importing the package', 'the first start', 'the second start', 'a third start, with client ports'];

export const testEnsemble: Row = {
  name: 'testing',
  warmth: 'Cold: a test runs in a new process.',
  how: 'A new process imports zab-ensemble/testing, and starts and closes three test ensembles of three nodes in turn.',
  run: async ({ quick }) => {
    const cwd = new URL('../..', import.meta.url);
    const args = [...buildOptions(), '--input-type=module', '-e', PROGRAM];
    const measure = (): number[] => JSON.parse(runChildSync(process.execPath, args, { cwd }).stdout);
    const runs = Array.from({ length: quick ? 1 : 15 }, measure);
    return STEPS.map(
      (what, step): Result => ({
        what,
        unit: 'ms',
        value: spread(runs.map((times) => times[step])),
        show: tenths,
        target: step === 0 ? undefined : { value: AIM, better: 'less' },
      }),
    );
  },
};
