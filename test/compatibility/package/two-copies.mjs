// Uses the ES module and the CommonJS build on one session. Simulated time makes their calls simultaneous.
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import * as esmMain from 'zab-ensemble';
import * as esm from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';

const require = createRequire(import.meta.url);
const cjsMain = require('zab-ensemble');
const cjs = require('zab-ensemble/recipes');
assert.notEqual(esm.Lock, cjs.Lock);

const sim = createSimulation({ seed: 1, servers: 1 });
await sim.start();

/** Runs `work` in both copies at once, in a new session, in which neither has generated a name yet. */
async function inBoth(work) {
  const session = await sim.openSession(1);
  return sim.run(Promise.all([work(esm, session, cjs), work(cjs, session, esm)]));
}

const sorted = async (results) => (await results).sort();

assert.deepEqual(await sorted(inBoth(({ Counter }, session) => new Counter(session, '/counter').add())), [1, 2]);
assert.deepEqual(
  await sorted(inBoth(({ IdAllocator }, session) => new IdAllocator(session, '/ids').next())),
  [1, 1001],
);
assert.deepEqual(
  await sorted(inBoth(({ CountdownLatch }, session) => new CountdownLatch(session, '/latch', 2).countDown())),
  [0, 1],
);
await inBoth(async ({ DoubleBarrier }, session) => (await new DoubleBarrier(session, '/barrier', 2).enter()).leave());

const taken = inBoth(async ({ Queue }, session, other) => {
  const queue = new Queue(session, '/queue', { codec: other.text });
  await queue.put(other === esm ? 'a' : 'b');
  return queue.run(({ value }) => value);
});
assert.deepEqual(await sorted(taken), ['a', 'b']);

const passedOn = inBoth(async ({ SharedMap, text }, session, other) => {
  const name = other === esm ? 'a' : 'b';
  const own = await SharedMap.open(session, `/own-${name}`, { codec: text });
  const foreign = await other.SharedMap.open(session, `/foreign-${name}`, { codec: text, ordered: true });
  const queue = new other.Queue(session, `/jobs-${name}`, { codec: text });
  await own.transaction((tx) => tx.put(queue, name));
  await queue.run((job) => own.transaction((tx) => [tx.in(foreign).set('key', job.value), tx.done(job)]));
  await Promise.all([own.close(), foreign.close()]);
  return foreign.list()[0][1];
});
assert.deepEqual(await sorted(passedOn), ['a', 'b']);

for (const make of [
  ({ Lock }, session) => new Lock(session, '/lock'),
  ({ Semaphore }, session) => new Semaphore(session, '/semaphore', 1),
]) {
  let holders = 0;
  const hold = async () => {
    assert.equal(++holders, 1);
    await new Promise((resolve) => sim.clock.setTimer(50, resolve));
    holders--;
  };
  await inBoth((copy, session) => Promise.all([1, 2, 3].map(() => make(copy, session).run(hold))));
}

await inBoth(async ({ SharedValue }, session, other) => {
  const codec = other.json((value) => value.toFixed());
  const value = new SharedValue(session, '/value', { codec, initial: null });
  await assert.rejects(
    value.set('text'),
    (error) => error instanceof cjsMain.ZabError && error instanceof esmMain.ZabError,
  );
});

const session = await sim.openSession(1);
await assert.rejects(sim.run(session.call('missing')), (error) => error instanceof cjsMain.ProcedureError);
assert.ok(new esmMain.TlsError('TLS_FAILED', '') instanceof cjsMain.TlsError);

// A kept session stops reopening when it learns that the other copy's node has shut down.
const node = sim.node(1);
await sim.run(node.shutdown());
const kept = cjs.keepSession((signal) => node.openSession({ signal }), { clock: sim.clock });
await assert.rejects(sim.run(kept.ready({ timeout: 5000 })), { code: 'NODE_STOPPED' });

sim.close();
console.log('done');
