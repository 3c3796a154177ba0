import { ZabError } from '../../index.ts';
import type { Output } from '../output.ts';
import { applyChanges } from './apply.ts';
import { type Change, isConflict } from './differences.ts';
import type { Ensemble } from './ensemble.ts';
import { type ImportPlan, planChanges } from './plan.ts';
import { rehearse } from './rehearsal.ts';
import { causeText, changeJson, changeText, skipNotes, summaryOf, summaryText } from './report.ts';
import { counted, type Subtree } from './subtree.ts';
import { type WorkingAcl, workingAcls } from './working-acls.ts';

export interface ImportOptions {
  readonly isDryRun: boolean;
  /** What to do with an existing znode whose data or ACL differs. */
  readonly onConflict: 'refuse' | 'overwrite' | 'keep';
  readonly deletes: boolean;
  /** By how much sequence counters may be advanced in total. */
  readonly sequenceLimit: number;
}

/** Compares a subtree with the target, and either prints the differences or removes them. */
export async function importSubtree(
  subtree: Subtree,
  target: Ensemble,
  options: ImportOptions,
  output: Output,
): Promise<void> {
  const { isDryRun } = options;
  const { plan, working } = await prepare(subtree, target, options, output).catch((error) => {
    if (!(error instanceof ZabError)) throw error;
    throw new ZabError(error.code, `${causeText(error)}. Nothing was changed`, 'not-done', error.path);
  });
  let { changes } = plan;
  if (!isDryRun) {
    const onProgress = (done: number, total: number): void => output.progress(`applied ${done} of ${total} operations`);
    changes = await interruptible((signal) => applyChanges(target.session, plan, working, { signal, onProgress }));
    for (const note of skipNotes(changes)) output.note(note);
  }
  const summary = summaryOf(changes);
  output.line(
    output.isJson ? JSON.stringify({ type: 'summary', dryRun: isDryRun, ...summary }) : summaryText(summary, isDryRun),
  );
  await output.flush();
}

/** Everything that precedes the first change. */
async function prepare(
  subtree: Subtree,
  target: Ensemble,
  { isDryRun, onConflict, deletes, sequenceLimit }: ImportOptions,
  output: Output,
): Promise<{ plan: ImportPlan; working: ReadonlyMap<string, WorkingAcl> }> {
  const { partOf } = subtree;
  if (partOf !== undefined) {
    const problem = `these znodes would lose the deadlines, ids or errors that the recipe at ${partOf} has for them`;
    throw new ZabError('BAD_ARGUMENTS', `${problem}: use all of ${partOf}, or remove "partOf" from an export`);
  }
  const onProgress = (count: number): void => output.progress(`compared ${counted(count)}`);
  const plan = await planChanges(subtree, target, { keepsExisting: onConflict === 'keep', deletes, onProgress });
  const { changes } = plan;
  if (isDryRun) await printChanges(changes, output);
  const conflicts = new Set(changes.filter(isConflict).map(({ path }) => path));
  if (onConflict === 'refuse' && conflicts.size > 0) {
    const [first] = conflicts;
    const problem = `the target has other data or another ACL in ${counted(conflicts.size)}, such as ${first}`;
    const choice = '--overwrite or --keep-existing';
    if (isDryRun) output.note(`${problem}, so the real run needs ${choice}`);
    else throw new ZabError('NODE_EXISTS', `${problem}: see the differences with --dry-run, then pass ${choice}`);
  }
  const jobs = deletes ? [] : changes.filter(({ deletesJob }) => deletesJob);
  if (onConflict === 'overwrite' && jobs.length > 0) {
    const problem = `the target has ${counted(jobs.length, 'other job')} under an imported name, such as ${jobs[0].path}`;
    const advice = 'import to another path to get both, or pass --delete to lose those of the target';
    throw new ZabError('NODE_EXISTS', `${problem}: ${advice}`);
  }
  const steps = changes.reduce((sum, change) => (change.type === 'sequence' ? sum + change.to - change.from : sum), 0);
  if (steps > sequenceLimit) {
    const problem = `advancing the sequence counters takes ${steps} creations and deletions`;
    const advice = `pass --sequence-limit ${steps}, or remove "nextSequence" from an export`;
    throw new ZabError('BAD_ARGUMENTS', `${problem}: ${advice}`);
  }
  const working = await workingAcls(changes, target);
  await rehearse(target.session, changes, working, (count) => output.progress(`checked ${count} operations`));
  const again: ImportPlan['again'] = async (outdated) => {
    const current = await plan.again(outdated);
    return onConflict === 'refuse' && current?.some(isConflict) ? undefined : current;
  };
  return { plan: { changes, again }, working };
}

async function printChanges(changes: readonly Change[], output: Output): Promise<void> {
  for (const change of changes) {
    output.line(output.isJson ? changeJson(change) : changeText(change));
    if (!(await output.flushLater())) return;
  }
  await output.flush();
}

/** The first SIGINT or SIGTERM aborts the signal, and the second one ends the process. */
async function interruptible<T>(work: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const controller = new AbortController();
  const release = (): void => {
    process.off('SIGINT', interrupt).off('SIGTERM', interrupt);
  };
  const interrupt = (): void => {
    release();
    controller.abort();
  };
  process.on('SIGINT', interrupt).on('SIGTERM', interrupt);
  return work(controller.signal).finally(release);
}
