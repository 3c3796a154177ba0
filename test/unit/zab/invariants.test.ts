import { describe, expect, it } from 'vitest';
import { Op } from '../../../src/base/model/codes.ts';
import { InvariantError } from '../../../src/base/util/assert.ts';
import { Follower } from '../../../src/zab/roles/follower.ts';
import { entry, FakeContext, FakeLink, request, z } from './fake.ts';
import { Ensemble } from './leader-rig.ts';

const violation = (text: string): InvariantError =>
  expect.objectContaining({ name: InvariantError.name, message: expect.stringContaining(text) });

describe('a leader asserts', () => {
  it('that a prepared transaction has the next zxid', () => {
    const { ctx, leader } = new Ensemble().establish();
    ctx.app.prepare = () => entry(z(leader.epoch + 1, 1));
    expect(() => leader.request(request(Op.setData), null)).toThrow(violation('does not have the next zxid'));
  });

  it('that it commits in log order', () => {
    const ensemble = new Ensemble().establish();
    for (const cxid of [1, 2]) ensemble.leader.request(request(Op.setData, cxid), null);
    ensemble.disk().ctx.history.commitNext();
    expect(() => ensemble.ack('a', z(1, 1))).toThrow(violation('out of log order'));
  });

  it('that only issued writes become durable', () => {
    const { ctx, leader } = new Ensemble().establish();
    expect(() => leader.persisted(ctx.out.seq + 1)).toThrow(violation('before it was issued'));
  });

  it('that it does not repeat discovery', () => {
    const { leader } = new Ensemble().establish();
    expect(() => leader.start()).toThrow(violation('repeated a phase'));
  });

  it('nothing about its peers: an ACK beyond the last proposal only closes the link', () => {
    const ensemble = new Ensemble().establish();
    ensemble.leader.request(request(Op.setData), null);
    ensemble.effects();
    expect(ensemble.ack('a', z(1, 2)).effects()).toEqual(['close a']);
  });
});

describe('a follower asserts', () => {
  it('that it applies nothing before UPTODATE', () => {
    const [follower, link] = [new Follower(new FakeContext(), 3), new FakeLink('L')];
    follower.dialled(link);
    expect(() => follower.nextSlice(link)).toThrow(violation('before UPTODATE'));
  });

  it('that only issued writes become durable', () => {
    expect(() => new Follower(new FakeContext(), 3).persisted(1)).toThrow(violation('before it was issued'));
  });
});
