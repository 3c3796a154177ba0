import Long from 'long';
import { describe, expect, it } from 'vitest';
import { Op } from '../../../src/base/model/codes.ts';
import { ZXID_NONE } from '../../../src/base/model/zxid.ts';
import type { LogEntry } from '../../../src/zab/entry.ts';
import { Packet } from '../../../src/zab/messages.ts';
import { broken, type Story, text, write } from './story.ts';

/* Server 1 leads; the sessions 5 and 6 are at server 2, and the cxid of a write is 1. */

const five = write(1, 1, text('a'), 5);
const six = write(1, 2, text('b'), 6);

function asks(s: Story, op: number, session: number, from = 2): void {
  const request = {
    sessionId: Long.fromNumber(session, true),
    cxid: 1,
    op,
    auth: [],
    record: null,
    body: new Uint8Array(0),
  };
  s.receive(from, 1, { type: Packet.REQUEST, request }, from);
}
const commits = (s: Story, { zxid }: LogEntry, to = 2): void => s.send(1, to, { type: Packet.COMMIT, zxid }, to);
const ping = (s: Story, to = 2): void => s.send(1, to, { type: Packet.PING, zxid: ZXID_NONE, touches: null }, to);
const pong = (s: Story, from = 2): void =>
  s.receive(from, 1, { type: Packet.PING, zxid: ZXID_NONE, touches: [] }, from);
/** The next message shows that the leader's step has ended. */
function answersSync(s: Story, to = 2): void {
  s.send(1, to, { type: Packet.SYNC, zxid: ZXID_NONE }, to);
  s.receive(to, 1, { type: Packet.REVALIDATE, sessionId: ZXID_NONE, timeout: 1000 }, to);
}

function synced(s: Story): void {
  ping(s);
  pong(s);
  answersSync(s);
}

/** Both writes are committed; what is told of whom is up to `tell`. */
function rulesOf(tell: (s: Story) => void, observers = 0, voters = 3): string[] {
  return broken(
    (s) => {
      s.reign(1, 1, 2, 3);
      s.commit(five, 1, 2, 3);
      s.commit(six, 1, 2, 3);
      tell(s);
    },
    voters,
    observers,
  );
}

describe('AnswersInOrder', () => {
  it.each([
    ['covers it', true, five.zxid, []],
    ['precedes it', true, ZXID_NONE, ['AnswersInOrder']],
    ['the learner would ignore', false, five.zxid, ['AnswersInOrder']],
  ])(
    'judges a SYNC before the COMMIT of an earlier write, with a sync point that %s',
    (_, syncPoints, zxid, expected) => {
      const rules = rulesOf((s) => {
        const versions = { protocolVersion: 0x10000, configVersion: ZXID_NONE };
        s.receive(
          2,
          1,
          { type: Packet.FOLLOWERINFO, zxid: ZXID_NONE, serverId: 2, ...versions, extension: { syncPoints } },
          2,
        );
        asks(s, Op.setData, 5);
        s.send(1, 2, { type: Packet.PROPOSAL, entry: five }, 2);
        asks(s, Op.sync, 5);
        s.send(1, 2, { type: Packet.SYNC, zxid }, 2);
      });
      expect(rules.filter((rule) => rule === 'AnswersInOrder')).toEqual(expected);
    },
  );

  it('holds for responses in request order, and ignores the requests of other servers', () => {
    const rules = rulesOf((s) => {
      asks(s, Op.setData, 5);
      asks(s, Op.sync, 6);
      commits(s, five);
      commits(s, six);
      synced(s);
    });
    expect(rules).toEqual([]);
  });

  it('is violated by a commit before the answer to an earlier sync', () => {
    const rules = rulesOf((s) => {
      asks(s, Op.sync, 5);
      asks(s, Op.setData, 6);
      commits(s, five);
      commits(s, six);
    });
    expect(rules).toEqual(['AnswersInOrder']);
  });

  it('is violated by a sync that is answered before an earlier write', () => {
    const rules = rulesOf((s) => {
      asks(s, Op.setData, 5);
      asks(s, Op.sync, 6);
      synced(s);
    });
    expect(rules).toEqual(['AnswersInOrder']);
  });

  it('applies to observers too', () => {
    const rules = rulesOf((s) => {
      asks(s, Op.sync, 5, 4);
      asks(s, Op.setData, 6, 4);
      s.send(1, 4, { type: Packet.INFORM, entry: six }, 4);
    }, 1);
    expect(rules).toEqual(['AnswersInOrder']);
  });

  it('applies per link and per incarnation of the leader', () => {
    const rules = rulesOf((s) => {
      asks(s, Op.sync, 5, 3);
      asks(s, Op.setData, 6);
      commits(s, six);
      s.checks.died(1);
      s.boot(1, six.zxid, 1);
      asks(s, Op.setData, 6, 3);
      commits(s, six, 3);
    });
    expect(rules).toEqual([]);
  });
});

describe('SyncConfirmed', () => {
  it('holds for the request of a follower that forms a quorum with the leader', () => {
    const rules = rulesOf((s) => {
      asks(s, Op.sync, 5);
      answersSync(s);
    });
    expect(rules).toEqual([]);
  });

  it.each([
    ['holds if another has answered a PING sent after the request', 2, []],
    ['is violated if another has only answered an earlier PING', 1, ['SyncConfirmed']],
    ['is violated by the request alone', 0, ['SyncConfirmed']],
  ])('with five voters %s', (_, pongs, expected) => {
    const tell = (s: Story): void => {
      ping(s, 3);
      asks(s, Op.sync, 5);
      ping(s, 3);
      for (let i = 0; i < pongs; i++) pong(s, 3);
      answersSync(s);
    };
    expect(rulesOf(tell, 0, 5)).toEqual(expected);
  });

  it.each([
    ['holds if it was sent before', true, []],
    ['is violated if it was sent after', false, ['SyncConfirmed']],
  ])('%s the voters of a paused leader were replaced', (_, isEarly, expected) => {
    const request = { sessionId: Long.UONE, cxid: 1, op: Op.sync, auth: [], record: null, body: new Uint8Array(0) };
    const replace = (s: Story) => s.checks.agreed(3, 'server.3=host:1:2:participant\nversion=200000001');
    const rules = rulesOf((s) => {
      if (!isEarly) replace(s);
      s.send(2, 1, { type: Packet.REQUEST, request }, 2);
      replace(s);
      s.receive(2, 1, { type: Packet.REQUEST, request }, 2);
      answersSync(s);
    });
    expect(rules).toEqual(expected);
  });

  it.each([
    [4, ['SyncConfirmed']],
    [3, []],
  ])('counts neither the request nor the answer of an observer: server %i answers a PING', (server, expected) => {
    const rules = rulesOf((s) => {
      asks(s, Op.sync, 5, 4);
      ping(s, server);
      pong(s, server);
      answersSync(s, 4);
    }, 1);
    expect(rules).toEqual(expected);
  });
});
