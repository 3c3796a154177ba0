import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { backup, history, openAt, restore } from 'zab-ensemble';
import { createTestEnsemble, explore } from 'zab-ensemble/testing';
import { alone, amongZnodes, type Case, NODE, REPLICAS, timed } from './case.ts';
import { startSchedules } from './recipes.ts';
import { all, backlog, countOf, fill, queueOf } from './shapes.ts';
import type { Stage } from './stage.ts';

/* What operators and tests do. */

const FILES: Case[] = [
  amongZnodes('restart with n znodes, each', ['node', 'thread'], 10_000, async (stage, n) => {
    await stage.server.stop();
    return stage.once(n, () => stage.server.start());
  }),
  amongZnodes('backup and restore of n, each', NODE, 3000, (stage, n) =>
    stage.once(n, async () => {
      const backups = stage.scratch();
      await backup(stage.server.dataDir, backups);
      await restore(backups, stage.scratch());
    }),
  ),
  amongZnodes('openAt and history of n, each', NODE, 3000, (stage, n) =>
    stage.once(n, async () => {
      await openAt(stage.server.dataDir, { zxid: stage.session.lastZxid });
      await countOf(history(stage.server.dataDir, `${stage.path}/key-0`));
    }),
  ),
];

const command = (name: string, argumentsOf: (stage: Stage) => string[] | Promise<string[]>): Case =>
  amongZnodes(`${name} of n znodes, each`, ['cli'], 4000, async (stage, n) =>
    stage.command(n, ...(await argumentsOf(stage))),
  );

const COMMANDS: Case[] = [
  command('shell ls -R', ({ server, path }) => ['shell', server.address, 'ls', '-R', path]),
  command('shell deleteall', ({ server, path }) => ['shell', server.address, 'deleteall', path]),
  command('export', (stage) => ['export', stage.server.address, stage.path, '-o', stage.scratch()]),
  command('import', async (stage) => {
    const [{ server, path }, file] = [stage, stage.scratch()];
    await stage.command(1, 'export', server.dataDir, path, '-o', file);
    return ['import', file, server.address, `${path}-copy`];
  }),
  command('copy', ({ server, path }) => ['copy', server.address, path, `${path}-copy`]),
  command('history', ({ server, path }) => ['history', '-r', server.dataDir, path]),
  command('show', ({ server }) => ['show', firstLog(server.dataDir)]),
  command('backup', (stage) => ['backup', stage.server.dataDir, stage.scratch()]),
  command('restore', (stage) => ['restore', stage.server.dataDir, stage.scratch()]),
];

function firstLog(dataDir: string): string {
  const directory = join(dataDir, 'version-2');
  return join(directory, readdirSync(directory).find((name) => name.startsWith('log.'))!);
}

/** `route` can name the stage's path as PATH. */
const request = (route: string, state: string, size: number, prepare: (stage: Stage, n: number) => unknown): Case =>
  timed(`${route.replace(/\?.*/, '')}, ${state}`, ['http'], size, async (stage, n) => {
    await prepare(stage, n);
    const port = stage.node.ports[route === '/metrics' ? 'prometheus' : 'admin'];
    return stage.repeat(state.endsWith('each') ? n : 1, async () => {
      const response = await fetch(`http://127.0.0.1:${port}${route.replace('PATH', stage.path)}`);
      assert.ok(response.ok, `status ${response.status}`);
      await response.arrayBuffer();
    });
  });

const REQUESTS: Case[] = [
  ...['/readyz', '/metrics', '/commands/monitor', '/api/overview', '/api/recipes', '/api/znode?path=PATH'].map(
    (route) => request(route, 'n znodes', 2000, fill),
  ),
  ...['/api/search?text=none', '/api/history?path=PATH/key-0'].map((route) =>
    request(route, 'n znodes, each', 2000, fill),
  ),
  request('/api/recipe?kind=map&path=PATH', 'a map of n, each', 2000, fill),
  request('/api/recipe?kind=queue&path=PATH', 'a queue of n, each', 2000, backlog),
  request('/metrics', 'a queue of n', 2000, backlog),
  request('/metrics', 'n queues, each', 30, ({ session, path }, n) =>
    all(n, (i) => queueOf({ session, path: `${path}/${i}` }).put(i)),
  ),
  request('/metrics', 'n schedules, each', 10, startSchedules),
  request('/commands/dump', 'n sessions, each', 50, (stage, n) => stage.sessions(n)),
];

const MONITORING: Case[] = [
  amongZnodes('node.readiness, n znodes', REPLICAS, 2000, (stage) =>
    stage.repeat(1, () => assert.ok(stage.node.readiness().isReady)),
  ),
  timed('node.metricsText, a queue of n', REPLICAS, 2000, async (stage, n) => {
    await backlog(stage, n);
    return stage.repeat(1, () => stage.node.metricsText());
  }),
];

const TESTS: Case[] = [
  timed('test fleet of n starts and fails over, each', ['testing'], 3, (stage, size) =>
    stage.once(size, async () => {
      const ensemble = stage.own(await createTestEnsemble({ fleet: true, size }));
      await ensemble.stop((await ensemble.leader()).id);
    }),
  ),
  timed('explore, a seed of n seconds, each', ['testing'], 12, (stage, n) =>
    stage.once(n, () =>
      explore({ fleet: true, seeds: 1, duration: 1000 * n, scenario: (sim) => sim.advance(1000 * n) }),
    ),
  ),
];

export const OPERATIONS: readonly Case[] = [
  ...[...FILES, ...COMMANDS, ...REQUESTS, ...MONITORING].map(alone),
  ...TESTS,
];
