import { expect, test } from 'vitest';
import { runChild } from '../../../support/children.ts';

const PROGRAM = `
  import { createEnsembleNode, memoryStorage } from 'zab-ensemble';
  import { Topic, text } from 'zab-ensemble/recipes';
  const node = await createEnsembleNode({ storage: memoryStorage() });
  const topic = new Topic(node.session, '/topic', { codec: text });
  const since = node.tree.lastZxid;
  const live = Array.from({ length: 1000 }, () => topic.subscribe().next());
  await Promise.all(Array.from({ length: 200 }, (_, i) => topic.publish(String(i).padEnd(200))));
  const resumed = Array.from({ length: 1000 }, () => topic.subscribe({ since }));
  const firsts = await Promise.all([...live, ...resumed.map((messages) => messages.next())]);
  console.log(firsts.filter(({ value }) => value.value.trim() === '0').length, resumed.length);
  await node.stop();`;

test('thousands of subscribers that stall inside a large transaction share it, live and from the log', async () => {
  const args = ['--max-old-space-size=48', '--input-type=module', '-e', PROGRAM];
  expect((await runChild(process.execPath, args)).stdout).toBe('2000 1000\n');
});
