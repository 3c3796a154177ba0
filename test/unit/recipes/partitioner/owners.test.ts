import { describe, expect, it, onTestFinished } from 'vitest';
import type { Session } from 'zab-ensemble';
import { type KeptSession, keepSession, Partitioner } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';

const ITEMS = ['a', 'b.c', 'd/e', '%'];

async function started(options: Parameters<typeof createSimulation>[0] = { seed: 1 }) {
  const sim = createSimulation(options);
  onTestFinished(() => sim.close());
  await sim.start();
  return sim;
}

/** A process whose work ends only when `slow` lets it. */
function worker(source: Session | KeptSession, id?: string, items = ITEMS, slow?: Promise<void>) {
  const partitioner = new Partitioner(source, '/rooms', items, { id });
  const [mine, leaving] = [new Set<string>(), new AbortController()];
  const work = async (item: string, { signal }: { signal: AbortSignal }): Promise<void> => {
    mine.add(item);
    await new Promise((resolve) => signal.addEventListener('abort', resolve));
    await slow;
    mine.delete(item);
  };
  const done = partitioner.run(work, { signal: leaving.signal });
  done.catch(() => {});
  const owners = (): (string | undefined)[] => items.map((item) => partitioner.ownerOf(item));
  const leave = (): Promise<void> => {
    leaving.abort();
    return done;
  };
  return { partitioner, mine, owners, leave };
}

function listen({ partitioner }: ReturnType<typeof worker>): [string, string | undefined][] {
  const changes: [string, string | undefined][] = [];
  partitioner.on('change', (item, owner) => changes.push([item, owner]));
  return changes;
}

describe.each(['node.session', 'a network session'])('the owner of an item, on %s', (place) => {
  async function sources() {
    const sim = await started();
    const follower = sim.servers.find((id) => id !== sim.leader)!;
    const client = sim.client('gateway');
    const source =
      place === 'node.session'
        ? sim.node(follower).session
        : keepSession((signal) => client.connect({ signal }), { clock: client.machine.clock });
    return { sim, source, machine: place === 'node.session' ? follower : client.id, other: sim.node(sim.leader!) };
  }

  it('is the holder until its work has ended, also at the first call and for a late listener', async () => {
    const { sim, source, other } = await sources();
    const slow = Promise.withResolvers<void>();
    const first = worker(other.session, 'http://one:80/', ITEMS, slow.promise);
    await sim.until(() => first.mine.size === 4);
    const second = worker(source, 'two');
    await sim.advance(1000);
    expect(second.owners()).toEqual(Array(4).fill('http://one:80/'));
    const changes = listen(second);
    slow.resolve();
    await sim.until(() => second.mine.size === 2);
    await sim.advance(1000);
    const owners = ITEMS.map((item) => (second.mine.has(item) ? 'two' : 'http://one:80/'));
    expect([first.owners(), second.owners()]).toEqual([owners, owners]);
    expect(new Map(changes)).toEqual(new Map([...second.mine].map((item) => [item, 'two'])));
    await sim.run(second.leave());
    expect([second.owners(), new Map(changes)]).toEqual([
      Array(4).fill(undefined),
      new Map(ITEMS.map((item) => [item, undefined])),
    ]);
  });

  it('is unknown in a process that is cut off, before its items go to another', async () => {
    const { sim, source, machine, other } = await sources();
    const [first, second] = [worker(other.session, 'one'), worker(source, 'two')];
    await sim.until(() => second.mine.size === 2 && !second.owners().includes(undefined));
    const changes = listen(second);
    sim.isolate(machine);
    await sim.until(() => first.mine.size > 2);
    expect([second.owners(), changes]).toEqual([Array(4).fill(undefined), ITEMS.map((item) => [item, undefined])]);
    sim.heal();
    await sim.until(() => second.mine.size === 2 && String(second.owners()) === String(first.owners()));
    expect(ITEMS.map((item) => new Map(changes).get(item))).toEqual(second.owners());
  });
});

it('keeps the owners through a failover', async () => {
  const sim = await started();
  const leader = sim.leader!;
  const [first, second] = sim.servers.filter((id) => id !== leader).map((id) => worker(sim.node(id).session, `${id}`));
  await sim.until(() => first.mine.size === 2 && second.mine.size === 2);
  await sim.advance(1000);
  const changes = listen(first);
  sim.crash(leader);
  await sim.advance(30_000);
  expect([changes, first.owners().includes(undefined)]).toEqual([[], false]);
});

it("names an instance of a fleet by its address, and divides the items among that instance's runs", async () => {
  const sim = await started({ seed: 1, fleet: true });
  const nodes = sim.servers.map((id) => sim.node(id));
  nodes.push(nodes[0]);
  const workers = nodes.map(({ session }) => worker(session));
  await sim.until(() => workers.every(({ mine }) => mine.size === 1));
  await sim.advance(1000);
  const addresses = nodes.map(({ id, members }) => {
    const { host, quorumPort } = members.servers.find((server) => server.id === id)!;
    return `${host}:${quorumPort - 1}`;
  });
  expect(workers.map(({ partitioner }) => partitioner.id)).toEqual(addresses);
  expect(workers.map(({ mine }) => workers[1].partitioner.ownerOf([...mine][0]))).toEqual(addresses);
});

it('has no owner for what is no item, and refuses what is no string', async () => {
  const sim = await started({ seed: 1, servers: 1 });
  const { partitioner, mine } = worker(sim.node(1).session);
  await sim.until(() => mine.size === 4);
  expect(partitioner.ownerOf('a')).toEqual(expect.stringMatching(/./));
  for (const item of ['z', '', '..', '\ud800']) expect(partitioner.ownerOf(item)).toBeUndefined();
  expect(() => partitioner.ownerOf(7 as never)).toThrow('BAD_ARGUMENTS');
});
