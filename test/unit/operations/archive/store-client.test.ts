import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import { PassThrough, Readable, Writable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { setImmediate as turn } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import { ZabError } from '../../../../src/base/model/errors.ts';
import { nodeFileSystem } from '../../../../src/nodejs/disk/file-system.ts';
import { directoryStore } from '../../../../src/operations/archive/store/directory-store.ts';
import { BadBackup } from '../../../../src/operations/archive/store/download.ts';
import { StoreClient } from '../../../../src/operations/archive/store/store-client.ts';
import { systemClock } from '../../../../src/seams/system-clock.ts';
import { temporaryDirectory } from '../../../support/directories.ts';
import { eventually } from '../../../support/waiting.ts';

/* What a store of the application sees of a call that is abandoned. */

const PIECE = new Uint8Array(10);

/** A client whose timers fire only in `expire`. */
function clientOf(store) {
  const timers = new Set<() => void>();
  const clock = {
    now: () => 0,
    setTimer: (_ms, fire) => timers.add(fire) && fire,
    clearTimer: (fire) => timers.delete(fire),
  };
  const stopped = new AbortController();
  return Object.assign(new StoreClient(store, clock, () => {}, stopped.signal), {
    stop: () => stopped.abort(),
    expire(): void {
      for (const fire of timers) if (timers.delete(fire)) fire();
    },
  });
}

/** Each way to interrupt an upload, with the error of the call. */
const CAUSES = {
  'times out': [({ client }) => client.expire(), 'the store timed out'],
  'is stopped': [({ client }) => client.stop(), 'ABORTED'],
  'loses its source': [({ source }) => source.destroy(new Error('no tree')), 'no tree'],
  'is rejected': [({ reject }) => reject(new Error('connection reset')), 'connection reset'],
  'is resolved early': [({ resolve }) => resolve(), undefined],
};
const WHILE_WRITING = ['times out', 'is stopped', 'loses its source'];

/** Interrupts an upload after its first piece, and then lets its source end, as a closed snapshot can. */
async function interrupt(cause: string, consume: (data: AsyncIterable<Uint8Array>) => unknown): Promise<void> {
  const source = new PassThrough({ objectMode: true });
  let settle = {};
  const client = clientOf({
    write: (_name, data) =>
      new Promise((resolve, reject) => {
        settle = { resolve, reject };
        consume(data);
      }),
  });
  const outcome = client.write('entry', source).catch((error) => error.message);
  source.write(PIECE);
  await eventually('the first piece to be taken', () => source.readableLength === 0);
  const [act, message] = CAUSES[cause];
  act({ client, source, ...settle });
  expect(await outcome).toEqual(message && expect.stringContaining(message));
  source.end();
  await eventually('the end of the source', () => source.closed);
  // Only ticks and promises lie between the source and the store.
  await turn();
}

/** Pipes data as an HTTP client does. Without the listener, each of `errors` would be an uncaught exception. */
function piping(wrap = (data) => data) {
  const [errors, target] = [[], new PassThrough().resume()];
  const consume = (data) =>
    Readable.from(wrap(data))
      .on('error', (error) => errors.push(error))
      .pipe(target);
  return { consume, seen: () => ({ errors, isEnded: target.writableEnded }) };
}

describe('an upload', () => {
  test.for(Object.keys(CAUSES))('that %s neither fails nor ends a piped stream', async (cause) => {
    const { consume, seen } = piping();
    await interrupt(cause, consume);
    expect(seen()).toEqual({ errors: [], isEnded: false });
  });

  test.for(['is rejected', 'is resolved early'])("that %s does not fail the store's own generator", async (cause) => {
    const { consume, seen } = piping(async function* (data) {
      for await (const piece of data) yield piece;
    });
    await interrupt(cause, consume);
    expect(seen()).toEqual({ errors: [], isEnded: false });
  });

  test.for(WHILE_WRITING)('that %s throws into every loop, so that the store can clean up', async (cause) => {
    const outcomes = [];
    await interrupt(cause, async (data) => {
      for (let i = 0; i < 2; i++) outcomes.push(await buffer(data).catch((error) => error));
    });
    expect(outcomes).toEqual([expect.any(Error), expect.any(Error)]);
  });

  test.for(WHILE_WRITING)('that %s destroys the target of a pipeline', async (cause) => {
    const target = new PassThrough().resume();
    await interrupt(cause, (data) => pipeline(data, target).catch(() => {}));
    expect([target.destroyed, target.writableEnded]).toEqual([true, false]);
  });

  test("fails with the store's own error, which passes through a stream of the data", async () => {
    const full = new Writable({ write: (_piece, _encoding, done) => done(new Error('disk full')) });
    let stream: Readable;
    const write = (_name, data) => {
      stream = Readable.from(data);
      return pipeline(stream, full);
    };
    await expect(clientOf({ write }).write('entry', Array(100).fill(PIECE))).rejects.toThrow('disk full');
    await eventually('the stream to close', () => stream.closed);
  });

  test('does not look complete to a store that leaves its loop and tries again', async () => {
    async function write(_name, data): Promise<void> {
      for await (const _ of data) break;
      await buffer(data);
    }
    await expect(clientOf({ write }).write('entry', [PIECE, PIECE])).rejects.toThrow('was abandoned');
  });

  test('of a heartbeat stays complete for a store that is late', async () => {
    let given: AsyncIterable<Uint8Array>;
    const client = clientOf({ write: (_name, data) => new Promise(() => (given = data)) });
    const written = client.write('entry', [PIECE]);
    client.expire();
    await expect(written).rejects.toThrow('the store timed out');
    expect(await buffer(given)).toHaveLength(PIECE.length);
  });

  test('to a directory leaves no file when it is abandoned', async () => {
    const [directory, source] = [temporaryDirectory('store'), new PassThrough()];
    const client = clientOf(directoryStore(directory, nodeFileSystem(), systemClock()));
    const written = client.write('entry', source);
    await eventually('the temporary file', () => readdirSync(directory).length === 1);
    client.stop();
    await expect(written).rejects.toThrow('ABORTED');
    source.end(PIECE);
    await eventually('an empty directory', () => readdirSync(directory).length === 0);
  });
});

describe('a download', () => {
  /** A stream that sends nothing, and fails when it is destroyed, as an aborted response does. */
  const silent = () => new Readable({ read() {}, destroy: (_error, done) => done(new Error('aborted')) });

  test.for(['before', 'after'])('that arrives %s its timeout is destroyed, and its error is handled', async (when) => {
    const stream = silent();
    let arrive: (stream: Readable) => void;
    const client = clientOf({ read: () => new Promise((resolve) => (arrive = resolve)) });
    const read = client.read('entry', () => {}, 'small');
    if (when === 'before') {
      arrive(stream);
      await once(stream, 'newListener');
    }
    client.expire();
    await expect(read).rejects.toThrow('the store timed out');
    arrive(stream);
    await eventually('the stream to close', () => stream.closed);
    expect(stream.listenerCount('error')).toBeGreaterThan(0);
  });

  test('from a generator is left at the first piece after its timeout', async () => {
    const [source, consumed] = [new PassThrough(), []];
    const client = clientOf({ read: () => source[Symbol.asyncIterator]() });
    const read = client.read('entry', (piece) => consumed.push(piece), 'small');
    client.expire();
    await expect(read).rejects.toThrow('the store timed out');
    source.write(PIECE);
    await eventually('the generator to be left', () => source.destroyed);
    expect(consumed).toEqual([]);
  });
});

test('a listing that does not consist of names is a failure, and not an empty store', async () => {
  for (const listed of [undefined, { Contents: [] }, [{ Key: 'a' }]])
    await expect(clientOf({ list: async () => listed }).list()).rejects.toThrow('must resolve to an array of names');
  expect(await clientOf({ list: async () => ['a', undefined] }).list()).toEqual(['a']);
});

describe('the message of a failure', () => {
  const failure = (message: string, fields: object) => Object.assign(new Error(message), fields);
  const refused = Object.assign(new AggregateError([new Error('connect ECONNREFUSED ::1:9000')]), {
    code: 'ECONNREFUSED',
  });

  test.for<[string, unknown]>([
    ['AggregateError: connect ECONNREFUSED ::1:9000 (ECONNREFUSED)', refused],
    [
      'fetch failed: AggregateError: connect ECONNREFUSED ::1:9000 (ECONNREFUSED)',
      new TypeError('fetch failed', { cause: refused }),
    ],
    ['fetch failed: Error (ETIMEDOUT)', new TypeError('fetch failed', { cause: failure('', { code: 'ETIMEDOUT' }) })],
    ['aborted (ECONNRESET)', failure('aborted', { code: 'ECONNRESET' })],
    ['RestError (HTTP 403)', failure('', { name: 'RestError', statusCode: 403 })],
    ['no space (507)', { message: 'no space', code: 507 }],
    ['{"code":"EIO"} (EIO)', { code: 'EIO' }],
    ['undefined', undefined],
  ])('has its cause: %s', async ([message, cause]) => {
    const fail = () => Promise.reject(cause);
    const client = clientOf({ list: fail, write: fail, read: fail, remove: fail });
    const calls = [client.list(), client.write('a', [PIECE]), client.read('a', () => {}, 'small'), client.remove('a')];
    const rejected = { status: 'rejected', reason: expect.objectContaining({ message, cause }) };
    expect(await Promise.allSettled(calls)).toEqual(Array(4).fill(rejected));
  });

  test('leaves the errors of the library as they are', async () => {
    for (const error of [new ZabError('STORAGE_FAILED', 'no disk'), new BadBackup('cut off')])
      await expect(clientOf({ list: () => Promise.reject(error) }).list()).rejects.toBe(error);
  });
});
