import { compareZxid, type Session, ZabError } from 'zab-ensemble';
import { decimal, json, Lock, Queue, SharedMap, text } from 'zab-ensemble/recipes';
import type { Simulator } from '../../../../src/testing/simulator.ts';
import { type Client, contest, distanceClients, KINDS, type Rule } from '../support/contest.ts';

type Tree = ReturnType<Simulator['treeOf']>;

const STOCK = 1_000_000;
/** The rounding of times to whole ms, and the difference between the clocks. */
const SLACK = 3;

const numberAt = (tree: Tree, path: string, initial = 0): number => Number(tree.getData(path)?.text() ?? initial);
const keysAt = (tree: Tree, path: string): string[] => tree.getChildren(path)?.filter((name) => name !== '.map') ?? [];

/** Judges every committed state. */
function checkStates(sim: Simulator, broken: string[]): void {
  let last: Session['id'] | undefined;
  const applied = (_server: number, _txn: unknown, tree: Tree): void => {
    if (last !== undefined && compareZxid(tree.lastZxid, last) <= 0) return;
    last = tree.lastZxid;
    const orders = keysAt(tree, '/orders').sort();
    const jobs = keysAt(tree, '/mails/entries').map((name) => tree.getData(`/mails/entries/${name}`)!.text());
    const total = numberAt(tree, '/stock/left', STOCK) + orders.length + numberAt(tree, '/stock/shipped');
    if (total !== STOCK) broken.push(`StockPlusOrders: ${total}`);
    if (`${jobs.sort()}` !== `${orders}`) broken.push(`OneJobPerOrder: ${jobs} for ${orders}`);
    const owner = tree.getData('/state/owner');
    if (!owner?.stat.mzxid.equals(last)) return;
    const tokens = keysAt(tree, '/lock').map((name) => `${tree.exists(`/lock/${name}`)!.czxid}`);
    if (!tokens.includes(owner.text())) broken.push(`Fenced: ${owner.text()} has written while ${tokens} contend`);
  };
  sim.addProbe({ applied });
}

/** Repeats `step` with pauses. Failed calls are expected. */
async function repeat({ sleep, chance }: Client, step: () => Promise<unknown>): Promise<never> {
  for (; ; await sleep(chance.between(50, 600))) await step().catch(expected);
}

function expected(error: unknown): void {
  if (!(error instanceof ZabError) || error.code === 'NODE_STOPPED' || error.code === 'BAD_ARGUMENTS') throw error;
}

async function open<T>(client: Client, ...[source, path, { codec }]: Parameters<typeof SharedMap.open<T>>) {
  for (; ; await client.sleep(100)) {
    const map = await SharedMap.open(source, path, { codec, clock: client.clock }).catch(expected);
    if (map) return map;
  }
}

async function trade(client: Client, nextId: () => string): Promise<unknown> {
  const { source, chance, clock } = client;
  const stock = await open(client, source, '/stock', { codec: decimal });
  const orders = await open(client, source, '/orders', { codec: text });
  const mails = new Queue(source, '/mails', { codec: text, clock });
  const place = (id: string) =>
    orders.transaction(
      (tx) => {
        tx.in(stock).set('left', (tx.in(stock).get('left') ?? STOCK) - 1);
        tx.set(id, '');
        tx.put(mails, id);
        if (id.endsWith('7')) throw new ZabError('ABORTED', 'the customer has left', 'not-done');
      },
      { timeout: chance.chance(0.1) ? chance.between(1, 20) : undefined },
    );
  const ship = async (): Promise<void> => {
    await using mail = await mails.take();
    await stock.transaction((tx) => {
      tx.in(orders).delete(mail.value);
      tx.set('shipped', (tx.get('shipped') ?? 0) + 1);
      tx.done(mail);
    });
  };
  return Promise.all([
    repeat(client, () => Promise.all([place(nextId()).then(client.turn), place(nextId())])),
    repeat(client, ship),
  ]);
}

/** Starts to delete the znode of a hold, as an operator might, so that the holder cannot know of it yet. */
async function evict(session: Session, token: Session['id']): Promise<void> {
  for (const name of (await session.getChildren('/lock')).children)
    if ((await session.exists(`/lock/${name}`))?.czxid.equals(token))
      return void session.delete(`/lock/${name}`).catch(() => {});
}

/** The holder ignores its signal, and writes through another session if it has one. */
async function overwrite(client: Client): Promise<never> {
  const state = await open(client, client.node ?? client.source, '/state', { codec: text });
  const lock = new Lock(client.source, '/lock', { clock: client.clock });
  return repeat(client, () =>
    lock.run(async (fence) => {
      // The first write creates a marker. A later one is sent at once, before its holder learns of an eviction.
      await state.set('owner', `${fence.token}`, { fence });
      await client.sleep(client.chance.between(0, 400));
      if (client.chance.chance(0.5)) await evict(await client.source.ready(), fence.token);
      const write = state.set('owner', `${fence.token}`, { fence }).catch(() => {});
      if (client.chance.chance(0.5)) await write;
    }),
  );
}

interface Brief {
  readonly at: number;
  readonly ttl: number;
}

/** A key is hidden at the latest `ttl` after this map has shown it, and not before `ttl` after the call. */
async function expire(client: Client, sim: Simulator, broken: string[]): Promise<never> {
  const { chance, sleep } = client;
  const map = await open(client, client.node ?? client.source, '/brief', { codec: json<Brief>() });
  const shown = new Map<string, Brief & { since: number }>();
  map.on('change', ({ key, value }) => void (value ? shown.set(key, { ...value, since: sim.now }) : shown.delete(key)));
  for (; ; await sleep(chance.between(10, 90))) {
    for (const [key, { at, ttl, since }] of shown) {
      if (map.has(key) && sim.now > since + ttl + SLACK)
        broken.push(`NeverLate: ${key} was due at ${since + ttl}, but has ${map.ttlOf(key)} ms left`);
      if (!map.has(key) && sim.now < at + ttl - SLACK) broken.push(`NeverEarly: ${key} is due at ${at + ttl}`);
    }
    const ttl = chance.between(100, 1500);
    if (chance.chance(0.05)) map.set(`${chance.between(0, 9)}`, { at: sim.now, ttl }, { ttl }).catch(() => {});
  }
}

/**
 * Stock plus orders is constant, and each order has exactly one job. No fenced write follows the end of its hold. Keys
 * are hidden on time. Unlike in test/simulation/serial, processes die, sessions expire and reads do not sync.
 */
export const together: Rule = (options) =>
  contest(
    (sim) => {
      const broken: string[] = [];
      let ids = 0;
      checkStates(sim, broken);
      if (sim.seed % 2 === 0) distanceClients(sim);
      sim.always('Together', () => {
        if (broken.length > 0) throw new Error(broken[0]);
        // The bound on early expiry refers to the leader's time.
        for (const id of sim.servers) {
          const machine = sim.machine(id);
          const behind = sim.clock.wall() - machine.clock.wall();
          if (Math.abs(behind) > 1) machine.jumpWall(behind);
        }
        return true;
      });
      return async (client) => {
        const nextId = (): string => `${++ids}`;
        await Promise.all([trade(client, nextId), overwrite(client), expire(client, sim, broken)]);
      };
    },
    { faults: { kinds: KINDS.filter((kind) => kind !== 'clockJump'), clients: 2, longest: 2500 }, ...options },
  );
