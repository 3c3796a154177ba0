import { readdirSync } from 'node:fs';
import { IS_THOROUGH } from './thorough.ts';

/* Which test file belongs to which run (docs/internals/contributing.md#writing-tests). Paths start at the root. */

/** These cheap files of long directories are quick, so that `npm test` covers every layer and starts a real fleet. */
export const QUICK_SAMPLES = [
  'test/system/ensemble/ways-to-start.test.ts',
  'test/unit/cli/moments.test.ts',
  'test/unit/server/thread/seam.test.ts',
];

/** A file belongs to the first project that matches. */
const PROJECTS = {
  interop: /^test\/compatibility\/interop\//,
  package: /^test\/compatibility\/(?:package\/|releases\/tutorial\.)/,
  // It needs a Docker engine, and is therefore outside the gate.
  compose: /^test\/system\/containers\/compose\./,
  // It needs rclone, and is outside the gate too.
  s3: /^test\/system\/s3\//,
  // It installs large frameworks, so only `.ci/run --full` runs it.
  frameworks: /^test\/system\/frameworks\//,
  isolated: /\.(?:isolated|thorough)\.test\.ts$/,
  long: /\.long\.test\.ts$|^test\/(?:repo|system\/(?:corruption|ensemble|manual)|unit\/(?:cli|server\/thread))\//,
  quick: /./,
};

type Project = keyof typeof PROJECTS;

export const projectOf = (path: string): Project =>
  QUICK_SAMPLES.includes(path)
    ? 'quick'
    : (Object.keys(PROJECTS) as Project[]).find((name) => PROJECTS[name].test(path))!;

const pathsIn = (folder: string): string[] =>
  readdirSync(new URL(`../../${folder}`, import.meta.url), { recursive: true, encoding: 'utf8' }).map(
    (name) => `${folder}/${name.replaceAll('\\', '/')}`,
  );

export const filesOf = (project: Project): string[] =>
  ['test', 'examples']
    .flatMap(pathsIn)
    .filter((path) => path.endsWith('.test.ts') && projectOf(path) === project)
    .filter((path) => IS_THOROUGH || !path.endsWith('.thorough.test.ts'));

/**
 * The files that start with one of these paths depend most on the version of Node.js: they use its sockets, TLS, files,
 * threads, timers or async contexts.
 */
export const RUNTIME = [
  'test/system/ensemble/ways-to-start',
  'test/unit/base/',
  'test/unit/client/remote/sessions',
  'test/unit/client/remote/tls',
  'test/unit/io/storage/file-',
  'test/unit/io/storage/node-file-system',
  'test/unit/io/tls/',
  'test/unit/io/transport/node-sockets',
  'test/unit/io/transport/quorum-tls',
  'test/unit/io/transport/trust',
  'test/unit/nodejs/',
  'test/unit/operations/admin/admin',
  'test/unit/operations/admin/https',
  'test/unit/operations/zoo-cfg/',
  'test/unit/recipes/runtime/jobs',
  'test/unit/testing/determinism',
  'test/unit/testing/explore',
  'test/unit/testing/test-ensemble',
];

/**
 * The interoperability tests that `.ci/run` runs: an upgrade from the previous release, and a short test of each
 * boundary with Apache ZooKeeper. Tests that kill Apache's servers under load stay out, because defects of those servers can
 * decide their outcome.
 */
export const STABLE_INTEROP = [
  // The previous release.
  'rolling-upgrade',
  'shared-recipes',
  // The election and quorum ports.
  'join',
  'mixed-sync',
  'mixed-sections',
  // The client port, from both sides.
  'client',
  'odd-multi',
  'sasl',
  'words',
  'recipes/queues',
  // The data directory.
  'backup',
].map((name) => `test/compatibility/interop/${name}.test.ts`);
