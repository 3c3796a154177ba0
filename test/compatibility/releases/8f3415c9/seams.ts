import { createEnsembleNode, memoryStorage, systemClock } from 'zab-ensemble';
import { createTestEnsemble, explore } from 'zab-ensemble/testing';

/* This program gives a test ensemble and a server their own seams, and counts the faults of an exploration. */

let storages = 0;
const ensemble = await createTestEnsemble({
  clock: systemClock(),
  storage: () => {
    storages++;
    return memoryStorage();
  },
});
await ensemble.nodes[0].session.set('/config', 'v2');
console.log('storages', storages, ensemble.nodes[0].tree.getData('/config')?.text());
await ensemble.close();

const room = { maxTreeBytes: 4_000_000, freeBytes: 50_000_000 };
const node = await createEnsembleNode({ storage: Object.assign(memoryStorage(), room) });
await node.session.set('/config', 'v3');
console.log('budget within the storage', (node.metrics().memoryBudget ?? Infinity) <= room.maxTreeBytes);
await node.shutdown();

const { runs, injectedFaults } = await explore({
  seeds: 2,
  shrinkTimeout: 1000,
  scenario: (sim, { duration }) => sim.advance(duration),
});
console.log('explored', runs, injectedFaults > 0);
