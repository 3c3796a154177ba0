import { createEnsembleNode, ZabError } from 'zab-ensemble';
import { Counter, int, Lock, Queue, SharedMap, text, type WriteOptions } from 'zab-ensemble/recipes';

/* This program uses transactions across recipes, fenced writes and the deadlines of a map. */

const show = (title: string, ...values: unknown[]): void => console.log(title, JSON.stringify(values));
const refusal = (error: unknown): unknown => (error instanceof ZabError ? [error.code, error.outcome] : String(error));

const node = await createEnsembleNode({ dataDir: 'data' });
const stock = await SharedMap.open(node, '/stock', { codec: int });
const orders = await SharedMap.open(node, '/orders', { codec: text });
const mails = new Queue(node.session, '/mails', { codec: text });
const state = async (): Promise<unknown[]> => [[...stock], [...orders], (await mails.counts()).entries];

const order = (id: string): Promise<number> =>
  orders.transaction((tx) => {
    const left = (tx.in(stock).get('tea') ?? 0) - 1;
    tx.in(stock).set('tea', left);
    tx.set(id, 'placed');
    tx.put(mails, id, { id });
    if (left < 0) throw new Error('sold out');
    return left;
  });
await stock.set('tea', 1);
show('placed', await order('first'), await state());
show('refused', await order('second').catch(refusal), await state());
await mails.run((mail) =>
  orders.transaction((tx) => {
    tx.set(mail.value, 'confirmed');
    tx.done(mail);
  }),
);
show('confirmed', await state());

const refills = new Counter(node.session, '/refills');
const hold = await new Lock(node.session, '/lock').acquire();
const fenced: WriteOptions = { fence: hold };
await stock.set('tea', 5, fenced);
await mails.put('refilled', fenced);
show('fenced', await refills.add(1, fenced), await state());
await hold.release();
show('late set', await stock.set('tea', 9, fenced).catch(refusal));
show('late put', await mails.put('late', fenced).catch(refusal));
show('late add', await refills.add(1, fenced).catch(refusal));
show('unchanged', await refills.add(0), await state());

await stock.expire('tea', 600_000);
await stock.update('tea', (left = 0) => left - 1, { ttl: 1, keepTtl: true });
show('deadline', stock.get('tea'), (stock.ttlOf('tea') ?? 0) > 300_000, typeof stock.staleness);

await Promise.all([stock.close(), orders.close()]);
await node.shutdown();
