import { cpSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { createEnsembleNode, type EnsembleNode, type FleetOptions } from '../../../src/index.ts';
import { Queue, text } from '../../../src/recipes/index.ts';
import { runChildSync } from '../../support/children.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { eventually } from '../../support/waiting.ts';
import { run } from '../../unit/cli/in-process.ts';
import { writeRecords } from './records.ts';
import { type Expected, treeOf } from './release.ts';

/** The file that {@link packFleet} makes, in the directory of a release. */
export const FLEET_FILE = 'fleet.tar.gz';

/** `expected.json` in that file. */
export interface ExpectedFleet {
  readonly ensembleId: string;
  /** Of the directories `0` to `3`. */
  readonly ids: readonly number[];
  readonly voters: readonly number[];
  readonly tree: Expected['tree'];
  /** What {@link writeRecords} returned. Release 0.3.0 has no such records. */
  readonly history?: string;
}

/** Starts the instance with the directory `index` in `folder`. No voter is replaced while a test runs. */
export const instanceIn = (
  folder: string,
  index: number,
  ports: readonly number[],
  options: Partial<FleetOptions> = {},
): Promise<EnsembleNode> =>
  createEnsembleNode({
    name: 'shop',
    secret: 'of the release',
    discover: ports.map((port) => `127.0.0.1:${port}`),
    port: ports[index],
    replaceAfter: 600_000,
    dataDir: join(folder, String(index)),
    ...options,
  });

export const votersOf = ({ members }: EnsembleNode): number[] =>
  members.servers.filter(({ role }) => role !== 'observer').map(({ id }) => id);

/**
 * Packs the directories of four running instances on `ports`, with a dead letter in `/app/mails`. Instance 0 has
 * repaired itself, so it has a quarantine. `app.json` is an export of `/app`.
 */
export async function packFleet(file: string, ports: readonly number[]): Promise<void> {
  const folder = temporaryDirectory('release');
  const live = join(folder, 'live');
  const nodes = await Promise.all(ports.map((_, i) => instanceIn(live, i, ports)));
  try {
    await fill(nodes[1]);
    const writer = await nodes[1].openSession();
    const history = await writeRecords(writer);
    await writer.close();
    await nodes[0].sync();
    await nodes[0].stop();
    writeFileSync(join(live, '0', 'version-2', 'currentEpoch'), 'garbage');
    nodes[0] = await instanceIn(live, 0, ports);
    await eventually(
      'all instances are members and serve',
      () => nodes.every(({ serving, members }) => serving && members.servers.length >= nodes.length),
      { timeout: Infinity, interval: 50 },
    );
    await nodes[1].session.create('/after-the-repair');
    await Promise.all(nodes.map((node) => node.sync()));
    const exported = await run('export', join(live, '1'), '/app', '-o', join(live, 'app.json'));
    if (exported.code !== 0) throw new Error(exported.stderr);
    const expected: ExpectedFleet = {
      ensembleId: nodes[1].ensembleId as string,
      ids: nodes.map(({ id }) => id),
      voters: votersOf(nodes[1]),
      tree: treeOf(nodes[1]),
      history,
    };
    writeFileSync(join(live, 'expected.json'), JSON.stringify(expected));
    cpSync(live, join(folder, 'copy'), { recursive: true, filter: (path) => !path.includes('.lock') });
    runChildSync('tar', ['czSf', resolve(file), '-C', join(folder, 'copy'), '.']);
  } finally {
    await Promise.all(nodes.map((node) => node.stop()));
  }
}

async function fill({ session }: EnsembleNode): Promise<void> {
  await session.create('/app', 'ü');
  await session.create('/app/binary', Uint8Array.of(0, 255), { acl: [{ perms: 17, scheme: 'world', id: 'anyone' }] });
  await session.create('/app/ttl', 'x', { mode: 'persistentTtl', ttl: 2 ** 39 });
  const mails = new Queue(session, '/app/mails', { codec: text });
  const stopping = new AbortController();
  mails.on('deadLetter', () => stopping.abort());
  await mails.put('undeliverable');
  await mails.work(() => Promise.reject(new Error('no such mailbox')), {
    attempts: 2,
    backoff: () => 0,
    signal: stopping.signal,
  });
  await mails.put('waiting');
}
