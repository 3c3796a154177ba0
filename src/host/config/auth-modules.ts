import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { AuthProvider } from '../../api/auth-provider.ts';
import { ZabError } from '../../model/errors.ts';

type ProviderModule = { readonly default: AuthProvider };

/** The package for CommonJS loads by `require`, which knows no URL and has an error code of its own. */
function load(path: string): Promise<ProviderModule> {
  return import(pathToFileURL(path).href).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'MODULE_NOT_FOUND') return import(path);
    throw error;
  });
}

/** Loads the schemes of the application: the default export of a module for each. */
export async function loadAuthProviders(paths: ReadonlyMap<string, string>): Promise<Record<string, AuthProvider>> {
  const providers: Record<string, AuthProvider> = {};
  for (const [scheme, path] of paths) {
    try {
      providers[scheme] = (await load(resolve(path))).default;
    } catch (error) {
      const message = `authProvider.${scheme}=${path}: ${(error as Error).message}`;
      throw new ZabError('BAD_OPTIONS', message, undefined, undefined, { cause: error });
    }
  }
  return providers;
}
