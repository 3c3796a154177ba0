import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { freePorts } from '../../../examples/support/ports.ts';
import { root, run } from '../../compatibility/package/project.ts';
import { RunningChild, runChild } from '../../support/children.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { eventually } from '../../support/waiting.ts';
import { blocksIn } from '../manual/blocks.ts';
import { warningsIn } from '../manual/warnings.ts';
import { FASTIFY_PLUGINS, NEST_FILES, NEXT_FILES } from './applications.ts';

/* The set-ups of the frameworks guide run with the built package and the latest release of each framework. */

const PACKAGES = [
  ...['fastify', 'fastify-plugin'],
  ...['@nestjs/common', '@nestjs/core', '@nestjs/platform-express', '@nestjs/platform-fastify'],
  ...['reflect-metadata', 'rxjs', '@types/node'],
  ...['next', 'react', 'react-dom'],
];
const HOST = '127.0.0.1';
const ENV = { PATH: process.env.PATH, NEXT_TELEMETRY_DISABLED: '1', NEXT_MANUAL_SIG_HANDLE: 'true' };

type Files = Record<string, string>;

let installed: string;

beforeAll(() => {
  installed = temporaryDirectory('frameworks');
  writeFileSync(join(installed, 'package.json'), '{ "private": true, "type": "module" }');
  const tarball = run(root, 'npm', 'pack', '--ignore-scripts', '--silent', '--pack-destination', installed).trim();
  run(installed, 'npm', 'install', '--ignore-scripts', '--no-audit', '--no-fund', `./${tarball}`, ...PACKAGES);
  console.log(run(installed, 'npm', 'ls'));
});

/** The blocks of a section, by the path in their first line. */
const filesOf = (anchor: string): Files =>
  Object.fromEntries(
    blocksIn('docs/guides/frameworks.md')
      .filter(({ section }) => section.endsWith(`#${anchor}`))
      .map(({ code }) => [/^\/\/ (\S+)\n/.exec(code)![1], code]),
  );

function edit(files: Files, path: string, from: string, to: string): void {
  expect(files[path]).toContain(from);
  files[path] = files[path].replace(from, to);
}

function save(files: Files): string {
  const directory = temporaryDirectory('app', { parent: installed });
  const work = readFileSync(new URL('work.mjs', import.meta.url), 'utf8');
  for (const [path, code] of Object.entries({ ...files, 'work.mjs': work })) {
    mkdirSync(dirname(join(directory, path)), { recursive: true });
    writeFileSync(join(directory, path), code);
  }
  return directory;
}

interface Server {
  readonly child: RunningChild;
  ask(method: string, path: string, body?: string): Promise<string>;
}

async function serve(cwd: string, ...args: string[]): Promise<Server> {
  const [port] = await freePorts(1);
  const child = new RunningChild(process.execPath, args, { cwd, env: { ...ENV, PORT: String(port) }, detached: true });
  const ask: Server['ask'] = async (method, path, body) =>
    (await fetch(`http://${HOST}:${port}${path}`, { method, body })).text();
  const answers = () => ask('GET', '/').then(Boolean, () => false);
  await eventually('the server answers', answers, { details: () => child.output });
  return { child, ask };
}

/** Signals a server twice during four jobs, a slow request and an endless one. */
async function expectCleanShutdown({ child, ask }: Server): Promise<void> {
  expect(await ask('POST', '/start/jobs')).toBe('started');
  const [slow, endless] = ['slow', 'endless'].map((kind) => ask('POST', `/start/${kind}`).catch(() => 'disconnected'));
  await child.says(/(?:has started.*){6}/s);
  child.kill('SIGTERM');
  await child.says(/the signal has arrived/);
  child.kill('SIGTERM');
  const { code, signal } = await child.ended();

  const { output } = child;
  expect(await slow, output).toBe('the node is serving, and the database is open');
  expect(await endless).toBe('disconnected');
  expect(output.match(/has finished, and the database is open/g), output).toHaveLength(4);
  expect(output).toContain('the node is closed');
  expect(warningsIn(output)).toEqual([]);
  // NestJS ends by sending the signal to itself.
  expect([0, 'SIGTERM'], output).toContain(code ?? signal);
}

test('Fastify ends the requests, then the jobs, and then closes its plugins', async () => {
  const files = filesOf('fastify');
  edit(files, 'server.mjs', '// Register your plugins and routes here.', FASTIFY_PLUGINS);
  const server = await serve(save(files), 'server.mjs');
  expect(await server.ask('POST', '/visits')).toContain('/visits/v-0000000000');
  expect(await server.ask('GET', '/readyz')).toBe('');
  await expectCleanShutdown(server);
  expect(server.child.output).toContain('the database is closed');
});

test.for(['Express', 'Fastify'])(
  'NestJS on %s ends the requests, then the jobs, and then its modules',
  async (base) => {
    const files = { ...filesOf('nestjs'), ...NEST_FILES };
    edit(files, 'src/main.ts', '?? 3000)', `?? 3000, '${HOST}')`);
    if (base === 'Fastify') {
      const adapter = "new (await import('@nestjs/platform-fastify')).FastifyAdapter()";
      edit(files, 'src/main.ts', 'create(RootModule)', `create(RootModule, ${adapter})`);
    }
    const directory = save(files);
    run(root, 'npx', 'tsc', '--project', directory);
    const server = await serve(directory, 'dist/src/main.js');
    await expectCleanShutdown(server);
    expect(server.child.output).toContain('the database is closed');
  },
);

describe('Next.js', () => {
  const next = (): string => join(installed, 'node_modules/next/dist/bin/next');
  const build = (cwd: string) => runChild(process.execPath, [next(), 'build'], { cwd, env: ENV });

  function application(cacheComponents = false): Files {
    const files = { ...filesOf('nextjs'), ...NEXT_FILES };
    // Next.js must not ask the internet for upgrades.
    const settings = `cacheComponents: ${cacheComponents}, experimental: { agentUpgrade: false },`;
    edit(files, 'next.config.mjs', 'default {', `default { ${settings}`);
    return files;
  }

  async function expectCurrentData({ ask }: Server): Promise<void> {
    for (const banner of ['first banner', 'second banner']) {
      await ask('POST', '/banner', banner);
      expect(await ask('GET', '/banner')).toBe(banner);
      expect(await ask('GET', '/')).toContain(`<p>${banner}</p>`);
    }
  }

  test.for([false, true])(
    'builds without a replica, serves current data, and ends the requests and then the jobs (cacheComponents: %s)',
    async (cacheComponents) => {
      const directory = save(application(cacheComponents));
      await build(directory);
      expect(existsSync(join(directory, 'data'))).toBe(false);
      const server = await serve(directory, next(), 'start', '--hostname', HOST);
      await expectCurrentData(server);
      await expectCleanShutdown(server);
    },
  );

  test('fails the build of a page that must be static, instead of freezing it', async () => {
    const files = application();
    files['app/page.js'] += "\nexport const dynamic = 'force-static';";
    const directory = save(files);
    await expect(build(directory)).rejects.toThrow("reading 'tree'");
    expect(existsSync(join(directory, 'data'))).toBe(false);
  });

  test('exits if its node cannot start', async () => {
    const cwd = save({ ...application(), data: 'not a directory' });
    await build(cwd);
    const args = [next(), 'start', '--hostname', HOST, '--port', '0'];
    const ended = await new RunningChild(process.execPath, args, { cwd, env: ENV }).ended();
    expect(ended).toMatchObject({ code: 1, stderr: expect.stringContaining('ENOTDIR') });
  });

  test('keeps its node across a hot reload', async () => {
    const directory = save(application());
    const server = await serve(directory, next(), 'dev', '--hostname', HOST);
    await expectCurrentData(server);
    writeFileSync(join(directory, 'app/page.js'), NEXT_FILES['app/page.js'].replaceAll('p>', 'h1>'));
    const isReloaded = async () => (await server.ask('GET', '/')).includes('<h1>second banner</h1>');
    await eventually('the changed page', isReloaded, { details: () => server.child.output });
    expect(warningsIn(server.child.output)).toEqual([]);
  });
});
