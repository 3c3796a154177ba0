import { createInterface } from 'node:readline';
import { RunningChild } from '../../support/children.ts';
import { CHEAP_COMPILER, LARGE_NURSERY } from '../../support/node-options.ts';
import { RUN_TIMEOUT } from '../sim/run-timeout.ts';
import { buildWith, type Change } from './build.ts';
import type { Mutant } from './mutant.ts';

/** What the worker says of one seed. */
export interface Report {
  readonly seed: number;
  readonly failure: string | null;
}

/** How the search for a fault ended. */
export interface Hunt {
  /** How many seeds were run. */
  readonly seeds: number;
  /** The last of them. */
  readonly seed: number;
  /** What was found; null: nothing. */
  readonly failure: string | null;
}

type Judge = Pick<Mutant, 'rule' | 'plan'>;

/**
 * Builds the code with a fault in it, or without, and runs seeds until one fails or ends after `deadline` (ms since
 * 1970).
 */
export async function hunt(
  change: Change | null,
  seeds: readonly number[],
  judge: Judge = {},
  deadline = Infinity,
): Promise<Hunt> {
  let end: Hunt = { seeds: 0, seed: seeds[0], failure: null };
  for await (const report of reports(change, seeds, judge)) {
    end = { seeds: end.seeds + 1, ...report };
    if (report.failure !== null || Date.now() > deadline) break;
  }
  return end;
}

/** Runs all the seeds, unless the process ends. */
export async function killRate(
  mutant: Mutant,
  seeds: readonly number[],
): Promise<{ seeds: number; failures: string[] }> {
  const all: Report[] = [];
  for await (const report of reports(mutant, seeds, mutant)) all.push(report);
  return { seeds: all.length, failures: all.flatMap(({ failure }) => failure ?? []) };
}

async function* reports(
  change: Change | null,
  seeds: readonly number[],
  { rule, plan = '' }: Judge,
): AsyncGenerator<Report> {
  const entry = `test/simulation/mutants/${rule === undefined ? 'worker' : 'rule-worker'}.ts`;
  const { file, dispose } = await buildWith(entry, change === null ? [] : [change]);
  const child = new RunningChild(
    process.execPath,
    [CHEAP_COMPILER, LARGE_NURSERY, file, rule ?? plan, ...seeds.map(String)],
    {
      stdio: ['ignore', 'pipe', 'pipe'],
    },
  );
  const timer = setTimeout(() => child.kill('SIGKILL'), RUN_TIMEOUT * 1000);
  let done = 0;
  try {
    for await (const line of createInterface(child.process.stdout!)) {
      timer.refresh();
      done++;
      yield JSON.parse(line) as Report;
    }
    const { code, stderr: complaint } = await child.closed;
    if (code === 0) return;
    const cause = /^\w*Error.*/m.exec(complaint)?.[0] ?? complaint.trim().split('\n').at(-1);
    yield {
      seed: seeds[done],
      failure: child.process.killed ? `a run did not end within ${RUN_TIMEOUT} s` : `the process ended: ${cause}`,
    };
  } finally {
    clearTimeout(timer);
    child.kill('SIGKILL');
    await dispose();
  }
}
