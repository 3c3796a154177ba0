import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, it } from 'vitest';
import {
  type Acl,
  createNode,
  type EnsembleNode,
  fileStorage,
  formatZxid,
  MemoryNetwork,
  type Stat,
  systemClock,
  systemRandom,
} from '../../../src/index.ts';
import { runChildSync } from '../../support/children.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { has } from '../../support/prerequisites.ts';

const vectors = join(import.meta.dirname, '../../compatibility/vectors/datadir/');

interface ExpectedNode {
  data: string | null;
  stat: Record<string, string | number>;
  acl: { perms: number; id: { scheme: string; id: string } }[];
  children: string[];
}

let node: EnsembleNode | undefined;
afterEach(async () => {
  await node?.stop();
  node = undefined;
});

/** Unpacks a captured directory and hosts it in an ensemble of one. */
async function openCapture(name: string): Promise<EnsembleNode> {
  const folder = temporaryDirectory('datadir');
  runChildSync('tar', ['xzf', join(vectors, `${name}.tar.gz`), '-C', folder]);
  const dataDir = join(folder, name);
  const myid = join(dataDir, 'myid');
  const id = existsSync(myid) ? Number(readFileSync(myid, 'utf8')) : 1;
  const clock = systemClock();
  node = createNode({
    id,
    servers: [{ id, host: '127.0.0.1', quorumPort: 2888, electionPort: 3888 }],
    transport: new MemoryNetwork(clock).transport(),
    storage: fileStorage({ dataDir }),
    clock,
    random: systemRandom(),
    digest: true,
  });
  await node.start();
  return node;
}

function shown(stat: Stat): Record<string, string | number> {
  return {
    czxid: formatZxid(stat.czxid),
    mzxid: formatZxid(stat.mzxid),
    ctime: String(stat.ctime),
    mtime: String(stat.mtime),
    version: stat.version,
    cversion: stat.cversion,
    aversion: stat.aversion,
    ephemeralOwner: formatZxid(stat.ephemeralOwner),
    dataLength: stat.dataLength,
    numChildren: stat.numChildren,
    pzxid: formatZxid(stat.pzxid),
  };
}

/** The capture was read by a session that may not see the hashes of all digest ids. */
const aclText = (acl: readonly Acl[], like: ExpectedNode['acl']): string[] =>
  acl.map(({ perms, scheme, id }, k) => {
    const hidden = scheme === 'digest' && like[k]?.id.id.endsWith(':x');
    return `${perms} ${scheme} ${hidden ? id.replace(/:.*/, ':x') : id}`;
  });

it
  .runIf(has('tar'))
  .each([
    'quorum-leader',
    'quorum-follower',
    'standalone-default',
    'standalone-nodigest',
    'standalone-gz',
    'standalone-snappy',
  ])('hosts the data directory %s of an Apache ZooKeeper 3.8.0 with every Stat as its clients saw it', async (name) => {
  const opened = await openCapture(name);
  const { tree } = opened;
  const expected = JSON.parse(readFileSync(join(vectors, `${name}.expected-tree.json`), 'utf8')).tree as Record<
    string,
    ExpectedNode
  >;
  const paths = [...tree.walk('/')].map(([path]) => path);
  expect(paths.sort()).toEqual(Object.keys(expected).sort());
  for (const [path, { data, stat, acl, children }] of Object.entries(expected)) {
    // Each server writes this one itself when it starts.
    if (path === '/zookeeper/config') continue;
    const znode = tree.getData(path);
    const bytes = znode?.data;
    expect(bytes == null ? null : Buffer.from(bytes).toString('base64'), path).toBe(data);
    expect(shown(znode?.stat as Stat), path).toEqual(stat);
    expect(tree.getChildren(path)?.sort(), path).toEqual([...children].sort());
    expect(aclText(tree.getAcl(path)?.acl ?? [], acl), path).toEqual(
      acl.map((a) => `${a.perms} ${a.id.scheme} ${a.id.id}`),
    );
  }
  // The digests in the captured log and snapshots are what our tree adds up to as well.
  expect(opened.metrics().digestMismatches).toBe(0);
});
