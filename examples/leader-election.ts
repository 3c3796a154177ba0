import assert from 'node:assert/strict';
import { Election } from 'zab-ensemble/recipes';
import { createTestEnsemble } from 'zab-ensemble/testing';

/*
 * Several instances of an application elect one at a time to do a job. This leader is unrelated to the leader of the
 * ensemble.
 */

await using ensemble = await createTestEnsemble({ fleet: true });
await ensemble.nodes[0].session.create('/job');

const history: string[] = [];
let leaders = 0;

await Promise.all(
  ensemble.nodes.map(async ({ session }, i) => {
    const name = `instance-${i + 1}`;
    const election = new Election(session, '/election', { label: name });
    await election.lead(async () => {
      assert.equal(++leaders, 1, 'two leaders at a time');
      history.push(name);
      const [leader] = await election.candidates();
      console.log(`${name} leads; the first candidate is ${leader.label}`);
      assert.equal(leader.label, name);
      await session.setData('/job', `done by ${name}`);
      leaders--;
    });
    console.log(`${name} has stepped down`);
  }),
);

assert.deepEqual([...history].sort(), ['instance-1', 'instance-2', 'instance-3']);
console.log(`every instance has led once, one at a time: ${history.join(', ')}`);
