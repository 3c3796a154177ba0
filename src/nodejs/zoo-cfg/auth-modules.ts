import { pathToFileURL } from 'node:url';
import type { AuthProvider } from '../../api/auth-provider.ts';
import { ZabError } from '../../base/model/errors.ts';

/** Loads the custom authentication schemes. Each is the default export of a module. */
export async function loadAuthProviders(paths: ReadonlyMap<string, string>): Promise<Record<string, AuthProvider>> {
  const providers: Record<string, AuthProvider> = {};
  for (const [scheme, path] of paths) {
    try {
      providers[scheme] = (await import(pathToFileURL(path).href)).default;
    } catch (error) {
      const message = `authProvider.${scheme}=${path}: ${(error as Error).message}`;
      throw new ZabError('BAD_OPTIONS', message, undefined, undefined, { cause: error });
    }
  }
  return providers;
}
