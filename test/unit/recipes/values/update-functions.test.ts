import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { createEnsembleNode, type EnsembleNode, memoryStorage, OPEN_ACL } from 'zab-ensemble';
import {
  Barrier,
  Counter,
  type Delivery,
  IdAllocator,
  int,
  json,
  Lock,
  Queue,
  Registration,
  SharedMap,
  SharedValue,
  text,
} from 'zab-ensemble/recipes';

/* An update stores what its author meant, or fails. */

let node: EnsembleNode;
let other: SharedMap<string>;
let mails: Queue<string>;
let job: Delivery<string>;
let registration: Registration;
let count = 0;

beforeAll(async () => {
  node = await createEnsembleNode({
    storage: memoryStorage(),
    procedures: { touch: (tx) => void tx.set('/side', '') },
  });
  other = await SharedMap.open(node, '/other', { codec: text });
  mails = new Queue(node.session, '/mails', { codec: text });
  await Promise.all([node.session.set('/side', ''), mails.putAll(['taken', 'waiting'])]);
  registration = new Registration(node.session, '/registered');
  await registration.ready();
  job = await mails.take();
});
afterAll(() => node.stop());

const pathOf = () => `/case-${count++}`;

async function accountsWith(codec = json(), source = node) {
  const accounts = await SharedMap.open(source, pathOf(), { codec });
  await accounts.set('ada', { balance: 100, cards: [{ limit: 1 }] });
  return accounts;
}

test('an update that returns nothing is refused for an existing key, and leaves a missing one missing', async () => {
  const accounts = await accountsWith();
  await expect(accounts.update('ada', (account) => void (account.balance = 0))).rejects.toThrow(
    /returned undefined.*tx.delete/,
  );
  expect(accounts.get('ada').balance).toBe(100);
  expect([await accounts.update('bob', () => undefined), accounts.has('bob')]).toEqual([undefined, false]);
});

class Account {
  constructor(fields) {
    Object.assign(this, fields);
  }
}

describe.each([
  ['json', json()],
  ['a check that returns an instance', json((fields) => new Account(fields))],
])('with %s', (_, codec) => {
  test.each(['node', 'session'])('the function can change its copy, in a map on a %s', async (kind) => {
    const accounts = await accountsWith(codec, kind === 'node' ? node : await node.openSession());
    const before = accounts.get('ada');
    const charge = (account) => {
      account.balance -= 30;
      account.cards[0].limit++;
      return account;
    };
    await Promise.all([accounts.update('ada', charge), accounts.update('ada', charge)]);
    await accounts.transaction((tx) => tx.set('ada', charge(tx.get('ada'))));
    await expect(accounts.transaction((tx) => void charge(tx.get('ada')))).rejects.toThrow('without storing it');
    expect({ ...accounts.get('ada') }).toEqual({ balance: 10, cards: [{ limit: 4 }] });
    expect({ ...before }).toEqual({ balance: 100, cards: [{ limit: 1 }] });
  });
});

test('a transaction has one copy of each value, until it writes that key', async () => {
  const accounts = await accountsWith();
  await accounts.transaction((tx) => {
    const [card] = tx.get('ada').cards;
    expect(tx.in(accounts).get('ada').cards[0]).toBe(card);
    tx.set('ada', { cards: tx.get('ada').cards.filter((other) => other !== card) });
    expect(tx.get('ada')).toEqual({ cards: [] });
    tx.delete('ada');
    expect(tx.get('ada')).toBeUndefined();
  });
});

test('the copy of a value has a field named __proto__ as its own', async () => {
  const accounts = await accountsWith();
  await accounts.set('bob', JSON.parse('{"__proto__":{"balance":1},"cards":[null]}'));
  await accounts.update('bob', (account) => Object.values(account)[0].balance++ && account);
  expect(JSON.stringify(accounts.get('bob'))).toBe('{"__proto__":{"balance":2},"cards":[null]}');
});

test('a field that the function deletes from its copy goes, and one that the schema strips stays', async () => {
  const codec = json(({ name, note }) => ({ name, ...(note && { note }) }));
  const drop = (user) => delete user.note && user;
  const [map, value] = [await SharedMap.open(node, pathOf(), { codec }), pathOf()];
  for (const path of [`${map.path}/ada`, value]) await node.session.set(path, '{"name":"Ada","note":"x","newer":1}');
  await map.update('ada', drop);
  await new SharedValue(node.session, value, { codec, initial: { name: '' } }).update(drop);
  for (const path of [`${map.path}/ada`, value])
    expect(node.tree.getData(path).text()).toBe('{"name":"Ada","newer":1}');
});

test('an update resolves to what get returns', async () => {
  const accounts = await accountsWith();
  const value = new SharedValue(node.session, pathOf(), { codec: json(), initial: {} });
  const change = () => ({ at: new Date(0), note: undefined });
  const read = { at: '1970-01-01T00:00:00.000Z' };
  expect([await accounts.update('ada', change), accounts.get('ada')]).toStrictEqual([read, read]);
  expect([await value.update(change), (await value.get()).value]).toStrictEqual([read, read]);
});

const WRITES: Record<string, () => Promise<unknown>> = {
  'queue.put': () => mails.put('mail'),
  'queue.remove': () => mails.remove('mail'),
  'queue.tryTake': () => mails.tryTake(),
  'job.done': () => job.done(),
  'map.set': () => other.set('a', 'b'),
  'map.transaction': () => other.transaction((tx) => tx.set('a', 'b')),
  'counter.add': () => new Counter(node.session, '/count').add(),
  'barrier.set': () => new Barrier(node.session, '/barrier').set(),
  'registration.update': () => registration.update('new'),
  'lock.run': () => new Lock(node.session, '/lock').run(() => {}),
  'session.set': () => node.session.set('/side', 'a'),
  'session.createPath': () => node.session.createPath('/side/a/b'),
  'session.setData': () => node.session.setData('/side', 'a'),
  'session.setAcl': () => node.session.setAcl('/side', OPEN_ACL),
  'session.delete': () => node.session.delete('/side'),
  'session.deleteTree': () => node.session.deleteTree('/side'),
  'session.multi': () => node.session.multi([{ type: 'delete', path: '/side' }]),
  'session.call': () => node.session.call('touch'),
};

test.each(Object.entries(WRITES))('%s inside a function fails itself and the call', async (_, write) => {
  const [map, value] = [
    await SharedMap.open(node, pathOf(), { codec: int }),
    new SharedValue(node.session, pathOf(), { codec: int, initial: 0 }),
  ];
  await value.set(0);
  const before = await node.sync();
  const inner: Promise<unknown>[] = [];
  const change = () => inner.push(write().catch((error) => error));
  const calls = [
    () => map.update('a', change),
    () => map.transaction((tx) => tx.set('a', change())),
    () => value.update(change),
    () => value.update(async () => change()),
  ];
  const refusal = { code: 'BAD_ARGUMENTS', outcome: 'not-done', message: expect.stringContaining('tx.put') };
  for (const call of calls) await expect(call()).rejects.toMatchObject(refusal);
  expect(await Promise.all(inner)).toMatchObject(calls.map(() => refusal));
  expect(await node.sync()).toEqual(before);
});

describe('a write after the first await of a function', () => {
  const countOf = () => new Counter(node.session, pathOf());
  const numberOf = () => new SharedValue(node.session, pathOf(), { codec: int, initial: 0 });

  test('is applied, and so is the update', async () => {
    const [value, calls] = [numberOf(), countOf()];
    expect(await value.update(async (old) => (await null) ?? old + 10 * (await calls.add()))).toBe(10);
    expect([(await value.get()).value, await calls.get()]).toEqual([10, 1]);
  });

  test('is not repeated after a conflict, which fails the update', async () => {
    const [value, calls] = [numberOf(), countOf()];
    const updating = value.update(async (old) => {
      await null;
      await Promise.all([calls.add(), value.set(7)]);
      return old + 1;
    });
    await expect(updating).rejects.toMatchObject({
      code: 'BAD_ARGUMENTS',
      outcome: 'not-done',
      message: expect.stringContaining('cannot be repeated, because its function has called add'),
    });
    expect([(await value.get()).value, await calls.get()]).toEqual([7, 1]);
  });

  test('does not fail an update whose earlier run has written nothing', async () => {
    const [value, calls] = [numberOf(), countOf()];
    const [started, changed] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const updating = value.update(async (old) => {
      started.resolve();
      await changed.promise;
      return old === 0 ? 1 : old + (await calls.add());
    });
    await started.promise;
    await value.set(7);
    changed.resolve();
    expect([await updating, await calls.get()]).toEqual([8, 1]);
  });
});

test('writes beside and after a function, and its reads and ids, are not refused', async () => {
  const value = new SharedValue(node.session, pathOf(), { codec: int, initial: 0 });
  const ids = new IdAllocator(node.session, pathOf(), { block: 1 });
  const [started, beside] = [new AbortController(), new AbortController()];
  const whenAborted = ({ signal }) => new Promise((resolve) => signal.addEventListener('abort', resolve));
  const waits = [whenAborted(started), whenAborted(beside)];
  let afterwards: Promise<unknown> | undefined;
  const updating = value.update(async () => {
    afterwards = Promise.resolve()
      .then(() => updating)
      .then(() => other.set('after', ''));
    started.abort();
    await Promise.all([waits[1], node.session.getData('/'), other.sync()]);
    return (await ids.next()) + (await ids.next());
  });
  await waits[0];
  await other.set('beside', '');
  beside.abort();
  expect(await updating).toBeGreaterThan(0);
  await afterwards;
  expect([other.has('beside'), other.has('after')]).toEqual([true, true]);
});
