import { createEnsembleNode, type Transaction, ZabError } from 'zab-ensemble';
import { holdZnode, int, Lock, Queue, SharedMap, text } from 'zab-ensemble/recipes';

/* This program holds a znode that a procedure has granted, ties a lock to a job, and puts with ids in transactions. */

const show = (title: string, ...values: unknown[]): void => console.log(title, JSON.stringify(values));
const refusal = (error: unknown): unknown => (error instanceof ZabError ? [error.code, error.outcome] : String(error));

function takeSeat(tx: Transaction, user: string): void {
  tx.create(`/seats/${user}`, '', { mode: 'ephemeral' });
}

const node = await createEnsembleNode({ dataDir: 'data', procedures: { takeSeat } });
const visits = await SharedMap.open(node, '/visits', { codec: int });

const { zxid } = await node.session.call('takeSeat', 'user-7');
const seat = await holdZnode(node.session, '/seats/user-7');
await visits.set('user-7', 1, { fence: seat });
show('held', `${seat.token}` === `${zxid}`, seat.signal.aborted, [...visits]);
await seat.release();
show('released', node.tree.getChildren('/seats'), await visits.set('user-7', 2, { fence: seat }).catch(refusal));
show('not granted', await holdZnode(node.session, '/seats/user-8').catch(refusal));

const mails = new Queue(node.session, '/mails', { codec: text });
const welcome = (): Promise<boolean> => visits.transaction((tx) => tx.put(mails, 'user-7', { id: 'welcome' }));
show('stored', await welcome(), await welcome());

const lock = (): Lock => new Lock(node.session, '/lock');
const tied = await mails.run((job) => lock().acquire({ fence: job }));
show('ended with its job', await lock().run(() => tied.signal.aborted));

await visits.close();
await node.shutdown();
