import { type Block, blocksIn, manualPages } from './blocks.ts';

/*
 * Which test takes each code block from the manual. examples.test.ts runs every `ts` and `js` block that is not listed
 * here, and test/repo fails for any other block that is not listed.
 *
 * An entry is a language and a place. A page stands for all its blocks in that language, and a section for one block.
 */

const sh = (...sections: string[]): string[] => sections.map((section) => `sh docs/${section}`);

const TUTORIAL = ['first-server', 'three-instances', 'service', 'test', 'production'];

/** By test file. */
export const TESTED_BY: Readonly<Record<string, readonly string[]>> = {
  'test/system/manual/getting-started.test.ts': [
    'js README.md',
    'sh README.md#embed-a-replica',
    ...TUTORIAL.map((page) => `js docs/getting-started/${page}.md`),
    ...sh('getting-started/first-server.md#watch-and-update', 'getting-started/service.md'),
    ...sh('getting-started/test.md', 'getting-started/production.md'),
    ...sh('operations/backups.md#back-up-by-hand', 'operations/backups.md#restore-a-running-ensemble'),
  ],
  'test/system/manual/own-service.test.ts': ['js docs/guides/own-service.md', 'sh docs/guides/own-service.md'],
  'test/system/manual/commands.test.ts': sh(
    'operations/admin-page.md#check-the-fleets-health',
    'operations/backups.md#found-a-fleet-from-data',
    'operations/history.md',
    'operations/recovery.md',
    'operations/security.md',
    'operations/shell.md',
    'operations/subtrees.md#import-over-existing-znodes',
    'operations/subtrees.md#copy-to-another-fleet',
  ),
  'test/system/manual/prometheus.test.ts': ['yaml docs/operations/monitoring.md#scrape-the-metrics'],
  'test/system/frameworks/frameworks.test.ts': [
    'js docs/guides/frameworks.md#fastify',
    ...Array(2).fill('typescript docs/guides/frameworks.md#nestjs'),
    ...Array(4).fill('js docs/guides/frameworks.md#nextjs'),
  ],
  'test/system/containers/files.test.ts': [
    'yaml docs/operations/monitoring.md#readiness',
    'yaml docs/operations/shutdown.md#stop-taking-requests-first',
    'yaml docs/operations/deployment.md#deploy-on-kubernetes',
    'yaml docs/operations/deployment.md#deploy-with-compose',
  ],
  'test/unit/cli/security-page.test.ts': Array(3).fill('sh docs/zookeeper/security.md#three-servers-over-tls'),
  'test/unit/cli/subtrees.test.ts': [
    ...sh('operations/subtrees.md#export-import-and-copy', 'operations/subtrees.md#undo-a-deletion'),
    'json docs/internals/protocol/exports.md#file-format',
  ],
  'test/unit/operations/admin/nginx.ts': ['nginx docs/operations/admin-page.md#serve-it-behind-a-reverse-proxy'],
};

/** By the reason why no test runs them. */
export const NOT_RUN: Readonly<Record<string, readonly string[]>> = {
  'It is a calculation or an output.': [
    'text docs/operations/capacity.md',
    ' docs/guides/simulation.md#read-a-failure',
  ],
  'It describes a format.': [' docs/internals/protocol/client-port.md', ' docs/internals/protocol/configuration.md'],
  'It would reach AWS.': [
    'js docs/operations/backups.md#back-up-to-s3',
    'sh docs/operations/backups.md#expire-old-versions',
  ],
  'It needs a Kubernetes cluster.': [
    ...sh(
      'operations/upgrading.md#upgrade',
      'operations/upgrading.md#roll-back',
      'operations/admin-page.md#admin-page',
    ),
    'yaml docs/operations/capacity.md#set-the-limits',
  ],
  'It needs an Apache server under systemd.': sh('zookeeper/migration.md#migrate-each-server'),
  'It lists alternatives, one of which never ends. test/unit/cli runs each.': sh(
    'zookeeper/zoo-cfg.md#run-a-server-from-a-zoocfg',
  ),
  'It shows the form of two headers. test/unit/operations/admin sends both.': sh('reference/http.md#credentials'),
  'It installs or bundles the package, as test/compatibility/package does with its own paths.': [
    'sh README.md#zab-ensemble',
    ...sh('getting-started/first-server.md#install', 'guides/bundling.md#bundling'),
    ...sh('guides/bundling.md#bundle-the-module-of-a-thread'),
  ],
  'It starts tests or benchmarks of this repository. docs.test.ts checks that the scripts exist.': sh(
    'internals/contributing.md',
    'internals/verification.md',
    'operations/platforms.md#run-the-smoke-test',
    'reference/benchmarks.md',
  ),
  'It needs kazoo. The interoperability tests have the same classes in recipes/kazoo_contests.py.': [
    'python docs/zookeeper/recipes.md#share-one-lock-among-all-three-libraries',
  ],
  'It is one line that calls nothing of this package.': [
    'js docs/operations/failures.md#hung-and-slow-disks',
    'js docs/operations/fleet.md#let-the-instances-find-each-other',
  ],
};

export const ALL_ENTRIES: readonly string[] = [...Object.values(TESTED_BY), ...Object.values(NOT_RUN)].flat();

export const isAt = ({ language, section }: Block, entry: string): boolean =>
  `${language} ${section}` === entry || `${language} ${section}`.startsWith(`${entry}#`);

/** The blocks that no entry stands for. */
export function unlisted(blocks: readonly Block[]): Block[] {
  const entries = [...ALL_ENTRIES];
  return blocks.filter((block) => {
    const index = entries.findIndex((entry) => isAt(block, entry));
    if (entries[index]?.includes('#')) entries.splice(index, 1);
    return index === -1;
  });
}

export const isProgram = ({ language }: Block): boolean => language === 'ts' || language === 'js';

export const allBlocks = (): Block[] => manualPages().flatMap((page) => blocksIn(page));
