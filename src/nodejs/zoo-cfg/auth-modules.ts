import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { AuthProvider } from '../../api/auth-provider.ts';
import { ZabError } from '../../base/model/errors.ts';

type ProviderModule = { readonly default: AuthProvider };

/** The CommonJS build loads modules with `require`, which does not accept URLs and has a different error code. */
function load(path: string): Promise<ProviderModule> {
  return import(pathToFileURL(path).href).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'MODULE_NOT_FOUND') return import(path);
    throw error;
  });
}

/** Loads the custom authentication schemes. Each is the default export of a module. */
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
