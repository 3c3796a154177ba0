import { expect, onTestFinished, test } from 'vitest';
import { THRESHOLDS } from '../../../src/base/util/thresholds.ts';
import { eventually } from '../../support/waiting.ts';
import { Rig } from './rig.ts';

const HOUR = 3_600_000;

test.each([
  ['a delete', (session) => session.delete('/lock/first')],
  ['a multi', (session) => session.multi([{ type: 'delete', path: '/lock/first' }])],
  ['the end of a session', (session) => session.close()],
])('%s reaches the observer that is next in line before the next batch', async (_, release) => {
  const { informPauseMs } = THRESHOLDS;
  Object.assign(THRESHOLDS, { informPauseMs: HOUR });
  const rig = new Rig({ voters: 1, observers: 2, tickTime: HOUR });
  onTestFinished(() => {
    Object.assign(THRESHOLDS, { informPauseMs });
    return rig.stopAll();
  });
  await rig.startAll();
  const sessions = await Promise.all([1, 2, 3].map((id) => rig.node(id).openSession()));
  await sessions[0].create('/lock');
  for (const [i, name] of ['first', 'second', 'third'].entries())
    await sessions[i].create(`/lock/${name}`, '', { mode: 'ephemeral' });
  await release(sessions[0]);
  await eventually('the release at the waiter', () => rig.node(2).tree.exists('/lock/first') === undefined);
  expect(rig.node(3).tree.exists('/lock/first')).toBeDefined();
});
