import { cpSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { loopbackServers } from '../../../examples/support/ports.ts';
import type { SavedSession, ServerSpec } from '../../../src/index.ts';
import { backup, createEnsembleNode } from '../../../src/index.ts';
import { runChildSync } from '../../support/children.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { writeRecipes } from './recipes.ts';
import { type Expected, treeOf } from './release.ts';

/** The file that {@link packEnsemble} makes, in the directory of a release. */
export const ENSEMBLE_FILE = 'ensemble.tar.gz';

/** `expected.json` in that file. */
export interface ExpectedEnsemble {
  /** The founder, then the server that joined. */
  readonly servers: readonly ServerSpec[];
  /** The session that uses the recipes. */
  readonly session: SavedSession;
  readonly tree: Expected['tree'];
}

/**
 * Packs the directories of a running ensemble with the znodes of every recipe: `founder`, `joiner`
 * with its log in `joiner-log`, and `backups`.
 */
export async function packEnsemble(file: string): Promise<void> {
  const folder = temporaryDirectory('release');
  const live = (name: string): string => join(folder, 'live', name);
  const [first, { id: _, ...self }] = await loopbackServers(2);
  const founder = createEnsembleNode({ id: 1, servers: [first], reconfigEnabled: true, dataDir: live('founder') });
  try {
    await founder.start();
    await using joiner = await createEnsembleNode({
      join: `${first.host}:${first.electionPort}`,
      self,
      dataDir: live('joiner'),
      dataLogDir: live('joiner-log'),
    });
    const session = await joiner.openSession({ timeout: 40_000 });
    await writeRecipes(session);
    await backup(live('founder'), live('backups'));
    const expected: ExpectedEnsemble = {
      servers: joiner.members.servers,
      session: { id: String(session.id), password: session.password },
      tree: treeOf(joiner),
    };
    writeFileSync(live('expected.json'), JSON.stringify(expected));
    cpSync(live(''), join(folder, 'copy'), { recursive: true, filter: (path) => !path.includes('.lock') });
    await session.close();
    runChildSync('tar', ['czSf', resolve(file), '-C', join(folder, 'copy'), '.']);
  } finally {
    await founder.stop();
  }
}
