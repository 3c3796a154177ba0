import { createSimulation, playerOf, type RunOptions, runSeed } from 'zab-ensemble/testing';

/* A simulated ensemble whose members change, and the page that replays a run. */

{
  using sim = createSimulation({ seed: 1, ensemble: { reconfigEnabled: true } });
  await sim.start();
  const added = sim.addServer({ id: 4 });
  await sim.until(() => sim.serves(4, sim.leader ?? 0));
  const members = await sim.node(1).reconfigure({ add: [added] });
  sim.guide(4, members);
  await sim.until(() => sim.serves(4, sim.leader ?? 0));
  console.log('members', sim.node(4).members.servers.length);
}

const options: RunOptions = { duration: 200, faults: { kinds: ['pause'] }, scenario: (sim) => sim.advance(100) };
console.log('player', /<!doctype html>/i.test(await playerOf(await runSeed(1, options), options)));
