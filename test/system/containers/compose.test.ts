import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { cpSync, readdirSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest';
import { CONFIG_FILE, INSTANCE_FILE } from '../../../src/io/storage/layout.ts';
import { voterIds } from '../../../src/operations/fleet/policy.ts';
import { serversIn } from '../../../src/zab/ensemble-config.ts';
import { readText, root } from '../../repo/files.ts';
import { runChild } from '../../support/children.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { eventually, passes } from '../../support/waiting.ts';

/*
 * Runs examples/fleet with the packed package on the local Docker engine. The tests are the consecutive steps of one
 * fleet. They use only published ports and `exec`, because an engine in a virtual machine hides its addresses.
 */

const SERVICES = ['flags1', 'flags2', 'flags3', 'flags4', 'flags5'];
/** These are the commands in the header of the Compose file. */
const [STORE_SECRET, UP, PS, DOWN] = readText('examples/fleet/compose.yaml').match(/(?<=^# {3}).*/gm)!;

const cwd = temporaryDirectory('compose');
const env = {
  ...process.env,
  SECRET: undefined,
  COMPOSE_FILE: undefined,
  COMPOSE_PROJECT_NAME: `zab-test-${randomBytes(4).toString('hex')}`,
};
const acknowledged: Record<string, unknown> = {};

const shell = async (line: string): Promise<string> => (await runChild('sh', ['-c', line], { cwd, env })).stdout.trim();
const compose = (words: string): Promise<string> => shell(`docker compose ${words}`);
const urlOf = async (service: string): Promise<URL> => new URL(`http://${await compose(`port ${service} 8080`)}/flags`);

async function expectContainers(format: string, value: string): Promise<void> {
  const ids = `docker compose ps --all --quiet ${SERVICES.join(' ')}`;
  const lines = await shell(`docker inspect --format '${format}' $(${ids})`);
  expect(lines.split('\n')).toEqual(SERVICES.map(() => value));
}

async function metric(service: string, name: string): Promise<number> {
  const program = "fetch('http://127.0.0.1:7000/metrics').then((response) => response.text()).then(console.log)";
  return Number(new RegExp(`^${name} (.*)`, 'm').exec(await compose(`exec -T ${service} node -e "${program}"`))?.[1]);
}

async function isVoter(service: string): Promise<boolean> {
  const read = (file: string): Promise<string> => compose(`exec -T ${service} cat /data/${file}`);
  const { id, ensemble } = JSON.parse((await read(INSTANCE_FILE)).split('\n')[0]);
  // The file exists only after the first reconfiguration.
  return voterIds(serversIn(await read(CONFIG_FILE).catch(() => ensemble.config))!).includes(id);
}

/** Each instance shows all earlier writes and takes another, and the fleet can lose a voter. */
async function expectHealthy(services = SERVICES): Promise<void> {
  for (const service of services) {
    const url = await urlOf(service);
    await eventually(
      `${service} has every acknowledged write`,
      passes(async () => expect(await (await fetch(url)).json()).toEqual(acknowledged)),
    );
    const percent = Object.keys(acknowledged).length;
    const response = await fetch(`${url}/flag-${percent}`, { method: 'PUT', body: JSON.stringify({ percent }) });
    expect(await response.json()).toBe('stored');
    acknowledged[`flag-${percent}`] = { percent };
  }
  await eventually('a voter can fail', async () => (await metric(services[0], 'failures_tolerated')) === 1);
}

beforeAll(async () => {
  await shell('docker compose version && docker version').catch((cause) => {
    throw new Error('npm run test:compose needs a running Docker engine and the command `docker compose`', { cause });
  });
  cpSync(join(root, 'examples/fleet'), cwd, { recursive: true });
  await runChild('npm', ['pack', '--ignore-scripts', '--pack-destination', cwd], { cwd: root });
  const dependencies = { 'zab-ensemble': `file:${readdirSync(cwd).find((name) => name.endsWith('.tgz'))}` };
  writeFileSync(join(cwd, 'package.json'), JSON.stringify({ type: 'module', dependencies }));
  await shell(STORE_SECRET);
  return () => compose('down --volumes --rmi local');
});

beforeEach(({ onTestFailed }) => onTestFailed(async () => console.error(await compose('logs --tail 30'))));

test('the commands of the header start the fleet and list it', async () => {
  await shell(UP);
  expect((await shell(PS)).match(/\(healthy\)/g)).toHaveLength(SERVICES.length);
  await expectHealthy();
});

test('the backups reach their volume, and the image has no directory for them', async () => {
  await eventually('a backup', async () => /^backup\.flags\./m.test(await compose('exec -T flags1 ls /backups')));
  const image = await shell("docker inspect --format '{{.Image}}' $(docker compose ps --quiet flags1)");
  expect((await shell(`docker run --rm --network none ${image} ls /`)).split('\n')).not.toContain('backups');
});

test('the budget follows from the memory limit', async () => {
  await expectContainers('{{.HostConfig.Memory}} {{.RestartCount}}', `${256 << 20} 0`);
  expect(await metric('flags1', 'memory_budget_bytes')).toBeLessThan(128 << 20);
});

test('a killed container returns', async () => {
  await compose('kill flags2');
  await compose('start flags2');
  await expectHealthy();
});

test('the containers are replaced one at a time', async () => {
  for (const service of SERVICES) await compose(`up --force-recreate --wait ${service}`);
  await expectHealthy();
});

test('a stop kills no instance, although each has a connection that is never used', async () => {
  for (const service of SERVICES) {
    const { hostname, port } = await urlOf(service);
    const socket = connect(Number(port), hostname).on('error', () => {});
    onTestFinished(() => void socket.destroy());
    await once(socket, 'connect');
  }
  await compose('stop');
  await expectContainers('{{.State.Status}} {{.State.ExitCode}}', 'exited 0');
});

test('the data outlasts the containers', async () => {
  await shell(DOWN);
  expect(await compose('ps --all --quiet')).toBe('');
  await shell(UP);
  await expectHealthy();
});

test('after 5, 0 and 3 instances, the log names the missing voters, and its advice works', async () => {
  const votes = await Promise.all(SERVICES.map(isVoter));
  const missing = SERVICES.filter((_, i) => votes[i]).slice(1);
  const kept = SERVICES.filter((service) => !missing.includes(service));
  expect(kept).toHaveLength(3);
  // A shutdown could move the votes.
  await compose('kill');
  await shell(DOWN);
  await compose(`up --detach ${kept.join(' ')}`);
  for (const service of kept) {
    const namesThem = passes(async () => {
      const lists = (await compose(`logs ${service}`)).match(/voters are missing: .*?Start at least 1/g);
      expect(
        lists
          ?.at(-1)
          ?.match(/flags\d/g)
          ?.sort(),
      ).toEqual(missing);
    });
    await eventually(`${service} names the missing voters`, namesThem, { interval: 1000 });
  }
  await compose('up --wait');
  await expectHealthy();
  await compose(`stop ${missing.join(' ')}`);
  await expectHealthy(kept);
});
