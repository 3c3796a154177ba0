import type Long from 'long';
import { ZabError } from 'zab-ensemble';
import { decimal, SharedMap, Topic, type TopicMessage, text } from 'zab-ensemble/recipes';
import { longOf, maxZxid, ZXID_NONE } from '../../../../src/base/model/zxid.ts';
import type { Simulator } from '../../../../src/testing/simulator.ts';
import { ChangeHistory } from '../../../simulation/sim/change-history.ts';
import { type Client, contest, type Rule } from '../support/contest.ts';

const PATH = '/topics/news';

/** The committed messages, which it takes from the transactions without any code of the subscriptions. */
class Broadcast {
  readonly messages: { readonly value: string; readonly zxid: Long }[] = [];
  /** The index of the message at each position that a subscriber has got, and the reverse. */
  readonly indexes = new Map<string, number>();
  readonly positions = new Map<number, string>();
  /** What each publisher was told about a message. */
  readonly outcomes = new Map<string, 'done' | 'not-done'>();
  /** The zxid of the last snapshot that each server has received. */
  readonly installed = new Map<number, Long>();
  readonly #sim: Simulator;
  readonly #history: ChangeHistory;
  readonly #values = new Set<string>();
  /** The number of each publisher's last message. */
  readonly #latest = new Map<string, number>();
  #commits = 0;
  #transacted = 0;

  constructor(sim: Simulator) {
    this.#sim = sim;
    this.#history = new ChangeHistory(sim.checks.committed);
    const installing = (server: number, zxid: Long) =>
      this.installed.set(server, maxZxid(zxid, this.installed.get(server) ?? zxid));
    sim.addProbe({ installing });
    for (const id of sim.servers) installing(id, sim.treeOf(id).lastZxid);
  }

  require(holds: boolean, rule: string, what: string): void {
    if (!holds) throw new Error(`${rule}: ${what} (${this.#sim.now} ms)`);
  }

  update(): void {
    for (const { zxid, changes, content } of this.#history.update().slice(this.#commits)) {
      this.#commits++;
      for (const { path, data } of changes) if (path === `${PATH}/.topic/message` && data) this.#add(data, zxid);
      const count = Number(content.get('/counts/all') ?? 0);
      this.require(count === this.#transacted, 'WithItsTransaction', `${this.#transacted} messages of ${count}`);
      this.require(!content.has(`${PATH}/.topic/message`), 'NoSpace', 'a message stays in the tree');
    }
  }

  #add(value: string, zxid: Long): void {
    const [publisher, number, count] = value.split(':');
    this.require(!this.#values.has(value), 'SentOnce', `${value} is committed twice`);
    this.require(this.outcomes.get(value) !== 'not-done', 'TrueOutcome', `${value} was not done, and is committed`);
    if (count !== undefined) this.require(+count === ++this.#transacted, 'WithItsTransaction', `${value} is misplaced`);
    else {
      this.require(+number > (this.#latest.get(publisher) ?? -1), 'InCallOrder', `${value} is late`);
      this.#latest.set(publisher, +number);
    }
    this.#values.add(value);
    this.messages.push({ value, zxid });
  }

  told(value: string, outcome: 'done' | 'not-done'): void {
    this.update();
    this.outcomes.set(value, outcome);
    this.require(this.#values.has(value) === (outcome === 'done'), 'TrueOutcome', `${value} is not ${outcome}`);
  }

  /** The number of messages up to a zxid. */
  countAt(last: Long): number {
    this.update();
    return this.messages.findLastIndex(({ zxid }) => zxid.lte(last)) + 1;
  }

  /** Checks a subscription that must begin with the message at `progress.next`. */
  async follow(messages: AsyncIterable<TopicMessage<string>>, progress: Progress, pause: () => unknown): Promise<void> {
    try {
      for await (const { value, position } of messages) {
        this.update();
        const index = progress.next++;
        this.require(value === this.messages[index]?.value, 'SameOrder', `${value} for ${this.messages[index]?.value}`);
        const isSame =
          this.indexes.getOrInsert(position, index) === index &&
          this.positions.getOrInsert(index, position) === position;
        this.require(isSame, 'SamePosition', `${value} at ${position}, and at ${this.positions.get(index)}`);
        progress.zxid = zxidIn(position);
        await pause();
      }
    } catch (error) {
      if (!(error instanceof ZabError) || error.code !== 'EXPIRED_HISTORY') throw error;
      this.require(progress.zxid.lt(this.installed.get(progress.server) ?? ZXID_NONE), 'LossIsReal', error.message);
    }
  }
}

const zxidIn = (position: string): Long => longOf(position.split(/[@.]/)[0])!;

interface Progress {
  readonly server: number;
  next: number;
  /** The log must reach back to it. */
  zxid: Long;
}

function outcomeOf(error: unknown): 'not-done' | undefined {
  if (!(error instanceof ZabError) || error.code === 'BAD_ARGUMENTS') throw error;
  return error.outcome === 'not-done' ? 'not-done' : undefined;
}

/** Publishes in bursts, and in transactions that count their messages in a map. */
async function publish(client: Client, broadcast: Broadcast, nextName: () => string, isOver: () => boolean) {
  const { source, clock, chance, sleep, turn } = client;
  const topic = new Topic(source, PATH, { codec: text, clock });
  const options = () => (chance.chance(0.1) ? { timeout: chance.between(1, 500) } : {});
  const plain = (value: string): Promise<unknown> =>
    topic.publish(value, options()).then(
      () => [broadcast.told(value, 'done'), turn()],
      (error) => outcomeOf(error) && broadcast.told(value, 'not-done'),
    );
  let map: SharedMap<number> | undefined;
  const transacted = async (name: string): Promise<void> => {
    const fails = chance.chance(0.2);
    const value = await map!.transaction((tx) => {
      tx.set('all', (tx.get('all') ?? 0) + 1);
      tx.publish(topic, `${name}:${tx.get('all')}`);
      if (fails) throw new ZabError('ABORTED', 'the function has failed');
      return `${name}:${tx.get('all')}`;
    }, options());
    broadcast.told(value, 'done');
  };
  while (!isOver()) {
    map ??= await SharedMap.open(source, '/counts', { codec: decimal, clock }).catch((error) => void outcomeOf(error));
    const send = map && chance.chance(0.3) ? (name: string) => transacted(name).catch(outcomeOf) : plain;
    await Promise.all(Array.from({ length: chance.between(1, 4) }, () => send(nextName())));
    await sleep(chance.between(20, 300));
  }
}

/**
 * Each message is committed once, in the order of its publisher's calls, as its caller was told, and exactly with its
 * transaction. Every subscriber gets the committed sequence from its call or its position on, unless its replica has
 * received a snapshot since.
 */
export const sameMessages: Rule = (options) =>
  contest((sim, eventually) => {
    const broadcast = new Broadcast(sim);
    const lasting = new Map<number, Progress>();
    let [names, lives, isOver] = [0, 0, false];
    eventually('SubscribersKeepUp', () => {
      isOver = true;
      broadcast.update();
      return [...lasting.values()].every(({ next }) => next === broadcast.messages.length);
    });
    const subscribe = async ({ node, chance, sleep }: Client): Promise<unknown> => {
      const [topic, server] = [new Topic(node!.session, PATH, { codec: text }), node!.id];
      const slowly = () => !isOver && chance.chance(0.05) && sleep(chance.between(1, 1000));
      const stay = async (): Promise<void> => {
        for (;;) {
          const zxid = node!.tree.lastZxid;
          const [messages, progress] = [topic.subscribe(), { server, next: broadcast.countAt(zxid), zxid }];
          lasting.set(server, progress);
          await slowly();
          await broadcast.follow(messages, progress, slowly);
          await node!.ready();
        }
      };
      const visit = async (): Promise<void> => {
        while (!isOver) {
          await sleep(chance.between(1, 500));
          const [since, index] = [...broadcast.indexes].at(-chance.pick([1, 2, 3, 5, 20])) ?? [];
          if (since === undefined) continue;
          const leave = new AbortController();
          void sleep(chance.between(1, 1000)).then(() => leave.abort());
          const messages = topic.subscribe({ since, signal: leave.signal });
          await broadcast.follow(messages, { server, next: index! + 1, zxid: zxidIn(since) }, () => {});
        }
      };
      return Promise.all([stay(), visit()]);
    };
    return async (client) => {
      const life = lives++;
      const publishing = publish(
        client,
        broadcast,
        () => `${life}:${names++}`,
        () => isOver,
      );
      await Promise.all([publishing, client.node && subscribe(client)]);
    };
  }, options);
