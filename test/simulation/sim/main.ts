import { writeFileSync } from 'node:fs';
import { cpus } from 'node:os';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { report } from '../../../src/testing/explore/explore.ts';
import { type RunResult, runSeed } from '../../../src/testing/explore/run.ts';
import { playerOf } from '../../../src/testing/player/record.ts';
import { formatLine } from '../../../src/testing/time/trace.ts';
import { bundle } from '../../support/bundle.ts';
import { RunningChild } from '../../support/children.ts';
import { CHEAP_COMPILER, LARGE_NURSERY } from '../../support/node-options.ts';
import { HistoryViolation } from '../serial/excerpt.ts';
import { shrink, traceOf } from './failing-runs.ts';
import { PLANS, planNamed, planOf, runOf } from './plans.ts';
import { RUN_TIMEOUT } from './run-timeout.ts';
import { addTo, emptyTotals, printTotals, type Totals } from './totals.ts';

const USAGE = `Explores seeded runs of whole ensembles.

npm run sim -- --seed 7 [--story 200] [--trace file] [--player file.html]
                                                   one run again; the last line is the digest of its trace
npm run sim -- --minutes 10 [--from 1] [--jobs 2]  as many seeds as fit
npm run sim -- --seeds 500 [--from 1]              so many seeds
npm run sim -- --liveness [--seeds 1000]           a connected quorum must write while all other faults last
npm run sim -- --fleet [--liveness]                a fleet, with an application and its operators
npm run sim:recipes -- --seeds 1000                the calls of the recipes must be strictly serializable

Each seed draws its plan, unless --plan NAME gives one: ${Object.keys(PLANS).join(', ')}`;

const { values } = parseArgs({
  options: {
    seed: { type: 'string' },
    plan: { type: 'string' },
    seeds: { type: 'string' },
    minutes: { type: 'string' },
    from: { type: 'string' },
    jobs: { type: 'string' },
    story: { type: 'string' },
    trace: { type: 'string' },
    player: { type: 'string' },
    shrink: { type: 'string' },
    liveness: { type: 'boolean' },
    fleet: { type: 'boolean' },
    worker: { type: 'string' },
    help: { type: 'boolean' },
  },
});

const number = (text: string | undefined, fallback: number): number => (text === undefined ? fallback : Number(text));

const planName = (['fleet', 'liveness'] as const).filter((mode) => values[mode]).join('-') || values.plan;
const plan = planName === undefined ? undefined : planNamed(planName);

if (values.help) console.log(USAGE);
else if (values.worker !== undefined) await work(JSON.parse(values.worker) as Share);
else if (values.seed !== undefined) await one(Number(values.seed));
else await many();

/** What one worker process is to do. `until` is a moment in ms since 1970. */
interface Share {
  readonly from: number;
  readonly step: number;
  readonly seeds: number;
  readonly until: number;
}

/** What a worker tells after each run. */
interface Told {
  readonly totals: Totals;
  readonly failure: readonly string[] | null;
}

async function one(seed: number): Promise<void> {
  let result = await runSeed(seed, runOf(seed, plan));
  if (result.failure !== null && values.shrink !== undefined)
    result = await shrink(result, runOf(seed, plan), Number(values.shrink));
  if (result.failure === null) {
    if (values.story !== undefined)
      for (const line of result.story.slice(-Number(values.story))) console.log(formatLine(line));
    console.log(
      `seed ${seed}, plan ${plan ?? planOf(seed)}: ${result.events} events in ${(result.simulatedMs / 1000).toFixed(1)} simulated seconds, nothing found`,
    );
  } else {
    for (const line of reportOf(result, number(values.story, 60))) console.log(line);
    process.exitCode = 1;
  }
  if (values.trace !== undefined) writeFileSync(values.trace, traceOf(result));
  if (values.player !== undefined) writeFileSync(values.player, await playerOf(result, runOf(seed, plan)));
  console.log(result.digest);
}

/** The seed of a worker's run number `index`. */
function seedAt({ from, step }: Share, index: number): number {
  return from + index * step;
}

async function work(share: Share): Promise<void> {
  for (let index = 0; index < share.seeds && Date.now() <= share.until; index++) {
    const seed = seedAt(share, index);
    const result = await runSeed(seed, runOf(seed, plan));
    const told: Told = {
      totals: totalsOf(result),
      failure: result.failure === null ? null : [...reportOf(result, 40), pageHint(seed)],
    };
    await new Promise<void>((resolve) => void process.send?.(told, () => resolve()));
  }
  process.disconnect();
}

function reportOf(result: RunResult, lines: number): string[] {
  const { seed, failure } = result;
  if (!(failure instanceof HistoryViolation)) return report(result, lines);
  return [`seed ${seed} failed: ${failure.message}`, `replay: npm run sim:recipes -- --seed ${seed}`];
}

/** How to get the page of a seed. */
function pageHint(seed: number): string {
  return `step by step: npm run sim -- --plan ${plan ?? planOf(seed)} --seed ${seed} --player seed-${seed}.html`;
}

function totalsOf(result: RunResult): Totals {
  return {
    runs: 1,
    events: result.events,
    simulatedMs: result.simulatedMs,
    failed: result.failure === null ? [] : [result.seed],
    faults: Object.fromEntries(result.injected),
    transitions: Object.fromEntries(result.transitions),
    clients: Object.fromEntries(result.counts),
  };
}

async function many(): Promise<void> {
  const jobs = number(values.jobs, cpus().length);
  // Fresh seeds unless asked otherwise; the first is printed, so that everything can be repeated.
  const from = number(values.from, Math.floor(Date.now() / 1000) * 1000);
  const minutes = number(values.minutes, values.seeds === undefined ? 1 : 1e6);
  const seeds = Math.ceil(number(values.seeds, 1e9) / jobs);
  const began = Date.now();
  console.log(`exploring from seed ${from} with ${jobs} processes, Node ${process.version}`);
  const totals = emptyTotals();
  const shares = Array.from({ length: jobs }, (_, k) => ({
    from: from + k,
    step: jobs,
    seeds,
    until: began + minutes * 60_000,
  }));
  const program = await bundle(new URL(import.meta.url));
  await Promise.all(shares.map((share) => worker(program, share, totals)));
  printTotals(totals, (Date.now() - began) / 1000);
  if (totals.failed.length > 0) process.exitCode = 1;
}

function worker(program: URL, share: Share, totals: Totals): Promise<void> {
  return new Promise((resolve, reject) => {
    const args = [
      CHEAP_COMPILER,
      LARGE_NURSERY,
      fileURLToPath(program),
      ...process.argv.slice(2),
      '--worker',
      JSON.stringify(share),
    ];
    const child = new RunningChild(process.execPath, args, { stdio: ['inherit', 'inherit', 'inherit', 'ipc'] }).process;
    let finished = 0;
    const watchdog = setTimeout(() => {
      const seed = seedAt(share, finished);
      console.log(`seed ${seed}, plan ${plan ?? planOf(seed)}: the run did not end within ${RUN_TIMEOUT} s`);
      addTo(totals, { ...emptyTotals(), runs: 1, failed: [seed] });
      child.kill('SIGKILL');
    }, RUN_TIMEOUT * 1000);
    child.on('message', ({ totals: more, failure }: Told) => {
      finished++;
      watchdog.refresh();
      addTo(totals, more);
      for (const line of failure ?? []) console.log(line);
    });
    child.on('error', reject);
    child.on('exit', (code) => {
      clearTimeout(watchdog);
      if (code === 0 || child.killed) resolve();
      else reject(new Error(`a worker ended with ${code} in seed ${seedAt(share, finished)}`));
    });
  });
}
