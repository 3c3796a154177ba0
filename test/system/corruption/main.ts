import { parseArgs } from 'node:util';
import { casesOf, describeCase, ENDINGS, type Ending, type Outcome, runCase } from './sweep.ts';

const USAGE = `Corrupts each file of one member of three, and counts the outcomes. Fails if a write is lost.

npm run corruption -- [--offsets 8] [--ending ${Object.keys(ENDINGS).join('|')}]... [--verbose]

power-at-once runs only on request: it includes the damage that cannot be told from a torn write.`;

const { values } = parseArgs({
  options: {
    offsets: { type: 'string' },
    ending: { type: 'string', multiple: true },
    verbose: { type: 'boolean' },
    help: { type: 'boolean' },
  },
});
const offsets = Number(values.offsets ?? 8);
const endings = (values.ending ?? ['stop', 'kill', 'power']) as Ending[];
if (values.help || !Number.isInteger(offsets) || offsets < 2 || endings.some((ending) => !(ending in ENDINGS))) {
  console.log(USAGE);
  process.exit(values.help ? 0 : 2);
}

const table: Record<string, Record<Outcome, number>> = {};
for (const ending of endings) {
  for (const selfRepair of [false, true]) {
    const counts: Record<Outcome, number> = { harmless: 0, repaired: 0, refused: 0, lost: 0 };
    for (const one of await casesOf(ending, selfRepair, offsets)) {
      const { outcome, why = '' } = await runCase(one);
      counts[outcome]++;
      if (values.verbose || outcome === 'lost') console.log(`${outcome}: ${describeCase(one)} ${why}`);
    }
    table[selfRepair ? `${ending}, selfRepair` : ending] = counts;
    if (counts.lost > 0) process.exitCode = 1;
  }
}
console.table(table);
if (!endings.includes('power-at-once'))
  console.log('Not run: --ending power-at-once, in which a lost end of the log is undetectable.');
