import { expect, it } from 'vitest';
import { TreeRecovery } from '../../../../src/server/replica/tree-recovery.ts';
import { ZnodeTree } from '../../../../src/tree/tree.ts';
import { TreeLoader } from '../../../../src/tree/tree-loader.ts';
import { Past, type PastFile } from '../../../simulation/scenarios/past.ts';
import { sample } from '../../../support/thorough.ts';
import { LabDisk } from '../../testing/lab-disk.ts';

/**
 * Finds out whether an entry follows a snapshot that has begun and not ended: programs with a sink of their own would
 * keep a part of it.
 */
class StrictRecovery extends TreeRecovery {
  #isOpen = false;

  override begin(...args: Parameters<TreeRecovery['begin']>): void {
    this.#isOpen = true;
    super.begin(...args);
  }

  override end(...args: Parameters<TreeRecovery['end']>): void {
    super.end(...args);
    this.#isOpen = false;
  }

  override entry(...args: Parameters<TreeRecovery['entry']>): void {
    if (this.#isOpen) throw new Error('an entry follows a part of a snapshot');
    super.entry(...args);
  }
}

const state = {
  configOf: () => null,
  emptyTree: () => new ZnodeTree({ digest: true }),
  newLoader: () => new TreeLoader({ digest: true }),
};

/** Everything that a recovery of these files makes of them: each path with its data and Stat. */
async function treeOf(files: readonly PastFile[]) {
  const disk = new LabDisk();
  for (const [name, content] of files) disk.put(`/d/${name}`, content);
  const calls = disk.storage({ dataDir: '/d' });
  await calls.open();
  const recovery = new StrictRecovery(state as never);
  await disk
    .driven({ recover: () => new Promise((done) => calls.storage.recover(recovery, (error) => done(error))) })
    .recover()
    .then((error) => {
      if (error) throw error;
    });
  await calls.close();
  const { tree } = recovery;
  return {
    digest: tree.digest().toString(),
    znodes: [...tree.walk('/')].map(([path, { octets, stat }]) => JSON.stringify([path, octets, stat])).sort(),
  };
}

const past = new Past();
for (let i = 1; i <= 4; i++) past.create(1, i, `/early-${i}`);
const older = past.snapshot();
for (let i = 5; i <= 12; i += 2) past.create(1, i, `/late-${i}`).create(1, i + 1, `/early-1/child-${i}`);
const newest = past.snapshot();
past.create(2, 1, '/last');
const log = past.log(0, past.entries.length);

it.each([
  ['an older one', [older]],
  ['the whole log', []],
])('whichever byte of the newest snapshot is corrupt, %s gives the same tree', async (_what, others) => {
  const whole = await treeOf([newest, ...others, log]);
  expect(whole.znodes).toHaveLength(17);
  const [name, bytes] = newest;
  for (const at of sample([...bytes.keys()], 5)) {
    const damaged = Uint8Array.from(bytes);
    damaged[at] ^= 0x81;
    expect(await treeOf([[name, damaged], ...others, log]), `byte ${at}`).toEqual(whole);
  }
});
