import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, rmSync, statfsSync, writeFileSync } from 'node:fs';
import { freePortRanges } from '../../../../examples/support/ports.ts';
import { createEnsembleNode, type EnsembleNode } from '../../../../src/index.ts';
import { runChildSync } from '../../../support/children.ts';
import { eventually } from '../../../support/waiting.ts';

/* A fleet with default options and a small volume for each instance. It needs a mount namespace of its own. */

/** `threads` lists the instances that have the option `thread`. */
const [root, threads = ''] = process.argv.slice(2);
const VOLUME = 24 << 20;
const VALUE = Buffer.alloc(250_000, 65);

const ports = await freePortRanges(3, 3);
const discover = ports.map((port) => `127.0.0.1:${port}`);
for (const i of [0, 1, 2]) {
  mkdirSync(`${root}/${i}`);
  runChildSync('mount', ['-t', 'tmpfs', '-o', `size=${VOLUME}`, 'tmpfs', `${root}/${i}`]);
}

async function start(i: number): Promise<EnsembleNode> {
  const options = { name: 'shop', dataDir: `${root}/${i}/data`, discover, host: '127.0.0.1', port: ports[i] };
  const node = await createEnsembleNode({ ...options, thread: threads.includes(String(i)) });
  node.on('fatal', (error) => {
    console.error(`instance ${i}:`, error);
    process.exit(1);
  });
  return node;
}

const fleet = await Promise.all([0, 1, 2].map(start));
let peak = 0;

/** Four writers rewrite one value until so many volumes have been written. */
async function rewrite(volumes: number): Promise<void> {
  let left = (volumes * VOLUME) / VALUE.length;
  const writer = async (): Promise<void> => {
    while (left > 0) {
      // A restart can cause an election.
      await fleet[0].session.set('/value', VALUE).then(
        () => left--,
        (error) => assert.equal(error.code, 'CONNECTION_LOSS'),
      );
      const { blocks, bfree, bsize } = statfsSync(`${root}/0`);
      peak = Math.max(peak, (blocks - bfree) * bsize);
    }
  };
  await Promise.all([writer(), writer(), writer(), writer()]);
}

// Each misses enough to get a snapshot.
for (const i of [1, 2]) {
  await rewrite(2);
  await fleet[i].stop();
  await rewrite(1);
  fleet[i] = await start(i);
}
await rewrite(2);
assert.deepEqual(readdirSync(`${root}/2/data/version-2/quarantine`), []);

// An instance whose disk has lagged might have no old files left to give up, and a backlog to fetch again.
const snapshots = () => readdirSync(`${root}/1/data/version-2`).filter((name) => name.startsWith('snapshot.'));
const earlier = snapshots();
await eventually(
  'three more snapshots',
  async () => {
    await fleet[1].session.set('/value', VALUE).catch((error) => assert.equal(error.code, 'CONNECTION_LOSS'));
    return snapshots().filter((name) => !earlier.includes(name)).length >= 3;
  },
  { interval: 50 },
);

// Something else takes the last byte while an instance is down.
await fleet[1].stop();
assert.throws(() => writeFileSync(`${root}/1/other`, Buffer.alloc(VOLUME)), { code: 'ENOSPC' });
fleet[1] = await start(1);
await fleet[1].session.set('/value', VALUE);
// What it has freed is too little for the writes in flight.
rmSync(`${root}/1/other`);
await rewrite(2);
await Promise.all(fleet.map((node) => node.sync()));
await Promise.all(fleet.map((node) => node.stop()));
console.log(`peak: ${(peak / 2 ** 20).toFixed(1)} MiB`);
