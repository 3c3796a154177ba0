import { cpus } from 'node:os';
import { parseArgs } from 'node:util';
import PQueue from 'p-queue';
import { Chance } from '../../../src/testing/time/chance.ts';
import { planNamed } from '../sim/plans.ts';
import { type Hunt, hunt, killRate } from './hunt.ts';
import { mutants } from './list.ts';
import type { Mutant } from './mutant.ts';
import { patienceFor, type Verdict, verdictOf } from './verdict.ts';

const USAGE = `npm run mutants [-- options]

Puts deliberate faults into the code, one at a time, and lets the exploration look for each. Prints how
many seeds each has needed, and what was seen. At the end the code without a fault runs the seeds that
have killed something. Fails if a mutant survives, or if the good code does not.

--only 'text|another'  the mutants with one of these in their names
--jobs 2               processes at a time
--shuffle 7            in an order that follows from this number
--minutes 2            starts no hunt after this time, and ends those that still run after twice as long
--seeds 100            in place of every mutant's own number
--plan NAME            in place of every mutant's own plan
--rate                 only measures how many of the seeds kill`;

const TEXT = { type: 'string' } as const;
const FLAG = { type: 'boolean' } as const;
const { values } = parseArgs({
  options: { only: TEXT, jobs: TEXT, shuffle: TEXT, minutes: TEXT, seeds: TEXT, plan: TEXT, rate: FLAG, help: FLAG },
});

interface Outcome extends Hunt {
  readonly mutant: Mutant;
  readonly verdict: Verdict;
}

const queue = new PQueue({ concurrency: Number(values.jobs ?? cpus().length) });
const began = Date.now();
const budget = Number(values.minutes ?? Infinity) * 60_000;
const secondsSince = (time: number): number => Math.round((Date.now() - time) / 1000);
const firstSeeds = (length: number): number[] => Array.from({ length }, (_, i) => i + 1);
const judgeOf = ({ rule, plan = 'any' }: Mutant): string => rule ?? plan;
const labelOf = (mutant: Mutant): string => `${mutant.name.padEnd(66)} ${judgeOf(mutant).padEnd(18)}`;

if (values.help) console.log(USAGE);
else if (values.rate) await queue.addAll(choose().map((mutant) => () => printRate(mutant)));
else await huntAll(choose());

function choose(): Mutant[] {
  const plan = values.plan === undefined ? undefined : planNamed(values.plan);
  const chosen = mutants
    .filter(({ name }) => values.only?.split('|').some((text) => name.includes(text)) ?? true)
    .map((mutant) => ({ ...mutant, seeds: Number(values.seeds ?? mutant.seeds), plan: plan ?? mutant.plan }));
  if (chosen.length === 0) throw new RangeError(`no mutant has '${values.only}' in its name`);
  return values.shuffle === undefined ? chosen : new Chance(Number(values.shuffle), 'mutants').shuffle(chosen);
}

async function printRate(mutant: Mutant): Promise<void> {
  const { seeds, failures } = await killRate(mutant, firstSeeds(mutant.seeds));
  console.log(`${labelOf(mutant)} ${failures.length} of ${seeds}  ${failures[0]?.slice(0, 110) ?? ''}`);
}

async function huntOne(mutant: Mutant): Promise<Outcome[]> {
  const start = Date.now();
  if (start > began + budget) return [];
  const end = await hunt(mutant, firstSeeds(patienceFor(mutant)), mutant, began + 2 * budget);
  const verdict = verdictOf(mutant, end);
  const cost = `${String(end.seeds).padStart(3)} of ${String(mutant.seeds).padEnd(3)} ${String(secondsSince(start)).padStart(4)} s`;
  console.log(`${labelOf(mutant)} ${verdict.padEnd(9)} ${cost}  ${end.failure?.slice(0, 110) ?? ''}`);
  return [{ mutant, verdict, ...end }];
}

/** Whether the code without a fault passes the seeds of these kills, which have one judge. */
async function control(kills: readonly Outcome[]): Promise<boolean> {
  const fatal = [...new Set(kills.map(({ seed }) => seed))];
  const { seed, failure } = await hunt(null, fatal, kills[0].mutant);
  const found = failure === null ? 'nothing' : `seed ${seed}: ${failure}`;
  console.log(`${judgeOf(kills[0].mutant)}, without a fault, on the ${fatal.length} seeds that have killed: ${found}`);
  return failure === null;
}

async function huntAll(chosen: readonly Mutant[]): Promise<void> {
  console.log(`${chosen.length} mutants, Node ${process.version}`);
  const outcomes = (await queue.addAll(chosen.map((mutant) => () => huntOne(mutant)))).flat();
  const kills = outcomes.filter(({ failure }) => failure !== null);
  const judges = [...new Set(kills.map(({ mutant }) => judgeOf(mutant)))];
  const controls = await queue.addAll(
    judges.map((judge) => () => control(kills.filter(({ mutant }) => judgeOf(mutant) === judge))),
  );
  console.log(`${kills.length} of ${outcomes.length} mutants killed in ${secondsSince(began)} s`);
  for (const { verdict, mutant } of outcomes) if (verdict !== 'killed') console.log(`${verdict}: ${mutant.name}`);
  process.exitCode = controls.includes(false) || outcomes.some(({ verdict }) => verdict === 'SURVIVED') ? 1 : 0;
}
