import { cpSync } from 'node:fs';
import { createServer } from 'node:net';
import { createEnsembleNode, DataError, type EnsembleNode, fileStorage, memoryStorage } from 'zab-ensemble';
import { Lock } from 'zab-ensemble/recipes';

/* Identical copies that hand over a vote, the node's own session, and a single server for development. */

const show = (title: string, ...values: unknown[]): void => console.log(title, JSON.stringify(values));

const host = '127.0.0.1';
const isFree = (port: number): Promise<boolean> =>
  new Promise((resolve) => {
    const probe = createServer().once('error', () => resolve(false));
    probe.listen(port, host, () => probe.close(() => resolve(true)));
  });
const ports: number[] = [];
for (let port = 9000 + 3 * (process.pid % 200); ports.length < 5; port += 3) {
  if ((await Promise.all([port, port + 1, port + 2].map(isFree))).every(Boolean)) ports.push(port);
}
const addresses = ports.map((port) => `${host}:${port}`);

const fleet = { name: 'shop', voters: 3, secret: 'secret', replaceAfter: 30_000 };
const tolerates = (node: EnsembleNode): Promise<void> =>
  new Promise((resolve) => {
    if (node.metrics().failuresTolerated === 1) resolve();
    else node.on('failuresTolerated', (count) => count === 1 && resolve());
  });

const founders = await Promise.all(
  [0, 1, 2].map((i) => createEnsembleNode({ ...fleet, discover: addresses.slice(0, 3), dataDir: `data-${i}` })),
);
await Promise.all(founders.map(tolerates));
const { ensembleId } = founders[0];
show('founded', new Set(founders.map((node) => node.ensembleId)).size, typeof ensembleId);
await founders[0].session.createPath('/a/b', 'kept');

const joining = { ...fleet, discover: async () => addresses.slice(0, 3), host, ensembleId };
const spare = await createEnsembleNode({ ...joining, port: ports[3], dataDir: 'data-3', thread: true });
show('joined', spare.tree.getData('/a/b')?.text(), spare.members.servers.length);

cpSync('data-3/zab-ensemble.copy', 'clone/zab-ensemble.copy');
const refusal = await createEnsembleNode({
  ...joining,
  discover: addresses[3],
  port: ports[4],
  dataDir: 'clone',
}).catch((error: unknown) => error instanceof DataError && error.code);
show('clone', refusal);

const leaving = founders.find(({ role }) => role === 'following') as EnsembleNode;
const hold = await new Lock(leaving.session, '/lock').acquire();
hold.signal.addEventListener('abort', () => void hold.release());
await leaving.shutdown({ timeout: 60_000 });
await (await new Lock(spare.session, '/lock').acquire()).release();
await spare.session.sync('/');
show(
  'handed over',
  hold.signal.aborted,
  spare.members.servers.some(({ id }) => id === leaving.id),
);
await Promise.all([...founders, spare].map((node) => node.stop()));

const single = await createEnsembleNode({ dataDir: 'single', clientHost: host, clientPort: 0, releaseTimeout: 1000 });
await single.session.create('/own', 'one');
await single.session.multi([{ type: 'setData', path: '/own', data: 'two' }]);
const current = await single.session.ready();
show('single', (await current.getData('/own')).text(), single.role);
show('ports', Object.values(single.ports).some(Boolean));
await single.shutdown();
show('stopped', await single.session.exists('/own').catch((error: { code: string }) => error.code));

for (const storage of [fileStorage({ dataDir: 'unused' }), memoryStorage()]) {
  const { keepIdentity, markCommitted, quarantine, maxSnapSizeLimitInKb } = storage;
  show('storage', typeof keepIdentity, typeof markCommitted, typeof quarantine, typeof maxSnapSizeLimitInKb);
}
