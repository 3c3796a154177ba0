import { afterEach, beforeEach, expect, test } from 'vitest';
import { createEnsembleNode, type EnsembleNode, lineLogger, memoryStorage } from 'zab-ensemble';
import { Queue, Schedule, text } from 'zab-ensemble/recipes';
import { eventually } from '../../../support/waiting.ts';

/* What reaches the logger, a dead letter and a history. These tests use a real node, because a simulation has no stacks. */

let node: EnsembleNode;
let queue: Queue<string>;
let lines: string[];
const codec = text;

beforeEach(async () => {
  lines = [];
  const logger = lineLogger({ level: 'warn', write: (line) => void lines.push(line) });
  node = await createEnsembleNode({ storage: memoryStorage(), logger });
  queue = new Queue(node.session, '/queue', { codec }).on('deadLetter', () => {});
});

afterEach(async () => {
  await node.shutdown();
});

function renderInvoice(detail = ''): never {
  throw new TypeError(`no customer ${detail}`);
}

function sendInvoice(): never {
  throw new Error('no address');
}

async function deadLetters(count: number) {
  await eventually('the dead letters', async () => (await queue.counts()).setAside === count);
  const letters = [];
  for await (const letter of queue.deadLetters()) letters.push(letter);
  return letters;
}

test('each place that throws is logged once with its stack, although every job succeeds in the end', async () => {
  await queue.put('first', { id: 'order-7' });
  await queue.putAll([...Array.from({ length: 50 }, (_, i) => `${i}`), 'last']);
  void queue.work(({ value }, attempt) => attempt > 1 || (value === 'last' ? sendInvoice() : renderInvoice(value)), {
    backoff: () => 0,
  });
  await eventually('an empty queue', async () => !Object.values(await queue.counts()).some(Boolean));
  expect(lines).toEqual([
    expect.stringMatching(/attempt 1 of .*order-7.*no customer first.* at renderInvoice/),
    expect.stringContaining('at sendInvoice'),
  ]);
});

test('thrown values without a stack are told apart by their type', async () => {
  const thrown = ['rate limited for 1 s', 'rate limited for 2 s', { status: 401 }, new Response()];
  await queue.putAll(Object.keys(thrown));
  void queue.work(({ value }) => Promise.reject(thrown[Number(value)]), { attempts: 1 });
  await deadLetters(thrown.length);
  expect(lines).toEqual(['limited for 1', '401', 'Response'].map((part) => expect.stringContaining(part)));
});

test('many failing queues have a bounded rate, and suppress no other warning', async () => {
  const queues = Array.from({ length: 120 }, (_, i) => new Queue(node.session, `/customers/${i}`, { codec }));
  await Promise.all(queues.map((one) => one.put('a')));
  for (const one of queues) void one.work(sendInvoice, { attempts: 1 });
  await eventually('all dead letters', () => lines.filter((line) => line.includes('dead letter')).length === 120);
  expect(lines.filter((line) => line.includes('sendInvoice'))).toHaveLength(100);
});

test('a dead letter keeps the frames behind a long message, and those of a cause', async () => {
  await queue.putAll(['long', 'wrapped']);
  const handler = ({ value }: { value: string }) => {
    if (value === 'long') renderInvoice('x\n'.repeat(5000));
    try {
      sendInvoice();
    } catch (cause) {
      throw { message: 'not sent', cause };
    }
  };
  void queue.work(handler, { attempts: 1 });
  const [long, wrapped] = await deadLetters(2);
  expect(long.stack).toMatch(/^TypeError: no customer x\n +at renderInvoice/);
  expect(long.stack!.length).toBeLessThanOrEqual(1000);
  expect(wrapped.stack).toContain('at sendInvoice');
});

test('a history keeps the stacks of its latest failures', async () => {
  const schedule = new Schedule(node.session, '/report', { every: 5, keep: 100 }).on('failed', () => {});
  void schedule.run(() => renderInvoice());
  const failures = async () => (await schedule.history()).filter(({ status }) => status === 'failed');
  await eventually('six failures', async () => (await failures()).length >= 6);
  expect((await failures()).slice(0, 6).map(({ stack }) => stack)).toEqual([
    ...Array(5).fill(expect.stringContaining('at renderInvoice')),
    undefined,
  ]);
});

test('a run that is retried is logged with its stack', async () => {
  const schedule = new Schedule(node.session, '/report', { every: 50, attempts: 2, backoff: () => 0 });
  void schedule.on('missed', () => {}).run((_, attempt) => attempt > 1 || renderInvoice());
  await eventually('a line', () => lines.length > 0);
  expect(lines).toEqual([expect.stringMatching(/attempt 1 for .* at renderInvoice/)]);
});

test('no thrown value stops a worker', async () => {
  const { proxy, revoke } = Proxy.revocable({}, {});
  revoke();
  const circular = new Error('circular');
  circular.cause = circular;
  const trap = Object.defineProperty(new Error('trap'), 'stack', { get: sendInvoice });
  const thrown = [undefined, null, 1n, Symbol('odd'), Object.create(null), proxy, circular, trap];
  const fail = (value: string) => {
    throw thrown[Number(value.slice(1))];
  };
  const decode = (data: Uint8Array) =>
    text.decode(data).startsWith('c') ? fail(text.decode(data)) : text.decode(data);
  await queue.putAll(thrown.flatMap((_, i) => [`c${i}`, `h${i}`]));
  const consumer = new Queue<string>(node.session, '/queue', { codec: { ...text, decode }, unreadableTimeout: 0 });
  const options = { attempts: 2, backoff: (_: number, error: unknown) => Promise.reject(error) };
  void consumer.work(({ value }) => fail(value), options);
  expect(await deadLetters(2 * thrown.length)).toHaveLength(2 * thrown.length);
});
