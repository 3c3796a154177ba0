import assert from 'node:assert/strict';
import { mirrorTree } from 'zab-ensemble/recipes';
import { createTestEnsemble } from 'zab-ensemble/testing';

/*
 * Shared configuration that changes at run time. Each process reads its settings from its own replica, without a round
 * trip, and is notified of changes. A process without a replica passes a session instead of its node.
 */

await using ensemble = await createTestEnsemble({ fleet: true });
const [admin, ...applications] = ensemble.nodes;
const { session } = admin;
await session.create('/config');
await session.create('/config/rate-limit', JSON.stringify(100));
const { stat: created } = await session.create('/config/feature-x', JSON.stringify({ on: false }));

const heard: string[] = [];
await Promise.all(applications.map((node) => node.tree.reached(created.czxid)));
const configs = applications.map((node) => {
  const config = mirrorTree(node, '/config');
  config.on('change', ({ path }) => {
    heard.push(`${node.id} ${path}`);
    console.log(`application on replica ${node.id}: ${path} is now ${config.getData(path)?.text()}`);
  });
  return config;
});
console.log(
  'at the start:',
  configs.map((config) => config.getData('/config/rate-limit')?.json()),
);

// Change one setting, then two atomically: no reader ever sees only one of the two.
await session.setData('/config/rate-limit', JSON.stringify(250));
const results = await session.multi([
  { type: 'setData', path: '/config/feature-x', data: JSON.stringify({ on: true }) },
  { type: 'setData', path: '/config/rate-limit', data: JSON.stringify(500) },
]);
const last = results[1];
assert(last.type === 'setData');
await Promise.all(configs.map((config) => config.reached(last.stat.mzxid)));

// Compare-and-set: the version check rejects an admin who decided on stale data.
await assert.rejects(session.setData('/config/rate-limit', '1', { version: 0 }), { code: 'BAD_VERSION' });
console.log('an update based on a stale version is rejected');

for (const config of configs) {
  assert.equal(config.getData('/config/rate-limit')?.json(), 500);
  assert.deepEqual(config.getData('/config/feature-x')?.json(), { on: true });
  await config.close();
}
for (const { id } of applications) assert.deepEqual(heard.filter((line) => line.startsWith(`${id} `)).length, 3);
