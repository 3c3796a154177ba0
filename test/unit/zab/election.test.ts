import { describe, expect, it } from 'vitest';
import { ZXID_NONE } from '../../../src/base/model/zxid.ts';
import { BasicElection } from '../../../src/zab/election/basic-election.ts';
import type { Decision } from '../../../src/zab/election/election.ts';
import { FastElection } from '../../../src/zab/election/fast-election.ts';
import { configText } from '../../../src/zab/ensemble-config.ts';
import {
  type ElectionMessage,
  NON_VOTER,
  type Notification,
  PeerState,
  type PeerStateCode,
} from '../../../src/zab/messages.ts';
import { FakeContext, type Shape, z } from './fake.ts';

const { LOOKING, FOLLOWING, LEADING, OBSERVING } = PeerState;

/** A notification that votes for `leader`; round 1, epoch 1 and a last zxid of 1.1 by default. */
function vote(state: PeerStateCode, leader: number, more: Partial<Notification> = {}): Notification {
  return {
    kind: 'notification',
    state,
    leader,
    zxid: z(1, 1),
    electionEpoch: 1,
    peerEpoch: 1,
    version: 2,
    config: null,
    ...more,
  };
}

class Fast {
  readonly ctx: FakeContext;
  readonly election: FastElection;
  decision: Decision | undefined;

  constructor(shape: Shape = {}, up = [2, 3, 4, 5], lastRound = 0) {
    this.ctx = new FakeContext({ committed: [z(1, 1)], currentEpoch: 1, ...shape });
    for (const peer of up) this.ctx.up.add(peer);
    this.election = new FastElection(this.ctx, lastRound);
    this.decision = this.election.start();
  }
  hear(from: number, n: ElectionMessage): this {
    this.decision ??= this.election.message(from, n);
    return this;
  }
  down(peer: number): this {
    this.ctx.up.delete(peer);
    this.decision ??= this.election.linkChanged(peer, false);
    return this;
  }
  wait(ms: number): this {
    this.ctx.now += ms;
    this.decision ??= this.election.tick();
    return this;
  }
  get leader(): number | undefined {
    return this.decision?.vote.leader;
  }
  effects(): string[] {
    return this.ctx.effects();
  }
}

describe('fast election: one round', () => {
  it('starts a new round with its own vote, and notifies all other voters', () => {
    expect(new Fast({}, [2, 3], 6).effects()).toEqual([
      'election 2: 0 1 1.1 round 7 epoch 1',
      'election 3: 0 1 1.1 round 7 epoch 1',
    ]);
  });

  it('of one voter is decided immediately', () => {
    expect(new Fast({ voters: [1] }).leader).toBe(1);
  });

  it('adopts a better vote and relays it', () => {
    const e = new Fast({}, [2, 3]);
    e.effects();
    e.hear(2, vote(LOOKING, 2));
    expect(e.effects()).toEqual(['election 2: 0 2 1.1 round 1 epoch 1', 'election 3: 0 2 1.1 round 1 epoch 1']);
  });

  it('keeps its own against a worse one, and notifies that server', () => {
    const e = new Fast({}, [2, 3]);
    e.effects();
    e.hear(3, vote(LOOKING, 3, { zxid: ZXID_NONE }));
    expect(e.effects()).toEqual(['election 3: 0 1 1.1 round 1 epoch 1']);
  });

  it('waits finalizeWait for a better vote while a server could still send one', () => {
    const e = new Fast({}, [2, 3]).hear(2, vote(LOOKING, 2));
    expect(e.wait(19).leader).toBeUndefined();
    expect(e.hear(3, vote(LOOKING, 3)).leader).toBe(3);
    expect(new Fast({}, [2, 3]).hear(2, vote(LOOKING, 2)).wait(20).leader).toBe(2);
  });

  it('does not restart the wait for a repeated vote', () => {
    const e = new Fast({}, [2, 3]).wait(190).hear(2, vote(LOOKING, 1));
    e.effects();
    expect(e.wait(10).effects()).toContain('reconnectElection');
    expect(e.wait(10).leader).toBe(1);
  });

  it('waits no longer when every other voter has voted or has no link', () => {
    expect(new Fast({}, [2]).hear(2, vote(LOOKING, 2)).leader).toBe(2);
    expect(new Fast({}, [2, 3]).hear(2, vote(LOOKING, 2)).down(3).leader).toBe(2);
  });

  it('needs a quorum: half is not enough', () => {
    const e = new Fast({ voters: [1, 2, 3, 4] }, [2]).hear(2, vote(LOOKING, 2)).wait(1000);
    expect(e.leader).toBeUndefined();
    expect(e.hear(3, vote(LOOKING, 2)).leader).toBe(2);
  });

  it('does not count the vote of a server whose link went down (ZOOKEEPER-3109)', () => {
    const e = new Fast({ voters: [1, 2, 3, 4, 5] }, [2, 3, 4, 5]).hear(5, vote(LOOKING, 5)).hear(4, vote(LOOKING, 5));
    expect(e.down(4).wait(1000).leader).toBeUndefined();
    expect(e.hear(3, vote(LOOKING, 5)).wait(20).leader).toBe(5);
  });
});

describe('fast election: other rounds, other states', () => {
  it('moves to a higher round with the better of the two votes, and forgets the votes of the lower', () => {
    const e = new Fast({}, [2, 3]).hear(2, vote(LOOKING, 1));
    e.effects();
    e.hear(3, vote(LOOKING, 3, { electionEpoch: 9, zxid: ZXID_NONE }));
    expect(e.election.round).toBe(9);
    expect(e.effects()[0]).toBe('election 2: 0 1 1.1 round 9 epoch 1');
    expect(e.wait(1000).leader).toBeUndefined();
    expect(e.hear(3, vote(LOOKING, 1, { electionEpoch: 9 })).wait(20).leader).toBe(1);
  });

  it('answers a lower round and ignores its vote', () => {
    const e = new Fast({}, [2, 3], 4);
    e.effects();
    e.hear(2, vote(LOOKING, 2, { electionEpoch: 2 }));
    expect(e.effects()).toEqual(['election 2: 0 1 1.1 round 5 epoch 1']);
    expect([e.election.proposal.leader, e.wait(1000).leader]).toEqual([1, undefined]);
  });

  it.each([
    ['the vote of an observer', 4, vote(LOOKING, 3)],
    ['a vote for an observer', 2, vote(LOOKING, 4)],
    ['the vote of a non-voter', 2, vote(LOOKING, NON_VOTER, { peerEpoch: NON_VOTER })],
    ['a vote without an epoch', 2, vote(LOOKING, 3, { peerEpoch: undefined })],
    ['a message from an observing server', 2, vote(OBSERVING, 3)],
    [
      'a message of the basic election',
      2,
      { kind: 'voteResponse', xid: 1, id: 2, leader: 3, zxid: z(1, 1) } as ElectionMessage,
    ],
  ])('ignores %s', (_name, from, message) => {
    const e = new Fast({ observers: [4] }, [2, 3, 4]);
    e.hear(from, message);
    expect(e.election.proposal.leader).toBe(1);
    expect(e.hear(3, vote(LOOKING, 3)).leader).toBeUndefined();
  });

  it('answers a LOOKING observer', () => {
    const e = new Fast({ observers: [4] }, [2, 3, 4]);
    e.effects();
    e.hear(4, vote(LOOKING, NON_VOTER, { peerEpoch: NON_VOTER }));
    expect(e.effects()).toEqual(['election 4: 0 1 1.1 round 1 epoch 1']);
  });
});

describe('fast election: settled servers, silence, weights', () => {
  it('joins a settled ensemble, whatever its round, when the leader says so itself', () => {
    const e = new Fast({}, [2, 3]).hear(2, vote(FOLLOWING, 3, { electionEpoch: 40, peerEpoch: 7 }));
    expect(e.leader).toBeUndefined();
    e.hear(3, vote(LEADING, 3, { electionEpoch: 40, peerEpoch: 7 }));
    expect(e.decision).toMatchObject({ vote: { leader: 3, peerEpoch: 7 }, round: 40 });
  });

  it('joins one whose members remember different zxids and rounds of the same election (ZOOKEEPER-1732, ZOOKEEPER-1818)', () => {
    const e = new Fast({}, [2, 3])
      .hear(2, vote(FOLLOWING, 3, { electionEpoch: 40, peerEpoch: 7, zxid: z(5, 5) }))
      .hear(3, vote(LEADING, 3, { electionEpoch: 41, peerEpoch: 7, zxid: z(6, 6) }));
    expect(e.leader).toBe(3);
  });

  it('does not accept a leader that does not announce itself as leading', () => {
    const e = new Fast({ voters: [1, 2, 3, 4, 5] }, [2, 3, 4, 5]);
    for (const id of [2, 3, 4]) e.hear(id, vote(FOLLOWING, 5, { electionEpoch: 40 }));
    expect(e.wait(1000).leader).toBeUndefined();
  });

  it('does not consider itself the leader of an earlier round', () => {
    const e = new Fast({}, [2, 3], 7)
      .hear(2, vote(FOLLOWING, 1, { electionEpoch: 5 }))
      .hear(3, vote(FOLLOWING, 1, { electionEpoch: 5 }));
    expect(e.leader).toBeUndefined();
  });

  it('votes for the server that leads in this round and might lack only that vote', () => {
    const e = new Fast({ voters: [1, 2, 3, 4] }, [2, 3, 4]).hear(2, vote(FOLLOWING, 3));
    expect(e.hear(3, vote(LEADING, 3)).wait(20).leader).toBe(3);
  });

  it('resends with backoff when nothing is heard', () => {
    const e = new Fast({}, []);
    e.effects();
    expect(e.wait(199).effects()).toEqual([]);
    expect(e.wait(1).effects()[0]).toBe('reconnectElection');
    expect(e.wait(399).effects()).toEqual([]);
    expect(e.wait(1).effects()).toHaveLength(3);
  });

  it('resets the backoff in a new round, because the others might have a leader by then', () => {
    const e = new Fast({ voters: [1, 2, 3, 4, 5] }).wait(200).wait(400);
    e.hear(2, vote(LOOKING, 2, { electionEpoch: 2 })).effects();
    expect(e.wait(199).effects()).toEqual([]);
    expect(e.wait(1).effects()[0]).toBe('reconnectElection');
  });

  it('sends a voter its vote when the link comes up', () => {
    const e = new Fast({}, []);
    e.effects();
    e.election.linkChanged(3, true);
    expect(e.effects()).toEqual(['election 3: 0 1 1.1 round 1 epoch 1']);
  });

  it('never prefers a candidate without weight', () => {
    const e = new Fast({ weights: [1, 1, 0] }, [2, 3]).hear(3, vote(LOOKING, 3, { zxid: z(1, 9) }));
    expect(e.election.proposal.leader).toBe(1);
    expect(e.hear(2, vote(LOOKING, 2)).wait(20).leader).toBe(2);
  });

  it('with a vote follows no leader without a quorum', () => {
    const e = new Fast({ voters: [1, 2, 3, 4, 5] }, [2, 3]).hear(
      2,
      vote(LEADING, 2, { electionEpoch: 7, peerEpoch: 3 }),
    );
    expect(e.wait(1000).leader).toBeUndefined();
  });
});

describe('fast election during a reconfiguration', () => {
  it('votes for a member that only the logs of others have, also where voters have weights', () => {
    const e = new Fast({ weights: [1, 1, 1] }, [2, 3, 4]);
    e.ctx.config.ensemble.noteAnnouncement(2, 'server.4=h:14:24:participant\ngroup.1=4\nweight.4=1\nversion=00');
    expect(e.hear(2, vote(LOOKING, 4, { zxid: z(1, 9) })).election.proposal.leader).toBe(4);
  });

  it('sends its vote to a candidate that only the logs of others have', () => {
    const e = new Fast({}, [2, 3, 4]);
    e.ctx.config.ensemble.noteAnnouncement(4, 'server.4=h:14:24:participant\nversion=00');
    const candidacy = vote(LOOKING, 4, { zxid: z(1, 9), extension: { last: '100000009' } });
    e.ctx.reachability.heard(4, candidacy, false);
    expect(e.hear(4, candidacy).effects()).toContain('election 4: 0 4 1.9 round 1 epoch 1');
    e.election.probe();
    expect(e.effects()).toEqual(['election 4: 0 4 1.9 round 1 epoch 1']);
  });
});

describe('fast election of a server without a vote', () => {
  it.each([
    ['another observer', 5, vote(LOOKING, NON_VOTER, { peerEpoch: NON_VOTER })],
    ['a voter with a worse vote', 2, vote(LOOKING, 2, { zxid: ZXID_NONE })],
    ['a voter in an earlier round', 2, vote(LOOKING, 3)],
  ])('does not answer %s, which would answer back', (_name, from, n) => {
    const e = new Fast({ id: 4, observers: [4, 5] }, [1, 2, 3, 5]).hear(3, vote(LOOKING, 3, { electionEpoch: 2 }));
    e.effects();
    expect(e.hear(from, n.leader === 3 ? n : { ...n, electionEpoch: 2 }).effects()).toEqual([]);
  });

  it('follows the voters', () => {
    const e = new Fast({ id: 4, observers: [4] }, [1, 2, 3]);
    expect(e.effects()).toHaveLength(3);
    e.hear(1, vote(LOOKING, 3)).hear(2, vote(LOOKING, 3)).hear(3, vote(LOOKING, 3));
    expect(e.leader).toBe(3);
  });

  it('follows the latest server that says it leads, if no quorum says so in time', () => {
    const e = new Fast({ id: 4, observers: [4], voters: [1, 2, 3, 5, 6, 7] }, [1, 2, 3])
      .hear(1, vote(LEADING, 1, { electionEpoch: 8, peerEpoch: 2 }))
      .hear(2, vote(LEADING, 2, { electionEpoch: 7, peerEpoch: 3 }))
      .hear(3, vote(FOLLOWING, 5, { electionEpoch: 9, peerEpoch: 4 }));
    expect(e.wait(199).leader).toBeUndefined();
    expect(e.wait(1).decision).toMatchObject({ vote: { leader: 2 }, round: 7 });
  });

  it('does so too when a change that is not committed would give it a vote', () => {
    const servers = [1, 2, 3, 4, 5, 6, 7].map((id) => ({
      id,
      host: `h${id}`,
      quorumPort: 10 + id,
      electionPort: 20 + id,
    }));
    const e = new Fast(
      { id: 4, observers: [4], voters: [1, 2, 3, 5, 6, 7], pending: configText(servers, z(1, 2)) },
      [1, 2, 3],
    );
    expect(e.ctx.config.quorum.isVoter(4)).toBe(true);
    e.hear(2, vote(LEADING, 2, { electionEpoch: 7, peerEpoch: 3 }));
    expect(e.wait(200).decision).toMatchObject({ vote: { leader: 2 }, round: 7 });
  });
});

class Basic {
  readonly ctx: FakeContext;
  readonly election: BasicElection;
  decision: Decision | undefined;

  constructor(shape: Shape = {}, up = [2, 3]) {
    this.ctx = new FakeContext({ committed: [z(1, 1)], currentEpoch: 1, ...shape });
    for (const peer of up) this.ctx.up.add(peer);
    this.election = new BasicElection(this.ctx, 77);
    this.decision = this.election.start();
  }
  /** A voter's response to the current request. */
  answer(id: number, leader: number, zxid = z(1, 1), xid = this.xid): this {
    this.decision ??= this.election.message(id, { kind: 'voteResponse', xid, id, leader, zxid });
    return this;
  }
  get xid(): number {
    for (const action of this.ctx.out.actions)
      if (action.kind === 'election' && action.message.kind === 'voteRequest') this.#xid = action.message.xid;
    this.ctx.effects();
    return this.#xid;
  }
  #xid = 0;
  /** Time passes until the next request is sent. */
  nextRound(): this {
    const before = this.xid;
    for (let i = 0; i < 10 && this.xid === before && this.decision === undefined; i++) {
      this.ctx.now = Math.max(this.ctx.now, this.election.deadline);
      this.decision ??= this.election.tick();
    }
    return this;
  }
  get leader(): number | undefined {
    return this.decision?.vote.leader;
  }
}

describe('basic election', () => {
  it('asks every other voter', () => {
    expect(new Basic().ctx.effects()).toEqual([
      'election 2: voteRequest',
      'election 3: voteRequest',
      'reconnectElection',
    ]);
    expect(new Basic({ voters: [1] }).leader).toBe(1);
  });

  it('adopts the best vote, and decides when it has a quorum', () => {
    const e = new Basic().answer(2, 2).answer(3, 3);
    expect([e.leader, e.election.proposal.leader]).toEqual([undefined, 3]);
    expect(e.nextRound().answer(2, 3).answer(3, 3).leader).toBe(3);
  });

  it('prefers the longer history to the larger id', () => {
    const e = new Basic().answer(2, 2, z(1, 5)).answer(3, 3, z(1, 2));
    expect(e.election.proposal.leader).toBe(2);
  });

  it('accounts for the epoch: a long history of an old epoch loses against a short one of a new epoch', () => {
    const old = new Basic({ committed: [z(4, 900)], currentEpoch: 4 });
    expect(old.election.proposal.zxid).toEqual(z(4, 900));
    const young = new Basic({ committed: [z(4, 7)], currentEpoch: 5 });
    expect(young.election.proposal.zxid).toEqual(z(5, 0));
    expect(old.answer(2, 2, z(5, 0)).answer(3, 3, z(1, 1)).election.proposal.leader).toBe(2);
  });

  it('does not elect a candidate that was not heard from: it may be dead', () => {
    const e = new Basic({}, [2]).answer(2, 3, z(9, 9));
    expect([e.leader, e.election.proposal.leader]).toEqual([undefined, 1]);
  });

  it('counts only voters’ responses to the current request, about themselves', () => {
    const e = new Basic({ observers: [4] });
    e.answer(2, 3, z(1, 1), e.xid - 1).answer(4, 3);
    e.election.message(2, { kind: 'voteResponse', xid: e.xid, id: 3, leader: 3, zxid: z(1, 1) });
    e.nextRound();
    expect([e.leader, e.election.proposal.leader]).toEqual([undefined, 1]);
  });

  it('needs a quorum', () => {
    const e = new Basic({ voters: [1, 2, 3, 4] }, [2]).answer(2, 2);
    expect(e.nextRound().answer(2, 2).leader).toBeUndefined();
  });

  it('neither waits for a server without a link nor counts one that lost it', () => {
    expect(new Basic({}, [2]).answer(2, 2).nextRound().answer(2, 2).leader).toBe(2);
    const e = new Basic().answer(2, 1);
    e.ctx.up.clear();
    e.decision ??= e.election.linkChanged(2, false);
    expect(e.leader).toBeUndefined();
  });

  it('as an observer follows the voters', () => {
    const e = new Basic({ id: 4, observers: [4] }, [1, 2, 3]);
    expect(e.answer(1, 3).answer(2, 3).answer(3, 3).leader).toBe(3);
  });
});

it.each([
  ['static members connects to all', false, undefined],
  ['a fleet connects only to voters', true, [1, 2, 3]],
])('a looking voter of %s', (_, isGuided, only) => {
  const e = new Fast({ voters: [1, 2, 3], observers: [4] });
  if (isGuided) Object.assign(e.ctx.config, { guide: { isLeaving: () => false } });
  expect(e.wait(200).ctx.out.actions).toContainEqual({ kind: 'reconnectElection', only });
});
