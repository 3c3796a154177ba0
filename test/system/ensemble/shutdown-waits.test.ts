import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { bundle } from '../../support/bundle.ts';
import { type Ended, RunningChild } from '../../support/children.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { SLOW_MACHINE } from '../../support/slow-machine.ts';

/* No wait of the manual ends the process before its shutdown is complete, although nobody catches its rejection. */

const PROGRAM = fileURLToPath(await bundle(new URL('./children/waiting.ts', import.meta.url)));

const IN_PROCESS = {
  rejects: [
    ...['lock', 'multiLock', 'writeLock', 'semaphore', 'candidate', 'leader', 'holder', 'take', 'queueRun'],
    ...['barrier', 'latch', 'doubleBarrier', 'group', 'service'],
  ],
  resolves: ['observe', 'work', 'schedule', 'partitioner', 'watch'],
};

/** How the waits on each source have ended when the shutdown resolves. A loop rejects if it makes a call in time. */
const ENDINGS: Record<string, Record<string, string[]>> = {
  'node.session': IN_PROCESS,
  openSession: IN_PROCESS,
  keepSession: IN_PROCESS,
  connect: { waits: ['lock', 'semaphore', 'candidate', 'take', 'work', 'schedule', 'barrier', 'group', 'watch'] },
  node: { rejects: ['reached'], resolves: ['watch', 'changes', 'closed'] },
};

async function terminate(options: object, accident?: string): Promise<Ended> {
  const argument = JSON.stringify({ options: { dataDir: temporaryDirectory('waits'), ...options }, accident });
  const child = new RunningChild(process.execPath, [PROGRAM, argument]);
  await child.says(/working/);
  child.kill('SIGTERM');
  return child.ended();
}

test.concurrent.each([false, true])('a job finishes beside every wait, thread: %s', async (thread) => {
  const { code, stdout, stderr } = await terminate({ thread });
  const complaints = stderr.split('\n').filter((line) => line !== '' && !SLOW_MACHINE.test(line));
  expect({ code, complaints }).toEqual({ code: 0, complaints: [] });
  const [, job, endings] = stdout.split('\n');
  expect(job).toBe('finished');
  for (const [source, expected] of Object.entries(ENDINGS)) {
    const names = Object.entries(expected).flatMap(([ending, waits]) => waits.map((name) => [name, ending]));
    expect(JSON.parse(endings)[source], source).toMatchObject(Object.fromEntries(names));
  }
});

test.concurrent.each([
  ['rejection', 'a bug'],
  ['exception', 'BAD_ARGUMENTS'],
  ['late call', 'NODE_STOPPED'],
])('an unrelated %s still ends the process', async (accident, message) => {
  expect(await terminate({}, accident)).toMatchObject({ code: 1, stderr: expect.stringContaining(message) });
});

test.concurrent('a program that exits when its candidate rejects or its term returns finishes its job first', async () => {
  expect(await terminate({}, 'exit')).toMatchObject({ code: 2, stdout: 'working\nfinished\n' });
});
