import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { build } from 'tsup';
import { runChildSync } from '../../support/children.ts';
import { TOO_OLD } from '../releases/releases.ts';

const ROOT = join(import.meta.dirname, '../../..');

/** Builds the source of a commit below `folder`, and loads these entry points of it as one module. */
export async function buildRelease<Exports = typeof import('zab-ensemble')>(
  folder: string,
  commit: string,
  entries: readonly string[] = ['src/index.ts'],
): Promise<Exports> {
  const dir = join(folder, commit);
  mkdirSync(dir);
  symlinkSync(join(ROOT, 'node_modules'), join(dir, 'node_modules'));
  runChildSync('git', ['archive', '--output', join(dir, 'release.tar'), commit, 'src'], { cwd: ROOT });
  runChildSync('tar', ['xf', 'release.tar'], { cwd: dir });
  writeFileSync(join(dir, 'index.ts'), entries.map((entry) => `export * from './${entry}';`).join('\n'));
  await build({
    config: false,
    entry: [join(dir, 'index.ts')],
    outDir: join(dir, 'dist'),
    format: 'cjs',
    target: 'node26',
    shims: true,
    // Only the releases import @noble/hashes.
    noExternal: [/^p-/, /^@noble\//],
    esbuildOptions(options) {
      // Release 0.7.0 imports version 1 of this package, whose paths and arguments differ.
      if (commit === TOO_OLD.commit) options.alias = { '@noble/hashes': 'noble-hashes-1' };
    },
    silent: true,
  });
  return createRequire(import.meta.url)(join(dir, 'dist/index.cjs'));
}
