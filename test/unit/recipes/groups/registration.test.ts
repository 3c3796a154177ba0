import { beforeAll, expect, it } from 'vitest';
import { type Session, ZabError } from 'zab-ensemble';
import { type KeptSession, keepSession, Registration } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import type { Simulator } from '../../../../src/testing/simulator.ts';

let sim: Simulator;
let options: { clock: Simulator['clock'] };
beforeAll(async () => {
  sim = createSimulation({ seed: 11 });
  await sim.start();
  options = { clock: sim.machine(1).clock };
});

const open = (): Promise<Session> => sim.openSession(1);
const textAt = (path: string): string | undefined => sim.node(1).tree.getData(path)?.text();
const ownerOf = (path: string): string => String(sim.node(1).tree.exists(path)?.ephemeralOwner);

/** Ends a session as if it had been silent for its timeout. */
async function expire({ id, password }: Session): Promise<void> {
  const other = await sim.node(1).openSession({ resume: { id, password } });
  await other.close();
}

const keep = (): KeptSession => keepSession((signal) => sim.node(1).openSession({ signal }), { clock: options.clock });

/** The states that a registration reports, with the codes of their reasons. */
function storyOf(registration: Registration): string[] {
  const story: string[] = [];
  registration.on('state', (state, reason) =>
    story.push(reason === undefined ? state : `${state} ${(reason as { code: string }).code}`),
  );
  return story;
}

it('exists until it is closed, with its latest data', async () => {
  const entry = new Registration(await open(), '/workers/a', 'one', options);
  const story = storyOf(entry);
  expect(entry.state).toBe('absent');
  await sim.run(entry.ready());
  expect([textAt('/workers/a'), entry.state]).toEqual(['one', 'registered']);
  const bytes = new Uint8Array([0x74, 0x77, 0x6f]);
  const updates = [entry.update('never seen'), entry.update(bytes)];
  bytes.fill(0);
  await sim.run(Promise.all(updates));
  expect(textAt('/workers/a')).toBe('two');
  await sim.run(entry.close());
  expect([textAt('/workers/a'), entry.state]).toEqual([undefined, 'closed']);
  expect(story).toEqual(['registered', 'closed']);
  await expect(sim.run(entry.ready())).rejects.toMatchObject({ code: 'ABORTED' });
});

it('is recreated in the next session with its latest data, and reports what happened', async () => {
  const kept = keep();
  const entry = new Registration(kept, '/returning', 'one', options);
  const story = storyOf(entry);
  await sim.run(entry.ready());
  const before = ownerOf('/returning');
  await sim.run(expire(kept.current!));
  await sim.run(entry.update('two'));
  expect(textAt('/returning')).toBe('two');
  expect(ownerOf('/returning')).not.toBe(before);
  await sim.run(kept.close());
  await sim.until(() => entry.state === 'closed');
  expect(story.slice(0, 3)).toEqual(['registered', 'absent SESSION_EXPIRED', 'registered']);
  expect(story.at(-1)).toBe('closed SESSION_EXPIRED');
  await expect(sim.run(entry.ready())).rejects.toMatchObject({ code: 'SESSION_EXPIRED' });
  await sim.run(entry.close());
});

it('ends with a session that is not replaced', async () => {
  const session = await open();
  const entry = new Registration(session, '/single', 'one', options);
  await sim.run(entry.ready());
  await sim.run(expire(session));
  await sim.until(() => entry.state === 'closed');
  await expect(sim.run(entry.ready())).rejects.toMatchObject({ code: 'SESSION_EXPIRED' });
  await expect(sim.run(entry.update('two'))).rejects.toMatchObject({ code: 'SESSION_EXPIRED' });
  await sim.run(entry.close());
});

it('is recreated when a client deletes it', async () => {
  const entry = new Registration(await open(), '/deleted', 'one', options);
  const story = storyOf(entry);
  await sim.run(entry.ready());
  const admin = await open();
  await admin.delete('/deleted');
  await sim.until(() => story.length === 3);
  expect([textAt('/deleted'), story]).toEqual(['one', ['registered', 'absent NO_NODE', 'registered']]);
  await sim.run(entry.close());
});

it('replaces the registration of an earlier process, which registers again once it is closed', async () => {
  const old = new Registration(await open(), '/host-7', 'old', options);
  const story = storyOf(old);
  await sim.run(old.ready());
  const session = await open();
  const next = new Registration(session, '/host-7', 'new', options);
  await sim.run(next.ready());
  await sim.until(() => story.at(-1) === 'absent NODE_EXISTS');
  await sim.advance(5000);
  expect([textAt('/host-7'), ownerOf('/host-7'), next.state]).toEqual(['new', String(session.id), 'registered']);
  await expect(sim.run(old.update('older', { timeout: 100 }))).rejects.toMatchObject({
    code: 'OPERATION_TIMEOUT',
    outcome: 'unknown',
  });
  await sim.run(next.close());
  await sim.run(old.ready());
  expect(textAt('/host-7')).toBe('older');
  // The entry of another session is not for this one to delete.
  const newest = new Registration(session, '/host-7', 'newest', options);
  await sim.run(newest.ready());
  await sim.run(old.close());
  expect(textAt('/host-7')).toBe('newest');
  await sim.run(newest.close());
});

it('is in doubt while its session is not confirmed', async () => {
  const id = sim.servers.find((server) => server !== sim.leader)!;
  const entry = new Registration(await sim.openSession(id), '/doubtful', 'one', { clock: sim.machine(id).clock });
  const story = storyOf(entry);
  await sim.run(entry.ready());
  sim.isolate(id);
  await sim.until(() => entry.state === 'doubtful');
  const written = entry.update('two');
  sim.heal();
  await sim.run(written);
  expect(story).toEqual(['registered', 'doubtful CONNECTION_LOSS', 'registered']);
  await sim.run(entry.close());
});

it('keeps its data when the ensemble refuses other data', async () => {
  const entry = new Registration(await open(), '/large', 'one', options);
  await sim.run(entry.ready());
  await expect(sim.run(entry.update('x'.repeat(2_000_000)))).rejects.toMatchObject({ code: 'BAD_ARGUMENTS' });
  await expect(sim.run(entry.update(7 as unknown as string))).rejects.toMatchObject({ code: 'BAD_ARGUMENTS' });
  expect([textAt('/large'), entry.state]).toEqual(['one', 'registered']);
  await sim.run(entry.update('two'));
  await sim.run(entry.close());
});

it('reports why it is rejected, and registers as soon as it can', async () => {
  const session = await open();
  await session.create('/taken', 'a folder');
  const entry = new Registration(session, '/taken', 'one', options);
  const failures: unknown[] = [];
  entry.on('failed', (error) => failures.push(error));
  await expect(sim.run(entry.ready())).rejects.toMatchObject({ code: 'NODE_EXISTS', path: '/taken' });
  expect(textAt('/taken')).toBe('a folder');
  await session.delete('/taken');
  await sim.run(entry.ready());
  expect([textAt('/taken'), failures.length]).toEqual(['one', 1]);
  await sim.run(entry.close());
});

it('removes an entry whose create is applied after its response was lost', async () => {
  const session = await open();
  let late: (() => Promise<unknown>) | undefined;
  const carryOut = async (): Promise<void> => {
    const call = late;
    late = undefined;
    await call?.();
  };
  let loseAnswer = (): void => {};
  const unlucky = new Proxy(session, {
    get(target, name) {
      const value: unknown = Reflect.get(target, name);
      if (typeof value !== 'function') return value;
      return async (...args: unknown[]) => {
        if (name === 'createPath') {
          late = () => value.apply(target, args);
          await new Promise<void>((resolve) => void (loseAnswer = resolve));
          throw new ZabError('CONNECTION_LOSS', 'CONNECTION_LOSS', 'unknown');
        }
        // The leader has carried out everything before a sync.
        if (name === 'sync') await carryOut();
        return value.apply(target, args);
      };
    },
  });
  const entry = new Registration(unlucky, '/late', 'one', options);
  await sim.until(() => late !== undefined);
  const closed = entry.close();
  loseAnswer();
  await sim.run(closed);
  await sim.run(carryOut());
  expect(textAt('/late')).toBeUndefined();
});

it('ends when the node of its session is stopped', async () => {
  const id = sim.servers.find((server) => server !== sim.leader && server !== 1)!;
  const entry = new Registration(await sim.openSession(id), '/stopped', 'one', { clock: sim.machine(id).clock });
  await sim.run(entry.ready());
  await sim.stop(id, { node: true });
  await expect(sim.run(entry.ready())).rejects.toMatchObject({ code: 'NODE_STOPPED' });
  await sim.run(entry.close());
  sim.restart(id, { node: true });
  await sim.settled();
});

it('rejects invalid arguments at once', async () => {
  const session = await open();
  const refused = (make: () => unknown, reason: string) =>
    expect(make).toThrow(expect.objectContaining({ code: 'BAD_ARGUMENTS', message: expect.stringContaining(reason) }));
  refused(() => new Registration(session, 'bad', 'x', options), 'does not begin with /');
  refused(() => new Registration(session, '/bad', 7 as unknown as string, options), 'not 7');
  refused(() => new Registration(undefined as unknown as Session, '/bad', 'x', options), 'must be a session');
});
