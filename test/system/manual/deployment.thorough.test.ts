import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { runNginx } from '../../support/nginx.ts';
import { findNginx } from '../../support/prerequisites.ts';
import { IS_THOROUGH, some } from '../../support/thorough.ts';
import { eventually, passes } from '../../support/waiting.ts';
import { HAS_TOOLS, Project, type Terminal } from './project.ts';
import { Runner } from './runner.ts';

const DEPLOYMENTS = IS_THOROUGH ? 5 : 1;

const runner = new Runner();
beforeAll(() => runner.build());

test.runIf(HAS_TOOLS && findNginx()).for(some([false], [true]))(
  'rolling deployments of the shop behind nginx fail no request and lose no job (thread: %s)',
  async (thread) => {
    const project = await Project.of(runner.directory(), ['docs/getting-started/service.md']);
    copyFileSync(new URL('deployed.mjs', import.meta.url), join(project.directory, 'deployed.mjs'));
    project.edit('serve.mjs', 'async () => 10', 'async () => 1e6');
    const ports = [8081, 8082, 8083];
    const all: Terminal[] = [];
    const start = (port: number, version: number): Terminal => {
      const settings = `DISCOVER=127.0.0.1:2880,127.0.0.1:2883,127.0.0.1:2886 THREAD=${thread} VERSION=${version}`;
      return all[all.push(project.start(`${settings} PORT=${port} exec node deployed.mjs`)) - 1];
    };
    const healthy = (terminal: Terminal) =>
      eventually(
        'a healthy fleet',
        passes(() => expect(terminal.output).toContain('healthy')),
      );
    const lines = (prefix: string): string[] =>
      all
        .flatMap(({ output }) => output.split('\n').filter((line) => line.startsWith(prefix)))
        .map((line) => line.slice(prefix.length));
    const instances = ports.map((port) => start(port, 1));
    await Promise.all(instances.map(healthy));

    // A closing port resets the connections that it has not accepted. The stock shows that no request ran twice.
    const nginx = await runNginx(
      () => 'location / { proxy_pass http://shop; proxy_next_upstream error non_idempotent; }',
      `upstream shop { ${ports.map((port) => `server 127.0.0.1:${project.ports[port]} max_fails=0;`).join(' ')} }`,
    );
    onTestFinished(() => nginx[Symbol.asyncDispose]());
    const post = async (path: string): Promise<string> => {
      const response = await fetch(`http://127.0.0.1:${nginx.port}${path}`, { method: 'POST' });
      return `${response.status} ${await response.text()}`;
    };
    await post('/restock/tea');
    const replies: string[] = [];
    let isLoaded = true;
    const load = Array.from({ length: 8 }, async () => {
      for (; isLoaded; await sleep(20)) replies.push(await post('/sell/tea').catch(String));
    });

    for (let version = 2; version <= DEPLOYMENTS + 1; version++) {
      for (const [i, port] of ports.entries()) {
        await instances[i].kill('SIGTERM');
        expect(await instances[i].status, instances[i].output).toBe(0);
        instances[i] = start(port, version);
        await healthy(instances[i]);
      }
    }
    isLoaded = false;
    await Promise.all(load);

    const put = lines('put ');
    const undone = (): string[] => {
      const done = new Set(lines('done '));
      return put.filter((id) => !done.has(id)).slice(0, 10);
    };
    await eventually(
      'all jobs are done',
      passes(() => expect(undone()).toEqual([])),
    );
    expect(lines('FAULT')).toEqual([]);
    expect(replies.filter((reply) => !reply.startsWith('200 '))).toEqual([]);
    expect(await post('/restock/tea')).toBe(`200 ${1e6 - replies.length}\n`);
    for (const what of ['the lock', 'the job']) expect(lines(`started ${what}`).length).toBeGreaterThan(1);
  },
);
