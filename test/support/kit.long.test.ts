import { existsSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, describe, expect, onTestFinished, test } from 'vitest';
import { RpcChild, RunningChild, runChild, runChildSync } from './children.ts';
import { temporaryDirectory } from './directories.ts';
import { has } from './prerequisites.ts';
import { currentScope, inScope } from './scope.ts';
import { eventually, passes } from './waiting.ts';

const NODE = process.execPath;
const IDLE = 'console.log(6 * 7); setTimeout(() => {}, 120_000)';

describe('scopes', () => {
  const shared = temporaryDirectory('kit');
  const ofTests: string[] = [];
  afterAll(() => expect([shared, ...ofTests].filter(existsSync)).toEqual([shared]));

  test("a test's directory is removed after the test's own teardown", () => {
    onTestFinished(() => writeFileSync(join(path, 'late'), ''));
    const path = temporaryDirectory('kit', { parent: shared });
    ofTests.push(path);
    expect(dirname(path)).toBe(shared);
  });

  const [first, second] = [Promise.withResolvers<string>(), Promise.withResolvers<void>()];
  test.concurrent('a concurrent test has a scope of its own', async () => {
    await second.promise;
    first.resolve(temporaryDirectory('kit', { parent: shared }));
  });
  test.concurrent('its end releases nothing of another', async () => {
    const own = temporaryDirectory('kit', { parent: shared });
    ofTests.push(own);
    second.resolve();
    const other = await first.promise;
    await eventually('the other test has ended', () => !existsSync(other));
    expect(existsSync(own)).toBe(true);
  });

  test('a directory can belong to an outer scope, or to none', async () => {
    const scopes = [undefined, currentScope(), null];
    const paths = await inScope(() => scopes.map((scope) => temporaryDirectory('kit', { parent: shared, scope })));
    expect(paths.map(existsSync)).toEqual([false, true, true]);
  });

  test('processes are released before directories, and a failure prevents no release', async () => {
    let path = '';
    const ending = inScope(() => {
      path = temporaryDirectory('kit');
      currentScope().own('process', () => Promise.reject(new Error(`exists: ${existsSync(path)}`)));
    });
    await expect(ending).rejects.toThrow('exists: true');
    expect(existsSync(path)).toBe(false);
  });

  test('a program without Vitest cleans up when it fails', async () => {
    const program = join(import.meta.dirname, 'kit-program.ts');
    const { code, stdout } = await new RunningChild(NODE, ['--import', 'tsx', program]).ended();
    expect(stdout).toContain('zab-kit-');
    expect([code, existsSync(stdout.trim())]).toEqual([1, false]);
  });
});

describe.each([
  ['runChild', runChild],
  ['runChildSync', async (...args: Parameters<typeof runChildSync>) => runChildSync(...args)],
] as const)('%s', (_, run) => {
  test('passes the input, and returns the output', async () => {
    expect((await run(NODE, ['-e', 'process.stdin.pipe(process.stdout)'], { input: 'é' })).stdout).toBe('é');
  });

  test('throws a failure with the output, or returns it on request', async () => {
    const args = ['-e', 'console.error(String(6 * 7)); process.exitCode = 3'];
    await expect(run(NODE, args)).rejects.toThrow('ended with 3\n42');
    expect(await run(NODE, args, { mayFail: true })).toMatchObject({ code: 3, stderr: '42\n' });
  });

  test('reports a missing program and a timeout', async () => {
    await expect(run(join(temporaryDirectory('kit'), 'missing'))).rejects.toThrow('ENOENT');
    await expect(run(NODE, ['-e', IDLE], { timeout: 50 })).rejects.toThrow(/SIGTERM|ETIMEDOUT/);
  });
});

describe('a running child', () => {
  test('shows its output when a wait fails', async () => {
    const child = new RunningChild(NODE, ['-e', IDLE]);
    await child.says(/42/);
    await expect(child.ended(1)).rejects.toThrow(/not within 1 ms.*\n.*42/);
    expect((await child.stop('SIGTERM')).signal).toBe('SIGTERM');
    await expect(child.says(/never/)).rejects.toThrow(/ended without.*\n.*42/);
  });

  test('is killed when its scope ends', async () => {
    const file = join(temporaryDirectory('kit'), 'idle.mjs');
    writeFileSync(file, 'setTimeout(() => {}, 120_000)');
    const [plain, rpc] = await inScope(
      () =>
        [
          new RunningChild(NODE, [file]),
          new RpcChild<{ ping: (text: string) => void }>('idle', pathToFileURL(file)),
        ] as const,
    );
    expect(plain.process.signalCode).toBe('SIGKILL');
    await expect(rpc.call('ping', '')).rejects.toThrow('has exited');
  });

  test.runIf(has('bash'))('is killed with its own children if it is detached', async () => {
    const child = new RunningChild('bash', ['-c', 'sleep 120 & echo started; wait'], { detached: true });
    await child.says(/started/);
    child.kill();
    expect((await child.ended()).signal).toBe('SIGKILL');
  });
});

describe('eventually', () => {
  test('resolves to the first truthy result', async () => {
    const results = [undefined, null, false, 0, 'found'];
    expect(await eventually('a result', async () => results.shift())).toBe('found');
  });

  test('describes a timeout', async () => {
    const wait = eventually('a leader', () => false, { timeout: 5, details: () => 'the log' });
    await expect(wait).rejects.toThrow('not within 5 ms: a leader\nthe log');
  });

  test('does not hide an error of the probe', async () => {
    await expect(eventually('a result', () => Promise.reject(new Error('broken')))).rejects.toThrow(/^broken$/);
  });

  test('repeats assertions, and shows the last failure', async () => {
    let count = 0;
    const isThird = passes(() => expect(++count).toBe(3));
    await eventually('the third attempt', isThird);
    expect(count).toBe(3);
    await expect(eventually('another', isThird, { timeout: 5 })).rejects.toThrow(/another\n.*to be 3/);
  });
});
