import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { deflateSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { createEnsembleNode } from 'zab-ensemble';
import { Lock } from 'zab-ensemble/recipes';
import { CEILING, entryOf } from '../../../../src/recipes/locks/entries.ts';
import { temporaryDirectory } from '../../../support/directories.ts';
import { eventually, passes } from '../../../support/waiting.ts';

const int = (n: number): Buffer => Buffer.from(Int32Array.of(n).buffer).reverse();
const long = (n: number): Buffer => Buffer.from(BigInt64Array.of(BigInt(n)).buffer).reverse();
const text = (value: string): Buffer[] => [int(value.length), Buffer.from(value)];

/** A snapshot of empty znodes, each with the value of its sequence counter. */
function snapshotOf(counters: Readonly<Record<string, number>>): Buffer {
  const znodes = Object.entries(counters).flatMap(([path, counter]) => [
    ...[...text(path), int(0), long(-1)],
    ...[Buffer.alloc(36), int(counter), Buffer.alloc(20)],
  ]);
  const body = Buffer.concat([Buffer.from('ZKSN'), int(2), long(-1), int(0), int(0), ...znodes, ...text('/')]);
  // A zlib stream ends in the Adler-32 of its content.
  return Buffer.concat([body, long(deflateSync(body).subarray(-4).readUInt32BE()), ...text('/')]);
}

it('keeps one holder and the order when the sequence counter reaches its ceiling', async () => {
  const dataDir = temporaryDirectory('ceiling');
  mkdirSync(join(dataDir, 'version-2'));
  writeFileSync(join(dataDir, 'version-2', 'snapshot.0'), snapshotOf({ '': 1, '/zookeeper': 1, '/lock': CEILING - 2 }));
  const servers = [{ id: 1, host: '127.0.0.1', quorumPort: 1, electionPort: 2 }];
  await using node = createEnsembleNode({ id: 1, servers, dataDir, standalone: true });
  await node.start();
  const sessions = [await node.openSession(), await node.openSession(), await node.openSession()];
  const first = await new Lock(sessions[0], '/lock').acquire();
  const events: string[] = [];
  const runs: Promise<void>[] = [];
  const turns = [2, 1, 2, 2, 0, 1, 0];
  for (const [n, index] of turns.entries()) {
    const work = async (): Promise<void> => {
      events.push(`begin ${n}`);
      await sessions[index].sync();
      events.push(`end ${n}`);
    };
    runs.push(new Lock(sessions[index], '/lock').run(work));
    await eventually(
      "the contender's znode",
      passes(() => expect(node.tree.getChildren('/lock')?.length).toBe(n + 2)),
      { interval: 1 },
    );
  }
  expect(node.tree.getChildren('/lock')?.filter((name) => name.endsWith(String(CEILING)))).toHaveLength(
    turns.length - 1,
  );
  await first.release();
  await Promise.all(runs);
  expect(events).toEqual(turns.flatMap((_, n) => [`begin ${n}`, `end ${n}`]));
});

it("treats negative sequence numbers from ZooKeeper's servers as the ceiling", () => {
  expect(entryOf('_c_1-lock--2147483648')).toMatchObject({ stem: '_c_1-lock-', sequence: CEILING });
  expect(entryOf('1__lock__-2147483647')).toMatchObject({ stem: '1__lock__', sequence: CEILING });
  expect(entryOf('_c_1-lock-2147483646')).toMatchObject({ stem: '_c_1-lock-', sequence: CEILING - 1 });
});
