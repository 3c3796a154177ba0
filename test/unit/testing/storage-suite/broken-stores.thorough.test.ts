import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { storageConformance } from '../../../../src/testing/conformance/storage/suite.ts';
import { temporaryDirectory } from '../../../support/directories.ts';
import { printedLines } from '../../../support/printed.ts';
import { LabDisk } from '../lab-disk.ts';
import { BROKEN, FIELDS, first, znodes } from './broken-stores.ts';
import { type Edit, editedHarness } from './edited-store.ts';

const contract = readFileSync(new URL('../../../../src/seams/storage.ts', import.meta.url), 'utf8').replace(
  /\n *\* /g,
  ' ',
);

/** Runs one case on the edited example, in simulated time. A skip rejects. */
function run(test: string, ...edits: Edit[]): Promise<void> {
  const { clock, kernel } = new LabDisk().machine;
  const harness = editedHarness([...edits, ['synchronous = FULL', 'synchronous = OFF']]);
  const cases = storageConformance(async () => ({ ...harness(temporaryDirectory('broken')), clock }));
  const found = cases.find(({ name }) => name.startsWith(test)) ?? expect.unreachable(test);
  return kernel.keepRunning(found.run({ skip: (reason: string) => expect.unreachable(`skipped: ${reason}`) }));
}

describe('storageConformance', () => {
  for (const [words, test, error, ...bug] of BROKEN) {
    it(`enforces "${words}" with ${error} in "${test}"`, async () => {
      expect(contract.includes(words), 'the contract has these words').toBe(true);
      await expect(run(test, ...bug)).rejects.toThrow(error);
    });
  }

  it.each([
    'path: n.path.toLowerCase()',
    'data: n.data || null',
    'data: n.data && n.data.slice(0, 65535)',
    'aclKey: n.aclKey | 0',
    'czxid: n.mzxid',
    'pzxid: n.czxid',
    'ephemeralOwner: Long.fromNumber(n.ephemeralOwner.toNumber(), true)',
    'ctime: n.ctime >>> 0',
    'mtime: BigInt(n.mtime)',
    'version: n.version >>> 0',
    'cversion: n.aversion',
    'aversion: 0',
  ])('names the znode and the field for %s', async (field) => {
    await expect(run(FIELDS, znodes(field))).rejects.toThrow(new RegExp(`^znode ".*", ${field.split(':')[0]}`));
  });

  it('names a silent method in a warning too', async () => {
    const printed = printedLines();
    await expect(run('an empty store', first('recover', 'return'))).rejects.toThrow('recover has not called');
    expect(printed).toContainEqual(expect.stringContaining('recover has not called'));
  });

  it.each<[string, Edit]>([
    ['a callback without null', ['done(null, value)', 'done(undefined, value)']],
    ['an async method that calls back', ['  installSnapshot(', 'async $&']],
    ['sessions and ACL keys in another order', ['sink.begin', 'head.sessions.reverse(); head.acls.reverse(); $&']],
    ['fields in another order', ['nodes(nodes)', 'nodes(nodes.map((n) => ({ pzxid: n.pzxid, ...n })))']],
  ])('accepts %s', (_, edit) => run(FIELDS, edit));

  it('skips the test of the lock if reopen() copies the data', async () => {
    const copying: Edit = ['    reopen,', 'reopen() { this.crash(); return reopen() },'];
    await expect(run('an open store', copying)).rejects.toThrow('skipped: reopen() of the harness copies');
  });
});
