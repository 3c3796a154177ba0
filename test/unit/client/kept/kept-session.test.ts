import { beforeAll, expect, it } from 'vitest';
import { type EnsembleNode, type Session, ZabError } from 'zab-ensemble';
import { keepSession, Lock, Registration } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import type { Simulator } from '../../../../src/testing/simulator.ts';

let sim: Simulator;
let node: EnsembleNode;
beforeAll(async () => {
  sim = createSimulation({ seed: 3 });
  await sim.start();
  node = sim.node(1);
});

/** Ends a session as if it had been silent for its timeout. */
async function expire({ id, password }: Session): Promise<void> {
  const other = await node.openSession({ resume: { id, password } });
  await other.close();
}

it('opens the next session when one has ended, and reports both', async () => {
  const clock = sim.machine(1).clock;
  const told: string[] = [];
  const kept = keepSession((signal) => node.openSession({ signal }), { clock });
  kept.on('session', (session) => told.push(`session ${session.state}`));
  kept.on('lost', (session) => told.push(`lost ${session.state}`));
  const first = await sim.run(kept.ready());
  await sim.run(expire(first));
  await sim.until(() => kept.current !== undefined && kept.current !== first);
  const second = await sim.run(kept.ready());
  expect(second.id.equals(first.id)).toBe(false);
  expect(told).toEqual(['session connected', 'lost closed', 'session connected']);
  await sim.run(kept.close());
  expect([second.state, kept.current]).toEqual(['closed', undefined]);
  await expect(sim.run(kept.ready())).rejects.toMatchObject({ code: 'SESSION_EXPIRED' });
});

it('retries when no session can be opened, and a wait for one can be aborted', async () => {
  const clock = sim.machine(1).clock;
  const failures: unknown[] = [];
  const kept = keepSession(() => Promise.reject(new ZabError('CONNECTION_LOSS', 'nobody is there')), { clock });
  kept.on('failed', (error) => failures.push(error));
  await expect(sim.run(kept.ready({ timeout: 1000 }))).rejects.toMatchObject({ code: 'OPERATION_TIMEOUT' });
  expect(failures.length).toBeGreaterThan(2);
  expect(failures.length).toBeLessThan(8);
  await expect(sim.run(kept.ready({ signal: AbortSignal.abort() }))).rejects.toMatchObject({ code: 'ABORTED' });
  await sim.run(kept.close());
});

it('gives up on options that have never worked, but not on those that fail later', async () => {
  const clock = sim.machine(1).clock;
  const wrong = (): Promise<Session> => sim.connect({ sessionTimeout: 4000 });
  const mistaken = keepSession(wrong, { clock });
  await expect(sim.run(mistaken.ready())).rejects.toMatchObject({ code: 'BAD_OPTIONS' });
  await expect(sim.run(new Lock(mistaken, '/never').acquire())).rejects.toMatchObject({ code: 'BAD_OPTIONS' });

  let attempts = 0;
  await using kept = keepSession(() => (++attempts === 2 ? wrong() : node.openSession()), { clock });
  await sim.run(expire(await sim.run(kept.ready())));
  await sim.until(() => attempts === 3);
  await sim.run(kept.ready().then(() => kept.close()));
});

it('makes no listeners of the calls that wait, which would be slow to remove and which the application can remove', async () => {
  const kept = keepSession((signal) => node.openSession({ signal }), { clock: sim.machine(1).clock });
  const calls = [kept.ready(), kept.ready({ timeout: 60_000 })];
  expect(kept.eventNames()).toEqual([]);
  kept.removeAllListeners();
  for (const session of await sim.run(Promise.all(calls))) expect(session).toBe(kept.current);
  await sim.run(kept.close());
});

it('opens no other session because a listener throws', async () => {
  const clock = sim.machine(1).clock;
  let opened = 0;
  const open = (signal: AbortSignal) => {
    opened++;
    return node.openSession({ signal });
  };
  const kept = keepSession(open, { clock });
  const heard: unknown[] = [];
  kept.on('listenerError', (error, listener) => heard.push([listener, error]));
  const wrong = new Error('a mistake of the application');
  kept.on('session', () => {
    throw wrong;
  });
  const session = await sim.run(kept.ready());
  await sim.advance(1000);
  expect([opened, kept.current === session, session.state]).toEqual([1, true, 'connected']);
  expect(heard).toEqual([['event session', wrong]]);
  await sim.run(kept.close());
});

it('supports many concurrent waits without a listener leak warning', async () => {
  const warnings: Error[] = [];
  const warned = (warning: Error) => warnings.push(warning);
  process.on('warning', warned);
  const kept = keepSession(() => Promise.reject(new ZabError('CONNECTION_LOSS', 'nobody is there')), {
    clock: sim.machine(1).clock,
  });
  const waits = Array.from({ length: 20 }, () => kept.ready());
  await sim.run(kept.close());
  const results = await Promise.allSettled(waits);
  // Node emits warnings in a later tick.
  await new Promise((resolve) => setImmediate(resolve));
  process.off('warning', warned);
  expect(results.map(({ status }) => status)).toEqual(Array(20).fill('rejected'));
  expect(warnings).toEqual([]);
});

it('names the path and why no session opens when a wait times out', async () => {
  const { clock } = sim;
  const refusal = new ZabError('AUTH_FAILED', 'AUTH_FAILED: wrong password');
  await using kept = keepSession(() => Promise.reject(refusal), { clock });
  await expect(sim.run(new Registration(kept, '/entry', '', { clock }).ready({ timeout: 1500 }))).rejects.toMatchObject(
    {
      code: 'OPERATION_TIMEOUT',
      message: 'OPERATION_TIMEOUT /entry: timed out after 1500 ms: AUTH_FAILED: wrong password',
      path: '/entry',
      cause: refusal,
    },
  );
});

it('closes although the session factory ignores its signal, and closes the session that it returns later', async () => {
  let opened = (_session: Session): void => {};
  const kept = keepSession(() => new Promise((resolve) => (opened = resolve)), { clock: sim.clock });
  await kept.close();
  const late = await node.openSession();
  opened(late);
  await sim.until(() => late.state === 'closed');
});

it.each([
  [500, /must be an object, not 500/],
  [AbortSignal.abort(), /not an AbortSignal/],
  [{ signal: new AbortController() }, /must be an AbortSignal/],
  [{ timeout: '500' }, /must be a non-negative number/],
  [{ timeoutMs: 500 }, /no option timeoutMs: the closest match is timeout/],
])('rejects wait options that it would ignore: %o', async (options, message) => {
  await using kept = keepSession(() => new Promise(() => {}), { clock: sim.clock });
  await expect(kept.ready(options as never)).rejects.toMatchObject({
    code: 'BAD_ARGUMENTS',
    message: expect.stringMatching(message),
  });
});

it('lets a call wait for the next session while the current one is being closed', async () => {
  const { clock } = sim;
  await using kept = keepSession((signal) => node.openSession({ signal }), { clock });
  const first = await sim.run(kept.ready());
  const [, hold] = await sim.run(Promise.all([first.close(), new Lock(kept, '/next', { clock }).acquire()]));
  expect([first.state, hold.signal.aborted]).toEqual(['closed', false]);
});

it.each(['nothing', 'an ended session'])('backs off when the session factory returns %s', async (what) => {
  const ended = await node.openSession();
  await ended.close();
  let calls = 0;
  // The limit ends a loop that never yields.
  const open = async () => (++calls > 100 ? node.openSession() : what === 'nothing' ? (undefined as never) : ended);
  const kept = keepSession(open, { clock: sim.clock });
  await expect(sim.run(kept.ready({ timeout: 1000 }))).rejects.toMatchObject({ cause: { code: 'BAD_ARGUMENTS' } });
  await kept.close();
  expect(calls).toBeLessThan(10);
});
