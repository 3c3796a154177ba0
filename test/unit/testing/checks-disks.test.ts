import { describe, expect, it } from 'vitest';
import { makeZxid, ZXID_NONE } from '../../../src/base/model/zxid.ts';
import type { LogEntry } from '../../../src/zab/entry.ts';
import { Packet, PROTOCOL_VERSION, type QuorumMessage } from '../../../src/zab/messages.ts';
import { broken, type Story, write } from './story.ts';

const [a, b, c] = [1, 2, 3].map((counter) => write(1, counter));

const leaderInfo = (epoch: number): QuorumMessage => ({
  type: Packet.LEADERINFO,
  zxid: makeZxid(epoch, 0),
  protocolVersion: 0x10000,
});
const newLeader = (epoch: number): QuorumMessage => ({
  type: Packet.NEWLEADER,
  zxid: makeZxid(epoch, 0),
  config: null,
});
const diff = (to: LogEntry): QuorumMessage => ({ type: Packet.DIFF, zxid: to.zxid });
const proposal = (entry: LogEntry): QuorumMessage => ({ type: Packet.PROPOSAL, entry });
const ackEpoch = (last: LogEntry, currentEpoch: number): QuorumMessage => ({
  type: Packet.ACKEPOCH,
  zxid: last.zxid,
  currentEpoch,
});

describe('CommittedOnQuorum', () => {
  it('a transaction is delivered that only a minority reports as durable', () => {
    const rules = broken((s) => {
      s.reign(1, 1, 2, 3);
      s.log(a, 1);
      s.checks.appending(2, [a]);
      s.apply(a, 1);
    });
    expect(rules).toEqual(['CommittedOnQuorum']);
  });

  it('observers do not form a quorum', () => {
    const tell = (voter: number) => (s: Story) => {
      s.reign(1, 1, 2);
      s.commit(a, 1, voter);
    };
    expect(broken(tell(4), 3, 2)).toEqual(['CommittedOnQuorum']);
    expect(broken(tell(2), 3, 2)).toEqual([]);
  });

  it('a served tree contains a transaction that only a minority has', () => {
    const rules = broken((s) => {
      s.reign(1, 1, 2, 3);
      s.log(a, 1);
      s.show(1, a);
    });
    expect(rules).toEqual(['CommittedOnQuorum']);
  });

  const committed = (s: Story): void => {
    s.reign(1, 1, 2, 3);
    s.commit(a, 1, 2, 3);
    s.commit(b, 1, 2);
  };

  it('a truncation removes a committed entry from the last quorum that has it', () => {
    const rules = broken((s) => {
      committed(s);
      s.cut(2, a);
    });
    expect(rules).toEqual(['CommittedOnQuorum']);
  });

  it('a snapshot removes a committed entry', () => {
    const rules = broken((s) => {
      committed(s);
      s.install(1, a);
    });
    expect(rules).toEqual(['CommittedOnQuorum']);
  });

  it('a copy beyond the quorum may be removed', () => {
    const rules = broken((s) => {
      committed(s);
      s.log(b, 3);
      s.cut(3, a);
    });
    expect(rules).toEqual([]);
  });

  it('a restart loses a committed entry, which is allowed only on a corrupt disk', () => {
    const restart = (s: Story): void => {
      committed(s);
      s.checks.died(2);
      s.boot(2, a.zxid, 1);
    };
    expect(broken(restart)).toEqual(['CommittedOnQuorum', 'DurableIsKept']);
    const damaged = broken((s) => {
      s.checks.ledger.forgot(2);
      restart(s);
    });
    // It began to serve meanwhile, so it is no longer excused.
    expect(damaged).toEqual(['CommittedOnQuorum', 'DurableIsKept']);
    const excused = broken((s) => {
      committed(s);
      s.checks.ledger.forgot(2);
      s.checks.died(2);
      s.boot(2, a.zxid, 0);
    });
    expect(excused).toEqual([]);
  });
});

describe('CommittedOnQuorum, when a disk has lost what its server had acknowledged', () => {
  const lost = (s: Story): void => {
    s.reign(1, 1, 2, 3);
    s.commit(a, 1, 2, 3);
    s.log(b, 1, 2);
    s.checks.ledger.forgot(2, 1);
    s.checks.died(2);
    s.boot(2, a.zxid, 0);
  };

  it('the acknowledgement counts', () => {
    const rules = broken((s) => {
      lost(s);
      s.apply(b, 1);
    });
    expect(rules).toEqual([]);
  });

  it('it no longer counts when that server serves again', () => {
    const rules = broken((s) => {
      lost(s);
      s.follow(2, 1, 1);
      s.apply(b, 1);
    });
    expect(rules).toEqual(['CommittedOnQuorum']);
  });
});

describe('LogBeforeSnapshot', () => {
  const rulesOf = (saved: LogEntry): string[] =>
    broken((s) => {
      s.reign(1, 1, 2, 3);
      s.log(a, 1, 2, 3);
      s.log(b, 1, 2);
      s.checks.saved(3, saved.zxid);
    });

  it('a snapshot may end where its log does, but not beyond it', () => {
    expect(rulesOf(a)).toEqual([]);
    expect(rulesOf(b)).toEqual(['LogBeforeSnapshot']);
  });
});

describe('a corrupt log', () => {
  /** Server 3, which had three entries and one flipped bit, finds a log that ends as given. */
  const rulesOf = (last: LogEntry, tell: (s: Story) => void = () => {}): string[] =>
    broken((s) => {
      s.reign(1, 1, 2, 3);
      s.log(a, 1, 2, 3);
      s.log(b, 1, 2, 3);
      s.log(c, 1, 2, 3);
      tell(s);
      s.checks.ledger.forgot(3, 1);
      s.checks.died(3);
      s.checks.booted(3);
      s.checks.recovered(3, { lastZxid: last.zxid, snapshotZxid: ZXID_NONE, acceptedEpoch: 1, currentEpoch: 1 });
    });

  it('may lack its last entry, which looks like a torn write, and nothing more', () => {
    expect(rulesOf(c)).toEqual([]);
    expect(rulesOf(b)).toEqual([]);
    expect(rulesOf(a)).toEqual(['DurableIsKept']);
  });

  it('may lack entries that were about to be truncated', () => {
    expect(rulesOf(a, (s) => s.checks.truncating(3, a.zxid))).toEqual([]);
  });
});

describe('NoGap in a log', () => {
  it('an entry has a different predecessor than in the broadcast', () => {
    const rules = broken((s) => {
      s.reign(1, 1, 2, 3);
      s.log(a, 1, 2, 3);
      s.log(b, 1);
      s.log(c, 1, 2);
    });
    expect(rules).toEqual(['NoGap']);
  });

  it('a tail that should have been truncated remains', () => {
    const rules = broken((s) => {
      s.reign(1, 1, 2, 3);
      s.commit(a, 1, 2, 3);
      s.log(b, 1);
      s.look(2);
      s.reign(2, 2, 3);
      s.log(write(2, 1), 2, 3, 1);
    });
    expect(rules).toEqual(['NoGap']);
  });

  it('a log is truncated at a zxid that it does not contain', () => {
    const rules = broken((s) => {
      s.reign(1, 1, 2, 3);
      s.log(a, 1, 2);
      s.log(b, 1);
      s.cut(2, b);
    });
    expect(rules).toEqual(['NoGap']);
  });
});

describe('DurableIsKept', () => {
  const begun = (s: Story): void => {
    s.reign(1, 1, 2, 3);
    s.log(a, 1, 2);
    s.log(b, 1);
  };

  it('a crash may leave any prefix of the writes in flight', () => {
    for (const last of [a, b, c]) {
      const rules = broken((s) => {
        begun(s);
        s.log(c, 1);
        s.checks.appending(2, [b, c]);
        s.checks.died(2);
        s.boot(2, last.zxid, 1);
      });
      expect(rules).toEqual([]);
    }
  });

  it('a crash during a truncation or a snapshot installation may leave any intermediate state', () => {
    const parts: ((s: Story) => void)[] = [
      (s) => s.boot(1, c.zxid, 1),
      (s) => s.boot(1, b.zxid, 1),
      (s) => s.boot(1, a.zxid, 1),
      (s) => s.boot(1, write(2, 1).zxid, 2),
    ];
    for (const part of parts) {
      const rules = broken((s) => {
        begun(s);
        s.log(c, 1);
        s.look(2);
        s.reign(2, 2, 3);
        s.log(a, 3);
        s.log(write(2, 1), 2);
        s.checks.truncating(1, a.zxid);
        s.checks.installing(1, write(2, 1).zxid);
        part(s);
      });
      expect(rules).toEqual([]);
    }
  });

  it('a restart has lost what the store had reported as durable', () => {
    const rules = broken((s) => {
      begun(s);
      s.boot(2, ZXID_NONE, 1);
    });
    expect(rules).toEqual(['DurableIsKept']);
  });

  it('a restart finds an entry that was never appended', () => {
    const rules = broken((s) => {
      begun(s);
      s.boot(2, b.zxid, 1);
    });
    expect(rules).toEqual(['DurableIsKept']);
  });

  it('a store that is reloaded in the same process is unchanged', () => {
    const found = (last: LogEntry): string[] =>
      broken((s) => {
        begun(s);
        s.checks.recovered(1, { lastZxid: last.zxid, snapshotZxid: ZXID_NONE, acceptedEpoch: 1, currentEpoch: 1 });
      });
    expect(found(b)).toEqual([]);
    expect(found(a)).toEqual(['DurableIsKept']);
  });

  it('a store completes a truncation before an earlier append', () => {
    const rules = broken((s) => {
      begun(s);
      s.checks.appending(1, [c]);
      s.checks.truncating(1, a.zxid);
      s.checks.truncated(1, a.zxid);
    });
    expect(rules).toEqual(['DurableIsKept']);
  });

  it('a store reports an entry as durable that was never appended', () => {
    const rules = broken((s) => {
      begun(s);
      s.checks.durable(2, b.zxid);
    });
    expect(rules).toEqual(['DurableIsKept']);
  });
});

describe('DurableBeforeAck of a proposal', () => {
  const synced = (s: Story): void => {
    s.reign(1, 1, 2, 3);
    s.receive(1, 2, diff(a));
    s.receive(1, 2, newLeader(1));
    s.log(a, 1, 2, 3);
    s.ack(2, 1, makeZxid(1, 0));
    s.log(b, 1);
    s.checks.appending(2, [b]);
  };

  it('is sent with the entry on disk', () => {
    const rules = broken((s) => {
      synced(s);
      s.checks.durable(2, b.zxid);
      s.ack(2, 1, b.zxid);
    });
    expect(rules).toEqual([]);
  });

  it('is not sent while the write is in flight', () => {
    const rules = broken((s) => {
      synced(s);
      s.ack(2, 1, b.zxid);
    });
    expect(rules).toEqual(['DurableBeforeAck']);
  });

  it('is not sent before NEWLEADER was acknowledged over the same link', () => {
    const rules = broken((s) => {
      synced(s);
      s.checks.durable(2, b.zxid);
      s.receive(1, 2, diff(a), 2);
      s.ack(2, 1, b.zxid, 2);
    });
    expect(rules).toEqual(['DurableBeforeAck']);
  });

  it('is not sent by an observer (NoObserverVotes)', () => {
    const rules = broken(
      (s) => {
        synced(s);
        s.log(b, 4);
        const info = { zxid: ZXID_NONE, serverId: 4, protocolVersion: PROTOCOL_VERSION, configVersion: ZXID_NONE };
        s.send(4, 1, { type: Packet.OBSERVERINFO, ...info }, 3);
        s.receive(1, 4, diff(a), 3);
        s.receive(1, 4, newLeader(1), 3);
        s.enter(1, 4);
        s.ack(4, 1, makeZxid(1, 0), 3);
        s.ack(4, 1, b.zxid, 3);
      },
      3,
      1,
    );
    expect(rules).toContain('NoObserverVotes');
  });
});

describe('DurableBeforeAck of NEWLEADER', () => {
  const tell = (change: (s: Story) => void) => (s: Story) => {
    s.reign(1, 1, 2, 3);
    s.log(a, 1, 2, 3);
    s.log(b, 1, 2);
    s.log(c, 3);
    s.enter(2, 1, 2);
    s.checks.epoch(3, 'accepted', 2);
    s.receive(1, 3, leaderInfo(2));
    change(s);
    s.receive(1, 3, newLeader(2));
    s.ack(3, 1, makeZxid(2, 0));
  };

  it('is sent with all earlier entries on disk', () => {
    const rules = broken((s) => {
      s.reign(1, 1, 2, 3);
      s.log(a, 1, 2, 3);
      s.log(b, 1, 2);
      s.enter(2, 1, 2);
      s.receive(1, 3, diff(b));
      s.receive(1, 3, proposal(b));
      s.log(b, 3);
      s.enter(2, 3);
      s.receive(1, 3, newLeader(2));
      s.ack(3, 1, makeZxid(2, 0));
    });
    expect(rules).toEqual([]);
  });

  it('is not sent before the entries of the DIFF are durable', () => {
    const rules = broken((s) => {
      s.reign(1, 1, 2, 3);
      s.log(a, 1, 2, 3);
      s.log(b, 1, 2);
      s.enter(2, 1, 2, 3);
      s.receive(1, 3, diff(b));
      s.receive(1, 3, proposal(b));
      s.checks.appending(3, [b]);
      s.receive(1, 3, newLeader(2));
      s.ack(3, 1, makeZxid(2, 0));
    });
    expect(rules).toEqual(['DurableBeforeAck']);
  });

  it('is not sent before the current epoch is durable', () => {
    const rules = broken((s) => {
      s.reign(1, 1, 2);
      s.checks.epoch(3, 'accepted', 1);
      s.receive(1, 3, { type: Packet.SNAP, zxid: ZXID_NONE });
      s.receive(1, 3, newLeader(1));
      s.ack(3, 1, makeZxid(1, 0));
    });
    expect(rules).toEqual(['DurableBeforeAck']);
  });

  it("is not sent with a stale tail beyond the leader's last entry", () => {
    const rules = broken(
      tell((s) => {
        s.receive(1, 3, { type: Packet.TRUNC, zxid: a.zxid });
        s.checks.epoch(3, 'current', 2);
      }),
    );
    expect(rules).toContain('DurableBeforeAck');
  });

  it('is not sent when nothing was synchronised', () => {
    expect(broken(tell((s) => s.checks.epoch(3, 'current', 2)))).toContain('DurableBeforeAck');
  });
});

describe('DurableBeforeAck of the history that an epoch stands for', () => {
  it('the current epoch is not written before the entries of the DIFF', () => {
    const written = (first: (s: Story) => void, then: (s: Story) => void): string[] =>
      broken((s) => {
        s.reign(1, 1, 2, 3);
        s.log(a, 1, 2, 3);
        s.log(b, 1, 2);
        s.enter(2, 1, 2);
        s.checks.epoch(3, 'accepted', 2);
        s.receive(1, 3, leaderInfo(2));
        s.receive(1, 3, diff(b));
        s.receive(1, 3, proposal(b));
        s.receive(1, 3, newLeader(2));
        first(s);
        then(s);
      });
    const log = (s: Story): void => s.log(b, 3);
    const epoch = (s: Story): void => s.checks.epoch(3, 'current', 2);
    expect(written(log, epoch)).toEqual([]);
    expect(written(epoch, log)).toEqual(['DurableBeforeAck']);
  });
});

describe('DurableBeforeAck and EpochsNeverGoBack of an epoch', () => {
  const heard = (s: Story, epoch: number): void => {
    s.reign(3, 1, 2);
    s.log(write(3, 1), 1, 2);
    s.receive(1, 2, leaderInfo(epoch), 2);
  };
  const last = write(3, 1);

  it('ACKEPOCH is sent with the accepted epoch on disk, and reports the stored state', () => {
    const tell = (answer: QuorumMessage, durable = true): string[] =>
      broken((s) => {
        heard(s, 4);
        if (durable) s.checks.epoch(2, 'accepted', 4);
        s.send(2, 1, answer, 2);
      });
    expect(tell(ackEpoch(last, 3))).toEqual([]);
    expect(tell(ackEpoch(last, 3), false)).toEqual(['DurableBeforeAck']);
    expect(tell(ackEpoch(write(3, 2), 3))).toEqual(['DurableBeforeAck']);
    expect(tell(ackEpoch(last, 4))).toEqual(['DurableBeforeAck']);
  });

  it('an epoch older than the accepted one is not acknowledged', () => {
    const rules = broken((s) => {
      heard(s, 2);
      s.send(2, 1, ackEpoch(last, 3), 2);
    });
    expect(rules).toEqual(['EpochsNeverGoBack']);
  });

  it('NEWLEADER is sent with the accepted epoch on disk', () => {
    const tell = (epoch: number): string[] =>
      broken((s) => {
        heard(s, 4);
        s.checks.epoch(1, 'accepted', 4);
        s.send(1, 2, newLeader(epoch), 2);
      });
    // That nobody follows is reported in any case.
    expect(tell(4)).not.toContain('DurableBeforeAck');
    expect(tell(5)).toContain('DurableBeforeAck');
  });

  it.each<[string, (s: Story) => void]>([
    ['an accepted epoch decreases', (s) => s.checks.epoch(1, 'accepted', 2)],
    ['a current epoch decreases', (s) => s.checks.epoch(1, 'current', 2)],
    ['one is current that was not accepted', (s) => s.checks.epoch(1, 'current', 4)],
    ['one is lost over a restart', (s) => s.boot(1, last.zxid, 3, 2)],
    ['a server serves in an earlier epoch than before', (s) => s.checks.role(2, 'following', 1, 2)],
  ])('EpochsNeverGoBack: %s', (_name, tell) => {
    const rules = broken((s) => {
      heard(s, 3);
      tell(s);
    });
    expect(rules).toContain('EpochsNeverGoBack');
  });
});
