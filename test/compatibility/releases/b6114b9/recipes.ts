import { createEnsembleNode, MemoryNetwork, memoryStorage, systemClock } from 'zab-ensemble';
import {
  Acquirable,
  Barrier,
  bytes,
  CountdownLatch,
  Counter,
  DoubleBarrier,
  decimal,
  Election,
  Group,
  IdAllocator,
  int,
  json,
  KeptZnode,
  keepSession,
  LiveList,
  Lock,
  long,
  Membership,
  MultiLock,
  mirrorTree,
  Partitioner,
  Queue,
  ReadWriteLock,
  Registration,
  Schedule,
  Semaphore,
  ServiceDiscovery,
  ServiceInstances,
  ServiceRegistration,
  SharedValue,
  text,
  uriOf,
} from 'zab-ensemble/recipes';

/* Every recipe, on a plain session and on a kept one. */

const show = (title: string, ...values: unknown[]): void => console.log(title, JSON.stringify(values));

const servers = [{ id: 1, host: 'memory', quorumPort: 1, electionPort: 2 }];
const node = createEnsembleNode({
  id: 1,
  servers,
  storage: memoryStorage(),
  transport: new MemoryNetwork(systemClock()).transport(),
});
await node.start();
const session = await node.openSession();
const kept = keepSession((signal) => node.openSession({ signal }));
show('kept', (await kept.ready()).state);

const lock = new Lock(session, '/lock', { label: 'first' });
const hold = await lock.acquire();
const rival = new Lock(kept, '/lock');
show(
  'lock',
  lock instanceof Acquirable,
  await rival.tryAcquire(),
  (await rival.contenders()).map(({ label, holds }) => [label, holds]),
);
await hold.release();
show('token grows', await rival.run(({ token }) => token.gt(hold.token)));
const shared = new ReadWriteLock(kept, '/rw');
await new ReadWriteLock(session, '/rw').read.run(async () =>
  show('rw', await shared.read.run(() => 'read'), await shared.write.tryAcquire()),
);
show('multi', await new MultiLock(session, ['/b', '/a']).run(({ tokens }) => [...tokens.keys()].sort()));
await new Semaphore(session, '/leases', 1).run(async () =>
  show('semaphore', await new Semaphore(kept, '/leases', 1).tryAcquire()),
);
const election = new Election(kept, '/election', { label: 'me' });
show('election', await election.lead(async () => (await election.candidates()).map(({ label }) => label)));

const barrier = new Barrier(session, '/barrier');
await barrier.set();
show(
  'barrier',
  await barrier.wait({ timeout: 20 }).then(
    () => 'open',
    () => 'closed',
  ),
);
await Promise.all([barrier.wait(), barrier.remove()]);
const latch = new CountdownLatch(session, '/latch', 2);
show(
  'latch',
  await latch.countDown({ name: 'a' }),
  await latch.countDown({ name: 'a' }),
  await latch.countDown(),
  await latch.left(),
);
await latch.wait();
show(
  'double barrier',
  await Promise.all([session, kept].map((source, i) => new DoubleBarrier(source, '/step', 2).run(() => i))),
);

const registration = new Registration(kept, '/hosts/a', 'idle');
await registration.ready();
await registration.update('busy');
show('registration', registration instanceof KeptZnode, registration.state, node.tree.getData('/hosts/a')?.text());
const group = new Group(session, '/group');
const membership = group.join('a', 'data');
const [member] = await group.when((members) => members.length === 1);
show('group', group instanceof LiveList, membership instanceof Membership, member.id, member.znode.text());
const discovery = new ServiceDiscovery<number>(session, '/services');
const offer = discovery.register({
  name: 'mail',
  id: 'a',
  address: 'host',
  port: 25,
  payload: 7,
  uriSpec: 'smtp://{address}:{port}',
});
const mail = discovery.instancesOf('mail');
const [instance] = await mail.when((instances) => instances.length === 1);
show(
  'services',
  offer instanceof ServiceRegistration,
  mail instanceof ServiceInstances,
  uriOf(instance),
  mail.choose()?.payload,
  await discovery.names(),
);
const mirror = mirrorTree(kept, '/hosts');
await mirror.ready();
await mirror.reached((await session.create('/hosts/b', 'new')).stat.czxid);
show('mirror', mirror.getData('/hosts/a')?.text(), mirror.getData('/hosts/b')?.text());

const queue = new Queue(session, '/queue', { codec: text, limit: 3 });
await queue.putAll(['a', 'b']);
await queue.put('urgent', { priority: 1 });
show('queue', await queue.tryPut('too many'), await queue.run(({ value }) => value));
await (await queue.take()).setAside();
const { entries, setAside } = await queue.counts();
show('set aside', entries, setAside, await queue.restore());

for (const [name, codec] of Object.entries({ decimal, int, long })) {
  const counter = new Counter(session, `/${name}`, { codec });
  show(name, await counter.add(258), await counter.get(), [
    ...(await new SharedValue(session, `/${name}`, { codec: bytes, initial: new Uint8Array() }).get()).value,
  ]);
}
const value = new SharedValue(session, '/value', { codec: json<number[]>(), initial: [1] });
await value.update((list) => [...list, 2]);
const live = await value.follow();
show('value', live.current.value, await value.trySet([], 99));
const ids = new IdAllocator(session, '/ids', { block: 10 });
show('ids', await ids.next(), await ids.next(), await new IdAllocator(kept, '/ids').next());

const items = new Set<string>();
const divided = new AbortController();
await new Partitioner(kept, '/shards', ['x', 'y']).run(
  (item, { signal }) =>
    new Promise((resolve) => {
      signal.addEventListener('abort', resolve);
      if (items.add(item).size === 2) divided.abort();
    }),
  { signal: divided.signal },
);
show('partitioner', [...items].sort());
const ran = new AbortController();
await new Schedule(kept, '/schedule', { every: 50 }).run(
  ({ due }) => {
    show('schedule', due.getTime() % 50);
    ran.abort();
  },
  { signal: ran.signal },
);

for (const open of [live, mirror, mail, offer, membership, group, registration, kept, session]) await open.close();
await node.stop();
