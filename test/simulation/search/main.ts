import { parseArgs } from 'node:util';
import { formatCase, nameIn, parseCase, runCase } from './case.ts';
import { type Scope, search } from './search.ts';
import { SITUATIONS, type SituationName } from './situations.ts';

const USAGE = `npm run search [-- options]

Injects each single fault at every step of these situations: ${Object.keys(SITUATIONS).join(', ')}.

--situation NAME  only this one
--seed 7          other latencies, and another sample
--sample 100      only so many single faults per situation
--pairs 100       also so many pairs of faults per situation
--bail            stops at the first failure
--case CASE       replays one case and prints its trace, such as reconfiguration:1:kill@12`;

const TEXT = { type: 'string' } as const;
const FLAG = { type: 'boolean' } as const;
const { values } = parseArgs({
  options: { situation: TEXT, seed: TEXT, sample: TEXT, pairs: TEXT, case: TEXT, bail: FLAG, help: FLAG },
});

function numberOf(option: 'seed' | 'sample' | 'pairs', fallback: number): number {
  const text = values[option];
  if (text !== undefined && !/^\d+$/.test(text))
    throw new RangeError(`--${option} needs a whole number, not '${text}'`);
  return Number(text ?? fallback);
}

async function replay(text: string): Promise<void> {
  const { story, failure } = await runCase(parseCase(text), Infinity);
  console.log(`${story}\n${failure?.stack ?? 'no violation'}`);
  if (failure !== null) process.exitCode = 1;
}

async function report(situation: SituationName, scope: Scope): Promise<void> {
  const before = process.cpuUsage();
  const runs = [0, 0, 0];
  let [steps, failures] = [0, 0];
  for await (const [searched, outcome] of search(situation, scope)) {
    runs[searched.faults.length]++;
    steps ||= outcome.steps.length;
    if (outcome.failure === null) continue;
    console.log(`FAILED --case ${formatCase(searched)}  ${outcome.failure.message}`);
    failures++;
    process.exitCode = 1;
    if (values.bail) return;
  }
  const { user, system } = process.cpuUsage(before);
  const cost = `${Math.round((user + system) / 1e6)} CPU-seconds`;
  console.log(`${situation}: ${steps} steps, ${runs[1]} single faults, ${runs[2]} pairs, ${failures} failed, ${cost}`);
}

if (values.help) console.log(USAGE);
else if (values.case !== undefined) await replay(values.case);
else {
  const scope = { seed: numberOf('seed', 1), singles: numberOf('sample', Infinity), pairs: numberOf('pairs', 0) };
  for (const name of values.situation === undefined ? Object.keys(SITUATIONS) : [values.situation]) {
    await report(nameIn(SITUATIONS, name), scope);
    if (values.bail && process.exitCode === 1) break;
  }
}
