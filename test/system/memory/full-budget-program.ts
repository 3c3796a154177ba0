import { createEnsembleNode, type Logger, type ZabError } from '../../../src/index.ts';
import { Group, json, Lock, mirrorTree, Queue, SharedMap, text } from '../../../src/recipes/index.ts';

/* Fills the budget with one shape of data, or starts its consumer: `node program fill|consume SHAPE DIRECTORY`. */

const HOUR = 3_600_000;
const BATCH = 500;
/** A worker that makes progress has had this many jobs. */
const JOBS = 500;

const [step, name, dataDir] = process.argv.slice(2);
/** The reserve has room for the longer names of only so many elements. From then on a worker just waits. */
const noSpace = new AbortController();
const logger: Logger = (_, line) => void (line.includes('has no space') && noSpace.abort());
const node = await createEnsembleNode({ dataDir, logger });
const { session } = node;
const queue = new Queue(session, '/jobs', { codec: text });
const openMap = () => SharedMap.open(node, '/map', { codec: json() });

/** Writes until the budget refuses, or the tree has this `part` of it. Prints how many writes it has admitted. */
async function fill(write: (i: number) => Promise<unknown>, part = Number.POSITIVE_INFINITY): Promise<void> {
  let [count, isFull] = [0, false];
  const refused = (error: ZabError): void => {
    if (error.code !== 'QUOTA_EXCEEDED') throw error;
    isFull = true;
  };
  for (; !isFull; count += BATCH) {
    await Promise.all(Array.from({ length: BATCH }, (_, i) => write(count + i).catch(refused)));
    const { memoryBudgetUsed = 0, memoryBudget = 0 } = node.metrics();
    isFull ||= memoryBudgetUsed > part * memoryBudget;
  }
  console.log(`${count} writes`);
}

const puts = (optionsOf: (i: number) => object) => () => fill((i) => queue.put('0', optionsOf(i)));
const [plain, ownKeys] = [puts(() => ({})), puts((i) => ({ orderingKey: `${i}` }))];

/** Runs a worker until `count` calls of `handler` have started. */
async function work(count = JOBS, handler: Parameters<typeof queue.work>[0] = () => {}): Promise<void> {
  const stop = new AbortController();
  let jobs = 0;
  const counted: typeof handler = (job, attempt) => {
    if (++jobs === count) stop.abort();
    return handler(job, attempt);
  };
  const signal = AbortSignal.any([stop.signal, noSpace.signal]);
  await queue.on('failed', () => {}).work(counted, { concurrency: 64, backoff: () => HOUR, signal });
  console.log(`${jobs} jobs`);
}

const length = async (): Promise<number> => (await queue.counts()).entries;

async function failAll(): Promise<void> {
  await work(await length(), () => Promise.reject('the receiver is down'));
}

async function rejectAll(): Promise<void> {
  const [stop, count] = [new AbortController(), await length()];
  let rejected = 0;
  const reject = (): never => {
    if (++rejected === count) stop.abort();
    throw new Error('unknown kind');
  };
  await new Queue(session, '/jobs', { codec: json(reject) }).work(() => {}, { concurrency: 64, signal: stop.signal });
}

async function fillMap(value: unknown, options = {}, part?: number): Promise<void> {
  const map = await openMap();
  await fill((i) => map.set(`${i}`, value, options), part);
}

/** Znodes that stand for those of other sessions. */
async function children(parent: string, prefix: string): Promise<void> {
  await session.create(parent);
  await fill(() => session.create(`${parent}/${prefix}`, '', { mode: 'persistentSequential' }));
}

const OBJECTS = Array.from({ length: 100 }, () => ({ a: {} }));

const SHAPES = {
  jobs: [plain, work],
  'jobs that are rejected': [plain, rejectAll],
  'delayed jobs': [puts(() => ({ delay: 1 })), work],
  'jobs with ids': [puts((i) => ({ id: `${i}`, keepId: HOUR })), work],
  'a key for each job': [ownKeys, work],
  'a key for two jobs': [puts((i) => ({ orderingKey: `${i >> 1}` })), work],
  'keys that fail': [ownKeys, failAll],
  'keys that are rejected': [ownKeys, rejectAll],
  'jobs in short queues': [
    () => fill((i) => new Queue(session, `/short/${Math.floor(i / 900)}`, { codec: text }).put('0')),
    async () => {
      const { children } = await session.getChildren('/short');
      for (const child of children) await new Queue(session, `/short/${child}`, { codec: text }).tryTake();
    },
  ],
  'keys beside a map': [() => fillMap(OBJECTS, {}, 0.4).then(ownKeys), () => openMap().then(() => work())],
  'entries with a ttl': [() => fillMap(0, { ttl: HOUR }), openMap],
  'entries of small objects': [() => fillMap(OBJECTS), openMap],
  'a mirror': [() => children('/tree', ''), () => mirrorTree(session, '/tree').ready()],
  'members of a group': [
    () => children('/group', ''),
    async () => {
      await using group = new Group(session, '/group');
      await group.ready().catch((error: ZabError) => error.code === 'QUOTA_EXCEEDED' || Promise.reject(error));
    },
  ],
  'contenders of a lock': [
    () => children('/lock', 'lock-'),
    () => new Lock(session, '/lock').acquire({ timeout: 3000 }).catch((error: ZabError) => console.log(error.code)),
  ],
} satisfies Record<string, [fill: () => Promise<unknown>, consume: () => Promise<unknown>]>;

export type Shape = keyof typeof SHAPES;

await SHAPES[name as Shape][step === 'fill' ? 0 : 1]();
await node.shutdown();
