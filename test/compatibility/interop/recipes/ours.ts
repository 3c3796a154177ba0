import { appendFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect, type Session } from 'zab-ensemble';
import { Election, Lock, Semaphore } from 'zab-ensemble/recipes';

/* Our part in the contests: a client that writes down what it holds, as the programs for Curator and kazoo do. */

/** How many may hold a semaphore at a time, in all languages. */
export const LIMIT = 2;

/** In those of `kazoo-` the znodes are named as kazoo names them, in the others as Curator does. */
export const CONTESTS = [
  'lock',
  'semaphore',
  'latch',
  'selector',
  'kazoo-lock',
  'kazoo-semaphore',
  'kazoo-election',
] as const;
export type Contest = (typeof CONTESTS)[number];

export const isOfKazoo = (contest: Contest): boolean => contest.startsWith('kazoo-');

/** Takes part in a contest while `goesOn` says so. `dir` has a file for each contest. */
export async function takePart(
  hosts: string,
  dir: string,
  contest: Contest,
  name: string,
  goesOn: () => boolean,
): Promise<void> {
  const session = await connect(hosts, { timeout: 15_000 });
  const file = `${dir}/${contest}`;
  while (goesOn()) {
    await hold(session, contest, name, async () => {
      appendFileSync(file, `begin ${name}\n`);
      await sleep(2);
      appendFileSync(file, `end ${name}\n`);
    });
  }
  await session.close();
}

function hold(session: Session, contest: Contest, label: string, work: () => Promise<void>): Promise<void> {
  const path = `/contests/${contest}`;
  const layout = isOfKazoo(contest) ? 'kazoo' : 'curator';
  if (contest.endsWith('lock')) return new Lock(session, path, { label, layout }).run(work);
  if (contest.endsWith('semaphore')) return new Semaphore(session, path, LIMIT, { label, layout }).run(work);
  return new Election(session, path, { label, layout: contest === 'selector' ? 'curator-selector' : layout }).lead(
    work,
  );
}
