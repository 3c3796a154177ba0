import { existsSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { runChildSync } from './children.ts';

/*
 * What some tests need apart from Node.js and npm. Such a test is declared with `test.runIf(has('openssl'))`. The run
 * ends with a list of what was skipped (skip-reporter.ts), and CI fails if anything was.
 */

const findProgram = (name: string): string | undefined =>
  (process.env.PATH ?? '')
    .split(delimiter)
    .flatMap((directory) => [join(directory, name), join(directory, `${name}.exe`)])
    .find(existsSync);

/** Debian's Chromium, or the browser that the variable CHROMIUM names. */
export const findBrowser = (): string | undefined => process.env.CHROMIUM ?? findProgram('chromium');

/** Debian installs it outside the PATH of ordinary users. */
export const findNginx = (): string | undefined => findProgram('nginx') ?? ['/usr/sbin/nginx'].find(existsSync);

const hasSecondLoopback = await new Promise<boolean>((resolve) => {
  const server = createServer().on('error', () => resolve(false));
  server.listen(0, '127.0.0.2', () => server.close(() => resolve(true)));
});

const program = (name: string) => () => findProgram(name) !== undefined;

const PREREQUISITES = {
  bash: program('bash'),
  curl: program('curl'),
  gcc: program('gcc'),
  git: program('git'),
  mkfifo: program('mkfifo'),
  openssl: program('openssl'),
  prometheus: program('prometheus'),
  promtool: program('promtool'),
  spin: program('spin'),
  tar: program('tar'),
  chromium: () => findBrowser() !== undefined,
  nginx: () => findNginx() !== undefined,
  '/proc': () => existsSync('/proc/self/fd'),
  '127.0.0.2': () => hasSecondLoopback,
  'permission to create PID namespaces': () =>
    runChildSync('unshare', ['--pid', '--fork', '--mount-proc', 'true'], { mayFail: true }).code === 0,
  'permission to create network namespaces': () =>
    runChildSync('unshare', ['--map-root-user', '--net', 'sh', '-c', 'PATH=$PATH:/usr/sbin:/sbin ip link set lo up'], {
      mayFail: true,
    }).code === 0,
  'permission to mount a tmpfs': () =>
    runChildSync('unshare', ['--map-root-user', '--mount', 'mount', '-t', 'tmpfs', 'tmpfs', tmpdir()], {
      mayFail: true,
    }).code === 0,
};

type Prerequisite = keyof typeof PREREQUISITES;

export const has = (...names: readonly Prerequisite[]): boolean => names.every((name) => PREREQUISITES[name]());

export const missingPrerequisites = (): string[] =>
  (Object.keys(PREREQUISITES) as Prerequisite[]).filter((name) => !has(name));
