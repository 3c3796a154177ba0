import { bundle } from './bundle.ts';

/** Bundles the replica thread once for all tests and their processes (thread-script.ts). */
export async function setup(): Promise<void> {
  process.env.BUNDLED_THREAD ??= (await bundle(new URL('thread-entry.ts', import.meta.url))).href;
}
