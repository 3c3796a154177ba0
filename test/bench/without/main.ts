import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { buildWith } from '../../simulation/mutants/build.ts';
import { RpcChild } from '../../support/children.ts';
import { showSpread, spread } from '../stats.ts';
import { OPTIMISATIONS } from './optimisations.ts';
import type { ProgramHandlers } from './program.ts';

/*
 * Shows what real calls lose without a hand-made optimisation. It builds program.ts with and without each. The builds
 * alternate many times a second, so that a busy machine slows them alike, and each round has new processes.
 *
 * npx tsx test/bench/without/main.ts [OPTIMISATION…] [--calls setData,increment+gc] [--rounds 5]
 *
 * `+gc` adds the full collections of a busy application, whose own time does not count.
 */

const CALLS_PER_SLICE = 4000;
const WARM_UP_SLICES = 15;
const MEASURED_SLICES = 40;
const SLICES_PER_COLLECTION = 20;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    calls: { type: 'string', default: 'setData,set,update,increment,setData+gc,increment+gc' },
    rounds: { type: 'string', default: '5' },
  },
});
const names = positionals.length > 0 ? positionals : Object.keys(OPTIMISATIONS);
const calls = values.calls.split(',');

/** The CPU time per call of each child, in µs. */
async function measure(children: readonly RpcChild<ProgramHandlers>[], name: string, slices: number) {
  const [call, collects] = name.split('+');
  const times = () => Promise.all(children.map((child) => child.call('cpuTime')));
  const before = await times();
  for (let slice = 0; slice < slices; slice++)
    for (const child of slice % 2 === 0 ? children : children.toReversed()) {
      if (collects && slice % SLICES_PER_COLLECTION === 0) await child.call('collect');
      await child.call('run', { call, count: CALLS_PER_SLICE });
    }
  return (await times()).map((time, i) => (time - before[i]) / slices / CALLS_PER_SLICE);
}

// The children must not inherit the loader of tsx. One thread each keeps their CPU time steadier on a busy machine.
process.execArgv = ['--expose-gc', '--single-threaded'];
const builds = [];
for (const changes of [[], ...names.map((name) => [OPTIMISATIONS[name]])])
  builds.push(await buildWith(`${import.meta.dirname}/program.ts`, changes));
const figures = calls.map((): number[][] => []);
for (let round = 0; round < Number(values.rounds); round++) {
  const children = builds.map(({ file }) => new RpcChild<ProgramHandlers>(file, pathToFileURL(file)));
  for (const [at, call] of calls.entries()) {
    await measure(children, call, WARM_UP_SLICES);
    figures[at].push(await measure(children, call, MEASURED_SLICES));
  }
  await Promise.all(children.map((child) => child.kill()));
}

console.log(`Node ${process.version}, V8 ${process.versions.v8}. CPU time per call: min / median / max of the rounds.`);
for (const [at, rounds] of figures.entries()) {
  console.log(`${calls[at]}: ${showSpread(spread(rounds.map(([micros]) => micros)), (n) => n.toFixed(1))} µs`);
  for (const [i, name] of names.entries()) {
    const ratios = spread(rounds.map((micros) => micros[i + 1] / micros[0]));
    console.log(`  without ${name}: ${showSpread(ratios, (n) => n.toFixed(2))} times as much`);
  }
}
for (const { dispose } of builds) await dispose();
