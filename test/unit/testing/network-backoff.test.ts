import { describe, expect, test } from 'vitest';
import { Rig, Side, sample } from './network-kit.ts';

const newRig = (): Rig => new Rig(2, 1, { backoff: true, latency: { min: 1, max: 1 }, tear: 0 });

/** A connection from 1 to 2 that has just become idle. */
async function connected(): Promise<{ rig: Rig; near: Side; far: Side; since: () => number }> {
  const rig = newRig();
  const [near, far] = await rig.pair(1, 2);
  await rig.pass(10);
  const began = rig.kernel.now;
  return { rig, near, far, since: () => Math.round((rig.kernel.now - began) / 100) / 10 };
}

const closed = (rig: Rig, side: Side): Promise<void> => rig.until(() => side.reason !== undefined, 'the end', 1e6);

describe('data', () => {
  test.each([
    [100, 0.2],
    [1000, 1.4],
    [30_000, 51],
    [120_000, 204.6],
    [210_000, 324.6],
  ])('that was dropped for %d ms arrives with the retransmission after %d s', async (outage, arrival) => {
    const { rig, near, far, since } = await connected();
    rig.network.partition([1], [2]);
    near.write(sample(10));
    far.write(sample(10));
    await rig.pass(outage);
    rig.network.heal();
    near.write(sample(10, 1));
    await rig.until(() => far.count > 0, 'data', 1e6);
    expect(since()).toBe(arrival);
    await rig.pass(10);
    expect([...far.bytes]).toEqual([...sample(10), ...sample(10, 1)]);
  });

  test('times out after 15 minutes', async () => {
    const { rig, near, since } = await connected();
    rig.network.cut(1, 2);
    near.write(sample(10));
    await closed(rig, near);
    expect([near.reason, since()]).toEqual([expect.stringContaining('read ETIMEDOUT'), 924.6]);
  });

  test('stalls while its acknowledgements are dropped', async () => {
    const { rig, near, far, since } = await connected();
    rig.network.cut(2, 1);
    near.write(sample(10));
    await rig.pass(1000);
    near.write(sample(10));
    await rig.pass(3000);
    expect(far.count).toBe(10);
    rig.network.heal();
    await rig.until(() => far.count === 20, 'the rest');
    expect(since()).toBe(6.2);
  });
});

describe('an attempt to connect', () => {
  test.each([
    [1, 2],
    [2, 1],
  ])('is repeated after 1, 3 and 7 s while %d does not reach %d', async (from, to) => {
    const rig = newRig();
    await rig.listen(2);
    rig.network.cut(from, to);
    const near = rig.dial(1, 2);
    await rig.pass(3500);
    rig.network.heal();
    await rig.until(() => rig.accepted[2].length > 0, 'the connection');
    expect([near.told, Math.floor(near.times[0] / 1000)]).toEqual([['opened'], 7]);
  });

  test.each(['host2', '10.9.9.9'])('to %s, which does not answer, hangs for 127 s', async (host) => {
    const rig = newRig();
    rig.crash(2, 'power');
    const [waiting, destroyed] = [new Side(rig.kernel), new Side(rig.kernel)];
    rig.sockets[1].connect(host, 1000, waiting);
    rig.sockets[1].connect(host, 1000, destroyed).destroy();
    await closed(rig, waiting);
    expect([waiting.reason, waiting.times]).toEqual([expect.stringContaining('connect ETIMEDOUT'), [127_000]]);
    expect([destroyed.told, destroyed.times]).toEqual([['closed: '], [0]]);
  });

  test('reaches a machine that boots meanwhile', async () => {
    const rig = newRig();
    rig.crash(2, 'power');
    const near = rig.dial(1, 2);
    await rig.pass(2000);
    rig.machines[2].boot();
    await rig.listen(2);
    await rig.until(() => near.told.length > 0, 'an answer');
    expect([near.told, Math.floor(near.times[0] / 1000)]).toEqual([['opened'], 3]);
  });
});

describe('an idle connection', () => {
  test('survives an outage that keep-alive does not notice', async () => {
    const { rig, near, far } = await connected();
    rig.network.partition([1], [2]);
    await rig.pass(18_000);
    rig.network.heal();
    await rig.pass(100_000);
    expect([near.reason, far.reason]).toEqual([undefined, undefined]);
  });

  test('times out after 20 s', async () => {
    const { rig, near, since } = await connected();
    rig.network.partition([1], [2]);
    await closed(rig, near);
    expect([near.reason, since()]).toEqual([expect.stringContaining('ETIMEDOUT'), 20]);
  });

  test.each([
    ['a keep-alive probe', 0, 10],
    ['data', 10, 2],
  ])('is reset by a rebooted peer only when %s reaches it', async (_what, bytes, seconds) => {
    const { rig, near, since } = await connected();
    rig.crash(2, 'power');
    await rig.pass(1000);
    rig.machines[2].boot();
    await rig.listen(2);
    await rig.pass(1000);
    if (bytes > 0) near.write(sample(bytes));
    await closed(rig, near);
    expect([near.reason, since()]).toEqual(['read ECONNRESET', seconds]);
  });
});

test('a side that has timed out resets the next retransmission of the other', async () => {
  const { rig, near, far, since } = await connected();
  rig.network.partition([1], [2]);
  near.write(sample(10));
  await rig.pass(30_000);
  rig.network.heal();
  await closed(rig, near);
  expect([near.reason, since(), far.count]).toEqual(['read ECONNRESET', 51, 0]);
});

test.each([true, false])(
  'a blocked port drops old and new connections, and no others (backoff %s)',
  async (backoff) => {
    const { rig, near, far } = await connected();
    rig.network.backoff = backoff;
    await rig.listen(2, 1001);
    rig.network.block(2, 1000);
    near.write(sample(10));
    const [same, other] = [rig.dial(1, 2), rig.dial(1, 2, 1001)];
    await rig.pass(2000);
    expect([far.count, same.told, other.told]).toEqual([0, [], ['opened']]);
    rig.network.heal(2);
    await rig.pass(2000);
    expect([far.count, same.told]).toEqual([10, ['opened']]);
  },
);
