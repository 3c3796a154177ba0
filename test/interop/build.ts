import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';

/*
 * Our servers and clients run on the built package here. They are started hundreds of times, and a start from the
 * sources costs a second more.
 */

const ROOT = new URL('../../', import.meta.url);

/** The built command `zab-ensemble`. */
export const COMMAND: string = fileURLToPath(new URL('dist/cli.js', ROOT));

/**
 * Vitest's global setup. Child processes that import `zab-ensemble` resolve it by package.json instead of the paths of
 * tsconfig.json.
 */
export function setup(): void {
  execFileSync('npx', ['tsup', '--silent', '--no-dts'], { cwd: ROOT, stdio: 'inherit' });
  process.env.TSX_TSCONFIG_PATH = fileURLToPath(new URL('test/bench/tsconfig.json', ROOT));
}
