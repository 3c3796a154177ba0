import { createInterface } from 'node:readline';
import { connect, type Session } from 'zab-ensemble';
import { Election } from 'zab-ensemble/recipes';
import { contend } from './contend.ts';

/* Our lock and election for the benchmark. contenders.ts has the commands that all programs answer. */

const [hosts, timeout] = process.argv.slice(2);
const open = (): Promise<Session> => connect(hosts, { timeout: Number(timeout) });

async function lead(path: string): Promise<string> {
  const election = new Election(await open(), path);
  await new Promise<void>((resolve, reject) => {
    const work = (): Promise<never> => {
      resolve();
      return new Promise(() => {});
    };
    election.lead(work).catch(reject);
  });
  return 'leads';
}

for await (const line of createInterface({ input: process.stdin })) {
  const [command, path, sessions, tasks, seconds] = line.split(' ');
  if (command === 'lead') {
    console.log(await lead(path));
    continue;
  }
  const handOvers = await contend(open, {
    path,
    sessions: Number(sessions),
    tasks: Number(tasks),
    seconds: Number(seconds),
  });
  console.log(handOvers.join(' '));
}
process.exit();
