import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { freePorts } from '../../../examples/support/ports.ts';
import { configFromZooCfg, connect } from '../../../src/index.ts';
import { eventually } from '../../support/waiting.ts';
import { ask } from './apache.ts';
import { type ApacheMember, type Member, OurMember } from './members.ts';
import { MixedEnsemble, SUPER, SUPER_DIGEST } from './mixed.ts';
import { python } from './trees.ts';

/* Apache's servers with reconfig enabled give their configuration a version, and ours must go along with it. */

let ensemble: MixedEnsemble | undefined;
afterEach(async () => {
  await ensemble?.end();
  ensemble = undefined;
});

test.each(['aoa', 'oao'])(
  '%s: with reconfig enabled a version above 0 propagates, whichever server leads',
  async (servers) => {
    ensemble = await MixedEnsemble.make({ servers, apache: { config: { reconfigEnabled: 'true' } } });
    const { members, apaches, ledger } = ensemble;
    await ensemble.startAll();
    await ensemble.startClients();
    const led = new Set<string>();
    // The one with the largest id leads first; from then on the leader is killed in turn, until all were gone once and
    // have nothing but their disks.
    for (let round = 0; round < 4; round++) {
      const leader = await ensemble.settled();
      led.add(leader.kind);
      await ensemble.progress(50);
      await ensemble.pauseClients();
      await ensemble.equalTrees();
      await leader.kill();
      await ensemble.settled(members.filter((m) => m !== leader));
      await leader.start();
      await ensemble.resumeClients();
    }
    await ensemble.settled();
    await ensemble.endClients();
    const tree = await ensemble.equalTrees();
    expect(led).toEqual(new Set(['apache', 'ours']));
    expect(tree.get('/zookeeper/config')?.data).toMatch(/^version=[1-9a-f][0-9a-f]{8}$/m);
    ledger.verify(tree);
    for (const m of apaches) expect(m.log()).not.toMatch(/stale config|ahead of the leader/);
  },
);

test("our server starts from an Apache server's zoo.cfg, the files that it references, and its data", async () => {
  ensemble = await MixedEnsemble.make({
    servers: 'aaa',
    apache: { config: { reconfigEnabled: 'true', 'DigestAuthenticationProvider.superDigest': SUPER_DIGEST } },
  });
  const { members, ledger } = ensemble;
  await ensemble.startAll();
  await ensemble.startClients();
  await ensemble.progress(100);
  for (const id of [1, 2, 3]) {
    const { server } = members[id - 1] as ApacheMember;
    await server.stop();
    expect(readdirSync(server.dir).some((name) => /^zoo\.cfg\.dynamic\.[0-9a-f]{9}$/.test(name))).toBe(true);
    const { options, warnings } = await configFromZooCfg(join(server.dir, 'zoo.cfg'));
    expect(warnings.filter((text) => !/admin\.enableServer|autopurge/.test(text))).toEqual([]);
    const other = ensemble.put(
      new OurMember({ ...options, logFile: join(server.dir, 'node.log') }, false, ledger.take),
    );
    expect([other.id, other.clientPort, other.dataDir]).toEqual([id, server.clientPort, server.dataDir]);
    await other.start();
    await ensemble.settled();
    await ensemble.progress(100);
  }
  await ensemble.endClients();
  const tree = await ensemble.equalTrees();
  expect(tree.get('/zookeeper/config')?.data).toMatch(/\nversion=[1-9a-f][0-9a-f]{8}$/);
  ledger.verify(tree);
});

/** Returns the leader. Started together, two servers could elect one before the last JVM is running. */
async function startApachesFirst(ensemble: MixedEnsemble): Promise<Member> {
  await Promise.all(ensemble.apaches.map((member) => member.start()));
  await ensemble.settled(ensemble.apaches);
  await Promise.all(ensemble.ours.map((member) => member.start()));
  return ensemble.settled();
}

/** Another of our voters beside those of the ensemble, and its line in a configuration. */
async function oneMore(ensemble: MixedEnsemble): Promise<{ fifth: Member; line: string }> {
  const [quorumPort, electionPort, clientPort] = await freePorts(3);
  const { options } = ensemble.ours[0];
  const servers = [...options.servers, { id: 5, host: '127.0.0.1', quorumPort, electionPort }];
  const folder = join(ensemble.folder, '5');
  const own = {
    ...options,
    id: 5,
    servers,
    reconfigEnabled: true,
    clientPort,
    dataDir: join(folder, 'data'),
    logFile: join(folder, 'node.log'),
  };
  const fifth = ensemble.put(new OurMember(own, false, ensemble.ledger.take));
  return { fifth, line: `server.5=127.0.0.1:${quorumPort}:${electionPort}:participant;127.0.0.1:${clientPort}` };
}

test('replicas adopt a new membership, vote according to it, and follow without a vote once removed', async () => {
  ensemble = await MixedEnsemble.make({ servers: 'aoaO', apache: { config: { reconfigEnabled: 'true' } } });
  const { ledger } = ensemble;
  const [first, second, third, observer] = ensemble.members;
  // Only Apache's servers have reconfigEnabled here, so one of them must lead: ours would refuse the new server.
  expect(await startApachesFirst(ensemble)).toBe(third);
  await ensemble.startClients();
  const reconfig = (what: string) => python('reconfig.py', String(first.clientPort), SUPER, what);
  const knowsVoters = (member: Member, n: number) =>
    eventually(`server ${member.id} counts ${n} voters`, async () =>
      (await member.fourLetter('mntr')).includes(`zk_quorum_size\t${n}\n`),
    );

  // One of ours joins as a voter. Those that run already have never heard of it, and it follows without a vote until it
  // is added.
  const { fifth, line } = await oneMore(ensemble);
  await fifth.start();
  await ensemble.settled();
  await knowsVoters(fifth, 3);
  await reconfig(line);
  await ensemble.settled();
  for (const member of [second, fifth, observer]) await knowsVoters(member, 4);
  await ensemble.progress(50);

  // Three of the four are a quorum, three of five with the observer would be too; two of the three before would have
  // been another.
  await ensemble.pauseClients();
  await ensemble.equalTrees();
  await third.kill();
  expect(await ensemble.settled([first, second, observer, fifth])).toBe(fifth);
  await ensemble.resumeClients();
  await ensemble.progress(50);
  await first.kill();
  await eventually(
    'two of four do not serve',
    async () => (await second.mode()) === undefined && (await fifth.mode()) === undefined,
  );
  await Promise.all([third.start(), first.start()]);
  await ensemble.settled();
  await ensemble.progress(50);
  await ensemble.pauseClients();
  await ensemble.equalTrees();

  // What Apache's servers lead can lose members again: the one that is away, and one that is there.
  await fifth.kill();
  const four = [first, second, third, observer];
  expect(await ensemble.settled(four)).toBe(third);
  await reconfig('5');
  await ensemble.settled(four);
  for (const member of [second, observer]) await knowsVoters(member, 3);
  // One that was removed while it was away comes back as a follower without a vote, and so does one that is removed
  // while it is there.
  await fifth.start();
  await ensemble.settled();
  await reconfig('2');
  for (const member of [second, fifth, observer]) await knowsVoters(member, 2);
  expect(await Promise.all([second, fifth, observer].map((m) => m.mode()))).toEqual([
    'follower',
    'follower',
    'observer',
  ]);
  await ensemble.resumeClients();
  await ensemble.progress(50);
  await ensemble.pauseClients();
  const tree = await ensemble.equalTrees();
  ledger.verify(tree);
});

test('a replica that the old leader designates leads immediately, and the others connect directly to it', async () => {
  ensemble = await MixedEnsemble.make({ servers: 'oaa', apache: { config: { reconfigEnabled: 'true' } } });
  const [first, second, third] = ensemble.members;
  expect(await startApachesFirst(ensemble)).toBe(third);
  const elections = () => second.log().match(/New election/g)?.length;
  const before = elections();
  // The answer is often lost with the leader.
  await python('reconfig.py', String(second.clientPort), SUPER, '3').catch(() => {});
  expect(await ensemble.settled([first, second])).toBe(first);
  expect(first.log()).toMatch(/stopped following: .* server 1 leads\n/);
  expect(elections()).toBe(before);
});

test('the client port moves with the configuration, and connections stay', async () => {
  ensemble = await MixedEnsemble.make({ servers: 'oaa', apache: { config: { reconfigEnabled: 'true' } } });
  const [first, second] = ensemble.members;
  await ensemble.startAll();
  await using session = await connect(`127.0.0.1:${first.clientPort}`);
  const states: string[] = [];
  session.on('state', (state) => states.push(state));
  const [port] = await freePorts(1);
  const { quorumPort, electionPort } = ensemble.ours[0].options.servers[0];
  await python(
    'reconfig.py',
    String(second.clientPort),
    SUPER,
    `server.1=127.0.0.1:${quorumPort}:${electionPort};127.0.0.1:${port}`,
  );
  await eventually('the new port answers', async () =>
    /^Mode: follower$/m.test(await ask(port, 'srvr').catch(() => '')),
  );
  await eventually('the old port is closed', () => first.fourLetter('srvr').then(Boolean, () => true));
  await session.create('/still-here');
  expect(states).toEqual([]);
});

test.each(['aoo', 'oaa'])('%s: groups and weights mean the same to both', async (servers) => {
  ensemble = await MixedEnsemble.make({ servers, weights: [0, 1, 1] });
  const [weightless, second, third] = ensemble.members;
  await ensemble.startAll();
  const write = async (path: string) => {
    await using session = await connect(`127.0.0.1:${third.clientPort}`, { timeout: 20_000 });
    await session.create(path);
  };
  await write('/all');
  await weightless.kill();
  expect((await ensemble.settled([second, third])).id).toBeGreaterThan(1);
  await write('/two');
  await weightless.start();
  await ensemble.settled();
  await second.kill();
  // One vote of two is not a quorum, whatever a server without a vote says.
  await eventually(
    'nobody serves',
    async () => (await weightless.mode()) === undefined && (await third.mode()) === undefined,
  );
  await second.start();
  expect((await ensemble.settled()).id).toBeGreaterThan(1);
  await write('/again');
  expect([...(await ensemble.equalTrees()).keys()]).toEqual(expect.arrayContaining(['/all', '/two', '/again']));
});
