import Long from 'long';
import { describe, expect, it } from 'vitest';
import { Op } from '../../../../src/base/model/codes.ts';
import { requestBody } from '../../../../src/io/wire/requests.ts';
import { Backpressure } from '../../../../src/server/replica/backpressure.ts';
import { FairQueue } from '../../../../src/server/replica/fair-queue.ts';
import { ProposalGate } from '../../../../src/server/replica/proposal-gate.ts';
import { RequestWindow } from '../../../../src/server/replica/request-window.ts';
import { OPEN_ACL } from '../../../../src/tree/acl.ts';
import { callRequest } from '../../../../src/tree/procedure-call.ts';
import { Packet } from '../../../../src/zab/messages.ts';
import { FleetRig } from '../../operations/fleet/fleet-rig.ts';

const MIB = 1 << 20;
const id = (n) => Long.fromNumber(n, true);
const request = (session, cxid, op = Op.setData, bytes = 0) => ({
  type: Packet.REQUEST,
  request: { sessionId: id(session), cxid, op, auth: [], record: null, body: new Uint8Array(bytes) },
});
const call = (session, cxid) => {
  const { request: plain } = request(session, cxid, Op.multi);
  return {
    type: Packet.REQUEST,
    request: { ...plain, body: requestBody(callRequest({ name: 'p', args: null, defaultAcl: OPEN_ACL }, true)) },
  };
};
const nameOf = ({ request }) => `${request.sessionId}/${request.cxid}`;

describe('FairQueue', () => {
  const drain = (messages) => {
    const queue = new FairQueue();
    for (const message of messages) queue.push(message.request.sessionId, { message });
    const names = messages.map(() => nameOf(queue.shift().message));
    expect([queue.shift(), queue.length, queue.bytes, queue.has(id(1))]).toEqual([undefined, 0, 0, false]);
    return names;
  };

  it('keeps the order of arrival while no session exceeds its share', () => {
    expect(drain([request(2, 1), request(1, 1), request(2, 2), request(1, 2)])).toEqual(['2/1', '1/1', '2/2', '1/2']);
  });

  it('lets small writes pass large ones and procedure calls', () => {
    const large = [1, 2].map((cxid) => request(1, cxid, Op.setData, MIB));
    const calls = [1, 2].map((cxid) => call(2, cxid));
    expect(drain([...large, ...calls, request(3, 1), request(3, 2)])).toEqual([
      '1/1',
      '2/1',
      '3/1',
      '3/2',
      '2/2',
      '1/2',
    ]);
  });

  it('lets a multi pass the procedure calls of many sessions, but not one of its own', () => {
    const messages = [call(1, 1), call(2, 1), request(1, 2), request(3, 1, Op.multi)];
    expect(drain(messages)).toEqual(['3/1', '1/1', '2/1', '1/2']);
  });

  it('does not starve a procedure call', () => {
    const writes = Array.from({ length: 200 }, (_, i) => request(2 + i, 1));
    expect(drain([call(1, 1), ...writes]).indexOf('1/1')).toBe(64);
  });
});

describe('ProposalGate', () => {
  function rig(cost = 0) {
    const state = { now: 0, uncommitted: 0, passed: [], deferred: [] };
    const clock = { now: () => state.now, defer: (fn) => state.deferred.push(fn) };
    const gate = new ProposalGate(clock, {
      hasRoom: () => state.uncommitted < 4 * MIB,
      wake: () => gate.advance(),
      pass(message) {
        state.passed.push(nameOf(message));
        state.now += cost;
      },
    });
    const add = (message, from = null) => gate.add(message.request.sessionId, message, from);
    return { state, gate, add };
  }

  it('runs one slow procedure in each turn, and another session between two of them', () => {
    const { state, add } = rig(30);
    for (let cxid = 1; cxid <= 500; cxid++) add(call(1, cxid));
    add(request(2, 1));
    expect(state.passed).toEqual(['1/1']);
    state.deferred.shift()();
    expect(state.passed).toEqual(['1/1', '2/1']);
  });

  it('does not add up short turns to a pause', () => {
    const { state, add } = rig(1);
    for (let cxid = 1; cxid <= 100; cxid++) {
      add(request(1, cxid));
      expect(state.passed).toHaveLength(cxid);
      if (cxid % 3 === 0) state.deferred.shift()?.();
    }
  });

  it('passes the syncs of a link in their order, each after the writes of its session', () => {
    const { state, gate, add } = rig();
    const link = {};
    state.uncommitted = 100 * MIB;
    for (const message of [call(1, 1), call(1, 2), request(1, 3, Op.sync), request(2, 1, Op.sync)]) add(message, link);
    expect(state.passed).toEqual([]);
    state.uncommitted = 0;
    gate.advance();
    expect([state.passed, gate.bytesOf(link)]).toEqual([['1/1', '1/2', '1/3', '2/1'], 0]);
  });

  it('drops the requests of a closed link', () => {
    const { state, gate, add } = rig();
    const [closed, open] = [{}, {}];
    state.uncommitted = 100 * MIB;
    add(request(1, 1), closed);
    add(request(1, 2), open);
    gate.forget(closed);
    state.uncommitted = 0;
    gate.advance();
    expect(state.passed).toEqual(['1/2']);
  });
});

describe('RequestWindow', () => {
  it('keeps 1,500 small writes in flight, and lets another session overtake the rest of a flood', () => {
    const sent = [];
    const window = new RequestWindow(
      (message) => sent.push(nameOf(message)),
      () => 8 * MIB,
    );
    for (let cxid = 1; cxid <= 20_000; cxid++) window.add(request(1, cxid));
    window.add(request(2, 1));
    expect(sent).toHaveLength(1500);
    for (let cxid = 1; cxid <= 100; cxid++) window.applied({ clientId: id(1), cxid });
    window.advance();
    expect(sent).toHaveLength(1600);
    expect(sent).toContain('2/1');
    window.clear();
    window.add(request(3, 1));
    expect(sent.at(-1)).toBe('3/1');
  });

  const multi = { op: Op.multi, ops: new Array(200).fill({ op: Op.check, path: '/', version: -1 }) };

  it.each([
    ['decoded', { record: multi, body: null }, 30],
    ['encoded', { body: requestBody(multi) }, 30],
    ['malformed', { body: requestBody(multi).subarray(0, 20) }, 1500],
  ])('counts a multi by its parts: %s', (_, form, inFlight) => {
    let sent = 0;
    const window = new RequestWindow(
      () => sent++,
      () => 8 * MIB,
    );
    for (let cxid = 1; cxid <= 2000; cxid++)
      window.add({ type: Packet.REQUEST, request: { ...request(1, cxid, Op.multi).request, ...form } });
    expect(sent).toBe(inFlight);
    for (const cxid of [1, 2]) window.applied({ clientId: id(1), cxid });
    window.advance();
    expect(sent).toBe(inFlight + 2);
  });

  it('keeps 8 MiB in flight, and sends one more for each that is applied', () => {
    const sent = [];
    const window = new RequestWindow(
      (message) => sent.push(nameOf(message)),
      () => 8 * MIB,
    );
    for (let cxid = 1; cxid <= 100; cxid++) window.add(request(1, cxid, Op.setData, MIB));
    expect(sent).toHaveLength(8);
    window.applied({ clientId: id(2), cxid: 1 });
    window.applied({ clientId: id(1), cxid: 77 });
    window.advance();
    expect(sent).toHaveLength(8);
    window.applied({ clientId: id(1), cxid: 1 });
    window.advance();
    expect(sent.slice(7)).toEqual(['1/8', '1/9']);
  });
});

it('the close of an expired session is proposed once, and before its revalidation is answered', () => {
  const calls = [];
  const peer = {
    serving: true,
    kind: 'leading',
    request: ({ sessionId }) => calls.push(`close ${sessionId}`),
    revalidate: (sessionId) => calls.push(`revalidate ${sessionId}`),
  };
  let uncommitted = 100 * MIB;
  const backpressure = new Backpressure(
    peer,
    { now: () => 0 },
    { hasRoom: () => uncommitted === 0, touch: ({ sessionId }) => calls.push(`touch ${sessionId}`) },
  );
  for (const session of [1, 2, 3]) backpressure.submitMaintenance(request(session, 0, Op.closeSession).request);
  backpressure.submit({ type: Packet.REVALIDATE, sessionId: id(3), timeout: 4000 });
  uncommitted = 0;
  backpressure.advance();
  expect(calls).toEqual(['touch 3', 'close 3', 'revalidate 3', 'close 1', 'close 2']);
});

it('the proposal window counts a multi by its parts', async () => {
  using rig = new FleetRig({ seed: 1, voters: 3 });
  for (let i = 0; i < 3; i++) rig.boot(rig.add());
  await rig.settle();
  const { node } = rig.leader;
  const session = await rig.kernel.keepRunning(node.openSession());
  const parts = new Array(200).fill({ type: 'check', path: '/', version: -1 });
  // Less than 1 MiB in all.
  const multis = Array.from({ length: 200 }, () => session.multi(parts));
  expect(node.metrics().queued).toBeGreaterThan(40);
  await rig.kernel.keepRunning(Promise.all(multis));
});
