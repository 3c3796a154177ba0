import { beforeEach, expect, it } from 'vitest';
import { Op } from '../../../src/base/model/codes.ts';
import { ZXID_NONE } from '../../../src/base/model/zxid.ts';
import { THRESHOLDS } from '../../../src/base/util/thresholds.ts';
import { Packet } from '../../../src/zab/messages.ts';
import { request, z } from './fake.ts';
import { Ensemble } from './leader-rig.ts';

let e: Ensemble;

/** Starts a leader with the observers o4, o5 and so on, and commits 1.1, which begins a pause. */
function start(count: number): string[] {
  const observers = Array.from({ length: count }, (_, i) => 4 + i);
  e = new Ensemble({ observers }).establish();
  for (const id of observers) e.join(`o${id}`, id, ZXID_NONE, 0, true).ack(`o${id}`);
  e.effects();
  return commit();
}

const toObservers = (): string[] => e.effects().filter((effect) => /^o\d/.test(effect));

function commit(from?: string): string[] {
  e.leader.request(request(Op.setData), from === undefined ? null : e.link(from));
  e.disk().ack('a', e.leader.lastProposed);
  return toObservers();
}

function advance(ms: number): string[] {
  e.ctx.now += ms;
  e.leader.tick();
  return toObservers();
}

beforeEach(() => {
  expect(start(2)).toEqual(['o4 <- INFORM 1.1', 'o5 <- INFORM 1.1']);
});

it('sends the commits of a pause together at its end, and the first one after an idle period at once', () => {
  expect([...commit(), ...commit(), ...advance(3)]).toEqual([]);
  expect(e.leader.deadline).toBe(e.ctx.now + 1);
  expect(advance(1)).toEqual(['o4 <- INFORM 1.2', 'o4 <- INFORM 1.3', 'o5 <- INFORM 1.2', 'o5 <- INFORM 1.3']);
  expect(advance(4)).toEqual([]);
  expect(commit()).toEqual(['o4 <- INFORM 1.4', 'o5 <- INFORM 1.4']);
});

it('pauses for at most a tenth of a tick', () => {
  const longest = e.ctx.config.tickTime / 10;
  start(longest + 5);
  commit();
  expect(e.leader.deadline).toBe(e.ctx.now + longest);
});

it('pauses longer after a large batch', () => {
  start(1);
  for (let i = 0; i < 200; i++) commit();
  expect(advance(2)).toHaveLength(200);
  commit();
  expect(e.leader.deadline).toBe(e.ctx.now + 8);
});

it('does not let a batch grow beyond its limit', () => {
  // An empty entry counts 100 bytes.
  const count = Math.ceil(THRESHOLDS.informBatchBytes / 100);
  for (let i = 1; i < count; i++) expect(commit()).toEqual([]);
  expect(commit()).toHaveLength(2 * count);
});

it('sends an observer its own write at once, after the earlier ones', () => {
  commit();
  expect(commit('o5')).toEqual(['o5 <- INFORM 1.2', 'o5 <- INFORM 1.3']);
  expect(advance(4)).toEqual(['o4 <- INFORM 1.2', 'o4 <- INFORM 1.3']);
});

it('answers a sync after the deferred commits, and pings no other observer for it', () => {
  commit();
  e.leader.request(request(Op.sync), e.link('o4'));
  e.pong('a');
  expect(toObservers().map((effect) => effect.split(' ', 3).join(' '))).toEqual([
    'o4 <- INFORM',
    'o4 <- PING',
    'o4 <- SYNC',
  ]);
});

it('answers a revalidation after the deferred commits', () => {
  commit();
  e.leader.message(e.link('o4'), { type: Packet.REVALIDATE, sessionId: z(0, 1), timeout: 1000 });
  expect(toObservers()).toEqual(['o4 <- INFORM 1.2', expect.stringContaining('o4 <- REVALIDATE')]);
});

it('sends the deferred commits before a ping', () => {
  commit();
  e.leader.pingAll();
  expect(toObservers()).toEqual([
    'o4 <- INFORM 1.2',
    expect.stringContaining('o4 <- PING'),
    'o5 <- INFORM 1.2',
    expect.stringContaining('o5 <- PING'),
  ]);
});

it('sends a reconfiguration at once, after the deferred commits', () => {
  commit();
  e.change(3, e.ctx.config.ensemble.text.replace(/version=.*/, 'version=100000003'));
  e.disk().ack('a', z(1, 3));
  expect(toObservers().slice(0, 2)).toEqual(['o4 <- INFORM 1.2', expect.stringContaining('o4 <- INFORMANDACTIVATE')]);
});
