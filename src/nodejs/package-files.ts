import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

/* The library's own files when it runs from source. The build replaces this module with `package-files.cjs`. */

/** The path of a file in the library's directory. Undefined inside an application's bundle. */
export const libraryPath: string | undefined = fileURLToPath(import.meta.url);

/**
 * A script that runs the replica thread without `worker.js`, for `new Worker(script, { eval: true })`. The build embeds
 * it with Brotli and Base64, which `unpack` reverses.
 */
export function workerScript(_unpack: (packed: string) => string): string {
  const entry = JSON.stringify(new URL('../worker.ts', import.meta.url).href);
  return `import('tsx/esm/api').then(({ register }) => (register(), import(${entry})))`;
}

/** The text of a file of the admin page, which must have been built. */
export function pageText(name: string): string {
  return readFileSync(new URL(`../../dist/page/${name}`, import.meta.url), 'utf8');
}
