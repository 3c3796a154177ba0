import { parseArgs } from 'node:util';
import { runLarge } from './large.ts';
import { runLiveness } from './liveness.ts';
import { runFleet } from './run.ts';

/*
 * npm run sim:fleet -- [--liveness | --instances 200] [--seeds 100] [--from 1] [--story 60]. With --seed, it prints the
 * story of one run.
 */

const text = { type: 'string' } as const;
const { values } = parseArgs({
  options: { liveness: { type: 'boolean' }, instances: text, seed: text, seeds: text, from: text, story: text },
});
const { instances, liveness } = values;
if (instances !== undefined && !(Number(instances) >= 10)) throw new RangeError('--instances must be at least 10');
const large: typeof runFleet = (seed, story) => runLarge(seed, Number(instances), story);
const [run, mode] = instances
  ? [large, `--instances ${instances} `]
  : liveness
    ? [runLiveness, '--liveness ']
    : [runFleet, ''];
const from = Number(values.seed ?? values.from ?? 1);
const seeds = values.seed === undefined ? Number(values.seeds ?? (instances ? 1 : 100)) : 1;
const totals = new Map<string, number>();
const failed: number[] = [];

for (let seed = from; seed < from + seeds; seed++) {
  const { failure, description, story, counts } = await run(seed, Number(values.story ?? 60));
  if (values.seed !== undefined) console.log(story);
  if (failure !== null) {
    console.log(`${description}: ${failure.message}\nreplay: npm run sim:fleet -- ${mode}--seed ${seed}`);
    failed.push(seed);
  }
  for (const [name, count] of Object.entries(counts)) totals.set(name, (totals.get(name) ?? 0) + count);
}
console.log([...totals].map(([name, count]) => `${name}: ${count}`).join(', '));
console.log(`${seeds} seeds from ${from}, ${failed.length} failed ${failed.join(' ')}`);
process.exitCode = failed.length === 0 ? 0 : 1;
