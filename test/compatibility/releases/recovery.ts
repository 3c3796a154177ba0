import { cpSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { sessionOf } from '../../../src/client/kept/kept-session.ts';
import { internalsOf } from '../../../src/client/session/internals.ts';
import { compareZxid, type EnsembleNode } from '../../../src/index.ts';
import { backupsAmong } from '../../../src/operations/archive/store/backup-names.ts';
import { fleetOfHeartbeat } from '../../../src/operations/archive/store/heartbeat.ts';
import { Lock, Queue, SharedMap, text } from '../../../src/recipes/index.ts';
import { runChild, runChildSync } from '../../support/children.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { eventually } from '../../support/waiting.ts';
import { COMMAND } from '../../unit/cli/server-process.ts';
import { instanceIn } from './fleet.ts';
import { type Expected, treeOf } from './release.ts';

/** {@link packRecovery} makes this file in the directory of a release. */
export const RECOVERY_FILE = 'recovery.tar.gz';

/** The file holds these facts as `expected.json`. */
export interface ExpectedRecovery {
  /** The process with this `host:pid` holds `/lock`, in the `node.session` of instance 0. */
  readonly holder: string | undefined;
  /** The newest backup has everything that this tree has under `/app`. */
  readonly tree: Expected['tree'];
}

/**
 * Packs what a fleet on three `ports` recovers from. `backups` is its store, with automatic backups and a heartbeat,
 * and `by-hand` has a backup with a label. `killed` has its directories as a kill would leave them, with a session
 * record and a held lock. `forced/0` is the directory of a survivor during the embargo after a forced membership.
 * `shut-down` is the store of a fleet that has shut down as a whole.
 */
export async function packRecovery(file: string, ports: readonly number[]): Promise<void> {
  const folder = temporaryDirectory('release');
  const [live, kept] = [join(folder, 'live'), join(folder, 'kept')];
  const keep = (from: string, name: string): void =>
    cpSync(from, join(kept, name), { recursive: true, filter: (path) => !path.includes('.lock') });
  const to = join(kept, 'backups');
  mkdirSync(to, { recursive: true });
  // More frequent backups would replace every heartbeat.
  const nodes = await Promise.all(ports.map((_, i) => instanceIn(live, i, ports, { backups: { to, every: 5000 } })));
  const stopAll = (): Promise<unknown> => Promise.all(nodes.map((node) => node.stop()));
  try {
    const [holder] = nodes;
    const backedUp = async (): Promise<void> => {
      const { lastZxid } = holder.tree;
      await eventually(
        'a backup of the last write',
        () => backupsAmong(readdirSync(to)).some(({ zxid }) => compareZxid(zxid, lastZxid) >= 0),
        { timeout: Infinity, interval: 50 },
      );
    };
    // The first backup lacks the order, so a restore has to choose the newest.
    await backedUp();
    await placeOrder(holder);
    await backedUp();
    await eventually('a heartbeat', () => readdirSync(to).some(fleetOfHeartbeat));
    await Promise.all(nodes.map((node) => node.sync()));
    const { processName } = internalsOf(await sessionOf(holder.session, undefined));
    const expected: ExpectedRecovery = { holder: processName, tree: treeOf(holder) };
    writeFileSync(join(kept, 'expected.json'), JSON.stringify(expected));
    keep(live, 'killed');
    await stopAll();
    await shutDownBeside(join(kept, 'shut-down'), join(folder, 'other'), ports);

    await runChild(process.execPath, [COMMAND, 'backup', join(live, '0'), join(kept, 'by-hand')]);
    await runChild(process.execPath, [COMMAND, 'members', join(live, '0'), '--force']);
    // The embargo lasts for half of this timeout.
    nodes[0] = await instanceIn(live, 0, ports, { maxSessionTimeout: 16_000 });
    await nodes[0].session.create('/after-the-force');
    keep(join(live, '0'), 'forced/0');
    runChildSync('tar', ['czSf', resolve(file), '-C', kept, '.']);
  } finally {
    await stopAll();
  }
}

/** Runs a fleet in `folder` until the store `to` has a heartbeat, and shuts down all its instances. */
async function shutDownBeside(to: string, folder: string, ports: readonly number[]): Promise<void> {
  mkdirSync(to);
  const nodes = await Promise.all(ports.map((_, i) => instanceIn(folder, i, ports, { backups: { to, every: 5000 } })));
  try {
    await eventually('a heartbeat', () => readdirSync(to).some(fleetOfHeartbeat));
  } finally {
    await Promise.all(nodes.map((node) => node.shutdown()));
  }
}

/** Writes to a map and a queue in one transaction, whose fence is a lock that stays held. */
async function placeOrder(node: EnsembleNode): Promise<void> {
  const fence = await new Lock(node.session, '/lock').acquire();
  const mails = new Queue(node.session, '/app/mails', { codec: text });
  await using orders = await SharedMap.open(node, '/app/orders', { codec: text });
  await orders.transaction(
    (tx) => {
      tx.set('order/ü', 'placed');
      tx.put(mails, 'order/ü');
    },
    { fence },
  );
}
