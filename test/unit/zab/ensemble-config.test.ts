import { describe, expect, it, vi } from 'vitest';
import { ROLES } from '../../../src/assembly/assemble.ts';
import { ZXID_NONE } from '../../../src/base/model/zxid.ts';
import type { ZabConfig } from '../../../src/zab/context.ts';
import { EnsembleConfig } from '../../../src/zab/ensemble-config.ts';
import { Identity } from '../../../src/zab/identity.ts';
import { LoggedConfigs } from '../../../src/zab/logged-configs.ts';
import { type Notification, Packet, PeerState, PROTOCOL_VERSION } from '../../../src/zab/messages.ts';
import { Outbox } from '../../../src/zab/outbox.ts';
import { Peer } from '../../../src/zab/peer.ts';
import { Follower } from '../../../src/zab/roles/follower.ts';
import { entry, FakeContext, FakeLink, FakeState, z } from './fake.ts';
import { Ensemble } from './leader-rig.ts';

const servers = [1, 2, 3].map((id) => ({ id, host: 'h', quorumPort: 10 + id, electionPort: 20 + id }));
const at = (id: number, rest: string): string => `server.${id}=${rest}`;
/** As Apache ZooKeeper writes it: names and client addresses of its own. */
const theirs = (version: string, third = '127.0.0.1:13:23:participant'): string =>
  [
    at(1, '127.0.0.1:11:21:participant;127.0.0.1:2181'),
    at(2, 'a:12:22|b:12:22:participant'),
    at(3, third),
    `version=${version}`,
  ].join('\n');

/** Its members and their addresses. */
const places = ({ servers }: EnsembleConfig): string[] =>
  servers.map(
    ({ id, host, quorumPort, electionPort, role }) =>
      `${id} ${host}:${quorumPort}:${electionPort} ${role ?? 'participant'}`,
  );

describe('the configuration that a server knows', () => {
  it('is that of its options, with version 0 unless they specify another', () => {
    const config = new EnsembleConfig(1, servers);
    expect(config.text).toContain('server.1=h:11:21:participant\n');
    expect(config.version).toEqual(ZXID_NONE);
    const agreed = new EnsembleConfig(1, servers, z(1, 0x12));
    expect(agreed.text).toMatch(/\nversion=100000012$/);
    expect(agreed.compare(theirs('100000012'))).toBe('old');
    // The agreed configuration includes the addresses.
    expect(agreed.compare(theirs('100000013'))).toBe('changed');
  });

  it('is the text with the latest version; known servers keep their addresses until the ensemble reports others', () => {
    const config = new EnsembleConfig(1, servers);
    expect(config.compare(theirs('0'))).toBe('old');
    expect(config.compare(theirs('100000000'))).toBe('newer');
    expect(config.version).toEqual(ZXID_NONE);
    config.adopt(theirs('100000000'));
    expect(config.text).toBe(theirs('100000000'));
    expect(config.version).toEqual(z(1, 0));
    expect(places(config)).toEqual(['1 h:11:21 participant', '2 h:12:22 participant', '3 h:13:23 participant']);
    expect(config.servers[0].client).toEqual({ host: '127.0.0.1', port: 2181 });
    expect(config.compare(theirs('100000000'))).toBe('old');
    expect(config.compare(theirs('ffffffff'))).toBe('old');
    expect(config.compare(theirs('100000001'))).toBe('newer');
    const moved = theirs('100000002', '[::1]:13:23:participant');
    expect(config.compare(moved)).toBe('changed');
    config.adopt(moved);
    expect(places(config)).toEqual(['1 h:11:21 participant', '2 h:12:22 participant', '3 ::1:13:23 participant']);
  });

  it.each([
    ['an observer that votes here', theirs('100000000', '127.0.0.1:13:23:observer;2181'), [1, 2], [1, 2, 3]],
    [
      'a server that is not known here',
      `${at(4, 'x:1:2:participant')}\n${theirs('100000000')}`,
      [1, 2, 3, 4],
      [4, 1, 2, 3],
    ],
    ['one without a role', `${at(4, 'x:1:2')}\n${theirs('100000000')}`, [1, 2, 3, 4], [4, 1, 2, 3]],
    ['one server fewer', theirs('100000000').replace(/server\.3.*\n/, ''), [1, 2], [1, 2]],
    ['groups', `${theirs('100000000')}\ngroup.1=1:2:3\nweight.1=2`, [1, 2, 3], [1, 2, 3]],
  ])('has a different membership: %s', (_name, text, voters, all) => {
    const config = new EnsembleConfig(1, servers);
    expect(config.compare(text)).toBe('changed');
    expect(config.compare(text.replace('version=100000000', 'version=0'))).toBe('old');
    config.adopt(text);
    expect([config.quorum.ids, [...config.ids]]).toEqual([voters, all]);
    expect(places(config).slice(0, 2)).toEqual(
      all[0] === 4
        ? ['4 x:1:2 participant', '1 h:11:21 participant']
        : ['1 h:11:21 participant', '2 h:12:22 participant'],
    );
    expect(config.quorum.weight(1)).toBe(text.includes('weight') ? 2 : 1);
  });
});

describe('a configuration of an ensemble', () => {
  it.each([
    ['with a malformed line', `${at(4, 'h:1')}\n${theirs('100000000')}`],
    ['in which one voter is not in any group', `${theirs('100000000')}\ngroup.1=1:2`],
    ['without a voter', theirs('100000000').replaceAll('participant', 'observer')],
    [
      'with too many voters',
      `${Array.from({ length: 40 }, (_, i) => at(i + 4, 'h:1:2')).join('\n')}\n${theirs('100000000')}`,
    ],
  ])('is unusable %s', (_name, text) => {
    expect(new EnsembleConfig(1, servers).compare(text)).toBe('unreadable');
  });

  it('can lack this server, which then follows without a vote, or observes', () => {
    const config = new EnsembleConfig(1, servers);
    const without = theirs('100000000').replace(/server\.1.*\n/, '');
    expect(config.compare(without)).toBe('changed');
    config.adopt(without);
    expect([config.quorum.isVoter(1), config.isObserver]).toEqual([false, false]);
    config.adopt(`${at(1, 'h:11:21:observer')}\n${without.replace('version=100000000', 'version=100000001')}`);
    expect([config.quorum.isVoter(1), config.isObserver]).toEqual([false, true]);
  });

  it('has the same membership with groups, in any order, whatever an observer’s settings', () => {
    const grouped = [1, 2, 3].map((id) => ({ ...servers[id - 1], group: id % 2, weight: 4 - id }));
    const watching = { id: 4, host: 'h', quorumPort: 14, electionPort: 24, role: 'observer' as const };
    const config = new EnsembleConfig(1, [...grouped, watching]);
    const text = [
      ...config.text.split('\n').filter((line) => line.startsWith('server.')),
      'group.0=2',
      'group.1=3:1',
      'group.2=4',
      ...['weight.2=2', 'weight.4=9'],
    ];
    expect(config.compare([...text, 'version=5'].join('\n'))).toBe('changed');
    expect(config.compare([...text, 'weight.1=3', 'version=5'].join('\n'))).toBe('newer');
  });

  it('keeps the quorum rules while the membership is the same, in any order', () => {
    const config = new EnsembleConfig(1, servers);
    const [pending, ...newer] = ['500000000', '100000000', '200000000'].map((version) => theirs(version).split('\n'));
    const rules = config.quorum;
    config.adopt([...newer[0].slice(0, 3).reverse(), newer[0][3]].join('\n'));
    expect(config.quorum).toBe(rules);
    expect(config.setLogged([at(4, 'x:1:2'), ...pending].join('\n'))).toBe(true);
    const both = config.quorum;
    config.adopt(newer[1].join('\n'));
    expect(config.quorum).toBe(both);
    expect([both.ids, [...config.ids]]).toEqual(
      [
        [3, 2, 1, 4],
        [3, 2, 1, 4],
      ].map(() => expect.arrayContaining([1, 2, 3, 4])),
    );
  });
});

describe('a reconfiguration that might be committed', () => {
  it('is announced only to servers that know the agreed members, in a form that cannot be mistaken for agreed', () => {
    const config = new EnsembleConfig(1, servers, z(1, 0));
    config.setLogged(`${at(4, 'x:1:2')}\n${theirs('100000005')}`);
    expect(config.announcedTo(2)).toBe(config.text);
    config.noteAnnouncement(2, config.text);
    expect([config.announcedTo(2).includes('server.4='), config.announcedTo(3)]).toEqual([true, config.text]);
    expect(new EnsembleConfig(3, servers).compare(config.announcedTo(2))).toBe('old');
    const other = new EnsembleConfig(2, servers, z(1, 0));
    expect([other.noteAnnouncement(1, config.announcedTo(2)), other.mayLead(4), other.quorum.isVoter(4)]).toEqual([
      true,
      true,
      false,
    ]);
  });

  it('turns an observer into a follower if a later reconfiguration promotes it', () => {
    const leader = new EnsembleConfig(1, servers, z(1, 0));
    const observing = new EnsembleConfig(
      4,
      [...servers, { id: 4, host: 'x', quorumPort: 1, electionPort: 2, role: 'observer' }],
      z(1, 0),
    );
    leader.noteAnnouncement(4, observing.text);
    leader.setLogged(`${at(4, 'x:1:2')}\n${theirs('100000005')}`);
    expect(observing.isObserver).toBe(true);
    expect(observing.noteAnnouncement(1, leader.announcedTo(4))).toBe(true);
    expect([observing.isObserver, observing.quorum.isVoter(4)]).toEqual([false, false]);
    expect(observing.noteAnnouncement(1, leader.announcedTo(4))).toBe(false);
  });

  it('is the last logged one for its learners, even with the same members', () => {
    const config = new EnsembleConfig(1, servers, z(1, 0));
    config.adopt(theirs('100000003'));
    const { quorum } = config;
    expect([config.setLogged(theirs('100000005')), config.latest]).toEqual([false, theirs('100000005')]);
    expect(config.quorum.ids).toEqual(quorum.ids);
    config.adopt(theirs('100000005'));
    expect(config.pending).toBe(null);
  });
});

describe('the text of a configuration', () => {
  it('changes nothing without a numeric version', () => {
    const config = new EnsembleConfig(1, servers);
    for (const text of ['', 'version=', 'version=x', theirs('10000000000000000')])
      expect(config.compare(text)).toBe('old');
  });
});

describe('a learner', () => {
  it('adopts the leader’s configuration when the leader is established, and not before', () => {
    const ctx = new FakeContext();
    const learner = new Follower(ctx, 3);
    const link = new FakeLink('L');
    learner.start();
    learner.dialled(link);
    learner.message(link, { type: Packet.LEADERINFO, zxid: z(5, 0), protocolVersion: PROTOCOL_VERSION });
    learner.message(link, { type: Packet.DIFF, zxid: ZXID_NONE });
    learner.message(link, { type: Packet.NEWLEADER, zxid: z(5, 0), config: theirs('500000000') });
    expect(ctx.activated).toEqual([]);
    learner.message(link, { type: Packet.UPTODATE, zxid: ZXID_NONE });
    expect(ctx.activated).toEqual([[theirs('500000000'), null]]);
    // A change of members, in its place among the other transactions, with the leader that it names.
    const zxids = [1, 2, 3].map((n) => z(5, n));
    ctx.app.changes.set(zxids[1].toString(), theirs('500000002'));
    for (const zxid of zxids) learner.message(link, { type: Packet.PROPOSAL, entry: entry(zxid) });
    learner.message(link, { type: Packet.COMMIT, zxid: zxids[0] });
    expect(ctx.activated).toHaveLength(1);
    learner.message(link, { type: Packet.COMMITANDACTIVATE, zxid: zxids[1], designatedLeader: 2 });
    expect(ctx.activated.slice(1)).toEqual([[theirs('500000002'), 2]]);
    expect(ctx.out.committed).toHaveLength(2);
  });

  it('reports its version, and a leader that has the same one accepts it', () => {
    const ctx = new FakeContext();
    ctx.config.ensemble.adopt(theirs('100000000'));
    const learner = new Follower(ctx, 3);
    learner.dialled(new FakeLink('L'));
    expect(ctx.out.sendMessages).toMatchObject([{ configVersion: z(1, 0) }]);

    const rig = new Ensemble();
    const info = {
      type: Packet.FOLLOWERINFO,
      zxid: ZXID_NONE,
      serverId: 2,
      protocolVersion: PROTOCOL_VERSION,
      configVersion: z(1, 0),
    } as const;
    rig.leader.message(rig.link('a'), info);
    expect(rig.effects()).toContain('close a');
    rig.ctx.config.ensemble.adopt(theirs('100000000'));
    rig.leader.message(rig.link('b'), info);
    expect(rig.effects()).not.toContain('close b');
  });
});

/** Without what follows from the configuration. */
const fixed = ({ quorum: _quorum, serverIds: _serverIds, ...rest }: ZabConfig) => rest;

/** Server 1 of three, while it looks for a leader. */
class Looking {
  readonly out = new Outbox();
  readonly ensemble: EnsembleConfig;
  readonly state = new FakeState();
  readonly link = new FakeLink('leader');
  readonly peer: Peer;

  constructor(reconfigEnabled = true) {
    this.ensemble = new EnsembleConfig(1, servers, ZXID_NONE, reconfigEnabled);
    const { config, history } = new FakeContext();
    const { ensemble } = this;
    const rules = {
      get quorum() {
        return ensemble.quorum;
      },
      get serverIds() {
        return ensemble.ids;
      },
    };
    this.peer = new Peer(
      Object.assign(Object.create(rules), fixed(config), { ensemble }),
      history,
      new Identity(this.out, null),
      this.out,
      this.state,
      'fast',
      7,
      ROLES,
    );
    this.peer.start();
    for (const id of [3, 4, 5]) this.peer.electionLink(id, false);
    this.peer.electionLink(2, true);
    this.out.clear();
  }
  /** Server 2 votes for itself; what is done about it. */
  vote(config: string): string[] {
    this.out.clear();
    const vote = { leader: 2, zxid: ZXID_NONE, electionEpoch: 1, peerEpoch: 0, state: PeerState.LOOKING };
    this.peer.electionMessage(2, { kind: 'notification', ...vote, version: 2, config } satisfies Notification);
    return this.out.actions.map((action) =>
      action.kind === 'log' ? `${action.level} ${action.text.slice(0, 23)}` : action.kind,
    );
  }
}

describe('an election', () => {
  it('spreads a later version', () => {
    const looking = new Looking();
    expect(looking.vote(theirs('100000000'))).toEqual(
      expect.arrayContaining(['info adopted configuration v', 'configChanged']),
    );
    const told = looking.out.actions.find((action) => action.kind === 'election');
    expect(told).toMatchObject({ message: { config: theirs('100000000') } });
  });

  it('ignores a server whose newer membership cannot be parsed, and logs that once', () => {
    const looking = new Looking();
    const unreadable = theirs('100000000').replace('server.1=127', 'server.1=|');
    expect(looking.vote(unreadable)).toEqual(['warn ignoring the votes of s']);
    expect(looking.vote(unreadable)).toEqual([]);
    expect(looking.peer.kind).toBe('looking');
    looking.vote(theirs('0'));
    expect(looking.peer.kind).toBe('following');
  });
});

const third = (version: string) => theirs(version, '127.0.0.1:13:23:observer');
const without = (id: number, version: string) => theirs(version).replace(new RegExp(`server\\.${id}.*\\n`), '');
/** What has become of its connections and its role. */
const kinds = ({ out }: Looking) => out.actions.map(({ kind }) => kind).filter((kind) => kind !== 'log');
const following = (): Looking => {
  const looking = new Looking();
  looking.vote(theirs('0'));
  looking.peer.dialled(looking.link);
  looking.out.clear();
  return looking;
};

describe('a server among other members', () => {
  it('votes with a newer membership as soon as another server announces it', () => {
    const looking = new Looking();
    expect(looking.vote(third('100000000')).slice(0, 3)).toEqual([
      'info adopted configuration v',
      'serversChanged',
      'configChanged',
    ]);
    expect([looking.peer.kind, looking.peer.leaderId, looking.ensemble.quorum.ids]).toEqual(['following', 2, [1, 2]]);
  });

  it('keeps its own members where nothing enables reconfiguration, until a leader has committed others', () => {
    const looking = new Looking(false);
    expect(looking.vote(third('100000000'))).toEqual(['warn ignoring the votes of s']);
    expect([looking.peer.kind, looking.ensemble.quorum.ids]).toEqual(['looking', [1, 2, 3]]);
    looking.vote(theirs('0'));
    looking.peer.activate(third('100000000'), null);
    looking.peer.stop();
    looking.peer.start();
    expect(looking.vote(theirs('100000005'))).toContain('configChanged');
  });

  it('ignores votes with a newer membership while it follows, because its leader will send it', () => {
    const looking = following();
    expect(looking.vote(third('100000000'))).toEqual([]);
    expect([looking.peer.kind, looking.ensemble.quorum.ids]).toEqual(['following', [1, 2, 3]]);
  });
});

describe('a committed reconfiguration', () => {
  it.each([
    ['another server joins or leaves', 2, without(3, '100000005')],
    ['no leader is designated, and the old one still votes at the same address', null, without(3, '100000005')],
    ['it is removed itself: it follows without a vote', 2, without(1, '100000005')],
  ])('keeps its connections when %s', (_name, named, text) => {
    const looking = following();
    looking.peer.activate(text, named);
    looking.peer.tick();
    expect([looking.peer.kind, looking.peer.leaderId, kinds(looking)]).toEqual([
      'following',
      2,
      ['serversChanged', 'configChanged'],
    ]);
  });

  it('reconnects in another role, to the designated leader', () => {
    const looking = following();
    looking.peer.activate(theirs('100000005').replace(/(server.1=.*)participant/, '$1observer'), 2);
    looking.peer.tick();
    expect([looking.peer.kind, looking.peer.leaderId]).toEqual(['observing', 2]);
    expect(kinds(looking)).toEqual(['serversChanged', 'configChanged', 'closeLink', 'dial', 'election']);
  });

  it('connects straight to another designated leader, with a longer timeout', () => {
    const looking = following();
    looking.peer.electionLink(3, true);
    looking.peer.activate(without(2, '100000005'), 3);
    looking.peer.tick();
    expect([looking.peer.kind, looking.peer.leaderId]).toEqual(['following', 3]);
    expect(kinds(looking)).toEqual(['serversChanged', 'configChanged', 'closeLink', 'dial', 'election']);
    // It does not know yet that it leads.
    for (let i = 0; i < 90; i++) {
      const link = new FakeLink(`try ${i}`);
      looking.peer.dialled(link);
      looking.peer.linkClosed(link, 'this server is not the leader');
      looking.peer.now += 10;
      looking.peer.tick();
      expect(looking.peer.kind).toBe('following');
    }
    // It has died.
    looking.peer.electionLink(3, false);
    expect(looking.peer.kind).toBe('looking');
  });
});

describe('the next leader', () => {
  it('leads immediately when it is designated, with the learners that connected earlier', () => {
    const looking = following();
    const { peer, out } = looking;
    const text = without(2, '100000005');
    const early = new FakeLink('early');
    // The change is logged and not committed, so this server may be named.
    peer.history.append(entry(z(1, 1)));
    peer.history.loadedConfigs = new LoggedConfigs(text);
    peer.incoming(early);
    peer.message(early, {
      type: Packet.FOLLOWERINFO,
      zxid: ZXID_NONE,
      serverId: 3,
      protocolVersion: PROTOCOL_VERSION,
      configVersion: ZXID_NONE,
    });
    expect(kinds(looking)).toEqual([]);
    peer.activate(text, 1);
    peer.tick();
    expect([peer.kind, peer.leaderId]).toEqual(['leading', 1]);
    // Discovery has ended with the learner that had come early.
    expect(out.persist).toMatchObject([{ kind: 'acceptedEpoch' }]);
  });

  it('refuses the learners that connected earlier when the leader stays', () => {
    const { peer, out } = following();
    const text = without(3, '100000005');
    const early = new FakeLink('early');
    const closeLink = vi.spyOn(out, 'closeLink');
    peer.history.append(entry(z(1, 1)));
    peer.history.loadedConfigs = new LoggedConfigs(text);
    peer.incoming(early);
    expect(closeLink).not.toHaveBeenCalled();
    peer.activate(text, 2);
    expect(peer.kind).toBe('following');
    expect(closeLink).toHaveBeenCalledWith(early, 'this server is not the leader', 'debug');
  });

  it('starts an election when the old leader has no vote or a new address, and none is designated', () => {
    for (const text of [without(2, '100000005'), theirs('100000005').replace('a:12:22', 'a:92:22')]) {
      const looking = following();
      // What the ensemble has told before are addresses of its own.
      looking.peer.activate(theirs('100000000'), null);
      expect(looking.peer.kind).toBe('following');
      looking.peer.activate(text, null);
      looking.peer.tick();
      expect(looking.peer.kind).toBe('looking');
    }
  });

  it('stops when it cannot parse the agreed configuration', () => {
    const looking = new Looking();
    expect(() => looking.peer.activate('server.1=x\nversion=100000005', null)).toThrow(
      /^cannot parse the ensemble's configuration/,
    );
  });
});

describe('a server whose log has a newer membership', () => {
  it('needs both quorums while the logged membership is not known to be committed', () => {
    const looking = new Looking();
    const { ensemble, peer } = looking;
    const again = (): string[] => {
      peer.stop();
      looking.out.clear();
      peer.start();
      return looking.out.actions.flatMap((action) =>
        action.kind === 'log' ? [`${action.level} ${action.text.slice(0, 29)}`] : [],
      );
    };
    // Servers 1, 4 and 5.
    peer.history.loadedConfigs = new LoggedConfigs(
      theirs('100000000').replace('server.2=', 'server.4=').replace('server.3=', 'server.5='),
    );
    expect(again()).toEqual(['info pending reconfiguration in th']);
    expect([[...ensemble.ids], ensemble.version, ensemble.latest]).toEqual([
      [1, 2, 3, 4, 5],
      ZXID_NONE,
      peer.history.loadedConfigs.last,
    ]);
    const isQuorum = (...ids: number[]) =>
      ensemble.quorum.isQuorum(ids.reduce((set, id) => set | ensemble.quorum.bit(id), 0));
    expect([isQuorum(1, 2), isQuorum(1, 4), isQuorum(2, 3, 4), isQuorum(1, 2, 4), isQuorum(2, 3, 4, 5)]).toEqual([
      false,
      false,
      false,
      true,
      true,
    ]);
    expect(again()).toEqual([]);

    // It was never committed after all.
    peer.history.loadedConfigs = new LoggedConfigs(theirs('0'));
    again();
    expect([[...ensemble.ids], isQuorum(1, 2), ensemble.latest]).toEqual([[1, 2, 3], true, ensemble.text]);

    // Somebody knows.
    peer.history.loadedConfigs = new LoggedConfigs(theirs('100000000').replace('server.3=', 'server.5='));
    again();
    looking.vote(peer.history.loadedConfigs.last);
    expect([peer.kind, [...ensemble.ids], ensemble.pending]).toEqual(['following', [1, 2, 5], null]);
    expect(again()).toEqual([]);

    // This server belongs to none of them any more: all the more it must not go by the old ones alone.
    peer.history.loadedConfigs = new LoggedConfigs(theirs('100000005').replace('server.1=', 'server.4='));
    expect(again()).toEqual(['info pending reconfiguration in th']);
    expect([isQuorum(1, 2), isQuorum(1, 2, 3)]).toEqual([false, true]);
  });
});
