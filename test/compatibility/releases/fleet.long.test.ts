import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { freePortRanges, freePorts } from '../../../examples/support/ports.ts';
import { openAt } from '../../../src/index.ts';
import { Queue, text } from '../../../src/recipes/index.ts';
import { runChildSync } from '../../support/children.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { has } from '../../support/prerequisites.ts';
import { eventually, passes } from '../../support/waiting.ts';
import { run } from '../../unit/cli/in-process.ts';
import { type ExpectedFleet, FLEET_FILE, instanceIn, packFleet, votersOf } from './fleet.ts';
import { mapOf, queueOf, scheduleOf } from './records.ts';
import { serverWith, treeOf } from './release.ts';
import { releases } from './releases.ts';

/* The fleets of released versions keep their identities, watermarks, quarantines, exports and dead letters. */

const THIS_VERSION = 'this version';
const versions = readdirSync(releases).filter((name) => existsSync(join(releases, name, FLEET_FILE)));

it('includes the first release that had fleets', () => expect(versions).toContain('bc18f75c'));

const all = [...versions, THIS_VERSION];
const root = temporaryDirectory('release');
const fileOf = (release: string): string => join(release === THIS_VERSION ? root : join(releases, release), FLEET_FILE);
beforeAll(async () => {
  if (has('tar')) await packFleet(fileOf(THIS_VERSION), await freePortRanges(4, 3));
});

function unpack(release: string): { readonly folder: string; readonly expected: ExpectedFleet } {
  const folder = temporaryDirectory('fleet', { parent: root });
  runChildSync('tar', ['xzf', fileOf(release), '-C', folder]);
  return { folder, expected: JSON.parse(readFileSync(join(folder, 'expected.json'), 'utf8')) as ExpectedFleet };
}

/** The export of this version adds the time of a dead letter to its failure record, which is as old. */
function exportedData(release: string, path: string, { data, stat }: ExpectedFleet['tree'][string]): string | null {
  if (release !== THIS_VERSION || !path.includes('/marks/failures/')) return data;
  const record = JSON.parse(Buffer.from(data!, 'base64').toString());
  return Buffer.from(JSON.stringify({ ...record, time: Number(stat.ctime) })).toString('base64');
}

describe.runIf(has('tar')).each(all)('the fleet of %s', (release) => {
  it('starts at other addresses with its identity, members, znodes and dead letters', async ({ onTestFinished }) => {
    const { folder, expected } = unpack(release);
    const ports = await freePortRanges(4, 3);
    const nodes = await Promise.all(ports.map((_, i) => instanceIn(folder, i, ports, { selfRepair: false })));
    onTestFinished(async () => void (await Promise.all(nodes.map((node) => node.stop()))));
    expect(nodes.map(({ id }) => id)).toEqual(expected.ids);
    for (const node of nodes) {
      expect([node.ensembleId, votersOf(node)]).toEqual([expected.ensembleId, expected.voters]);
      expect(treeOf(node)).toEqual(expected.tree);
    }
    const mails = new Queue(nodes[0].session, '/app/mails', { codec: text });
    const letters: unknown[] = [];
    for await (const letter of mails.deadLetters()) letters.push(letter);
    expect(letters).toMatchObject([
      { value: 'undeliverable', attempts: 2, error: expect.stringContaining('no such mailbox') },
    ]);
    expect(await mails.restore()).toBe(1);
    expect((await mails.takeAll(9)).map(({ value }) => value)).toEqual(['waiting', 'undeliverable']);
  });

  it('has a watermark that reveals a deleted log', async () => {
    const { folder } = unpack(release);
    const files = join(folder, '1', 'version-2');
    for (const name of readdirSync(files)) if (name.startsWith('log.')) rmSync(join(files, name));
    const started = instanceIn(folder, 1, await freePortRanges(4, 3), { selfRepair: false });
    await expect(started).rejects.toMatchObject({ code: 'CORRUPT' });
  });

  it('has a quarantine with the history before the repair', async () => {
    const { folder, expected } = unpack(release);
    const quarantine = join(folder, '0', 'version-2', 'quarantine', 'corrupt-1');
    const past = await openAt(quarantine, { zxid: BigInt(expected.tree['/app/ttl'].stat.czxid) });
    expect([past.getData('/app/ttl')?.text(), past.damage]).toEqual(['x', undefined]);
  });

  it('has an export that imports every znode', async () => {
    const { folder, expected } = unpack(release);
    const [clientPort] = await freePorts(1);
    await using node = serverWith({ dataDir: join(folder, 'imported'), clientHost: '127.0.0.1', clientPort });
    await node.start();
    expect(await run('import', join(folder, 'app.json'), `127.0.0.1:${clientPort}`)).toMatchObject({ code: 0 });
    const exported = Object.entries(expected.tree).filter(
      ([path, { stat }]) => path.startsWith('/app') && stat.ephemeralOwner === '0',
    );
    expect(exported.length).toBeGreaterThan(5);
    expect(treeOf(node)).toMatchObject(
      Object.fromEntries(
        exported.map(([path, znode]) => [path, { data: exportedData(release, path, znode), acl: znode.acl }]),
      ),
    );
  });
});

describe.runIf(has('tar')).each(all.filter((name) => name !== 'bc18f75c'))(
  'the recipes in the fleet of %s',
  (release) => {
    it('keep the deadlines of a map, the ids of a queue and the history of a schedule', async ({ onTestFinished }) => {
      const { folder, expected } = unpack(release);
      const ports = await freePortRanges(4, 3);
      const nodes = await Promise.all(ports.map((_, i) => instanceIn(folder, i, ports, { selfRepair: false })));
      onTestFinished(async () => void (await Promise.all(nodes.map((node) => node.stop()))));
      const [{ session, tree }] = nodes;

      expect(tree.getChildren('/map')).toEqual(expect.arrayContaining(['brief', 'brief and updated']));
      await using map = await mapOf(session);
      await eventually(
        'only the lasting keys are left',
        passes(() => expect(Object.fromEntries(map)).toEqual({ 'permanent/ü': 1, distant: 2 })),
      );

      const queue = queueOf(session);
      for (const id of ['kept/ü', 'waiting/ü', 'delayed/ü']) expect(await queue.put('again', { id }), id).toBe(false);
      expect(await queue.remove('delayed/ü')).toBe(true);
      expect(await queue.run(({ callerId }) => callerId)).toBe('waiting/ü');
      expect(await queue.put('again', { id: 'waiting/ü' })).toBe(true);

      const history = await scheduleOf(session).history();
      expect(history.map(({ status }) => status)).toEqual(expect.arrayContaining(['done', 'failed', 'interrupted']));
      expect(JSON.parse(JSON.stringify(history))).toMatchObject(JSON.parse(expected.history!));
    });
  },
);
