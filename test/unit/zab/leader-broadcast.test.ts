import { beforeEach, describe, expect, it } from 'vitest';
import { ZXID_NONE } from '../../../src/base/model/zxid.ts';
import { THRESHOLDS } from '../../../src/base/util/thresholds.ts';
import { PackedEntries } from '../../../src/server/replica/packed-entries.ts';
import { Packet } from '../../../src/zab/messages.ts';
import { entry, FakeLink, request, short, z } from './fake.ts';
import { Ensemble } from './leader-rig.ts';

const WRITE = 5;
const SYNC = 9;

let e: Ensemble;

describe('broadcast', () => {
  beforeEach(() => {
    e = new Ensemble({ observers: [4] }).establish();
    e.join('o', 4, ZXID_NONE, 0, true).ack('o');
    e.effects();
  });

  it('sends and logs a proposal immediately, and commits it with a quorum of disks', () => {
    e.leader.request(request(WRITE), null);
    expect(e.effects()).toEqual(['append 1.1', 'a <- PROPOSAL 1.1']);
    e.ack('a', z(1, 1));
    expect(e.effects()).toEqual([]);
    e.disk();
    expect(e.effects()).toEqual(['a <- COMMIT 1.1', 'o <- INFORM 1.1', 'commit 1.1']);
  });

  it('does not count an observer', () => {
    e.leader.request(request(WRITE), null);
    e.disk().ack('o', z(1, 1)).effects();
    e.ack('o', z(1, 1));
    expect(e.effects()).toEqual([]);
  });

  it('commits only in order: an ACK of a later proposal covers all earlier ones', () => {
    for (let i = 0; i < 3; i++) e.leader.request(request(WRITE), null);
    e.disk().effects();
    e.ack('a', z(1, 2));
    expect(e.effects().at(-1)).toBe('commit 1.1 1.2');
    e.ack('a', z(1, 1)).ack('a', z(1, 2));
    expect(e.effects()).toEqual([]);
    e.ack('a', z(1, 3));
    expect(e.effects().at(-1)).toBe('commit 1.3');
  });

  it('commits without its own disk, and tolerates late ACKs', () => {
    e.join('b', 3).ack('b');
    for (let i = 0; i < 2; i++) e.leader.request(request(WRITE), null);
    e.effects();
    e.ack('a', z(1, 1)).ack('b', z(1, 1));
    expect(e.effects().at(-1)).toBe('commit 1.1');
    e.ack('a', z(1, 2));
    expect(e.effects()).toEqual([]);
    e.disk();
    expect(e.effects().at(-1)).toBe('commit 1.2');
    e.ack('b', z(1, 2)).disk();
    expect(e.effects()).toEqual([]);
  });
});

describe('invalid acknowledgements', () => {
  beforeEach(() => {
    e = new Ensemble({ observers: [4] }).establish();
    e.join('o', 4, ZXID_NONE, 0, true).ack('o');
    e.effects();
  });

  it('closes the link of a learner that acknowledges what was never proposed', () => {
    e.leader.request(request(WRITE), null);
    e.effects();
    e.ack('a', z(1, 2));
    expect(e.effects()).toEqual(['close a']);
  });

  it('closes the link of a learner that acknowledges before it was sent anything', () => {
    e.info('b', 3).effects();
    e.ack('b', z(0, 1));
    expect(e.effects()).toEqual(['close b']);
  });

  it('forgets the ACKs of a server that is about to truncate its log: truncated entries must not count', () => {
    e.leader.request(request(WRITE), null);
    e.disk().ack('a', z(1, 1));
    e.leader.request(request(WRITE), null);
    e.ack('a', z(1, 2)).effects();
    // Its link breaks, and it comes back before our own disk has 1.2: its log ends beyond what is committed.
    e.leader.closed(e.link('a'));
    e.info('a2', 2, 1).ackEpoch('a2', z(1, 2), -1);
    expect(e.effects()).toEqual([
      'a2 <- LEADERINFO 1.0',
      'a2 <- TRUNC 1.1',
      'a2 <- PROPOSAL 1.2',
      'a2 <- NEWLEADER 1.0',
    ]);
    e.disk();
    expect(e.effects()).toEqual([]);
    e.ack('a2');
    expect(e.effects()).toEqual(['a2 <- UPTODATE']);
    e.ack('a2', z(1, 2));
    expect(e.effects().at(-1)).toBe('commit 1.2');
  });
});

describe('a late joiner (Zab.tla issues 1-3)', () => {
  beforeEach(() => {
    e = new Ensemble().establish();
    for (let i = 0; i < 2; i++) e.leader.request(request(WRITE), null);
    e.disk().ack('a', z(1, 1)).effects();
  });

  it('gets what is committed now as committed, what is outstanding without a COMMIT', () => {
    e.join('b', 3);
    expect(e.effects()).toEqual([
      'b <- LEADERINFO 1.0',
      'b <- DIFF 1.1',
      'b <- PROPOSAL 1.1',
      'b <- COMMIT 1.1',
      'b <- PROPOSAL 1.2',
      'b <- NEWLEADER 1.0',
    ]);
  });

  it('gets proposals between NEWLEADER and UPTODATE, but their COMMITs after it (ZOOKEEPER-4394)', () => {
    e.join('b', 3);
    e.leader.request(request(WRITE), null);
    e.effects();
    e.disk().ack('a', z(1, 3));
    expect(e.effects().filter((line) => line.startsWith('b'))).toEqual([]);
    e.ack('b');
    expect(e.effects()).toEqual(['b <- UPTODATE', 'b <- COMMIT 1.2', 'b <- COMMIT 1.3']);
  });

  it('as an observer gets no outstanding proposal, but INFORM at its commit', () => {
    const o = new Ensemble({ observers: [4] }).establish();
    o.leader.request(request(WRITE), null);
    o.effects();
    o.join('o', 4, ZXID_NONE, 0, true);
    expect(o.effects()).toEqual(['o <- LEADERINFO 1.0', 'o <- DIFF 0.0', 'o <- NEWLEADER 1.0']);
    o.ack('o').disk().ack('a', z(1, 1));
    expect(o.effects()).toEqual(['o <- UPTODATE', 'a <- COMMIT 1.1', 'o <- INFORM 1.1', 'commit 1.1']);
  });
});

describe('a snapshot to a learner', () => {
  it('carries the committed state; a leader that is not established sends its tail after it (ZOOKEEPER-3104)', () => {
    e = new Ensemble({
      recentLimit: 1,
      committed: [z(1, 1), z(1, 2)],
      tail: [z(2, 1)],
      acceptedEpoch: 2,
      currentEpoch: 2,
    });
    e.info('a', 2).disk().effects();
    e.ackEpoch('a', ZXID_NONE, 1);
    expect(e.effects()).toEqual(['currentEpoch 3', 'a <- SNAP 1.2', 'stream a']);
    e.leader.snapshotStreamed(e.link('a'));
    expect(e.effects()).toEqual(['a <- PROPOSAL 2.1', 'a <- COMMIT 2.1', 'a <- NEWLEADER 3.0']);
  });

  it('holds back concurrent messages, in order', () => {
    e = new Ensemble({ recentLimit: 1 }).establish();
    for (let i = 0; i < 4; i++) e.leader.request(request(WRITE), null);
    e.disk().ack('a', z(1, 3)).effects();
    e.join('b', 3);
    expect(e.effects()).toEqual(['b <- LEADERINFO 1.0', 'b <- SNAP 1.3', 'stream b']);
    e.leader.request(request(WRITE), null);
    e.disk().ack('a', z(1, 5)).effects();
    e.leader.snapshotStreamed(e.link('b'));
    expect(e.effects()).toEqual([
      'b <- PROPOSAL 1.4',
      'b <- PROPOSAL 1.5',
      'b <- COMMIT 1.4',
      'b <- COMMIT 1.5',
      'b <- NEWLEADER 1.0',
    ]);
  });

  /** What was read from the log after 1.1. */
  function packed(...zxids: ReturnType<typeof z>[]) {
    const entries = new PackedEntries(z(1, 1));
    for (const zxid of zxids) entries.add(entry(zxid));
    return entries;
  }

  it('replaces a log that cannot be read or has a gap (ZOOKEEPER-2846)', () => {
    for (const entries of [null, packed(), packed(z(1, 2)), packed(z(1, 3))]) {
      e = new Ensemble({
        recentLimit: 1,
        committed: [z(1, 1), z(1, 2), z(1, 3), z(1, 4)],
        acceptedEpoch: 1,
        currentEpoch: 1,
      });
      e.info('a', 2).disk().ackEpoch('a', z(1, 1), 1);
      expect(e.effects()).toContain('read log 1.1..1.3');
      e.leader.logRead(e.link('a'), entries);
      expect(e.effects()).toEqual(['a <- SNAP 1.4', 'stream a']);
    }
  });

  it('is not needed when the log has it all: one DIFF over both sources', () => {
    e = new Ensemble({ recentLimit: 1, committed: [z(1, 1), z(1, 2), z(1, 3)], acceptedEpoch: 1, currentEpoch: 1 });
    e.info('a', 2).disk().ackEpoch('a', z(1, 1), 1);
    e.effects();
    e.leader.logRead(e.link('a'), packed(z(1, 2)));
    expect(e.effects()).toEqual([
      'a <- DIFF 1.3',
      'a <- PROPOSAL 1.2',
      'a <- COMMIT 1.2',
      'a <- PROPOSAL 1.3',
      'a <- COMMIT 1.3',
      'a <- NEWLEADER 2.0',
    ]);
  });

  it('to a learner that has disconnected is ignored', () => {
    e = new Ensemble().establish();
    const gone = new FakeLink('gone');
    e.leader.snapshotStreamed(gone);
    e.leader.logRead(gone, null);
    e.leader.streamProgress(gone);
    expect(e.effects()).toEqual([]);
  });
});

describe('SYNC (ZOOKEEPER-1675, ZOOKEEPER-2136)', () => {
  beforeEach(() => {
    e = new Ensemble().establish();
  });

  it('is answered only when a quorum has answered a PING sent after it arrived', () => {
    e.leader.request(request(SYNC, 7), null);
    expect(e.effects()).toEqual(['a <- PING 1.0']);
    e.pong('a');
    expect(e.effects()).toEqual(['synced 7']);
  });

  it('is not completed by the response to an earlier PING', () => {
    e.ctx.now += 50;
    e.leader.tick();
    expect(e.effects()).toEqual(['a <- PING 1.0']);
    e.leader.request(request(SYNC, 7), null);
    e.effects();
    e.pong('a');
    expect(e.effects()).toEqual([]);
    e.pong('a');
    expect(e.effects()).toEqual(['synced 7']);
  });

  it('waits for what was proposed before it, and only for that', () => {
    e.leader.request(request(WRITE), null);
    e.leader.request(request(SYNC, 7), null);
    e.leader.request(request(WRITE), null);
    e.disk().pong('a').effects();
    e.ack('a', z(1, 1));
    expect(e.effects()).toEqual(['a <- COMMIT 1.1', 'commit 1.1', 'synced 7']);
  });

  it('does not count an observer', () => {
    const o = new Ensemble({ observers: [4] }).establish();
    o.join('o', 4, ZXID_NONE, 0, true).ack('o');
    o.leader.request(request(SYNC, 7), null);
    o.effects();
    o.pong('o');
    expect(o.effects()).toEqual([]);
    o.pong('a');
    expect(o.effects()).toEqual(['synced 7']);
  });

  it('from many callers shares PING rounds', () => {
    for (let i = 1; i <= 5; i++) e.leader.request(request(SYNC, i), null);
    expect(e.effects()).toEqual(['a <- PING 1.0']);
    e.pong('a');
    expect(e.effects()).toEqual(['a <- PING 1.0', 'synced 1']);
    e.pong('a');
    expect(e.effects()).toEqual(['synced 2', 'synced 3', 'synced 4', 'synced 5']);
  });
});

describe('SYNC of a learner', () => {
  beforeEach(() => {
    e = new Ensemble().establish();
  });

  const ofSession = { ...request(SYNC), sessionId: z(0, 7) };

  it('confirms the leader by itself if the two form a quorum', () => {
    e.leader.request(ofSession, e.link('a'));
    expect(e.effects()).toEqual(['a <- SYNC 0.0']);
  });

  it('causes a PING too if it has no session, so that the learner can send its news', () => {
    e.leader.request(request(SYNC), e.link('a'));
    expect(e.effects()).toEqual(['a <- PING 1.0', 'a <- SYNC 0.0']);
  });

  it('is answered at once, with the last proposal as its sync point, if the follower waits for that', () => {
    e.leader.learners.get(e.link('a'))!.extension = { syncPoints: true };
    e.leader.request(request(WRITE), null);
    e.effects();
    e.leader.request(ofSession, e.link('a'));
    expect(e.effects()).toEqual(['a <- SYNC 1.1']);
  });

  it('has no sync point at an observer, even if the leader is a quorum by itself', () => {
    const alone = new Ensemble({ voters: [1], observers: [4] }).disk();
    alone.join('o', 4, ZXID_NONE, 0, true).disk().ack('o');
    alone.leader.learners.get(alone.link('o'))!.extension = { syncPoints: true };
    alone.leader.request(request(WRITE), null);
    alone.effects();
    alone.leader.request(ofSession, alone.link('o'));
    expect(alone.effects()).toEqual([]);
    expect(alone.disk().effects()).toEqual(['o <- INFORM 1.1', 'o <- SYNC 0.0', 'commit 1.1']);
  });

  it('needs a round of PINGs among five voters', () => {
    const five = new Ensemble({ voters: [1, 2, 3, 4, 5] });
    five.info('a', 2).info('b', 3).disk().ackEpoch('a').ackEpoch('b').disk().ack('a').ack('b').effects();
    five.leader.learners.get(five.link('a'))!.extension = { syncPoints: true };
    five.leader.request(ofSession, five.link('a'));
    expect(five.pong('a').effects()).toEqual(['a <- PING 1.0', 'b <- PING 1.0']);
    expect(five.pong('b').effects()).toEqual(['a <- SYNC 0.0']);
  });
});

describe('the SYNC response to a learner', () => {
  beforeEach(() => {
    e = new Ensemble().establish();
  });

  it('is sent before what came after it is committed to that learner', () => {
    e.join('b', 3).ack('b').effects();
    const sync = (cxid: number) =>
      e.leader.message(e.link('a'), { type: Packet.REQUEST, request: request(SYNC, cxid) });
    const write = () => e.leader.message(e.link('a'), { type: Packet.REQUEST, request: request(WRITE) });
    write();
    sync(7);
    write();
    sync(8);
    write();
    e.effects();
    e.disk().ack('b', z(1, 3));
    const others = ['b <- COMMIT 1.1', 'b <- COMMIT 1.2', 'b <- COMMIT 1.3'];
    const later = ['a <- SYNC 0.0', 'a <- COMMIT 1.2', 'a <- SYNC 0.0', 'a <- COMMIT 1.3'];
    expect(e.effects()).toEqual(['a <- COMMIT 1.1', ...others, ...later, 'commit 1.1 1.2 1.3']);
    write();
    e.effects();
    e.disk().ack('b', z(1, 4));
    expect(e.effects()).toEqual(['a <- COMMIT 1.4', 'b <- COMMIT 1.4', 'commit 1.4']);
  });

  it('is that to an observer too; the messages queued after it are counted', () => {
    const o = new Ensemble({ observers: [4] }).establish();
    o.join('o', 4, ZXID_NONE, 0, true).ack('o');
    o.leader.message(o.link('o'), { type: Packet.REQUEST, request: request(SYNC, 7) });
    o.leader.request(request(WRITE), null);
    o.effects();
    o.disk().ack('a', z(1, 1));
    expect(o.effects()).toEqual(['a <- COMMIT 1.1', 'commit 1.1']);
    const waiting = () => o.leader.learners.get(o.link('o'))?.waitingBytes;
    expect(waiting()).toBeGreaterThan(0);
    o.pong('a');
    expect(o.effects()).toEqual(['o <- SYNC 0.0', 'o <- INFORM 1.1']);
    expect(waiting()).toBe(0);
  });
});

describe("a leader's resignation", () => {
  it('happens when a quorum of followers is gone or silent', () => {
    e = new Ensemble().establish();
    e.leader.closed(e.link('a'));
    e.ctx.now += 50;
    e.leader.tick();
    expect(e.ctx.left).toContain('quorum');
    const silent = new Ensemble().establish();
    silent.ctx.now += 501;
    silent.leader.tick();
    expect(silent.effects()).toContain('close a');
    expect(silent.ctx.left).toContain('quorum');
  });

  it('does not happen while a quorum responds, and an observer does not prevent it', () => {
    e = new Ensemble({ observers: [4] }).establish();
    e.join('o', 4, ZXID_NONE, 0, true).ack('o');
    for (let i = 0; i < 20; i++) {
      e.ctx.now += 100;
      e.pong('a').leader.tick();
    }
    expect(e.ctx.left).toBeNull();
    e.leader.closed(e.link('a'));
    e.ctx.now += 100;
    e.pong('o').leader.tick();
    expect(e.ctx.left).not.toBeNull();
  });

  it('happens when no server follows within initLimit, or voters have moved on to a later election (ZOOKEEPER-3109)', () => {
    e = new Ensemble();
    e.ctx.now += 1001;
    e.leader.tick();
    expect(e.ctx.left).toContain('initLimit');
    const lonely = new Ensemble();
    lonely.leader.overtaken(3);
    expect(lonely.ctx.left).not.toBeNull();
    const followed = new Ensemble();
    followed.info('a', 2).leader.overtaken(3);
    expect(followed.ctx.left).toBeNull();
  });

  it('happens at the last counter: the request that would get 0xffffffff is not accepted (ZOOKEEPER-1277, ZOOKEEPER-2789, ZOOKEEPER-4883)', () => {
    const single = new Ensemble({ voters: [1] });
    single.disk();
    single.disk();
    expect(single.leader.serving).toBe(true);
    const { history } = single.ctx;
    jump(single, THRESHOLDS.lastCounter - 1);
    expect(single.leader.request(request(WRITE), null)).toBe(true);
    expect(short(single.leader.lastProposed)).toBe(`1.${THRESHOLDS.lastCounter}`);
    expect(single.leader.request(request(WRITE), null)).toBe(false);
    expect(single.ctx.left).toContain('counter');
    expect(history.lastLogged).toEqual(z(1, THRESHOLDS.lastCounter));
  });

  it('closes every link', () => {
    e = new Ensemble().establish();
    e.info('b', 3).effects();
    e.leader.stop();
    expect(e.effects()).toEqual(['close a', 'close b']);
  });
});

/** Lets the leader's history stand at `counter` of its epoch, as after so many writes. */
function jump(ens: Ensemble, counter: number): void {
  const { history } = ens.ctx;
  const zxid = z(ens.leader.epoch, counter);
  history.reset(zxid);
  Object.assign(ens.leader.lastProposed, { low: zxid.low, high: zxid.high });
}
