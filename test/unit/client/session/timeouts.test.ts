import { expect, onTestFinished, test } from 'vitest';
import { Op } from '../../../../src/base/model/codes.ts';
import { signalOf } from '../../../../src/client/session/deadline.ts';
import { type CallOptions, type EnsembleNode, OPEN_ACL, type Session, type ZabError } from '../../../../src/index.ts';
import { listenToAbort, unlistenToAbort } from '../../../../src/io/async/abort.ts';
import type { Clock } from '../../../../src/seams/clock.ts';
import { createSimulation } from '../../../../src/testing/index.ts';
import type { Simulator } from '../../../../src/testing/simulator.ts';

type CallName = Exclude<
  { [Name in keyof Session]: Session[Name] extends (...args: never) => Promise<unknown> ? Name : never }[keyof Session],
  symbol
>;

/** Every call of a session. It does not compile if one is missing. */
const CALLS: Record<CallName, (session: Session, options: CallOptions) => Promise<unknown>> = {
  ready: (session, options) => session.ready(options),
  create: (session, options) => session.create('/a', '', options),
  createPath: (session, options) => session.createPath('/a/b', '', options),
  set: (session, options) => session.set('/a', '', options),
  setData: (session, options) => session.setData('/a', '', options),
  setAcl: (session, options) => session.setAcl('/a', OPEN_ACL, options),
  delete: (session, options) => session.delete('/a', options),
  deleteTree: (session, options) => session.deleteTree('/a', options),
  multi: (session, options) => session.multi([{ type: 'create', path: '/a' }], options),
  call: (session, options) => session.call('any', null, options),
  exists: (session, options) => session.exists('/', options),
  getData: (session, options) => session.getData('/', options),
  getChildren: (session, options) => session.getChildren('/', options),
  getAllChildrenNumber: (session, options) => session.getAllChildrenNumber('/', options),
  getEphemerals: (session, options) => session.getEphemerals('/', options),
  getAcl: (session, options) => session.getAcl('/', options),
  multiRead: (session, options) => session.multiRead([{ type: 'getData', path: '/' }], options),
  sync: (session, options) => session.sync('/', options),
  getConfig: (session, options) => session.getConfig(options),
  reconfigure: (session, options) => session.reconfigure({ remove: [3] }, options),
  whoAmI: (session, options) => session.whoAmI(options),
  removeWatches: (session, options) => session.removeWatches('/', 'any', options),
  addAuth: (session, options) => session.addAuth('digest', 'a:b', options),
  close: (session, options) => session.close(options),
  detach: (session, options) => session.detach(options),
};

async function ensemble(): Promise<{ sim: Simulator; node: EnsembleNode }> {
  const sim = createSimulation({ seed: 3, ensemble: { reconfigEnabled: true } });
  onTestFinished(() => sim.close());
  await sim.start();
  const nodes: EnsembleNode[] = [];
  sim.spawn(sim.leader === 1 ? 2 : 1, ({ node }) => void nodes.push(node));
  await sim.until(() => nodes.length === 1);
  return { sim, node: nodes[0] };
}

/** The code and outcome of a call's error, and the simulated ms until it. */
async function failure(sim: Simulator, call: () => Promise<unknown>): Promise<string> {
  const start = sim.now;
  const describe = ({ code, outcome }: ZabError): string =>
    `${code} ${outcome} ${Math.round((sim.now - start) / 10) * 10}`;
  return sim.run(call().then(() => 'resolved', describe));
}

async function cutOff(sim: Simulator, node: EnsembleNode): Promise<void> {
  sim.isolate(node.id);
  await sim.until(() => !node.serving);
}

test.each(Object.entries(CALLS))('%s times out while it waits for a leader', async (name, call) => {
  const { sim, node } = await ensemble();
  const session = await sim.run(node.openSession({ transparentFailover: true }));
  await cutOff(sim, node);
  // These two need no leader, but they wait for an earlier set.
  if (name === 'addAuth' || name === 'detach') session.set('/earlier', '').catch(() => {});
  const outcome = name === 'close' || name === 'detach' ? 'unknown' : 'not-done';
  expect(await failure(sim, () => call(session, { timeout: 100 }))).toBe(`OPERATION_TIMEOUT ${outcome} 100`);
  sim.heal();
  await sim.run(node.ready().then(() => node.session.sync()));
  expect(node.tree.exists('/a')).toBeUndefined();
});

test('calls of node.session time out while no session is open', async () => {
  const { sim, node } = await ensemble();
  await cutOff(sim, node);
  for (const [name, call] of Object.entries(CALLS).slice(0, -2))
    expect(await failure(sim, () => call(node.session, { timeout: 50 })), name).toBe('OPERATION_TIMEOUT not-done 50');
  sim.heal();
  expect(await sim.run(node.session.exists('/a'))).toBeNull();
});

test.each(Object.entries(CALLS))('%s rejects an invalid timeout', async (_name, call) => {
  const { sim, node } = await ensemble();
  for (const session of [await sim.run(node.openSession()), await sim.connect(), node.session])
    expect(await failure(sim, () => call(session, { timeout: '5' as never }))).toBe('BAD_ARGUMENTS not-done 0');
});

test.each(['in process', 'over the network'])(
  'a write in flight has an unknown outcome, a read has none (%s)',
  async (kind) => {
    const { sim, node } = await ensemble();
    const session = kind === 'in process' ? await sim.run(node.openSession()) : await sim.connect();
    await sim.run(session.create('/a'));
    for (const id of sim.servers) sim.isolate(id);
    for (const name of ['setData', 'set'] as const)
      expect(await failure(sim, () => CALLS[name](session, { timeout: 20 }))).toBe('OPERATION_TIMEOUT unknown 20');
    expect(await failure(sim, () => session.getData('/a', { timeout: 20 }))).toBe('OPERATION_TIMEOUT not-done 20');
  },
);

test('one timeout covers all steps of a call', async () => {
  const { sim, node } = await ensemble();
  const session = await sim.run(node.openSession());
  const start = sim.now;
  await sim.run(session.set('/a/b/c', ''));
  const timeout = (sim.now - start) * 0.6;
  expect(await failure(sim, () => session.set('/d/e/f', '', { timeout }))).toMatch(/^OPERATION_TIMEOUT/);
});

test("the node's own calls time out", async () => {
  const { sim, node } = await ensemble();
  const timeout = 30;
  sim.isolate(node.id);
  expect(await failure(sim, () => node.sync({ timeout }))).toMatch(/^OPERATION_TIMEOUT \S+ 30/);
  await sim.until(() => !node.serving);
  for (const call of [
    () => node.ready({ timeout }),
    () => node.tree.reached(node.tree.lastZxid.add(1), { timeout }),
    () => node.reconfigure({ remove: [3] }, { timeout }),
    () => node.leave({ timeout }),
  ])
    expect(await failure(sim, call)).toBe('OPERATION_TIMEOUT not-done 30');
});

test('a deadline has a timer only while a call listens, and none beyond the limit of a clock', () => {
  const timers = new Set<{ ms: number }>();
  const clock: Clock = {
    now: () => 0,
    wall: () => 0,
    defer: () => {},
    setTimer: (ms) => [...timers.add({ ms })].at(-1),
    clearTimer: (timer) => void timers.delete(timer as { ms: number }),
  };
  const signal = signalOf({ timeout: 2 ** 40 }, clock);
  const call = { aborted: () => {} };
  expect(timers.size).toBe(0);
  listenToAbort(signal, call);
  expect([...timers]).toEqual([{ ms: 2 ** 31 - 1 }]);
  unlistenToAbort(signal, call);
  expect(timers.size).toBe(0);
});

test('a reconfiguration that times out after its request was lost has an unknown outcome', async () => {
  const { sim, node } = await ensemble();
  const leader = sim.leader!;
  const removed = sim.servers.find((id) => id !== node.id && id !== leader)!;
  const call = node.reconfigure({ remove: [removed] }, { timeout: 60_000 });
  sim.addProbe({
    applied: (server, { header }) => server === leader && header.type === Op.reconfig && sim.isolate(node.id),
  });
  await expect(sim.run(call, 120_000)).rejects.toMatchObject({ code: 'OPERATION_TIMEOUT', outcome: 'unknown' });
});
