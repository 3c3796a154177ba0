import { once } from 'node:events';
import { createServer } from 'node:net';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { freePortRanges } from '../../../examples/support/ports.ts';
import { createEnsembleNode, memoryStorage } from '../../../src/index.ts';
import { bundle } from '../../support/bundle.ts';
import { type Ended, RunningChild } from '../../support/children.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { afterTest } from '../../support/scope.ts';
import { sample } from '../../support/thorough.ts';

/* How a node ends if the application does not say: after a failure, and at the end of an `await using` block. */

const PROGRAM = fileURLToPath(await bundle(new URL('./children/failing.ts', import.meta.url)));
const host = '127.0.0.1';
const at = (port: number) => ({ host, quorumPort: port + 1, electionPort: port + 2 });

/** The options of each way to start. Only `port` to `port + 2` are the node's own. */
const FORMS = {
  single: async () => ({}),
  member: async (port: number) => ({ id: 1, servers: [{ id: 1, ...at(port) }] }),
  fleet: async (port: number) => ({
    name: 'shop',
    discover: `${host}:${port}`,
    voters: 1,
    backups: { to: temporaryDirectory('backups') },
  }),
  async join(port: number) {
    const servers = [{ id: 1, ...at(port + 3) }];
    const member = createEnsembleNode({ id: 1, servers, reconfigEnabled: true, storage: memoryStorage() });
    afterTest(() => member.stop());
    await member.start();
    return { join: `${host}:${port + 5}`, self: at(port) };
  },
};

async function run(form: keyof typeof FORMS, more: object, handler = 'none'): Promise<Ended> {
  const [port] = await freePortRanges(1, 6);
  const options = { ...(await FORMS[form](port)), dataDir: temporaryDirectory('failing'), ...more };
  return new RunningChild(process.execPath, [PROGRAM, JSON.stringify(options), handler]).ended();
}

describe.concurrent.each(
  sample(
    [
      ['single', false],
      ['single', true],
      ['member', false],
      ['fleet', false],
      ['fleet', true],
      ['join', false],
    ] as const,
    3,
  ),
)('%s, thread: %s', (form, thread) => {
  test('a failure that nothing handles ends the process', async () => {
    expect(await run(form, { thread })).toMatchObject({ code: 1, stderr: expect.stringContaining('STORAGE_FAILED') });
  });

  test('a failure during the start only rejects the start', async () => {
    const [clientPort] = await freePortRanges(1, 1);
    const occupant = createServer().listen(clientPort, host);
    afterTest(() => void occupant.close());
    await once(occupant, 'listening');
    const ended = await run(form, { thread, clientPort, clientHost: host, releaseTimeout: 0 });
    expect(ended).toMatchObject({ code: 0, stdout: 'handled PORT_UNAVAILABLE\n' });
  });
});

test.concurrent.each(['fatal', 'closed'])('a process that handles %s outlives its replica', async (handler) => {
  expect(await run('fleet', {}, handler)).toMatchObject({ code: 0, stdout: 'handled STORAGE_FAILED\n' });
});

test('a failure between the first quorum and the end of a join only rejects the start', async () => {
  const [port] = await freePortRanges(1, 6);
  const storage = memoryStorage();
  const append = storage.append.bind(storage);
  let isServing = false;
  storage.append = (...args) =>
    isServing ? (args.at(-1) as (error: Error) => void)(new Error('no space left')) : append(...args);
  // The first write after its start is the session with which the server adds itself.
  const audit = (line: string) => void (isServing ||= line.includes('serverStart'));
  await expect(createEnsembleNode({ ...(await FORMS.join(port)), storage, audit })).rejects.toThrow();
  expect(isServing).toBe(true);
  // An unhandled rejection would be reported in this turn, and fail the test.
  await new Promise((resolve) => setImmediate(resolve));
});

test('await using closes the sessions of a node, so that the next holder need not wait', async () => {
  const dataDir = temporaryDirectory('disposed');
  {
    await using node = await createEnsembleNode({ dataDir });
    await node.session.create('/mine', '', { mode: 'ephemeral' });
  }
  await using next = await createEnsembleNode({ dataDir });
  expect(next.tree.exists('/mine')).toBeUndefined();
});
