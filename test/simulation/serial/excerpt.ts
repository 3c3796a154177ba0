import { Violation } from '../../../src/testing/probes/probe.ts';
import { type Call, type History, type Step, subjectsOf } from './history.ts';
import { textOf } from './model.ts';
import type { DeadEnd } from './search.ts';

/** The most calls in each part of an excerpt. */
const SHOWN = 10;

/** Its message has the calls that explain it, so a report needs no trace of the servers. */
export class HistoryViolation extends Violation {}

function describeStep({ op, on, ...rest }: Step): string {
  const fields = Object.entries(rest).filter(([, value]) => value !== undefined);
  const texts = fields.map(([name, value]) => (name === 'value' ? `${value}` : `${name}=${value}`));
  return [op, on, ...texts].join(' ').trim();
}

export function describeCall({ who, name, start, startedAt, endedAt, outcome, runs, fence }: Call): string {
  const times = `${startedAt.toFixed(1)}..${Number.isFinite(endedAt) ? endedAt.toFixed(1) : ''}`;
  const steps = runs.map((run) => run.map(describeStep).join('; ')).join(' OR ');
  return `  #${start} ${times} ${who} ${name}, ${outcome}: ${steps}${fence ? ` IF ${describeStep(fence)}` : ''}`;
}

export function excerptOf({ calls, clockSteps }: History, { order, state, next: [due, ...others] }: DeadEnd): string[] {
  const subjects = subjectsOf(due);
  const part = (title: string, all: readonly Call[]): string[] => {
    const related = all.filter((call) => subjectsOf(call).some((subject) => subjects.includes(subject)));
    return related.length === 0 ? [] : [title, ...related.slice(-SHOWN).map(describeCall)];
  };
  const refused = calls.filter(({ outcome, start }) => outcome === 'not-done' && start < due.end);
  return [
    ...part(`the longest serial order ends with these calls on ${subjects.join(', ')}:`, order),
    `the model then has: ${textOf(state) || 'nothing'}`,
    ...part('this call cannot come next:', [due]),
    ...part('nor after any of these:', others),
    ...part('these must have had no effect:', refused.slice(-SHOWN / 2)),
    ...clockSteps.slice(-3).map(({ from, ms }) => `the time can step by ${ms} ms from ${from.toFixed(1)}`),
  ];
}
