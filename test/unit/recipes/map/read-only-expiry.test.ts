import { describe, expect, it, onTestFinished } from 'vitest';
import { CREATOR_ALL_ACL, READ_ACL } from 'zab-ensemble';
import { keepSession, SharedMap, text } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';

const [MINUTE, HOUR] = [60_000, 3_600_000];

/** A map that only its issuer may write, and a reader whose wall clock is off by `skew` ms. */
async function started(place: string, skew = 0) {
  const sim = createSimulation({ seed: 1 });
  onTestFinished(() => sim.close());
  const client = sim.client('gateway');
  for (const { clock, id } of [client.machine, ...sim.servers.map((each) => sim.machine(each))])
    (id === client.id ? client.machine : sim.machine(id)).jumpWall(sim.clock.wall() - clock.wall());
  await sim.start();
  const follower = sim.servers.find((each) => each !== sim.leader)!;
  const machine = place === 'a node' ? sim.machine(follower) : client.machine;
  machine.jumpWall(skew);
  const issuer = await sim.openSession(sim.leader!, { defaultAcl: [...CREATOR_ALL_ACL, ...READ_ACL] });
  await sim.run(issuer.addAuth('digest', 'issuer:word'));
  /** Leaves no map open that would delete the keys. */
  const issue = (ttls: Record<string, number>): Promise<void> =>
    sim.run(async () => {
      await using map = await SharedMap.open(issuer, '/tokens', { codec: text });
      for (const [key, ttl] of Object.entries(ttls)) await map.set(key, 'ada', { ttl });
    });
  const open = async (): Promise<SharedMap<string>> => {
    const { clock } = machine;
    const source =
      place === 'a node' ? sim.node(follower) : keepSession((signal) => client.connect({ signal }), { clock });
    return (await sim.run(SharedMap.open(source, '/tokens', { codec: text, ordered: true }))).on('failed', () => {});
  };
  return { sim, id: machine.id, issue, open };
}

function expectKeys(map: SharedMap<string>, keys: readonly string[]): void {
  expect([[...map.keys()].sort(), map.size, map.list().map(([key]) => key)]).toEqual([keys, keys.length, keys]);
}

describe.each(['a node', 'a network session'])('a map that may only read, on %s', (place) => {
  it('does not show a key that expired before it was opened, and shows the others until their deadlines', async () => {
    const { sim, issue, open } = await started(place);
    await issue({ long: 10 * MINUTE, short: MINUTE });
    await sim.advance(2 * MINUTE);
    const map = await open();
    expect([map.get('short'), map.has('short'), map.ttlOf('short')]).toEqual([undefined, false, undefined]);
    expect(map.ttlOf('long')! / MINUTE).toBeCloseTo(8, 1);
    await sim.advance(8 * MINUTE - 2000);
    expectKeys(map, ['long']);
    await sim.advance(3000);
    expectKeys(map, []);
  });

  it.each([0, HOUR, -HOUR])('dates the keys by a write that it sees arrive, with a clock %d ms off', async (skew) => {
    const { sim, issue, open } = await started(place, skew);
    await issue({ old: 5 * MINUTE });
    await sim.advance(2 * MINUTE);
    const map = await open();
    await issue({ fresh: MINUTE });
    await sim.run(map.sync());
    await sim.advance(MINUTE - 2000);
    expectKeys(map, ['fresh', 'old']);
    await sim.advance(3000);
    expectKeys(map, ['old']);
    await sim.advance(2 * MINUTE);
    expectKeys(map, []);
  });

  it.each([0, HOUR, -HOUR])('does not show a key that expired in an outage, with a clock %d ms off', async (skew) => {
    const { sim, id, issue, open } = await started(place, skew);
    const map = await open();
    await issue({ first: HOUR });
    await sim.run(map.sync());
    sim.isolate(id);
    await issue({ long: 10 * MINUTE, short: MINUTE });
    await sim.advance(2 * MINUTE);
    sim.heal();
    await sim.run(map.sync());
    expectKeys(map, ['first', 'long']);
  });
});
