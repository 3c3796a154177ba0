import { join } from 'node:path';
import { runChild } from '../support/children.ts';
import { removeDirectory, temporaryDirectory } from '../support/directories.ts';
import type { MapFigures } from './map-process.ts';
import { hundredths, type Result, type Row, whole } from './report.ts';
import { spread } from './stats.ts';
import { WARM } from './warm-up.ts';

const PROGRAM = join(import.meta.dirname, 'map-process.ts');

/** Runs in a fresh process, so that one size does not affect the heap or the optimised code of the next. */
async function measure(folder: string, keys: number, source: string): Promise<MapFigures> {
  const dataDir = temporaryDirectory('data', { parent: folder });
  const args = [...process.execArgv, '--expose-gc', PROGRAM, dataDir, `${keys}`, source];
  const { stdout } = await runChild(process.execPath, args);
  return JSON.parse(stdout) as MapFigures;
}

function resultsOf(keys: number, source: string, runs: readonly MapFigures[]): Result[] {
  const of = (name: keyof MapFigures) => spread(runs.map((figures) => figures[name]));
  const where = `${whole(keys)} keys, ${source}`;
  const get: Result = {
    what: `get / Map.get, ${where}`,
    unit: 'times',
    value: of('ratio'),
    show: hundredths,
    note: `${whole(of('getNs').median)} ns against ${whole(of('mapNs').median)} ns`,
    target: { value: 2, better: 'less' },
    limit: 2,
  };
  if (keys < 10_000) return [get];
  return [
    get,
    { what: `memory per key, ${where}`, unit: 'bytes', value: of('bytesPerKey'), show: whole },
    { what: `processor time of a set, ${where}`, unit: 'µs', value: of('setMicros'), show: whole },
    { what: `open, ${where}`, unit: 'ms', value: of('openMs'), show: whole },
  ];
}

export const map: Row = {
  name: 'map',
  warmth: `${WARM} That applies to set. The reads have three turns to warm up, and open is cold.`,
  how:
    'A SharedMap of small JSON objects in the process of a single server, on its node or on a session over loopback. get and Map.get take turns with the same keys. ' +
    'Memory is what open adds. The time of a set includes the server, with 32 calls in flight.',
  run: async ({ folder, quick }) => {
    const root = temporaryDirectory('map', { parent: folder });
    try {
      const results: Result[] = [];
      for (const source of ['node', 'session']) {
        for (const keys of [100, 10_000, 100_000]) {
          const runs: MapFigures[] = [];
          for (let run = 0; run < (quick ? 1 : 3); run++) runs.push(await measure(root, keys, source));
          results.push(...resultsOf(keys, source, runs));
        }
      }
      return results;
    } finally {
      removeDirectory(root);
    }
  },
};
