import { once } from 'node:events';
import { copyFileSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { beforeAll, describe, expect, test, vi } from 'vitest';
import { eventually, passes } from '../../support/waiting.ts';
import { blocksOf } from './blocks.ts';
import { HAS_TOOLS, Project, type Terminal } from './project.ts';
import { Runner } from './runner.ts';

/* The programs and commands of the README and of Getting started do what their pages say. */

const PAGES = ['first-server', 'three-instances', 'service', 'test', 'production'].map(
  (name) => `docs/getting-started/${name}.md`,
);
const [FIRST, , SERVICE, TEST, PRODUCTION] = PAGES;

const runner = new Runner();
beforeAll(() => runner.build());

const newProject = (): Promise<Project> => Project.of(runner.directory(), ['README.md', ...PAGES]);

/** Without the installation, which `test/compatibility/package` covers. */
const commandsOf = (page: string): string =>
  blocksOf(page, 'sh')
    .filter((block) => !block.startsWith('npm '))
    .join('');

const prints = (terminal: Terminal, text: string | RegExp): Promise<true> =>
  eventually(
    'the expected output',
    passes(() => expect(terminal.output).toMatch(text)),
  );

// These tests mostly wait for elections and timeouts.
vi.setConfig({ maxConcurrency: 3 });

describe.runIf(HAS_TOOLS).concurrent('as printed', () => {
  test.for(['README.md', FIRST, TEST])('the commands of %s succeed', async (page) => {
    expect(commandsOf(page)).toContain('node ');
    await (await newProject()).run(commandsOf(page));
  });

  test('a command with other output fails', async () => {
    await expect((await newProject()).run('echo 12 # → 1\ntrue')).rejects.toThrow('12');
  });
});

describe.runIf(HAS_TOOLS).concurrent('with faults', () => {
  test('the service of the README loses no write when each instance is killed in turn', async () => {
    const project = await newProject();
    const ports = [8081, 8082, 8083];
    const start = (port: number): Terminal => project.start(`PORT=${port} node likes.mjs`);
    const request = async (port: number, method: string): Promise<string> =>
      (await fetch(`http://127.0.0.1:${project.ports[port]}/cats`, { method })).text();
    const instances = ports.map(start);
    let count = 0;
    const converged = async (): Promise<void> => {
      for (const port of ports)
        await eventually(
          'the instance has the count',
          passes(async () => expect(await request(port, 'GET')).toBe(`${count}\n`)),
        );
    };
    await converged();

    // A leader stays until it is killed, so each round includes one.
    for (const losesDisk of [false, true]) {
      for (const [i, port] of ports.entries()) {
        expect(await request(port, 'POST')).toBe(`${++count}\n`);
        await instances[i].kill('SIGKILL');
        expect(await request(ports[(i + 1) % 3], 'POST')).toBe(`${++count}\n`);
        if (losesDisk) rmSync(join(project.directory, `likes-data/${project.ports[port]}`), { recursive: true });
        instances[i] = start(port);
        await converged();
      }
    }
  });

  test('three instances survive a kill, a restart and a replacement', async () => {
    const project = await newProject();
    const start = (label: string): Terminal => project.start(`exec node instance.mjs ${label}`);
    const instances = Object.fromEntries(['a', 'b', 'c'].map((label) => [label, start(label)]));
    for (const instance of Object.values(instances)) await prints(instance, 'online: a b c\n');
    const leader = Object.keys(instances).find((label) => instances[label].output.includes('is leading'))!;
    const others = Object.keys(instances).filter((label) => label !== leader);
    const witness = instances[others[0]];
    const expectFleet = async (online: readonly string[], tolerated: number): Promise<void> => {
      const last = (prefix: string): string | undefined => witness.output.split(prefix).at(-1)?.split('\n')[0];
      await eventually(
        'the fleet reports its instances',
        passes(() => expect([last('online: '), last('tolerated: ')]).toEqual([online.join(' '), `${tolerated}`])),
      );
    };

    await expectFleet(['a', 'b', 'c'], 1);
    await instances[leader].kill('SIGKILL');
    await expectFleet(others, 0);
    const restarted = start(leader);
    await expectFleet(['a', 'b', 'c'], 1);
    await restarted.kill('SIGINT');
    expect(await restarted.status, restarted.output).toBe(0);
    await expectFleet(others, 0);
    const replacement = start('d');
    await expectFleet([...others, 'd'], 1);

    witness.output = '';
    await Promise.all([replacement.kill('SIGKILL'), instances[others[1]].kill('SIGKILL')]);
    await prints(witness, 'is looking');
  });
});

describe.runIf(HAS_TOOLS).concurrent('the shop', () => {
  test('serves, runs its job and ends on SIGTERM, even with a connection that is never used', async () => {
    const project = await newProject();
    const terminal = await project.run(commandsOf(SERVICE));
    const unused = connect(project.ports[8081], '127.0.0.1').on('error', () => {});
    await once(unused, 'connect');
    // Connections are accepted in order, so the shop has the unused one when it answers this request.
    await fetch(`http://127.0.0.1:${project.ports[8081]}/count/tea`);
    await prints(terminal, 'stock: { tea: 9 }');
    const ended = terminal.kill('SIGTERM');
    const count = `http://127.0.0.1:${project.ports[8081]}/count/tea`;
    await eventually('the shop takes no requests', () => fetch(count).then(() => false, Boolean));
    // Under `npm start` the signal arrives twice.
    await Promise.all([ended, terminal.kill('SIGTERM')]);
    await eventually('the shop has closed the connection', () => unused.closed);
    expect(terminal.output).not.toContain('Error');
  });

  test('fails both of its tests without a shared lock', async () => {
    const project = await newProject();
    project.edit('shop.mjs', "'/locks/restock'", "'/locks/' + node.id");
    const terminal = project.start(commandsOf(TEST));
    expect(await terminal.status).toBe(1);
    await prints(terminal, /\bpass 0\b/);
  });
});

describe.runIf(HAS_TOOLS).concurrent('the shop in production', () => {
  test('serves probes, shows its health only with the secret, and can be backed up', async () => {
    const project = await newProject();
    const overview = 'curl -s -H "Authorization: secret $ZAB_CLIENT_SECRET" 127.0.0.1:9081/api/overview';
    await project.run(`${commandsOf(PRODUCTION)}${overview} | grep '"fleet":{' | grep -v 'not permitted'`);
    const byHand = readdirSync(join(project.directory, 'backups')).filter((name) => name.includes('snapshot'));
    expect(byHand).toEqual([expect.stringMatching(/^snapshot\./)]);
    expect((await fetch(`http://127.0.0.1:${project.ports[9081]}/api/znode?path=/stock`)).status).toBe(401);
  });

  test('is rolled back to a backup while it runs', async () => {
    const project = await newProject();
    const [start] = commandsOf(PRODUCTION).split('\n\n');
    // The page also has commands for AWS, which a test must never run.
    const [backup, restore] = blocksOf('docs/operations/backups.md', 'sh').filter((block) =>
      block.startsWith('npx zab-ensemble '),
    );
    project.edit('main.mjs', 'admin: {', 'admin: { restore: true,');
    // The command takes a directory only if it has one backup.
    mkdirSync(join(project.directory, 'automatic'));
    project.edit('main.mjs', 'to: BACKUP_DIR', "to: 'automatic'");
    const sell = 'curl -X POST 127.0.0.1:8081/sell/tea # → 9';
    const terminal = await project.run(
      `${start}\ncurl -X POST 127.0.0.1:8081/restock/tea # → 10\n${backup}${sell}\n${restore}${sell}`,
    );
    expect(terminal.output).toMatch(/the last transaction is from .*, \d+ s ago/);
  });

  test('grows from one process to three, and comes back from the loss of every disk', async () => {
    const project = await newProject();
    const [start] = commandsOf(PRODUCTION).split('\n\n');
    copyFileSync(new URL('drill.mjs', import.meta.url), join(project.directory, 'drill.mjs'));
    project.edit('main.mjs', 'backups: {', 'backups: { every: 1000,');
    project.edit('main.mjs', 'stop = await', "await (await import('./drill.mjs')).report(node);\nstop = await");
    const reports = (): { token: string; stock: number; jobs: number; runs: number }[] =>
      ['a', 'b', 'c'].map((name) =>
        JSON.parse(/^drill (.*)$/m.exec(readFileSync(join(project.directory, `${name}.log`), 'utf8'))![1]),
      );
    const newest = (): string =>
      readdirSync(join(project.directory, 'backups'))
        .filter((name) => name.startsWith('backup.'))
        .sort()
        .at(-1) ?? '';
    const tokens = (): bigint[] => reports().map(({ token }) => BigInt(token));

    const single = BigInt((await project.run('node drill.mjs volumes/a')).output);
    const fleet = await project.run(`${start}\ncurl -X POST 127.0.0.1:8082/sell/tea # → 6`);
    const before = tokens();
    expect(reports()).toMatchObject(Array(3).fill({ stock: 7, jobs: 2, runs: 1 }));
    // The backup that is in progress might precede the sale.
    for (let i = 0; i < 2; i++) {
      const before = newest();
      await eventually(
        'a newer backup',
        passes(() => expect(newest()).not.toBe(before)),
      );
    }
    await fleet.kill('SIGKILL');
    rmSync(join(project.directory, 'volumes'), { recursive: true });

    await project.run(start);
    expect(reports()).toMatchObject(Array(3).fill({ stock: 6, jobs: 2, runs: 1 }));
    expect(before.every((token) => token > single && tokens().every((later) => later > token))).toBe(true);
  });
});
