import { describe, expect, test } from 'vitest';
import { createSimulation } from '../../../src/testing/simulator.ts';
import { sample } from '../../support/thorough.ts';
import { bring, create, names } from './kit.ts';

/* Static members found an ensemble only when every voter has answered. */

const tickTime = 200;

function wipe(sim, ...ids) {
  for (const id of ids) {
    sim.checks.ledger.forgot(id);
    sim.crash(id);
    sim.disk(id).remove('/data');
  }
}

const initialize = (sim, id) => sim.disk(id).put('/data/initialize', new Uint8Array(0));

async function expectWait(sim, ...ids) {
  for (const id of ids) sim.restart(id);
  await sim.advance(7000);
  expect(sim.leader).toBeUndefined();
}

describe.each(['fast', 'basic'] as const)('with the %s election', (election) => {
  const simulate = (options = {}, ensemble = {}) =>
    createSimulation({ seed: 1, story: 100_000, ...options, ensemble: { tickTime, election, ...ensemble } });

  test.each([1, 3])('two empty members wait for server %i, and then get its data', async (survivor) => {
    const sim = simulate({}, { readOnlyMode: true });
    await sim.start();
    await create(await sim.openSession(survivor), '/a');
    const lost = sim.servers.filter((id) => id !== survivor);
    sim.crash(survivor);
    wipe(sim, ...lost);
    await expectWait(sim, ...lost);
    expect(sim.node(2).startStep).toMatch(
      new RegExp(`every voter has answered.* Start server ${survivor} .*initialize`),
    );
    if (election === 'fast') expect(sim.story(100_000)).toContain(`until the voters ${survivor} answer`);
    await expect(sim.connect({ servers: [2], readOnly: true })).rejects.toMatchObject({ code: 'CONNECTION_LOSS' });
    await expectWait(sim, survivor);
    // A voter whose answer has shown a history does not permit a founding by going away.
    sim.crash(survivor);
    await expectWait(sim);
    sim.crash(2);
    initialize(sim, 2);
    await bring(sim, 1, 2, 3);
    expect(lost.map((id) => names(sim, id))).toEqual([['a'], ['a']]);
  });

  test('a first start continues when the last voter answers, and needs no observer', async () => {
    const sim = simulate({ observers: 1 });
    await expectWait(sim, 1, 2);
    await bring(sim, 1, 2, 3);
  });

  test('a first start of all voters waits for no timer', async () => {
    const startTime = async (autocreate) => {
      const sim = simulate({}, { autocreate });
      await bring(sim, 1, 2, 3);
      return sim.now;
    };
    // The time is simulated.
    expect(await startTime(undefined)).toBeLessThan((await startTime(true)) + 20);
  });

  test('a quorum suffices with the file initialize, or with autocreate: true', async () => {
    const sim = simulate();
    for (const id of [1, 2]) initialize(sim, id);
    await bring(sim, 1, 2);
    await bring(simulate({}, { autocreate: true }), 1, 2);
  });

  test('an empty member joins an ensemble without writes while another is down', async () => {
    const sim = simulate({ servers: 5 });
    await sim.start();
    sim.crash(1);
    wipe(sim, 2);
    await bring(sim, 2);
  });

  const steps = Array.from({ length: 40 }, (_, i) => i + 1);
  test.each([1, 3])('a founding resumes after server %i has lost power at any step', async (victim) => {
    for (const step of sample(steps, 4)) {
      using sim = simulate({ seed: step });
      sim.disk(victim).crashAt(step, 'torn', () => sim.crash(victim, { power: true }));
      for (const id of sim.servers) sim.restart(id);
      await sim.advance(1000);
      sim.disk(victim).heal();
      for (const id of sim.servers) sim.crash(id);
      await bring(sim, 1, 2, 3);
    }
  });
});

test('a member that crashed during the founding does not found again with one that has lost its disk', async () => {
  const sim = createSimulation({ seed: 1, ensemble: { tickTime } });
  sim.disk(1).crashAt(/^rename .*currentEpoch$/, 'after', () => sim.crash(1));
  for (const id of sim.servers) sim.restart(id);
  await sim.until(() => !sim.isUp(1));
  await bring(sim, 2, 3);
  await create(await sim.openSession(3), '/a');
  sim.crash(3);
  wipe(sim, 2);
  await expectWait(sim, 1, 2);
  await bring(sim, 1, 2, 3);
  expect(names(sim, 2)).toEqual(['a']);
});
