import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { freePortRanges } from '../../../examples/support/ports.ts';
import { createEnsembleNode } from '../../../src/index.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { allBlocks, isAt, TESTED_BY } from './coverage.ts';
import { HAS_TOOLS, Project } from './project.ts';

/* The commands of the pages for operators succeed, each block against a fleet of its own. */

const SECRET = '7c1f09be52a4d8e6613be90a44d17bc2';
const HOST = '127.0.0.1';

const entries = TESTED_BY['test/system/manual/commands.test.ts'];
const blocks = allBlocks().filter((block) => entries.some((entry) => isAt(block, entry)));

const FILES: Readonly<Record<string, string>> = {
  'client.secret': SECRET,
  'staging.secret': SECRET,
  'big.json': '{}',
  'commands.txt': 'ls /app\nget /app/config\n',
};

/** The commands that produce what a block reads, by a word of that block. */
const PREPARATIONS: Readonly<Record<string, string>> = {
  'import app.json': 'npx zab-ensemble export localhost:2181 /app -o app.json\n',
  'restore backups': 'npx zab-ensemble backup ./data backups\n',
};

async function startInstance(dataDir: string) {
  const [port] = await freePortRanges(1, 3);
  return createEnsembleNode({
    ...{ name: 'shop', voters: 1, discover: `${HOST}:${port}`, secret: [...SECRET].reverse().join(''), dataDir },
    ...{ clientHost: HOST, clientPort: 0, clientSecret: SECRET, admin: { port: 0 }, prometheus: { port: 0 } },
  });
}

// A block waits for about as long as it computes.
vi.setConfig({ maxConcurrency: 2 });

test.runIf(HAS_TOOLS).concurrent.for(blocks.map(({ section, code }) => [section, code]))('%s', async ([, block]) => {
  const directory = temporaryDirectory('commands');
  for (const [name, text] of Object.entries(FILES)) writeFileSync(join(directory, name), text, { mode: 0o600 });
  mkdirSync(join(directory, 'backups'));
  await using node = await startInstance(join(directory, 'data'));
  await using staging = block.includes('staging1') ? await startInstance(join(directory, 'staging')) : undefined;
  for (const name of ['config', 'key', 'cache']) await node.session.createPath(`/app/${name}`, name);

  const files = readdirSync(join(directory, 'data/version-2'));
  const { client, admin, prometheus } = node.ports;
  const ports: Record<string, number | undefined> = { 2181: client, 8080: admin, 7000: prometheus };
  const preparations = Object.keys(PREPARATIONS).filter((word) => block.includes(word));
  const commands = (preparations.map((word) => PREPARATIONS[word]).join('') + block)
    // Every address becomes one of this test.
    .replace(
      /([\w.]+):(\d{4})\b/g,
      (_, host, port) => `${HOST}:${host === 'staging1' ? staging!.ports.client : ports[port]}`,
    )
    .replace(/\b(log|snapshot)\.[\da-f]+/g, (_, kind) => files.find((name) => name.startsWith(`${kind}.`))!)
    .replace(/ \/data\b/g, ' ./restored')
    .replace('jq .fleet', 'grep fleet');
  // A new block must not start another program, or reach another host.
  expect(commands).not.toMatch(
    /undefined|^(?!npx zab-ensemble |curl .*127\.0\.0\.1:|export |gzip |$)|\/\/(?!127\.0\.0\.1:)/m,
  );
  const project = await Project.of(directory, []);
  await project.run(`set -o pipefail\nexport ZAB_CLIENT_SECRET=${SECRET}\n${commands}`);
});
