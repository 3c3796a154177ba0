import { expect } from 'vitest';
import { OPEN_ACL, Perms, READ_ACL } from '../../../src/index.ts';
import { createTestEnsemble } from '../../../src/testing/index.ts';
import { run } from '../../unit/cli/in-process.ts';

/** Copies a subtree to a running ZooKeeper server, and exports it from its port and from its files. */
export async function checkSubtreeCopy(address: string, dataDir: string): Promise<void> {
  const ours = await createTestEnsemble({ size: 1, clientPorts: true });
  const local = await ours.openSession();
  await local.create('/tree', Uint8Array.of(0, 255), { acl: [{ ...OPEN_ACL[0], perms: Perms.READ | Perms.CREATE }] });
  await local.create('/tree/jobs', null, { mode: 'container' });
  const add = () => local.create('/tree/jobs/n-', '', { mode: 'persistentSequential' });
  const [, ...deleted] = await Promise.all(Array.from({ length: 600 }, add));
  await local.multi(deleted.map(({ path }) => ({ type: 'delete', path })));
  await local.setAcl('/tree/jobs', READ_ACL);
  await local.create('/tree/later', null, { mode: 'container' });
  try {
    expect(await run('copy', ours.connectString, '/tree', address)).toMatchObject({ code: 0, stderr: '' });
    const [original, copy] = [await run('export', ours.connectString, '/tree'), await run('export', address, '/tree')];
    expect(copy.stderr).toContain('the server does not report modes');
    const { znodes } = JSON.parse(original.stdout);
    // The leader keeps a container that was given an ACL, so its copy is persistent.
    expect([znodes[1].mode ?? 'persistent', znodes[1].nextSequence, znodes.at(-1).mode]).toEqual([
      'persistent',
      600,
      'container',
    ]);
    expect(JSON.parse(copy.stdout).znodes).toEqual(znodes.map((znode) => ({ ...znode, mode: undefined })));
    expect(JSON.parse((await run('export', dataDir, '/tree')).stdout).znodes).toEqual(znodes);
    expect(await run('copy', address, '/tree', '/tree/jobs/x')).toMatchObject({
      stderr: expect.stringMatching(/NO_AUTH.*Nothing was changed/),
    });
  } finally {
    await ours.close();
  }
}
