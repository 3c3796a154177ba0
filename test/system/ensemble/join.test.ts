import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { freePorts } from '../../../examples/support/ports.ts';
import type { EnsembleNode, ServerSpec } from '../../../src/index.ts';
import { connect, createEnsembleNode, fileStorage, type JoinOptions } from '../../../src/index.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { eventually, within } from '../../support/waiting.ts';
import { failureOf } from './client.ts';

/* Servers that know one member and their own addresses join its ensemble, on real sockets and disks. */

let folder: string;
const running = new Set<EnsembleNode>();

beforeEach(() => {
  folder = temporaryDirectory('join');
});
afterEach(async () => {
  await Promise.all([...running].map((node) => node.stop()));
  running.clear();
});

type Place = Omit<ServerSpec, 'id'>;
const TIMES = { tickTime: 100, initLimit: 40, syncLimit: 40 };

async function place(): Promise<Place> {
  const [quorumPort, electionPort] = await freePorts(2);
  return { host: '127.0.0.1', quorumPort, electionPort };
}

const addressOf = ({ host, electionPort }: Place): string => `${host}:${electionPort}`;
const ids = (node: EnsembleNode): number[] => node.members.servers.map(({ id }) => id).sort((a, b) => a - b);

function kept(node: EnsembleNode): EnsembleNode {
  running.add(node);
  return node;
}

async function stop(node: EnsembleNode): Promise<void> {
  running.delete(node);
  await within(`server ${node.id} stops`, node.stop());
}

/** An ensemble of one, which others can join. */
function first(self: Place): EnsembleNode {
  return kept(
    createEnsembleNode({
      ...TIMES,
      id: 1,
      servers: [{ ...self, id: 1 }],
      reconfigEnabled: true,
      dataDir: join(folder, addressOf(self)),
    }),
  );
}

const options = (member: Place, self: Place): JoinOptions => ({
  ...TIMES,
  join: addressOf(member),
  self,
  dataDir: join(folder, addressOf(self)),
});

const joined = async (...args: Parameters<typeof options>): Promise<EnsembleNode> =>
  kept(await within('it joins', createEnsembleNode(options(...args))));

test('two join concurrently, and all restart with the same options', async () => {
  const places = await Promise.all([place(), place(), place()]);
  const founder = first(places[0]);
  // They may begin before there is an ensemble.
  const joining = [1, 2].map((k) => joined(places[0], places[k]));
  await within('the first serves', founder.start());
  const [second, third] = await Promise.all(joining);
  await eventually('all know three', () => [founder, second, third].every((node) => ids(node).length === 3));
  const members = ids(founder);
  expect(new Set(members)).toEqual(new Set([1, second.id, third.id]));
  const session = await second.openSession();
  await session.create('/one');
  await session.close();

  await stop(third);
  const again = await joined(places[0], places[2]);
  expect([again.id, ids(again)]).toEqual([third.id, members]);

  for (const node of [founder, second, again]) await stop(node);
  const starting = [joined(places[0], places[1]), joined(places[0], places[2])];
  const restarted = first(places[0]);
  await within('the first serves again', restarted.start());
  for (const node of await Promise.all(starting))
    expect([ids(node), node.tree.exists('/one') !== undefined]).toEqual([members, true]);

  // The one that has bootstrapped the ensemble joins like the others from then on.
  await stop(restarted);
  const last = kept(await within('the first joins', createEnsembleNode({ ...options(places[1], places[0]), id: 1 })));
  expect([last.id, ids(last)]).toEqual([1, members]);
});

test('every server is replaced by another one', async () => {
  let place1 = await place();
  let nodes = [first(place1)];
  await nodes[0].start();
  const session = await nodes[0].openSession();
  await session.create('/kept');
  for (let k = 0; k < 2; k++) nodes.push(await joined(place1, await place()));
  const before = ids(nodes[2]);
  for (const old of [...nodes]) {
    const next = await place();
    const node = await joined(place1, next);
    await within('the old one leaves', old.leave());
    running.delete(old);
    nodes = [...nodes.filter((other) => other !== old), node];
    place1 = next;
  }
  await eventually('all know', () => nodes.every((node) => ids(node).length === 3));
  expect(ids(nodes[0]).filter((id) => before.includes(id))).toEqual([]);
  for (const node of nodes) expect(node.tree.exists('/kept')).toBeDefined();
});

test('a member that was down while all others were replaced finds them again', async () => {
  const [home, away, ...more] = await Promise.all(Array.from({ length: 5 }, place));
  const founder = first(home);
  await founder.start();
  const member = await joined(home, away);
  const old = [founder, await joined(home, more[0])];
  await stop(member);
  let known = home;
  for (const [k, self] of more.slice(1).entries()) {
    await joined(known, self);
    await within('an old one leaves', old[k].leave());
    running.delete(old[k]);
    known = self;
  }
  const again = await joined(known, away);
  expect(again.id).toBe(member.id);
  expect(ids(again)).toEqual([...running].map(({ id }) => id).sort((a, b) => a - b));
});

test('a client follows the membership to servers that are not in its connect string', async () => {
  const [home, ...later] = await Promise.all([place(), place(), place()]);
  const [port, ...ports] = await freePorts(3);
  const client = { host: '0.0.0.0', port };
  const founder = createEnsembleNode({
    ...TIMES,
    id: 1,
    servers: [{ ...home, id: 1, client }],
    reconfigEnabled: true,
    dataDir: join(folder, 'first'),
    clientPort: port,
  });
  let old = kept(founder);
  await old.start();
  const session = await connect(`127.0.0.1:${port}`, { followMembers: true, timeout: 30_000 });
  let member = home;
  for (const [k, self] of later.entries()) {
    const next = kept(await within('it joins', createEnsembleNode({ ...options(member, self), clientPort: ports[k] })));
    await session.create(`/before-${k}`);
    // The event has come before this answer, and the answer to what the client then asks comes before the next.
    await session.sync();
    await session.exists('/');
    await within('the old one leaves', old.leave());
    running.delete(old);
    [old, member] = [next, self];
    await within('the client goes on', session.ready());
    await session.create(`/after-${k}`);
  }
  expect(old.tree.getChildren('/')?.filter((name) => name !== 'zookeeper')).toHaveLength(4);
  await session.close();
});

test('the first server restarts with join before another server has joined', async () => {
  const [home, other] = await Promise.all([place(), place()]);
  const founder = first(home);
  await founder.start();
  await founder.session.create('/kept');
  await stop(founder);
  const list = { join: `${addressOf(other)},localhost:${home.electionPort}` };
  const again = kept(await within('it restarts', createEnsembleNode({ ...options(home, home), ...list })));
  expect([again.id, again.ensembleId]).toEqual([1, founder.ensembleId]);
  expect((await joined(home, other)).tree.exists('/kept')).toBeDefined();
});

test('a first server does not serve alone if join names only other servers', async () => {
  const [home, nobody] = await Promise.all([place(), place()]);
  const founder = first(home);
  await founder.start();
  await stop(founder);
  const ending = new AbortController();
  const logger = (_level: string, text: string) => text.startsWith('no member') && ending.abort();
  const start = createEnsembleNode({ ...options(nobody, home), logger, signal: ending.signal });
  expect(await failureOf(start)).toMatchObject({ code: 'ABORTED' });
});

test('servers with a custom storage keep their ids, even if they all restart', async () => {
  const [home, ...places] = await Promise.all([place(), place(), place()]);
  const founder = first(home);
  await founder.start();
  const start = async (self: Place) => {
    const { dataDir, ...rest } = options(home, self);
    return kept(await within('it joins', createEnsembleNode({ ...rest, storage: fileStorage({ dataDir: dataDir! }) })));
  };
  const before = [await start(places[0]), await start(places[1])];
  await founder.session.create('/kept');
  await Promise.all(before.map((node) => node.sync()));
  for (const node of [founder, ...before]) await stop(node);
  const after = await Promise.all(places.map(start));
  expect(after.map(({ id }) => id)).toEqual(before.map(({ id }) => id));
  expect(after[0].tree.exists('/kept')).toBeDefined();
});

test.skipIf(process.platform !== 'linux')('a server with a low id joins from a second address', async () => {
  const [home, self] = await Promise.all([place(), place()]);
  const servers = [{ ...home, id: 5000 }];
  const founder = kept(createEnsembleNode({ ...TIMES, id: 5000, servers, reconfigEnabled: true, dataDir: folder }));
  await founder.start();
  kept(await within('it joins', createEnsembleNode({ ...options(home, { ...self, host: '127.0.0.2' }), id: 2000 })));
  expect(ids(founder)).toEqual([2000, 5000]);
});

test('a reload reads the id only after the previous process has released the directory', async () => {
  const [home, self] = await Promise.all([place(), place()]);
  await first(home).start();
  const old = await joined(home, self);
  const { dataDir } = options(home, self);
  await rm(join(dataDir!, 'myid'));
  const logger = async (_level: string, text: string) => {
    if (!text.includes('for the previous process')) return;
    await writeFile(join(dataDir!, 'myid'), `${old.id}`);
    await stop(old);
  };
  const next = kept(await createEnsembleNode({ ...options(home, self), releaseTimeout: 60_000, logger }));
  expect(next.id).toBe(old.id);
});

test('a server that has lost its disk replaces itself under a new id', async () => {
  const places = await Promise.all([place(), place(), place()]);
  const founder = first(places[0]);
  await founder.start();
  const [, third] = [await joined(places[0], places[1]), await joined(places[0], places[2])];
  await stop(third);
  await rm(join(folder, addressOf(places[2])), { recursive: true });
  const again = await joined(places[0], places[2]);
  expect(again.id).not.toBe(third.id);
  await eventually('it has replaced itself', () => ids(founder).length === 3 && ids(founder).includes(again.id));
});

test('a member keeps its id until the ensemble has accepted it at a new address', async () => {
  const [home, old, other, moved] = await Promise.all(Array.from({ length: 4 }, place));
  const founder = first(home);
  await founder.start();
  const nodes = [founder, await joined(home, old), await joined(home, other)];
  await eventually('all know three', () => nodes.every((node) => ids(node).length === 3));
  for (const node of nodes) await stop(node);
  const elsewhere = { ...options(home, old), self: moved };
  const myid = async () => Number(await readFile(join(elsewhere.dataDir!, 'myid'), 'utf8'));

  const ending = new AbortController();
  const logger = (_level: string, text: string) => text.startsWith('Cannot open channel') && ending.abort();
  expect(await failureOf(createEnsembleNode({ ...elsewhere, logger, signal: ending.signal }))).toMatchObject({
    code: 'ABORTED',
  });
  expect(await myid()).toBe(nodes[1].id);

  const [, back] = await Promise.all([first(home).start(), joined(home, old)]);
  expect(back.id).toBe(nodes[1].id);
  await joined(home, other);
  await stop(back);
  const replacement = kept(await within('it moves', createEnsembleNode(elsewhere)));
  expect(await myid()).toBe(replacement.id);
  expect(ids(replacement)).toHaveLength(3);
  expect(ids(replacement)).not.toContain(back.id);
});

test("a member's id is refused with the directory of another member", async () => {
  const [home, self] = await Promise.all([place(), place()]);
  const founder = first(home);
  await founder.start();
  const second = await joined(home, self);
  await second.openSession();
  await stop(second);
  await expect(createEnsembleNode({ ...options(home, self), id: 1, self: home })).rejects.toThrow(
    `must be ${second.id}`,
  );
});

test('a server that has bootstrapped an ensemble cannot join another one with its data', async () => {
  const [home, self] = await Promise.all([place(), place()]);
  const [founder, stray] = [first(home), first(self)];
  await Promise.all([founder.start(), stray.start()]);
  await (await stray.openSession()).create('/stray');
  await stop(stray);
  await expect(createEnsembleNode(options(home, self))).rejects.toMatchObject({
    code: 'FOREIGN',
    message: expect.stringContaining(`ensemble ${stray.ensembleId}, not to ensemble ${founder.ensembleId}`),
  });
  const again = first(self);
  await again.start();
  expect([ids(founder), again.tree.exists('/stray') !== undefined]).toEqual([[1], true]);
});

test('without a response it waits until its signal aborts', async () => {
  const [nobody, self] = await Promise.all([place(), place()]);
  const ending = new AbortController();
  const lines: string[] = [];
  const logger = (_level: string, text: string) => {
    lines.push(text);
    ending.abort();
  };
  expect(await failureOf(createEnsembleNode({ ...options(nobody, self), logger, signal: ending.signal }))).toEqual({
    code: 'ABORTED',
    outcome: 'not-done',
  });
  expect(lines[0]).toMatch(/^no member of the ensemble responded: 127\.0\.0\.1:\d+: .*ECONNREFUSED/);
});

test('an ensemble without reconfiguration rejects it', async () => {
  const self = await place();
  const founder = kept(
    createEnsembleNode({ ...TIMES, id: 1, servers: [{ ...self, id: 1 }], dataDir: join(folder, '1') }),
  );
  await founder.start();
  const ending = new AbortController();
  const logger = (_level: string, text: string) => {
    if (text.includes('without reconfigEnabled')) ending.abort();
  };
  expect(
    await failureOf(createEnsembleNode({ ...options(self, await place()), logger, signal: ending.signal })),
  ).toMatchObject({
    code: 'ABORTED',
  });
});

test('invalid options are rejected before the search', async () => {
  const self = await place();
  for (const wrong of [
    { join: 'host:1/path' },
    { join: '' },
    { self: { ...self, host: '' } },
    { id: -1 },
    { dataDir: '' },
    { tickTime: 0 },
  ]) {
    expect(
      await failureOf(createEnsembleNode({ ...options(self, self), ...wrong })),
      JSON.stringify(wrong),
    ).toMatchObject({
      code: 'BAD_OPTIONS',
    });
  }
});
