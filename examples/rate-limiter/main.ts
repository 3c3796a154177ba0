import assert from 'node:assert/strict';
import { createTestEnsemble } from 'zab-ensemble/testing';
import { procedures, rateLimiter } from './limiter.ts';

/* Three instances of a service get ten requests each from one user, who may make five a minute. */

await using ensemble = await createTestEnsemble<typeof procedures>({ procedures });
const instances = ensemble.nodes.map((node) => rateLimiter(node.session, { limit: 5, window: 60_000 }));

const decisions = await Promise.all(instances.flatMap((decide) => Array.from({ length: 10 }, () => decide('ada'))));
const allowed = decisions.filter((decision) => decision.allowed).length;
console.log(`${allowed} of ${decisions.length} requests were allowed`);
assert.equal(allowed, 5);

console.log('the next one:', await instances[0]('ada'));
assert.deepEqual(await instances[1]('grace/../'), { allowed: true, remaining: 4 });
