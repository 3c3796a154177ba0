import { connect, type TreeReader } from 'zab-ensemble';
import { Queue, text } from 'zab-ensemble/recipes';
import { createTestEnsemble } from 'zab-ensemble/testing';

/* The test ensemble and its faults, typed procedures, transparent failover and a queue's worker. */

const show = (title: string, ...values: unknown[]): void => console.log(title, JSON.stringify(values));

const procedures = {
  append: (tree: Pick<TreeReader, 'getData'>, suffix: string) => {
    const data = `${tree.getData('/a')?.text()}${suffix}`;
    return { operations: [{ type: 'setData' as const, path: '/a', data }], result: data.length };
  },
};
const ensemble = await createTestEnsemble<typeof procedures>({ procedures, clientPorts: true });
const [follower] = await ensemble.followers();
const session = await follower.openSession({ transparentFailover: true });
await session.create('/a', 'one');
const former = await ensemble.leader();
await ensemble.stop(former.id);
const length: number = (await session.call('append', '!')).result;
show('failover', length, (await ensemble.restart(former.id)).tree.getData('/a')?.text(), ensemble.nodes.length);

await ensemble.isolate(former.id);
show('isolated', ensemble.node(former.id).serving);
await ensemble.heal();
show('healed', ensemble.node(former.id).serving);

const expiring = await ensemble.openSession();
await expiring.create('/mine', null, { mode: 'ephemeral' });
await ensemble.expire(expiring);
const client = await connect(ensemble.connectString);
show('expired', expiring.state, (await client.getChildren('/')).children.includes('mine'));
await client.close();

const mails = new Queue(follower.session, '/mails', { codec: text });
const stopping = new AbortController();
mails.on('deadLetter', () => stopping.abort());
await mails.put('hello');
await mails.work(() => Promise.reject(new Error('no')), { attempts: 2, backoff: () => 0, signal: stopping.signal });
for await (const { id, value, attempts } of mails.deadLetters()) {
  show('dead letter', value, attempts);
  await mails.discard(id);
}
await ensemble.close();
