import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { type Session, type Transaction, ZabError } from 'zab-ensemble';
import { Counter, holdZnode } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import type { Simulator } from '../../../../src/testing/simulator.ts';

const procedures = {
  take: (tx: Transaction) => void tx.create('/slot', '', { mode: 'ephemeral' }),
  steal: (tx: Transaction) => {
    tx.set('/slot', 'revoked');
    tx.delete('/slot');
    procedures.take(tx);
  },
  look: () => ({ result: 1 }),
};

let sim: Simulator;
let own: Session;
let other: Session;
let machine: number;

async function start(kind: string) {
  const threadLatency = kind === 'with a thread' ? ([0.1, 1] as const) : undefined;
  sim = createSimulation({ seed: 1, threadLatency, ensemble: { procedures }, maxEvents: 200_000 });
  await sim.start();
  own = await (kind === 'over the network' ? sim.connect() : sim.openSession(1));
  machine = sim.clients[0]?.id ?? 1;
  other = await sim.openSession(2);
}
afterEach(() => sim.close());

const slot = () => sim.node(sim.leader!).tree.exists('/slot');
const take = () => own.call('take').then(() => sim.run(holdZnode(own, '/slot')));

describe.each(['in process', 'with a thread', 'over the network'])('%s', (kind) => {
  beforeEach(() => start(kind));

  it('a call has the zxid of its own transaction, which compares as a token', async () => {
    const [first, taken, last] = await Promise.all([own.call('look'), own.call('take'), own.call('look')]);
    const [hold] = await sim.run(Promise.all([holdZnode(own, '/slot'), sim.node(sim.leader!).sync()]));
    expect([`${taken.zxid}`, `${hold.token}`]).toEqual([`${slot()!.czxid}`, `${slot()!.czxid}`]);
    expect([first.zxid < hold.token, hold.token < last.zxid]).toEqual([true, true]);
    expect(typeof first.zxid[Symbol.toPrimitive]('number')).toBe('number');
    expect(first).toStrictEqual({ results: [], result: 1, zxid: first.zxid });
  });

  it('the signal is aborted before the znode of a partitioned holder is gone', async () => {
    const hold = await take();
    await own.setData('/slot', 'changed');
    await sim.advance(2 * own.timeout);
    expect(hold.signal.aborted).toBe(false);
    sim.isolate(machine);
    await sim.until(() => hold.signal.aborted);
    expect([slot() !== undefined, hold.lost.aborted]).toEqual([true, false]);
    await sim.until(() => slot() === undefined);
    await other.call('take');
    sim.heal();
    await sim.run(hold.release());
    expect(slot()!.ephemeralOwner).toEqual(other.id);
  });

  it('the hold fences writes of its session until its release', async () => {
    const fence = await take();
    const add = (session: Session) => sim.run(new Counter(session, '/count').add(1, { fence }));
    await add(own);
    await expect(add(other)).rejects.toMatchObject({ code: 'BAD_ARGUMENTS' });
    await sim.run(fence.release());
    expect(await own.exists('/slot')).toBeNull();
    await expect(add(own)).rejects.toMatchObject({ code: 'ENDED_HOLD' });
  });

  it('a replaced znode ends the hold, whose release spares the new one', async () => {
    const hold = await take();
    await other.call('steal');
    await sim.until(() => hold.lost.aborted);
    await sim.run(hold.release());
    expect(slot()!.ephemeralOwner).toEqual(other.id);
  });

  it('a release whose reply is lost spares the next holder', async () => {
    const hold = await take();
    const remove = own.delete;
    const spy = vi.spyOn(own, 'delete').mockImplementationOnce(async (path) => {
      await remove(path);
      await other.call('take');
      throw new ZabError('CONNECTION_LOSS', 'lost', 'unknown');
    });
    await sim.run(Promise.all([hold.release(), hold.release()]));
    expect(spy).toHaveBeenCalledOnce();
    expect((await other.exists('/slot'))!.ephemeralOwner).toEqual(other.id);
  });

  it('the znode of a call that has timed out is found', async () => {
    await expect(own.call('take', undefined, { timeout: 0.05 })).rejects.toMatchObject({ outcome: 'unknown' });
    expect((await sim.run(holdZnode(own, '/slot'))).signal.aborted).toBe(false);
  });

  it('a call that times out leaves the znode', async () => {
    await own.call('take');
    sim.isolate(machine);
    await expect(sim.run(holdZnode(own, '/slot', { timeout: 100 }))).rejects.toMatchObject({ outcome: 'not-done' });
    sim.heal();
    expect((await sim.run(holdZnode(own, '/slot'))).signal.aborted).toBe(false);
  });

  it.each([
    ['/missing', /NO_NODE.*does not exist/],
    ['/slot', /NO_NODE.*another session/],
    ['/zookeeper', /BAD_ARGUMENTS.*only an ephemeral/],
    ['slot', /BAD_ARGUMENTS/],
  ])('%s cannot be held', async (path, message) => {
    await other.call('take');
    await expect(sim.run(holdZnode(own, path))).rejects.toThrow(message);
  });
});
