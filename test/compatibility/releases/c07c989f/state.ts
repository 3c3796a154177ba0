import { createEnsembleNode, ProcedureError, type Transaction } from 'zab-ensemble';
import { int, Queue, Schedule, SharedMap, text } from 'zab-ensemble/recipes';

/* A map, a change stream, a procedure with a transaction, the ids of a queue and the history of a schedule. */

const show = (title: string, ...values: unknown[]): void => console.log(title, JSON.stringify(values));

function sell(tx: Transaction, count: number): { result: number } {
  const left = Number(tx.getData('/stock/tea')?.text());
  if (left < count) tx.refuse('SOLD_OUT', { left });
  tx.set('/stock/tea', String(left - count));
  return { result: left - count };
}

const procedures = { sell };
const node = await createEnsembleNode<typeof procedures>({ dataDir: 'data', procedures });
const { session } = node;

await session.set('/stock/tea', '3', { timeout: 60_000 });
const since = node.tree.lastZxid;
show('sold', (await session.call('sell', 2)).result);
show(
  'refused',
  await session.call('sell', 2).catch((error) => error instanceof ProcedureError && [error.reason, error.details]),
);
for await (const { isCopy, changes } of node.changes('/stock', { since })) {
  show('changes', isCopy, ...changes.map(({ type, path, data }) => [type, path, String(data)]));
  break;
}

const seats = await SharedMap.open(node, '/seats', { codec: int });
await seats.set('free', 10);
await seats.transaction((tx) => {
  tx.set('free', (tx.get('free') ?? 0) - 2);
  tx.set('team/blue', 2);
});
show('updated', await seats.update('free', (free = 0) => free - 1));
const expired = new Promise((resolve) => seats.on('change', ({ key, value }) => value === undefined && resolve(key)));
await seats.set('reserved', 1, { ttl: 50 });
show('expired', await expired, [...seats].sort());
await seats.close();

const mails = new Queue(session, '/mails', { codec: text });
show('put', await mails.put('a', { id: 'ada', keepId: 600_000 }), await mails.put('b', { id: 'ada' }));
show('run', await mails.run(({ value, callerId, signal }) => [value, callerId, signal.aborted]));
show('kept', await mails.put('c', { id: 'ada' }));
show('removed', await mails.put('d', { id: 'bob', delay: 600_000 }), await mails.remove('bob'), await mails.counts());

const report = new Schedule(session, '/report', { every: 100, attempts: 2, backoff: () => 0, timeout: 60_000 });
const stopping = new AbortController();
report.on('failed', (error, _due, attempt) => show('failed', String(error), attempt));
await report.run(
  (_occurrence, attempt) => {
    if (attempt === 1) throw new Error('no printer');
    stopping.abort();
  },
  { signal: stopping.signal },
);
show('history', (await report.lastRun())?.status, (await report.history())[0].attempts);
await node.shutdown();
