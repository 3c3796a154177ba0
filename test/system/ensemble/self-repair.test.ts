import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { freePorts } from '../../../examples/support/ports.ts';
import { createEnsembleNode, DataError, memoryStorage } from '../../../src/index.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { THREAD_FIRST } from '../../support/thorough.ts';
import { eventually } from '../../support/waiting.ts';

/* A corrupt log, on real sockets and disks. */

const cleanups = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

/** A stopped ensemble with the znode /kept. One bit of it is flipped in the log of server 1. */
async function corrupted(size) {
  const folder = temporaryDirectory('repair');
  const ports = await freePorts(2 * size);
  const servers = Array.from({ length: size }, (_, i) => ({
    id: i + 1,
    host: '127.0.0.1',
    quorumPort: ports[i],
    electionPort: ports[size + i],
  }));
  const member = (id, options = {}) => {
    const node = createEnsembleNode({ id, servers, tickTime: 500, dataDir: join(folder, String(id)), ...options });
    cleanups.push(() => node.stop());
    return node;
  };
  const nodes = servers.map(({ id }) => member(id));
  await Promise.all(nodes.map((node) => node.start()));
  await (await nodes[0].openSession()).create('/kept');
  const files = join(folder, '1', 'version-2');
  const findLog = () =>
    readdirSync(files).find((name) => name.startsWith('log.') && readFileSync(join(files, name)).includes('/kept'));
  await eventually('server 1 has logged it', () => findLog() !== undefined);
  await Promise.all(nodes.map((node) => node.stop()));
  const log = join(files, findLog());
  const bytes = readFileSync(log);
  bytes[bytes.indexOf('/kept')] ^= 1;
  writeFileSync(log, bytes);
  return { member, files, ensembleId: nodes[0].ensembleId };
}

test.each(THREAD_FIRST)('a corrupt member waits for a healthy quorum and resumes (thread: %s)', async (thread) => {
  const { member, files, ensembleId } = await corrupted(3);
  const refused = member(1, { thread });
  await expect(refused.start()).rejects.toBeInstanceOf(DataError);
  await refused.stop();

  const promised = readFileSync(join(files, 'acceptedEpoch'));
  const [lines, errors] = [[], []];
  const node = member(1, { thread, selfRepair: true, logger: (_level, text) => lines.push(text) });
  node.on('dataError', (error) => errors.push(error));
  const starting = [node.start(), member(2).start()];
  await eventually('it says why it waits', () =>
    lines.some((line) => line.includes('waiting for a quorum of the other voters')),
  );
  expect([node.serving, readFileSync(join(files, 'acceptedEpoch'))]).toEqual([false, promised]);
  await Promise.all([...starting, member(3).start()]);
  expect([node.tree.exists('/kept') !== undefined, node.ensembleId]).toEqual([true, ensembleId]);
  expect(errors).toMatchObject([{ name: 'ZabError', code: 'CORRUPT' }]);
  expect(readdirSync(join(files, 'quarantine'))).toEqual(['corrupt-1']);
});

test('the only voter has no peer to repair from, and leaves its files alone', async () => {
  const { member, files } = await corrupted(1);
  const before = readdirSync(files);
  await expect(member(1, { selfRepair: true }).start()).rejects.toMatchObject({ code: 'CORRUPT' });
  expect(readdirSync(files)).toEqual(before);
});

test('selfRepair is refused with a storage that cannot quarantine', () => {
  const storage = Object.assign(memoryStorage(), { quarantine: undefined });
  const servers = [{ id: 1, host: '127.0.0.1', quorumPort: 1, electionPort: 2 }];
  expect(() => createEnsembleNode({ id: 1, servers, storage, selfRepair: true })).toThrow(/selfRepair/);
});
