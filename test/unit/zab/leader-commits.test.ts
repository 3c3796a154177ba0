import { expect, it } from 'vitest';
import { Op } from '../../../src/base/model/codes.ts';
import { request, z } from './fake.ts';
import { Ensemble } from './leader-rig.ts';

it.each([
  ['one COMMIT to a follower that takes cumulative ones', { cumulativeCommits: true }, ['1.3']],
  ['every COMMIT to Apache ZooKeeper', {}, ['1.1', '1.2', '1.3']],
  ['every COMMIT to Apache ZooKeeper', undefined, ['1.1', '1.2', '1.3']],
])('the leader sends %s', (_, extension, zxids) => {
  const e = new Ensemble().establish();
  e.leader.learners.get(e.link('a')).extension = extension;
  for (let i = 0; i < 4; i++) e.leader.request(request(Op.setData), null);
  e.disk().ack('a', z(1, 3));
  expect(e.effects().flatMap((effect) => /^a <- COMMIT (.*)/.exec(effect)?.[1] ?? [])).toEqual(zxids);
});
