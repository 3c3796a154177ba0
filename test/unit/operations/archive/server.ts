import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { EnsembleNode, EnsembleNodeOptions } from '../../../../src/index.ts';
import { serverWith } from '../../../compatibility/releases/release.ts';
import { temporaryDirectory } from '../../../support/directories.ts';

/** Paths in a directory that is removed after the test. */
export function scratch(): (name: string) => string {
  const root = temporaryDirectory('archive');
  return (name) => join(root, name);
}

/** Runs a standalone server for one epoch. */
export async function withServer<T>(
  options: Partial<EnsembleNodeOptions>,
  work: (node: EnsembleNode) => Promise<T> | T,
): Promise<T> {
  await using node = serverWith(options);
  await node.start();
  return await work(node);
}

/** Creates each znode in an epoch and a log file of its own. */
export async function createEach(options: Partial<EnsembleNodeOptions>, ...paths: readonly string[]): Promise<void> {
  for (const path of paths) await withServer(options, async (node) => (await node.openSession()).create(path, 'data'));
}

export const logsOf = (dataLogDir: string): string[] =>
  readdirSync(join(dataLogDir, 'version-2'))
    .filter((name) => name.startsWith('log.'))
    .sort()
    .map((name) => join(dataLogDir, 'version-2', name));
