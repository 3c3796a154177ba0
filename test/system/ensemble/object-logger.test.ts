import { randomBytes } from 'node:crypto';
import { expect, test } from 'vitest';
import { freePortRanges } from '../../../examples/support/ports.ts';
import { loggerOf } from '../../../src/client/session/logging.ts';
import { connect, createEnsembleNode, type LogLevel, type ObjectLogger } from '../../../src/index.ts';
import { eventually } from '../../support/waiting.ts';
import { scratch } from '../../unit/operations/archive/server.ts';

/** Like pino, it has its methods on a prototype, and they need `this`. */
class Recorder implements ObjectLogger {
  readonly calls: [LogLevel, ...unknown[]][] = [];

  debug(...line: unknown[]): void {
    this.calls.push(['debug', ...line]);
  }

  info(...line: unknown[]): void {
    this.calls.push(['info', ...line]);
  }

  warn(...line: unknown[]): void {
    this.calls.push(['warn', ...line]);
  }

  error(...line: unknown[]): void {
    this.calls.push(['error', ...line]);
  }
}

const line = (level: LogLevel, text: string, fields: object = {}): unknown[] => [
  level,
  expect.objectContaining(fields),
  expect.stringContaining(text),
];

test.for([false, true])('an instance logs to an object, with thread: %s', async (thread) => {
  const logger = new Recorder();
  const [port] = await freePortRanges(1, 3);
  const fleet = { discover: `127.0.0.1:${port}`, voters: 1, secret: randomBytes(32).toString('hex') };
  await using node = await createEnsembleNode({ ...fleet, dataDir: scratch()('data'), thread, logger, audit: true });
  const error = new Error('broken');
  node.watch('/watched', () => Promise.reject(error));
  await node.session.create('/watched');
  await eventually('the audit line', () => logger.calls.some(([, , text]) => `${text}`.includes('znode=/watched')));
  expect(logger.calls).toContainEqual(line('info', 'starting as an instance', { server: node.id }));
  expect(logger.calls).toContainEqual(line('info', 'recovered to', { server: node.id }));
  expect(logger.calls).toContainEqual(line('error', 'a listener of the application failed', { err: error }));
});

test('a client logs to an object', async () => {
  await using node = await createEnsembleNode({ dataDir: scratch()('data'), clientHost: '127.0.0.1', clientPort: 0 });
  const options = { logger: new Recorder() };
  await using _session = await connect(`127.0.0.1:${node.ports.client}`, options);
  expect(options.logger.calls).toContainEqual(line('info', 'Session establishment complete'));
});

test.for([false, true])('a server that waits to join logs to an object, with thread: %s', async (thread) => {
  const [port] = await freePortRanges(1, 3);
  const stop = new AbortController();
  const logger = Object.assign(new Recorder(), { warn: (_fields: object, text: string) => stop.abort(text) });
  const self = { host: '127.0.0.1', quorumPort: port + 1, electionPort: port + 2 };
  const options = { join: `127.0.0.1:${port}`, self, dataDir: scratch()('data'), thread, logger, signal: stop.signal };
  await expect(createEnsembleNode(options)).rejects.toMatchObject({ code: 'ABORTED' });
  expect(stop.signal.reason).toContain(`${port}`);
});

test('an object without all levels is refused', async () => {
  const logger = { log() {}, warn() {}, error() {}, debug() {} } as never;
  const message = expect.stringContaining(
    'option logger: must be a function, or an object with the methods debug, info',
  );
  await expect(connect('127.0.0.1:1', { logger })).rejects.toMatchObject({ code: 'BAD_OPTIONS', message });
  await expect(createEnsembleNode({ dataDir: scratch()('data'), logger })).rejects.toMatchObject({ message });
});

test('a logger like console or winston gets the message first, and an error as its stack', () => {
  const target = Object.assign(new Recorder(), { log() {} });
  const error = new Error('broken');
  loggerOf(target)?.('info', 'plain');
  loggerOf(target)?.('error', 'failed', { server: 1, error });
  expect(target.calls).toEqual([
    ['info', 'plain'],
    ['error', 'failed', { server: 1, error: error.stack }],
  ]);
});

test('pino keeps its order with a custom level log, and can change its level', () => {
  const target = Object.assign(new Recorder(), { log() {}, bindings() {} });
  const logger = loggerOf(target);
  logger?.('debug', 'shown', { error: 'text' });
  target.debug = () => {};
  logger?.('debug', 'hidden');
  expect(target.calls).toEqual([['debug', { error: 'text' }, 'shown']]);
});

test('a plain object gets the message first, or something that reads as the message', () => {
  const lines: unknown[] = [];
  const loggerWith = (write: (...line: never[]) => unknown) =>
    loggerOf({ debug: write, info: write, warn: write, error: write } as ObjectLogger)!;
  loggerWith((message) => lines.push(message))('info', 'one', { server: 1 });
  loggerWith((message, _more) => lines.push(`${message}`))('info', 'two', { server: 1 });
  loggerWith((fields, message) => lines.push([fields, message]))('info', 'three', { server: 1 });
  expect(lines).toEqual(['one', 'two', [{ server: 1 }, 'three']]);
});
