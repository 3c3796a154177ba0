import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { closeSync, openSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'esbuild';
import { WITH_REQUIRE } from '../../support/bundle.ts';
import { runChildSync } from '../../support/children.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { eventually } from '../../support/waiting.ts';
import { InstanceProcess } from '../../unit/operations/fleet/instance-process.ts';
import { Cgroup } from './cgroup.ts';
import type { Commands } from './instance.ts';

const pathOf = (relative: string): string => join(import.meta.dirname, relative);
// The thread's file lies next to the program, as in the package. A compiler in the process would distort its memory.
const outdir = pathOf('../../../tmp/bundles/limits');
await build({
  entryPoints: { program: pathOf('instance.ts'), worker: pathOf('../../../src/worker.ts') },
  bundle: true,
  packages: 'external',
  platform: 'node',
  target: 'node26',
  format: 'esm',
  banner: WITH_REQUIRE,
  outdir,
});

export interface Shape {
  /** The first port of each instance. */
  readonly ports: readonly number[];
  readonly thread: boolean;
  /** The limit of each instance, in bytes. */
  readonly memory: number;
  readonly parent: boolean;
  readonly node: string;
  readonly leaderTimeout: number;
  /** What the application keeps in its heap, in MiB. */
  readonly heap?: number;
}

/** A fleet of voters, each in a cgroup of its own. */
export class LimitedFleet {
  readonly instances: InstanceProcess<Commands>[] = [];
  /** The most memory that an instance has used since this field was reset, in bytes. */
  peak = 0;
  readonly #shape: Shape;
  readonly #root = temporaryDirectory('limits');
  readonly #secret = randomBytes(32).toString('hex');
  readonly #groups: Cgroup[];
  readonly #sampler = setInterval(() => {
    this.peak = Math.max(this.peak, ...this.#groups.map(({ used }) => used));
  }, 10);

  constructor(shape: Shape) {
    this.#shape = shape;
    this.#groups = shape.ports.map((port) => new Cgroup(`${port}`, shape.memory, shape.parent));
    for (const i of shape.ports.keys()) this.start(i);
  }

  start(i: number): void {
    const { ports, thread, node, leaderTimeout, heap } = this.#shape;
    const hook = pathOf('../ensemble/hanging-writes.mjs');
    const flags = ['--import', hook, ...(heap ? [`--max-old-space-size=${heap + 200}`] : [])];
    const command = ['env', `ZAB_TEST_FIFO=${this.#fifo(i)}`, node, ...flags, join(outdir, 'program.js')];
    this.instances[i] = new InstanceProcess(this.#groups[i].enclose(command), {
      discover: ports.map((port) => `127.0.0.1:${port}`),
      voters: ports.length,
      secret: this.#secret,
      host: '127.0.0.1',
      port: ports[i],
      dataDir: join(this.#root, `${i}`),
      thread,
      heap,
      leaderTimeout,
      // No timeout may end a fault before the memory does, however slowly this machine writes.
      syncLimit: 30,
      initLimit: 60,
    });
  }

  /** Waits until all instances vote and agree. Returns their status with their index, the leader's first. */
  async settled() {
    const all = await eventually('a fleet of voters', async () => {
      const found = await Promise.all(this.instances.map((instance) => instance.call('status')));
      return found.every(({ role }) => role === 'leading' || role === 'following') && found;
    });
    assert.equal(new Set(await Promise.all(this.instances.map((instance) => instance.call('check')))).size, 1);
    return all
      .map((status, i) => Object.assign(status, { i }))
      .sort((a, b) => Number(b.role === 'leading') - Number(a.role === 'leading'));
  }

  /** Has an instance replace that many MB of values, in parts that no call times out on. */
  async overwrite(i: number, megabytes: number): Promise<void> {
    for (let left = megabytes; left > 0; left -= 30) await this.instances[i].call('overwrite', Math.min(30, left));
  }

  /** Blocks the disk writes of an instance until the returned function is called. */
  hangDisk(i: number): () => void {
    runChildSync('mkfifo', [this.#fifo(i)]);
    return () => {
      const descriptor = openSync(this.#fifo(i), 'r+');
      rmSync(this.#fifo(i));
      closeSync(descriptor);
    };
  }

  #fifo(i: number): string {
    return join(this.#root, `fifo-${i}`);
  }

  async close(): Promise<void> {
    clearInterval(this.#sampler);
    await Promise.all(this.instances.map((instance) => instance.kill()));
    for (const group of this.#groups) group.remove();
    rmSync(this.#root, { recursive: true });
  }
}
