import { mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { freePorts, loopbackServers } from '../../../examples/support/ports.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { eventually } from '../../support/waiting.ts';
import { apacheServer, CLASS_ARCHIVE, modeOf, QUICK_START } from './apache.ts';

/*
 * Our servers and clients run on the built package here. They are started hundreds of times, and a start from the
 * sources costs a second more. `npm run test:interop` builds it first.
 */

const ROOT = new URL('../../../', import.meta.url);

/** The built command `zab-ensemble`. */
export const COMMAND: string = fileURLToPath(new URL('dist/cli.js', ROOT));

/**
 * Vitest's global setup. Child processes that import `zab-ensemble` resolve it by package.json instead of the paths of
 * tsconfig.json.
 */
export async function setup(): Promise<void> {
  process.env.TSX_TSCONFIG_PATH = fileURLToPath(new URL('test/bench/tsconfig.json', ROOT));
  await archiveClasses();
}

/** Runs one Apache server as an ensemble, so that Java archives the classes that it has loaded. */
async function archiveClasses(): Promise<void> {
  mkdirSync(dirname(CLASS_ARCHIVE), { recursive: true });
  const dir = temporaryDirectory('archive');
  const [clientPort] = await freePorts(1);
  const server = apacheServer({
    dir,
    clientPort,
    servers: await loopbackServers(1),
    config: { standaloneEnabled: 'false' },
    jvm: [...QUICK_START, `-XX:ArchiveClassesAtExit=${CLASS_ARCHIVE}`],
  });
  try {
    await server.start();
    await eventually('the Apache server leads', async () => (await modeOf(server)) === 'leader');
  } finally {
    await server.stop('SIGTERM');
  }
}
