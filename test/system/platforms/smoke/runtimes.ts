import { basename, join, resolve } from 'node:path';
import { runChild } from '../../../support/children.ts';

export interface Runtime {
  /** With its version. */
  readonly name: string;
  /** The program and its options. */
  readonly command: readonly string[];
}

/** Bun and Deno publish themselves on npm. Node.js does not, so it comes from conda-forge. */
async function install(name: string, version: string, prefix: string): Promise<string> {
  if (name === 'node') {
    await runChild('micromamba', [
      'create',
      '--yes',
      '--prefix',
      prefix,
      '--channel',
      'conda-forge',
      `nodejs=${version}`,
    ]);
    return join(prefix, 'bin', name);
  }
  await runChild('npm', ['install', '--prefix', prefix, '--no-audit', '--no-fund', `${name}@${version}`]);
  return join(prefix, 'node_modules', '.bin', name);
}

/** `given` is the path of a program, or a release such as `bun@1.5`, which is installed below `folder`. */
export async function provideRuntime(given: string, folder: string): Promise<Runtime> {
  const [, name, wanted] = /^(node|bun|deno)@([\d.]+)$/.exec(given) ?? [];
  const program = name === undefined ? resolve(given) : await install(name, wanted, join(folder, name + wanted));
  const [version] = /\d+\.\d+\.\d+/.exec((await runChild(program, ['--version'])).stdout) ?? [];
  const options = basename(program).startsWith('deno') ? ['run', '--allow-all'] : [];
  return { name: `${basename(program)} ${version}`, command: [program, ...options] };
}
