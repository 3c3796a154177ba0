import { Counter } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';

/* This program runs an application on every instance of a simulated fleet, and then removes one instance. */

const sim = createSimulation({ seed: 1, fleet: true });
await sim.start();
const counts: number[] = [];
sim.spawn(async ({ node }) => {
  counts.push(await new Counter(node.session, '/starts').add());
});
await sim.until(() => counts.length === sim.servers.length);
console.log('started', counts.sort().join());

const [leaving, staying] = sim.servers.filter((id) => id !== sim.leader);
await sim.shutdown(leaving);
sim.removeServer(leaving);
const starts = new Counter(await sim.openSession(staying), '/starts');
console.log('removed', sim.servers.length, await sim.run(starts.add()));
sim.close();
