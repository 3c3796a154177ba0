import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { freePorts, loopbackServers } from '../../../examples/support/ports.ts';
import { connect, createEnsembleNode, type Transaction } from '../../../src/index.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { buildRelease } from './release-build.ts';

/* Calls that release 0.3.0 lacks, with its servers and clients. */

const procedures = {
  claim: (tx: Transaction, name: string) => {
    if (tx.exists(`/names/${name}`)) tx.refuse('TAKEN');
    return { result: tx.create(`/names/${name}`).path };
  },
};

test('sets, writing procedures and refusals work through a server of 0.3.0', async () => {
  const folder = temporaryDirectory('calls');
  const old = await buildRelease(folder, 'bc18f75c');
  const [voter, observer] = await loopbackServers(2);
  const [port] = await freePorts(1);
  const servers = [voter, { ...observer, role: 'observer' as const }];
  const nodes = [
    createEnsembleNode({ id: 1, servers, dataDir: join(folder, '1'), procedures }),
    old.createEnsembleNode({ id: 2, servers, dataDir: join(folder, '2'), clientPort: port }),
  ];
  onTestFinished(async () => {
    await Promise.all(nodes.map((node) => node.stop()));
  });
  await Promise.all(nodes.map((node) => node.start()));
  await using current = await connect(`127.0.0.1:${port}`);
  await using oldRemote = await old.connect(`127.0.0.1:${port}`);
  await using oldLocal = await nodes[1].openSession();

  const sets = await Promise.all(['1', '2', '3'].map((data) => current.set('/a/b', data)));
  expect(sets.map(({ created }) => created)).toEqual([true, false, false]);
  expect((await oldLocal.call('claim', 'ada')).result).toBe('/names/ada');
  await expect(current.call('claim', 'ada')).rejects.toMatchObject({ code: 'EXPLICIT_REFUSAL', reason: 'TAKEN' });
  for (const session of [oldRemote, oldLocal])
    await expect(session.call('claim', 'ada')).rejects.toMatchObject({
      code: 'SYSTEM_ERROR',
      outcome: 'not-done',
      message: expect.stringContaining('refused the call: TAKEN'),
    });
});
