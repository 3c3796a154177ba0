import type { EventEmitter } from 'eventemitter3';
import { expect, onTestFinished, test } from 'vitest';
import { CREATOR_ALL_ACL, type EnsembleNode, type Session, type SessionState } from '../../../../src/index.ts';
import { Lock } from '../../../../src/recipes/index.ts';
import { createSimulation } from '../../../../src/testing/index.ts';
import type { Simulator } from '../../../../src/testing/simulator.ts';

async function ensemble(): Promise<{ sim: Simulator; node: EnsembleNode; other: Session }> {
  const sim = createSimulation({ seed: 7 });
  onTestFinished(() => sim.close());
  await sim.start();
  const nodes: EnsembleNode[] = [];
  sim.spawn(sim.leader === 1 ? 2 : 1, ({ node }) => void nodes.push(node));
  await sim.until(() => nodes.length === 1);
  return { sim, node: nodes[0], other: await sim.openSession(sim.leader!) };
}

/** Cuts the node off until its session has expired. */
async function expire(sim: Simulator, node: EnsembleNode, meanwhile: () => Promise<unknown>): Promise<void> {
  const { id, timeout } = node.session;
  sim.isolate(node.id);
  await sim.advance(2 * timeout);
  await sim.run(meanwhile());
  sim.heal();
  await sim.until(() => !node.session.id.equals(id));
}

/** Every member of a session besides those of its emitter. It does not compile if one is missing. */
const MEMBERS: Record<Exclude<keyof Session, keyof EventEmitter | symbol>, true> = {
  ...{ id: true, password: true, timeout: true, state: true, readOnly: true, lastZxid: true, ready: true },
  ...{ create: true, createPath: true, delete: true, deleteTree: true, set: true, setData: true, setAcl: true },
  ...{ multi: true, call: true, exists: true, getData: true, getChildren: true, getAllChildrenNumber: true },
  ...{ getEphemerals: true, getAcl: true, multiRead: true, sync: true, getConfig: true, reconfigure: true },
  ...{ addAuth: true, whoAmI: true, watch: true, removeWatches: true, close: true, detach: true },
};

test('node.session has every member of a session', async () => {
  const { node, other } = await ensemble();
  const session: Session = node.session;
  for (const name of Object.keys(MEMBERS) as (keyof Session)[])
    expect(typeof session[name], String(name)).toBe(typeof other[name]);
});

test('persistent watches, identities and the state follow a replaced session', async () => {
  const { sim, node, other } = await ensemble();
  const { session } = node;
  const states: SessionState[] = [];
  const seen: string[] = [];
  session.on('state', (state) => void states.push(state));
  session.watch('/w', ({ type }) => void seen.push(type));
  const stream = session.watch('/w');
  expect([session.state, session.id.isZero()]).toEqual(['suspended', true]);
  await sim.run(session.addAuth('digest', 'ann:secret'));
  await sim.run(session.create('/private', 'mine', { acl: CREATOR_ALL_ACL }));
  await sim.run(session.set('/w', '1'));
  let waiting: Promise<{ text(): string }> | undefined;
  session.once('lost', () => void (waiting = session.getData('/private')));
  await expire(sim, node, () => other.set('/w', '2'));
  expect((await sim.run(waiting!)).text()).toBe('mine');
  expect(session.id).toEqual(session.current!.id);
  await sim.run(session.delete('/w'));
  expect(seen).toEqual(['created', 'overflow', 'deleted']);
  await sim.run(session.close());
  const streamed: string[] = [];
  for await (const { type } of stream) streamed.push(type);
  expect(streamed).toEqual(seen);
  expect(states).toEqual(['connected', 'suspended', 'connected', 'closed']);
  expect(() => session.watch('/w')).toThrow(/SESSION_EXPIRED/);
});

test('removeWatches removes persistent and one-shot watches', async () => {
  const { sim, node } = await ensemble();
  const { session } = node;
  const seen: string[] = [];
  const note = ({ path }: { path: string }): void => void seen.push(path);
  session.watch('/a', note);
  await sim.run(session.exists('/b', { watch: note }));
  await sim.run(Promise.all([session.removeWatches('/a'), session.removeWatches('/b')]));
  await expect(sim.run(session.removeWatches('/a'))).rejects.toMatchObject({ code: 'NO_WATCHER' });
  await sim.run(Promise.all([session.set('/a', ''), session.set('/b', '')]));
  expect(seen).toEqual([]);
});

test('detach leaves the session open for another handle, and opens no other', async () => {
  const { sim, node } = await ensemble();
  const { session } = node;
  await sim.run(session.ready());
  await sim.run(Promise.all([session.set('/e', '', { mode: 'ephemeral' }), session.detach()]));
  expect([session.state, session.current]).toEqual(['closed', undefined]);
  await expect(sim.run(session.exists('/e'))).rejects.toMatchObject({ code: 'SESSION_MOVED' });
  const resumed = await sim.run(node.openSession({ resume: session }));
  expect(await sim.run(resumed.getEphemerals())).toEqual(['/e']);
  expect(JSON.stringify(node.session.id)).not.toBe(JSON.stringify(session.id));
});

test('a recipe still treats it as a kept session', async () => {
  const { sim, node } = await ensemble();
  const lock = new Lock(node.session, '/lock');
  const first = await sim.run(lock.acquire());
  await expire(sim, node, async () => {});
  expect(first.signal.aborted).toBe(true);
  expect((await sim.run(lock.acquire())).signal.aborted).toBe(false);
});
