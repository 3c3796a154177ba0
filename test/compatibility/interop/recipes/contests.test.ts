import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, test } from 'vitest';
import { temporaryDirectory } from '../../../support/directories.ts';
import { eventually } from '../../../support/waiting.ts';
import { apacheThree, ourThree, type RunningEnsemble } from '../matrix/servers.ts';
import { holdersIn } from './holders.ts';
import { killInTurn } from './kills.ts';
import { CONTESTS, type Contest, isOfKazoo, LIMIT, takePart } from './ours.ts';
import { Program } from './program.ts';

/*
 * Clients of Curator, of kazoo and ours contend for the same locks, semaphores and elections, while the
 * servers are killed in turn. There are never too many holders at once, every client gets its turns
 * after every kill, and every session lives through it.
 */

/** Turns of every client between a kill and the next event. */
const TURNS = 2;
const OURS = ['ours-1', 'ours-2'];

const root = temporaryDirectory('contests');

const namesIn = (contest: Contest): string[] => [...OURS, 'kazoo', ...(isOfKazoo(contest) ? [] : ['curator'])];

describe.each([
  ['our servers', ourThree],
  ['ZooKeeper servers', apacheThree],
])('at %s', (name, start) => {
  const dir = join(root, name.replaceAll(' ', '-'));
  const programs: Program[] = [];
  let ensemble: RunningEnsemble;

  const held = (contest: Contest): string[] => holdersIn(join(dir, contest), contest.endsWith('semaphore') ? LIMIT : 1);

  afterEach(async () => {
    for (const program of programs) program.kill();
    await ensemble?.stop();
  });

  /** Every client has had turns in every contest, since now. */
  async function everybodyHasTurns(): Promise<void> {
    const before = CONTESTS.map((contest) => held(contest).length);
    const waiting = (): string[] =>
      CONTESTS.flatMap((contest, i) => {
        const since = held(contest).slice(before[i]);
        return namesIn(contest).filter((name) => since.filter((one) => one === name).length < TURNS);
      });
    await eventually(
      'every client has had its turns',
      () => {
        for (const program of programs) program.mustRun();
        return waiting().length === 0;
      },
      { interval: 100 },
    );
  }

  test('never too many holders, and no starvation, while servers are killed in turn', async () => {
    ensemble = await start(join(dir, 'servers'), { config: { tickTime: 1000, initLimit: 10, syncLimit: 5 } });
    const hosts = ensemble.ports.map((port) => `127.0.0.1:${port}`).join(',');
    programs.push(
      Program.java(dir, 'Contests', hosts, dir),
      Program.python('kazoo_contests.py', hosts, dir, ...CONTESTS),
    );
    let goesOn = true;
    const ours = CONTESTS.flatMap((contest) => OURS.map((name) => takePart(hosts, dir, contest, name, () => goesOn)));
    await Promise.race([
      Promise.all(ours),
      (async () => {
        await everybodyHasTurns();
        await killInTurn(ensemble.servers, everybodyHasTurns);
      })(),
    ]);
    goesOn = false;
    await Promise.all([...ours, ...programs.map((program) => program.finish())]);
    for (const contest of CONTESTS) expect(new Set(held(contest)), contest).toEqual(new Set(namesIn(contest)));
  });
});

test('two simultaneous holders would be detected', () => {
  const file = join(root, 'wrong');
  appendFileSync(file, 'begin a\nend a\nbegin b\n');
  expect(holdersIn(file)).toEqual(['a']);
  appendFileSync(file, 'begin a\nend a\nend b\n');
  expect(() => holdersIn(file)).toThrow('line 4: a holds while b does');
});
