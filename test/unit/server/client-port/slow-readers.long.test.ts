import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { Op } from '../../../../src/base/model/codes.ts';
import { THRESHOLDS } from '../../../../src/base/util/thresholds.ts';
import { connect, createEnsembleNode } from '../../../../src/index.ts';
import { ProcessMemory } from '../../../../src/nodejs/host-memory.ts';
import { bodyOf, RawClient } from '../../../compatibility/interop/raw.ts';
import { resetThresholds } from '../../../simulation/sim/tiny-sizes.ts';
import { temporaryDirectory } from '../../../support/directories.ts';
import { some, thorough } from '../../../support/thorough.ts';
import { eventually } from '../../../support/waiting.ts';

afterEach(() => {
  resetThresholds();
  vi.restoreAllMocks();
});

const NAME = 'n'.repeat(200_000);
const LIST = bodyOf({ op: Op.getChildren, path: '/jobs', watch: false });

/** A server without memory to spare. `/jobs` has a list of 12 MB, which is more than the buffers of a socket hold. */
async function setUp() {
  THRESHOLDS.accountBytes = 64 << 20;
  const warnings: string[] = [];
  const logger = (level, text) => level === 'warn' && text.includes('Closed socket') && warnings.push(text);
  const node = await createEnsembleNode({
    dataDir: temporaryDirectory('port'),
    clientHost: '127.0.0.1',
    clientPort: 0,
    memoryBudget: Number.POSITIVE_INFINITY,
    minSessionTimeout: 1000,
    logger,
  });
  onTestFinished(() => node.stop());
  await node.session.create('/jobs');
  for (let i = 0; i < 60; i++) await node.session.create(`/jobs/${i}${NAME}`);
  vi.spyOn(ProcessMemory.prototype, 'spare').mockReturnValue(0);
  const isExhausted = vi.spyOn(ProcessMemory.prototype, 'isExhausted').mockReturnValue(true);
  return { node, isExhausted, warnings, address: `127.0.0.1:${node.ports.client}` };
}

thorough(test)(
  'clients that read get replies far beyond their share, one at a time, and the events meanwhile',
  async () => {
    const { node, warnings, address } = await setUp();
    const sessions = await Promise.all(Array.from({ length: 5 }, () => connect(address)));
    let [events, mostUnsent] = [0, 0];
    for (const session of sessions) session.watch(`/jobs/0${NAME}`, () => events++);
    await Promise.all(sessions.map((session) => session.exists('/')));
    const lists = sessions.map((session) => session.getChildren('/jobs'));
    for (let i = 0; i < 5; i++) {
      await node.session.setData(`/jobs/0${NAME}`, '');
      mostUnsent = Math.max(mostUnsent, node.metrics().clientBytesToSend);
    }
    expect((await Promise.all(lists)).map(({ children }) => children.length)).toEqual(Array(5).fill(60));
    await eventually('all events', () => events === 25 || warnings.length > 0);
    expect([warnings, mostUnsent < 24_000_000]).toEqual([[], true]);
    await Promise.all(sessions.map((session) => session.close()));
  },
);

test.each(
  some(
    [[60, true, [expect.stringContaining('no memory for the events')]]],
    [
      [20, true, []],
      [60, false, []],
    ],
  ),
)(
  '%d large events of one transaction, with exhausted memory (%s), cause the warnings %j',
  async (count, isFull, expected) => {
    const { node, isExhausted, warnings, address } = await setUp();
    await using session = await connect(address);
    const owner = await node.openSession();
    for (let i = 0; i < count; i++) await owner.create(`/jobs/own${i}${NAME}`, '', { mode: 'ephemeral' });
    let events = 0;
    session.watch('/jobs', () => events++, { recursive: true });
    await session.exists('/');
    isExhausted.mockReturnValue(isFull);
    await owner.close();
    await eventually('all events', () => events === count || warnings.length > 0);
    expect(warnings).toEqual(expected);
  },
);

test('a client that does not read delays only large reads, only without memory, and is dropped with a warning', async () => {
  const { node, isExhausted, warnings, address } = await setUp();
  await using large = await connect(address);
  await using small = await connect(address);
  const stalled = await RawClient.connect(node.ports.client, { timeout: 4000 });
  onTestFinished(() => stalled.drop());
  stalled.pause();
  void stalled.send(Op.getChildren, LIST);
  await eventually('its reply is stuck', () => node.metrics().clientBytesToSend > 10_000_000);
  const list = () => large.getChildren('/jobs').then(({ children }) => [children.length, ...warnings]);
  isExhausted.mockReturnValue(false);
  expect(await list()).toEqual([60]);
  isExhausted.mockReturnValue(true);
  const held = list();
  await small.getData('/jobs');
  expect(warnings).toEqual([]);
  expect(await held).toEqual([60, expect.stringContaining('not reading its replies')]);
});
