import type { ElectionMessage } from '../../../zab/messages.ts';
import { check, same } from '../conformance.ts';
import type { TransportBench, TransportCases } from './bench.ts';
import { difference } from './compare.ts';
import { bothUp, carries, newest, staysUp } from './delivery.ts';
import type { Station } from './kit.ts';
import { ack, basicMessages, leaders, notifications, vote } from './samples.ts';

/** Sends each message only after the previous one has arrived. */
async function carriesVotes(
  bench: TransportBench,
  from: Station,
  to: Station,
  messages: readonly ElectionMessage[],
): Promise<void> {
  for (const [i, message] of messages.entries()) {
    const before = to.elections.length;
    from.sendElection(to.self.id, message);
    // A new link repeats the previous message.
    const fresh = (): Station['elections'] =>
      to.elections.slice(before).filter((got) => difference(got.message, messages[i - 1]) !== undefined);
    await bench.until(() => fresh().length > 0, `election message ${i} has arrived and differs from the previous one`);
    same(fresh()[0].from, from.self.id, 'the sender');
    const wrong = difference(fresh()[0].message, message);
    check(wrong === undefined, `election message ${i} was changed: ${wrong}`);
  }
}

/** Election links. */
export const ELECTION_CASES: TransportCases = {
  async 'an election message is delivered, whichever server has the larger id'(bench) {
    for (const [from, to] of [
      [1, 2],
      [2, 1],
    ]) {
      const pair = await bench.pair();
      const [sender, receiver] = from === 1 ? pair : [pair[1], pair[0]];
      sender.sendElection(to, vote(from));
      await newest(bench, receiver, from, from);
      await bothUp(bench, sender, receiver);
      receiver.sendElection(from, vote(9));
      await newest(bench, sender, to, 9);
      for (const station of pair) await bench.close(station);
    }
  },

  async 'a link that either side drops is re-established'(bench) {
    const [a, b] = await bench.pair();
    a.needs('dropElection');
    const [out, inn] = await bench.link(a, b);
    a.sendElection(2, vote(1));
    b.sendElection(1, vote(2));
    for (const [one, other] of [
      [a, b],
      [b, a],
    ]) {
      await bothUp(bench, a, b);
      const before = one.ups.length;
      const heard = other.elections.length;
      one.dropElection(other.self.id);
      await bench.until(() => one.ups.slice(before).includes(`${other.self.id} down`), 'the link is reported as down');
      await bench.until(() => other.elections.length > heard, 'a new link has repeated the last message');
      one.sendElection(other.self.id, vote(9));
      await newest(bench, other, one.self.id, 9);
    }
    await carries(bench, out, inn, [ack(1)]);
  },

  async 'notifications of every form arrive as they were sent'(bench) {
    // The limit for a learner's packets does not apply to votes.
    const [a, b] = await bench.pair({ maxPacket: 50_000 });
    await carriesVotes(bench, a, b, notifications());
    await carriesVotes(bench, b, a, notifications());
  },

  async 'the messages of the basic election arrive as they were sent'(bench) {
    const [a, b] = await bench.pair({ election: 'basic' });
    await carriesVotes(bench, a, b, basicMessages());
    await carriesVotes(bench, b, a, basicMessages());
  },

  async 'without a link only the newest message is kept, and is sent when the peer starts'(bench) {
    const a = await bench.open(1);
    const c = await bench.open(3);
    for (let leader = 1; leader <= 5; leader++) for (const station of [a, c]) station.sendElection(2, vote(leader));
    await bench.until(
      () => [a, c].every((station) => station.ups.includes('2 down')),
      'the failed attempts are reported',
    );
    check(!a.isUp(2) && !c.isUp(2), 'a link to a stopped server is up');
    const b = await bench.open(2);
    for (const station of [a, c]) {
      await newest(bench, b, station.self.id, 5);
      same([...new Set(leaders(b.from(station.self.id)))], [5], 'messages');
      await bothUp(bench, station, b);
    }
  },

  async 'while the link is up messages arrive in order, and the newest always arrives'(bench) {
    const [a, b] = await bench.pair();
    a.sendElection(2, vote(1));
    await bothUp(bench, a, b);
    for (let burst = 1; burst <= 20; burst++) {
      for (let i = 0; i < 10; i++) a.sendElection(2, vote(10 * burst + i));
      if (burst % 2 === 0) await bench.turn();
    }
    await newest(bench, b, 1, 209);
    for (let leader = 210; leader < 220; leader++) {
      a.sendElection(2, vote(leader));
      await newest(bench, b, 1, leader);
    }
  },

  async 'messages may be sent from inside the calls of the handler'(bench) {
    const a = await bench.open(1);
    a.react.election = () => {
      if (a.elections.length < 30) a.sendElection(2, vote(a.elections.length));
    };
    a.react.electionLink = (_, up) => {
      if (up) a.sendElection(2, vote(0));
    };
    a.reconnectElection();
    const b = await bench.open(2);
    b.react.election = () => b.sendElection(1, vote(b.elections.length));
    b.sendElection(1, vote(0));
    await bench.until(() => a.elections.length >= 30, '30 messages have been exchanged');
  },

  async 'a lost link is reported on the other side, and reconnects with the last message'(bench) {
    for (const [own, other] of [
      [1, 2],
      [2, 1],
    ]) {
      const stays = await bench.open(own);
      const goes = await bench.open(other);
      stays.sendElection(other, vote(6));
      await newest(bench, goes, own, 6);
      stays.sendElection(other, vote(7));
      await newest(bench, goes, own, 7);
      await bothUp(bench, stays, goes);
      await bench.close(goes);
      await bench.until(() => stays.ups.at(-1) === `${other} down` && !stays.isUp(other), 'the loss is reported');
      // At this point no server asks for the link.
      const back = await bench.open(other);
      await newest(bench, back, own, 7);
      await bothUp(bench, stays, back);
      await bench.close(stays);
      await bench.close(back);
    }
  },

  async 'reconnectElection connects to all peers even if nothing was sent'(bench) {
    const [a, b] = await bench.pair();
    a.reconnectElection();
    await bothUp(bench, a, b);
    await bench.until(() => a.ups.includes('3 down'), 'the failed attempt is reported');
    same([a.elections.length, b.elections.length], [0, 0], 'messages');
    const c = await bench.open(3);
    a.reconnectElection();
    await bothUp(bench, a, c);
    b.reconnectElection();
    b.reconnectElection();
    await bothUp(bench, b, c);
    await bench.settle();
    check(a.isUp(2) && a.isUp(3) && b.isUp(1), 'reconnectElection broke an established link');
  },

  async 'a whole ensemble connects, all sending concurrently'(bench) {
    const ids = [1, 2, 3, 4, 5];
    await bench.ensemble(ids);
    const all: Station[] = [];
    for (const id of ids) all.push(await bench.open(id));
    const pairs = all.flatMap((a) => all.filter((b) => b !== a).map((b) => [a, b] as const));
    for (const [a, b] of pairs) a.sendElection(b.self.id, vote(a.self.id));
    await bench.until(
      () => pairs.every(([a, b]) => b.from(a.self.id).length > 0),
      'every server has heard every other',
    );
    await bench.until(() => pairs.every(([a, b]) => a.isUp(b.self.id)), 'all links are up');
    for (const [a, b] of pairs) a.sendElection(b.self.id, vote(100 + a.self.id));
    for (const [a, b] of pairs) await newest(bench, b, a.self.id, 100 + a.self.id);
  },

  async 'a transport can be closed from its link callback'(bench) {
    for (const [own, other] of [
      [1, 2],
      [2, 1],
    ]) {
      const closes = await bench.open(own);
      let done = false;
      closes.react.electionLink = (_, up) => {
        if (up && !closes.closed)
          closes.close(() => {
            done = true;
          });
      };
      closes.sendElection(other, vote(1));
      const stays = await bench.open(other);
      await bench.until(() => done, 'the close has called back');
      await bench.until(() => !stays.isUp(own), 'the other side has no link');
      await bench.settle();
      check(stays.ups.at(-1) !== `${own} up`, 'the other side still reports the link as up');
      await bench.close(stays);
    }
  },

  async 'nothing is sent to an unknown id, or to the server itself'(bench) {
    const [a, b] = await bench.pair();
    for (const id of [9, 1, 0, 255]) {
      a.sendElection(id, vote(1));
      check(!a.isUp(id), `a link to ${id} is up`);
    }
    await bench.settle();
    const reported = a.ups.filter((what) => !/^[23] /.test(what));
    same([reported, a.elections, b.elections], [[], [], []], 'events');
    a.sendElection(2, vote(2));
    await newest(bench, b, 1, 2);
  },

  async 'each peer has its own queued message'(bench) {
    const b = await bench.open(2);
    for (const peer of [1, 3]) b.sendElection(peer, vote(10 + peer));
    for (const peer of [1, 3]) await newest(bench, await bench.open(peer), 2, 10 + peer);
  },

  async 'an election message that is sent again arrives again, and only at its peer'(bench) {
    const [a, b] = await bench.pair();
    const c = await bench.open(3);
    b.reconnectElection();
    await bothUp(bench, b, c);
    const message = vote(1);
    await staysUp(bench, a, b, async () => {
      for (let count = 1; count <= 3; count++) {
        b.sendElection(1, message);
        await bench.until(() => a.elections.length >= count, `the message has arrived ${count} times`);
      }
    });
    same(
      [a, b, c].map((station) => station.elections.length),
      [3, 0, 0],
      'messages at each server',
    );
  },

  async 'a small election message does not overtake a large one'(bench) {
    const [a, b] = await bench.pair();
    b.sendElection(1, vote(0));
    await staysUp(bench, a, b, async () => {
      for (let i = 1; i <= 8; i++) {
        b.sendElection(1, { ...vote(i), config: 'ü'.repeat(i % 2 === 0 ? 1 : 40_000) });
        if (i > 4) await bench.turn();
      }
      await newest(bench, a, 2, 8);
    });
    await newest(bench, a, 2, 8);
  },

  async 'reconnectElection connects to the peers in `only`, and keeps the links that are up'(bench) {
    await bench.ensemble([1, 2, 3, 4]);
    const [a, b] = await bench.pair();
    const [c, d] = [await bench.open(3), await bench.open(4)];
    c.reconnectElection([2]);
    await staysUp(bench, b, c, async () => {
      c.reconnectElection([4, 9, 3, 1]);
      for (const peer of [a, d]) await bothUp(bench, c, peer);
      for (const only of [[], [2, 3], undefined]) for (const station of [b, c]) station.reconnectElection(only);
    });
  },

  async 'dropElection does nothing without a link'(bench) {
    const [a, b] = await bench.pair();
    b.needs('dropElection');
    b.sendElection(1, vote(1));
    await staysUp(bench, a, b, () => {
      for (const peer of [2, 3, 9]) b.dropElection(peer);
    });
  },

  async 'backOffElection keeps the link, and does not prevent the next one'(bench) {
    const [a, b] = await bench.pair();
    b.needs('backOffElection');
    b.sendElection(1, vote(1));
    await staysUp(bench, a, b, () => {
      for (const peer of [1, 2, 3, 9]) b.backOffElection(peer);
    });
    await bench.close(a);
    await bench.until(() => !b.isUp(1), 'the link is down');
    await newest(bench, await bench.open(1), 2, 1);
  },
};
