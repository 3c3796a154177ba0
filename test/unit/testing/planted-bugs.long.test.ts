import { describe, expect, test } from 'vitest';
import { ExplorationFailed, explore } from 'zab-ensemble/testing';
import { seedCount, some, thorough } from '../../support/thorough.ts';
import { consumer, shopWith, transfersWith } from './planted-bugs.ts';

/** The call of docs/guides/simulation.md. */
const GUIDE = { fleet: true, seeds: 20, simulateGlobals: true };
const QUIET = { shrinkRuns: 0, player: false, print: () => {} } as const;

test.for(
  some<[string, RegExp]>(
    [
      ['missing fence', /(server \d+) {2}acquires \/locks\/account.*which \1 has not released.*FAILED: .*balance/s],
      [
        'repeated job',
        /starts job "(order-\d+)" of \/orders\n.*starts job "\1" of \/orders again.*\1 was charged twice/s,
      ],
    ],
    [
      ['lost update', /sets key "tea" of \/sales to \d+.*FAILED: tea was sold/s],
      ['stale read', /sets key "tea" of \/sales to \d+.*FAILED: tea was sold/s],
    ],
  ),
)('the default faults find a %s, and the report explains it', async ([bug, story]) => {
  const lines: string[] = [];
  const output = { shrinkRuns: 0, player: false, print: (line: string) => lines.push(line) } as const;
  await expect(explore({ ...GUIDE, ...output, scenario: shopWith(bug) })).rejects.toThrow(ExplorationFailed);
  expect(lines.join('\n')).toMatch(story);
  expect(lines.join('\n')).not.toMatch(/epoch|mark-|CANNOT BE REPEATED/);
  expect(lines.length).toBeLessThanOrEqual(25);
});

thorough(test)('the corrected service passes', async () => {
  await explore({
    ...GUIDE,
    seeds: seedCount(1, 5),
    scenario: shopWith(),
    onRun: ({ counts }) => {
      for (const count of counts.values()) expect(count).toBeGreaterThan(10);
    },
  });
});

describe.each(some([['until 30 are done', 30]], [['for the whole run', undefined]]))('transfers %s', (_, count) => {
  test.for(
    some(
      [['two writes', /has 1 entries/]],
      [
        ['timeout taken for not done', /is not-done and has 2 entries/],
        ['timeout taken for done', /is done and has 0 entries/],
      ],
    ),
  )('fail with %s', async ([bug, message]) => {
    await expect(explore({ ...GUIDE, ...QUIET, scenario: transfersWith(bug, count) })).rejects.toThrow(message);
  });

  test('pass without a bug', async () => {
    const seeds = seedCount(1, 2);
    expect((await explore({ ...GUIDE, seeds, scenario: transfersWith(undefined, count) })).runs).toBe(seeds);
  });
});

describe('a holder that checks its signal, works and writes a checkpoint', () => {
  test('fails without a fence', async () => {
    await expect(explore({ ...GUIDE, ...QUIET, scenario: consumer(false) })).rejects.toThrow('was committed twice');
  });

  thorough(test)('passes with one', async () => {
    const seeds = seedCount(2, 20);
    expect((await explore({ ...GUIDE, seeds, scenario: consumer(true) })).runs).toBe(seeds);
  });
});

thorough(test)('the default faults find a deduplication window that an outage outlasts', async () => {
  const pay = (tx, id, { time }) => {
    if (!(tx.exists(`/${id}`)?.mtime > time - 60_000)) tx.set(`/${id}`, 'paid');
    return { result: tx.exists(`/${id}`).version };
  };
  const scenario = (sim, { duration }) => {
    let ids = 0;
    sim.spawn(async ({ node, sleep }) => {
      for (let id = ++ids; ; await sleep(2000)) {
        const reply = await node.session.call('pay', id, { timeout: 5000 }).catch(() => {});
        if (reply?.result > 0) throw new Error('paid twice');
        if (reply) id = ++ids;
      }
    });
    return sim.advance(duration);
  };
  const simulation = { ensemble: { procedures: { pay } } };
  await expect(explore({ ...GUIDE, ...QUIET, simulation, scenario })).rejects.toThrow('paid twice');
});
