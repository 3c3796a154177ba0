import type { Plugin } from 'vitest/config';

const NAMED_IMPORT = /^import \{([^}]*)\} from (["']\.[^"']*\.ts["']);/gm;

/**
 * Makes each module in `folder` read its named imports once, when it loads. Vitest otherwise calls a getter at every
 * use of an imported name, which takes more than a quarter of a simulation's time. The meaning stays the same, because
 * `src` has neither import cycles nor module-level variables (test/repo/rules.ts). Line numbers stay the same too.
 *
 * `vi.mock` works as usual, but `vi.spyOn` of an export does not reach the modules that have already been loaded.
 */
export const boundImports = (folder: string): Plugin => ({
  name: 'bound imports',
  transform(code, id) {
    if (!id.startsWith(folder)) return undefined;
    const bound = code.replace(
      NAMED_IMPORT,
      (_, names: string, path: string, at: number) =>
        `import * as module${at} from ${path}; const {${names.replaceAll(' as ', ': ')}} = module${at};`,
    );
    return { code: bound, map: null };
  },
});
