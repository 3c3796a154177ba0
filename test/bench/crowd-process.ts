import { answerCalls } from '../../examples/support/processes.ts';
import { ask } from '../compatibility/interop/apache.ts';
import { closeSession, create, createEphemeral, createSequential, list, set, setAll, watchAll } from './frames.ts';
import { LeanClient } from './lean-client.ts';

/* The greedy clients of the row `crowd`, in a process of their own. Each disturbance has a step that prepares it. */

const WORDS = ['srvr', 'stat', 'mntr', 'cons', 'dump', 'wchs', 'wchc', 'wchp'];
const ROUTES = [
  ...['stats', 'monitor', 'connections', 'dump', 'wchs', 'wchc', 'wchp'].map((name) => `commands/${name}`),
  ...['overview', 'sessions', 'watches', 'recipes', 'recipe?kind=queue&path=/jobs', 'search?text=none'].map(
    (name) => `api/${name}`,
  ),
  'api/znode?path=/jobs/entries',
];

let port = 0;
let clients: LeanClient[] = [];
let owner: LeanClient;
let watched: (client: number) => string[];

const range = <T>(length: number, make: (i: number) => T): T[] => Array.from({ length }, (_, i) => make(i));
const itemOf = (i: number): string => `/items/${i}`;

/** Makes `count` requests, a thousand at a time. */
async function repeat(client: LeanClient, count: number, request: (i: number) => Buffer): Promise<void> {
  for (let done = 0; done < count; done += 1000) await client.call(range(1000, (i) => request(done + i)));
}

const restoreWatches = (): Promise<unknown> =>
  Promise.all(clients.map((client, i) => client.call([watchAll(watched(i))])));

async function replaceClients(count: number): Promise<void> {
  await Promise.all(clients.map((client) => client.call([closeSession()])));
  clients = [];
  // Apache ZooKeeper has a short listen backlog.
  while (clients.length < count) clients.push(await LeanClient.open(port));
}

const handlers = {
  prepare: async (given: { port: number; children: number }): Promise<void> => {
    port = given.port;
    const client = await LeanClient.open(port);
    await client.call(['/quiet', '/flood', '/items', '/owned', '/jobs', '/jobs/entries'].map(create));
    await repeat(client, given.children, () => createSequential('/jobs/entries/entry-100-'));
    await repeat(client, 50_000, (i) => create(itemOf(i)));
    await client.call([closeSession()]);
  },
  connect: replaceClients,
  list: async (changes: boolean): Promise<void> => {
    const requests = [...(changes ? [createSequential('/jobs/entries/entry-100-')] : []), list('/jobs/entries')];
    await Promise.all(clients.map((client) => client.call(requests)));
  },
  watch: async ({ count, each, spread }: { count: number; each: number; spread: number }): Promise<void> => {
    await replaceClients(count);
    watched = (client) => range(each, (i) => itemOf((client * each + i) % spread));
    await restoreWatches();
  },
  reconnect: async (): Promise<void> => {
    for (const client of clients) client.close();
    const resume = async ({ session }: LeanClient, i: number): Promise<LeanClient> => {
      const client = await LeanClient.open(port, session);
      await client.call([watchAll(watched(i))]);
      return client;
    };
    clients = await Promise.all(clients.map(resume));
  },
  fire: async (): Promise<void> => {
    const paths = watched(0);
    const notified = (client: LeanClient): Promise<void> =>
      new Promise((resolve) => {
        let left = paths.length;
        client.onEvent = () => --left === 0 && resolve();
      });
    await Promise.all([...clients.map(notified), clients[0].call([setAll(paths)])]);
  },
  own: async (count: number): Promise<void> => {
    owner = await LeanClient.open(port);
    await repeat(owner, count, (i) => createEphemeral(`/owned/${i}`));
  },
  disown: (): Promise<void> => owner.call([closeSession()]),
  words: async (): Promise<void> => {
    await Promise.all(WORDS.map((word) => ask(port, word, 60_000)));
  },
  browse: async (adminPort: number): Promise<void> => {
    for (const route of ROUTES) {
      const response = await fetch(`http://127.0.0.1:${adminPort}/${route}`);
      if (!response.ok) throw new Error(`${route}: ${await response.text()}`);
      await response.arrayBuffer();
    }
  },
  /** One client keeps 20,000 writes in flight until it has made 100,000. */
  flood: (): Promise<void> =>
    new Promise((resolve) => {
      const [client, request] = [clients[0], set('/flood', 100)];
      let left = 100_000;
      client.onAnswer = () => {};
      client.onChunk = () => {
        const count = Math.min(left, 20_000 - client.underWay);
        left -= count;
        if (count > 0) client.send(Array(count).fill(request), 0);
        if (client.underWay === 0) resolve();
      };
      client.onChunk();
    }),
};
export type CrowdHandlers = typeof handlers;

answerCalls(handlers);
