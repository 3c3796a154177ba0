import { createHash, randomBytes } from 'node:crypto';
import { createEnsembleNode, lineLogger } from '../../../src/index.ts';
import { localStore } from './local-store.ts';

/* An instance with the example's store. It never calls `process.exit`, and has no handler of uncaught exceptions. */

const { bucketPort, orders, ...options } = JSON.parse(process.argv[2]);
const store = localStore(bucketPort);
const backups = { to: store, every: 3000, keep: 2 };
const secret = 'the secret of this test';
const node = await createEnsembleNode({ ...options, name: 'shop', secret, backups, logger: lineLogger() });
node.closed.then(store.close, store.close);
process.once('SIGTERM', () => node.shutdown({ timeout: 5000 }));

for (let i = 0; i < orders; i++) await node.session.set(`/orders/${i}`, randomBytes(500_000));
const hash = createHash('sha256');
const names = (node.tree.getChildren('/orders') ?? []).sort();
for (const name of names) hash.update(node.tree.getData(`/orders/${name}`).data);
console.log(`has ${names.length} orders with the hash ${hash.digest('hex')}`);
