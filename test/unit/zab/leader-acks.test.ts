import { describe, expect, it } from 'vitest';
import { request, z } from './fake.ts';
import { Ensemble } from './leader-rig.ts';

const WRITE = 5;
const SYNC = 9;

/** Server 1 leads. */
describe('the leader’s ACK', () => {
  it('reports to a follower what is on the leader’s disk, once, and only if the two form a quorum', () => {
    const e = new Ensemble({}, 2).establish();
    e.join('b', 3).ack('b');
    for (let i = 0; i < 2; i++) e.leader.request(request(WRITE), null);
    e.effects();
    e.disk();
    // Server 3 is ZooKeeper's.
    expect(e.effects()).toEqual(['a <- ACK 1.2']);
    e.disk();
    expect(e.effects()).toEqual([]);

    const five = new Ensemble({ voters: [1, 2, 3, 4, 5] }, 2, 3);
    five.info('a', 2).info('b', 3).disk().ackEpoch('a').ackEpoch('b').disk().ack('a').ack('b');
    expect(five.leader.serving).toBe(true);
    five.leader.request(request(WRITE), null);
    five.effects();
    five.disk();
    expect(five.effects()).toEqual([]);
  });

  it('spares a follower that has the entry too a packet for the COMMIT', () => {
    const e = new Ensemble({}, 2).establish();
    e.leader.learners.get(e.link('a'))!.extension = { cumulativeCommits: true };
    e.leader.request(request(WRITE), null);
    e.disk().effects();
    expect(e.ack('a', z(1, 1)).effects()).toEqual(['commit 1.1']);
    e.leader.request(request(WRITE), null);
    expect(e.effects()).toEqual(['append 1.2', 'a <- COMMIT 1.1', 'a <- PROPOSAL 1.2']);
  });

  it('is not sent while a follower waits for a SYNC response', () => {
    const e = new Ensemble({}, 2).establish();
    e.leader.request(request(WRITE), null);
    e.leader.request(request(SYNC), e.link('a'));
    e.leader.request(request(WRITE), null);
    e.effects();
    e.disk();
    expect(e.effects()).toEqual([]);
  });

  it('is not followed by a TRUNC of what it has let the follower commit', () => {
    const e = new Ensemble({}, 2).establish();
    for (let i = 0; i < 2; i++) e.leader.request(request(WRITE), null);
    e.disk();
    e.leader.request(request(WRITE), null);
    // The ACKs are lost with the link.
    e.leader.closed(e.link('a'));
    e.effects();
    e.info('a2', 2, 1).ackEpoch('a2', z(1, 3), -1);
    expect(e.effects()).toEqual([
      'a2 <- LEADERINFO 1.0',
      'a2 <- TRUNC 1.2',
      'a2 <- PROPOSAL 1.3',
      'a2 <- NEWLEADER 1.0',
      'commit 1.1 1.2',
    ]);
  });
});
