import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { freePorts } from '../../../../examples/support/ports.ts';
import type { EnsembleNode } from '../../../../src/index.ts';
import { connect, createEnsembleNode } from '../../../../src/index.ts';
import { temporaryDirectory } from '../../../support/directories.ts';

let dataDir: string;
let port: number;

beforeEach(async () => {
  dataDir = temporaryDirectory('timers');
  [port] = await freePorts(1);
});
afterEach(() => {
  vi.useRealTimers();
});

function replica(): EnsembleNode {
  const servers = [{ id: 1, host: '127.0.0.1', quorumPort: 1, electionPort: 2 }];
  return createEnsembleNode({ id: 1, standalone: true, servers, dataDir, clientPort: port, clientHost: '127.0.0.1' });
}

/** Everything that can be faked, as Jest does by default. */
const fakeTimers = () =>
  vi.useFakeTimers({
    toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'setImmediate', 'queueMicrotask', 'performance', 'Date'],
  });

test('a replica and a client work while a test has fake timers in place', async () => {
  fakeTimers();
  vi.setSystemTime(1_000_000);
  const node = replica();
  await node.start();
  const session = await connect(`127.0.0.1:${port}`);
  const { stat } = await session.create('/a');
  expect(stat.ctime).toBe(1_000_000);
  await session.close();
  await node.stop();
  // A port that is gone is noticed too.
  await expect(connect(`127.0.0.1:${port}`, { openTimeout: 100 })).rejects.toMatchObject({ code: 'CONNECTION_LOSS' });
  await replica().stop();
});

test('fake timers can be installed before the library is imported', async () => {
  fakeTimers();
  vi.resetModules();
  const library = await import('../../../../src/index.ts');
  const node = await library.createEnsembleNode({ dataDir, clientPort: port, clientHost: '127.0.0.1' });
  const session = await library.connect(`127.0.0.1:${port}`);
  await session.create('/a');
  await session.close();
  await node.stop();
  const late = library.connect(`127.0.0.1:${port}`, { openTimeout: 20 });
  await expect(late).rejects.toMatchObject({ code: 'CONNECTION_LOSS' });
});

test('a client that connected earlier keeps working', async () => {
  const node = replica();
  await node.start();
  const session = await connect(`127.0.0.1:${port}`);
  fakeTimers();
  await session.create('/a');
  await session.close();
  await node.stop();
});
