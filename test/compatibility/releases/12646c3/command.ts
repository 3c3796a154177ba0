import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

/* The command: every flag, the file, the exit codes. */

const manifest = createRequire(import.meta.url).resolve('zab-ensemble/package.json');
const { bin, version } = JSON.parse(readFileSync(manifest, 'utf8')) as { bin: Record<string, string>; version: string };
const command = join(dirname(manifest), bin['zab-ensemble']);
const folder = mkdtempSync(join(tmpdir(), 'zab-command-'));

/** Runs the command to its end, which a signal brings as soon as it prints `stopAt`. */
function run(
  args: readonly string[],
  stopAt?: string,
): Promise<{ code: number | null; output: string; trouble: string }> {
  return new Promise((resolve) => {
    const child = spawn(process.execPath, [command, ...args], { cwd: folder });
    let output = '';
    let trouble = '';
    child.stdout.on('data', (chunk) => {
      output += chunk;
      if (stopAt !== undefined && output.includes(stopAt) && !child.killed) child.kill('SIGTERM');
    });
    child.stderr.on('data', (chunk) => {
      trouble += chunk;
    });
    child.once('close', (code) => resolve({ code, output, trouble }));
  });
}

writeFileSync(join(folder, 'zoo.cfg'), 'dataDir=./data\nclientPort=0\ntickTime=500\n');
writeFileSync(join(folder, 'bad.cfg'), 'dataDir=./data\ntickTime=often\n');
for (const flag of ['--help', '-h']) {
  const { code, output } = await run([flag]);
  console.log(
    flag,
    code,
    ['Usage: zab-ensemble', '--check', '--help', '--version'].every((text) => output.includes(text)),
  );
}
for (const flag of ['--version', '-v']) {
  const { code, output } = await run([flag]);
  console.log(flag, code, output === `${version}\n`);
}
const good = await run(['--check', 'zoo.cfg']);
console.log('--check', good.code, good.output.startsWith('zoo.cfg is in order: server 1, standalone'));
const bad = await run(['--check', 'bad.cfg']);
console.log('--check', bad.code, bad.trouble.includes('tickTime'));
const served = await run(['zoo.cfg'], 'serving: leading');
console.log('file', served.code, served.output.trimEnd().endsWith('stopped'));
console.log('no file', (await run([])).code, 'strange', (await run(['--strange', 'zoo.cfg'])).code);
rmSync(folder, { recursive: true });
