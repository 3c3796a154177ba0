import { beforeEach, describe, expect, it } from 'vitest';
import { Packet } from '../../../src/zab/messages.ts';
import { request, z } from './fake.ts';
import { Ensemble } from './leader-rig.ts';

const WRITE = 5;

const line = (id: number, role = 'participant', port = 10 + id): string => `server.${id}=h:${port}:${20 + id}:${role}`;
/** The configuration that the transaction 1.`counter` makes. */
const config = (counter: number, ...lines: string[]): string => [...lines, `version=10000000${counter}`].join('\n');

let e: Ensemble;

/** Server 1 leads 1, 2 and 3; `a` is the link of 2, `b` of 3, `c` of 4, which follows without a vote. */
beforeEach(() => {
  e = new Ensemble();
  e.ctx.config.ensemble.learnsFromVotes = true;
  e.establish().join('b', 3).ack('b').join('c', 4).ack('c');
  e.effects();
  e.ctx.activated.length = 0;
});

const write = (): void => void e.leader.request(request(WRITE), null);
const isCommitted = (): boolean => e.effects().some((line) => line.startsWith('commit '));

describe('a follower without a vote', () => {
  it('gets every proposal and commit, and does not count', () => {
    write();
    expect(e.effects()).toEqual(['append 1.1', 'a <- PROPOSAL 1.1', 'b <- PROPOSAL 1.1', 'c <- PROPOSAL 1.1']);
    e.disk().ack('c', z(1, 1));
    expect(e.effects()).toEqual([]);
    e.ack('a', z(1, 1));
    expect(e.effects()).toEqual(['a <- COMMIT 1.1', 'b <- COMMIT 1.1', 'c <- COMMIT 1.1', 'commit 1.1']);
  });

  it('is refused where the members cannot change', () => {
    e = new Ensemble().establish();
    expect(e.info('c', 4).effects()).toEqual(['close c']);
    expect(e.info('b', 3, 0, true).effects()).toEqual(['close b']);
  });

  it('is not a reason to resign, whatever its log holds', () => {
    e = new Ensemble();
    e.ctx.config.ensemble.learnsFromVotes = true;
    e.info('c', 4).info('a', 2).disk().ackEpoch('c', z(7, 7), 7).ackEpoch('a');
    expect(e.ctx.left).toBeNull();
    e.disk().ack('a');
    expect(e.leader.serving).toBe(true);
  });

  it('does not keep the leader alive', () => {
    e.leader.closed(e.link('a'));
    e.leader.closed(e.link('b'));
    e.ctx.now += 100;
    e.leader.tick();
    expect(e.ctx.left).toMatch(/lost the quorum of followers/);
  });
});

describe('a reconfiguration', () => {
  const five = config(2, line(1), line(2), line(3), line(4), line(5));

  it('needs a quorum of the old and of the new voters, and so does what follows it', () => {
    write();
    e.change(2, five);
    write();
    e.disk().ack('a', z(1, 3));
    // 1 and 2 are a quorum of the old voters alone.
    expect(isCommitted()).toBe(false);
    e.ack('c', z(1, 2));
    expect(e.effects()).toEqual([
      ...['a', 'b', 'c'].map((name) => `${name} <- COMMIT 1.1`),
      ...['a', 'b', 'c'].map((name) => `${name} <- COMMITANDACTIVATE 1.2`),
      'commit 1.1 1.2',
    ]);
    expect(e.ctx.activated).toEqual([[five, 1]]);
  });

  it('counts the ACKs that new voters have sent before it', () => {
    write();
    e.ack('c', z(1, 1)).change(2, five);
    e.ctx.out.clear();
    e.disk();
    expect(isCommitted()).toBe(false);
    e.ack('a', z(1, 1));
    expect(e.effects().at(-1)).toBe('commit 1.1');
  });

  it('leaves what follows it to the new voters', () => {
    const two = config(1, line(1), line(4));
    e.change(1, two);
    write();
    e.disk().ack('a', z(1, 2)).ack('b', z(1, 2));
    expect(isCommitted()).toBe(false);
    e.ack('c', z(1, 1));
    expect(e.effects().at(-1)).toBe('commit 1.1');
    e.ack('c', z(1, 2));
    expect(e.effects().at(-1)).toBe('commit 1.2');
    write();
    e.disk().ack('a', z(1, 3)).ack('b', z(1, 3));
    expect(isCommitted()).toBe(false);
  });

  it('ends the role when a quorum of the new voters is gone', () => {
    e.change(1, config(1, line(1), line(4)));
    e.leader.closed(e.link('c'));
    e.ctx.now += 100;
    e.leader.tick();
    expect(e.ctx.left).toMatch(/lost the quorum of followers/);
  });

  it('is sent to observers in one message', () => {
    e.join('o', 6, undefined, 0, true).ack('o').effects();
    e.change(1, config(1, line(1), line(2)));
    e.disk().ack('a', z(1, 1));
    expect(e.effects()).toContain('o <- INFORMANDACTIVATE 1.1');
  });

  it('that failed changes nothing', () => {
    e.leader.request(request(16), null);
    e.disk().ack('a', z(1, 1));
    expect(e.effects()).toContain('a <- COMMIT 1.1');
    expect(e.ctx.activated).toEqual([]);
  });

  it('is not in the NEWLEADER of a learner that joins before it is committed', () => {
    const { ensemble } = e.ctx.config;
    const before = ensemble.text;
    e.change(1, five);
    e.ctx.out.clear();
    e.join('d', 5);
    const sent = e.ctx.out.sendMessages.find(({ type }) => type === Packet.NEWLEADER);
    expect(sent).toMatchObject({ config: before });
  });
});

describe('the next leader', () => {
  /** Who leads after the change 1.1, when the followers have acknowledged so much. */
  const named = (text: string, acked: Record<string, number> = { a: 1, b: 1, c: 1 }): number | null => {
    e.change(1, text);
    write();
    e.disk();
    for (const [name, counter] of Object.entries(acked)) e.ack(name, z(1, counter));
    return e.ctx.activated[0]?.[1] ?? null;
  };

  it.each([
    ['the same, if it still votes', config(1, line(1), line(2)), 1],
    ['the same, if only its other ports move', config(1, line(1).replace(':21:', ':99:'), line(2), line(3)), 1],
    ['the one that joined last, if it leaves', config(1, line(4), line(3), line(2)), 2],
    ['another, if it becomes an observer', config(1, line(1, 'observer'), line(3), line(4)), 4],
    ['none that observes', config(1, line(2), line(4), line(3, 'observer')), 4],
    ['another, if its quorum port moves', config(1, line(1, 'participant', 99), line(2), line(3)), 2],
    ['the same, if it moves and its vote is all that counts', config(1, line(1, 'participant', 99)), 1],
    ['one with a weight', [config(1, line(2), line(3)), 'group.1=2:3', 'weight.2=0', 'weight.3=1'].join('\n'), 3],
  ])('is %s', (_name, text, next) => {
    expect(named(text)).toBe(next);
  });

  it('is never one that still lacks the reconfiguration', () => {
    expect(named(config(1, line(2), line(3), line(4)), { a: 1, b: 1 })).toBe(3);
  });

  it('commits what follows the reconfiguration: the old leader accepts and commits nothing more', () => {
    expect(named(config(1, line(2), line(3)), { a: 2, b: 2 })).toBe(3);
    expect(e.effects().at(-1)).toBe('commit 1.1');
    expect(e.leader.request(request(WRITE), null)).toBe(false);
    e.ack('c', z(1, 2)).disk();
    expect(isCommitted()).toBe(false);
  });

  it('must be connected: the reconfiguration waits for a voter that has it', () => {
    e.change(1, config(1, line(4))).ack('c', z(1, 1));
    e.leader.closed(e.link('c'));
    e.disk().ack('a', z(1, 1));
    expect(isCommitted()).toBe(false);
    e.info('c2', 4, 1).ackEpoch('c2', z(1, 1), -1);
    e.leader.snapshotStreamed(e.link('c2'));
    e.effects();
    e.ack('c2').ack('c2', z(1, 1));
    expect(e.effects().at(-1)).toBe('commit 1.1');
    expect(e.ctx.activated[0][1]).toBe(4);
  });
});

describe('a new leader', () => {
  const lead = (config: string | null, ...tail: ReturnType<typeof z>[]): Ensemble => leadAs(1, config, tail);
  const leadAs = (id: number, config: string | null, tail: readonly ReturnType<typeof z>[]): Ensemble => {
    return new Ensemble({ id, tail, acceptedEpoch: 1, currentEpoch: 1, pending: config });
  };

  it('gives a configuration of version 0 the start of its epoch', () => {
    e = lead(null).establish();
    expect(e.ctx.activated).toEqual([[expect.stringMatching(/^server\.1=.*\nversion=200000000$/s), 1]]);
  });

  it('activates what its log has, with a quorum of both', () => {
    const text = config(1, line(1), line(4));
    e = lead(text, z(1, 1));
    expect(e.info('a', 2).effects()).toEqual([]);
    e.info('c', 4).disk().ackEpoch('a', z(1, 1), 1).ackEpoch('c', z(1, 1), 1).disk().ack('a');
    expect(e.leader.serving).toBe(false);
    e.ack('c');
    expect(e.leader.serving).toBe(true);
    expect(e.ctx.activated).toEqual([[text, 1]]);
  });

  it('continues if it belongs only to the new membership', () => {
    const text = config(1, line(4), line(5));
    e = leadAs(4, text, [z(1, 1)]);
    for (const id of [2, 3, 5]) e.info(`${id}`, id);
    e.disk();
    for (const id of [2, 3, 5]) e.ackEpoch(`${id}`, z(1, 1), 1);
    e.disk();
    for (const id of [2, 3, 5]) e.ack(`${id}`);
    expect(e.ctx.activated).toEqual([[text, 4]]);
    expect(e.leader.request(request(WRITE), null)).toBe(true);
  });

  it('hands over if it does not belong to it', () => {
    e = lead(config(1, line(2), line(3)), z(1, 1));
    e.info('a', 2).info('b', 3).disk().ackEpoch('a', z(1, 1), 1).ackEpoch('b', z(1, 1), 1).disk().ack('a').ack('b');
    expect(e.ctx.activated.map(([, next]) => next)).toEqual([3]);
    expect(e.leader.request(request(WRITE), null)).toBe(false);
  });
});
