import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { freePortRanges } from '../../../../examples/support/ports.ts';
import { bundle } from '../../../support/bundle.ts';
import { temporaryDirectory } from '../../../support/directories.ts';
import { LOOPBACK, type Network } from '../../../support/namespace.ts';
import { eventually } from '../../../support/waiting.ts';
import { healthy, INSTANCE_PROGRAM, InstanceProcess, Ledger } from './instance-process.ts';

const SIZE = 3;
/** Between two writes of an instance, in ms, so that several fleets can share a small machine. */
const PAUSE = 10;

const program = fileURLToPath(await bundle(INSTANCE_PROGRAM));

/** Three processes that each write through `node.session` for as long as they run. No write may fail or be lost. */
export class RollingFleet {
  readonly #folder = temporaryDirectory('rolling');
  /** The last one is for an instance that must be refused. */
  readonly #ports: readonly number[];
  readonly #ledger = new Ledger();
  readonly #instances: InstanceProcess[] = [];
  readonly #all: InstanceProcess[] = [];
  /** Each stops the writes of an instance, and waits for the last one. */
  readonly #writers: (() => Promise<void>)[] = [];
  readonly #failures: unknown[] = [];
  readonly #network: Network;

  private constructor(ports: readonly number[], network: Network) {
    this.#ports = ports;
    this.#network = network;
  }

  /** `library` is the URL of a build. */
  static async run(
    library: string,
    options: object,
    steps: (fleet: RollingFleet) => Promise<void>,
    network = LOOPBACK,
  ): Promise<void> {
    const fleet = new RollingFleet(await freePortRanges(SIZE + 1, 3), network);
    try {
      await fleet.#run(library, options, steps);
    } catch (error) {
      for (const [i, { log }] of fleet.#all.entries()) console.error(`--- process ${i}\n${log}`);
      throw error;
    } finally {
      await Promise.all(fleet.#all.map((instance) => instance.kill()));
    }
  }

  /** Restarts one instance after the other. */
  async roll(library: string, options: object, disks: 'kept' | 'empty' = 'kept'): Promise<void> {
    for (let i = 0; i < SIZE; i++) {
      await this.#writers[i]();
      await this.#instances[i].stop();
      if (disks === 'empty') rmSync(join(this.#folder, `${i}`), { recursive: true });
      await this.#progress();
      this.#instances[i] = this.#start(i, library, options);
      await healthy(this.#instances);
      this.#write(i);
      await this.#progress();
    }
  }

  async logged(text: string): Promise<void> {
    for (const instance of this.#instances) await instance.logged(text);
  }

  /** Starts a further instance, until every member has refused it with `reason`. */
  async refuses(library: string, options: object, reason: string): Promise<void> {
    for (const instance of this.#instances) instance.log = instance.log.replaceAll(reason, '');
    const stranger = this.#start(SIZE, library, options);
    await this.logged(reason);
    assert.equal(await stranger.call('status'), null);
    await stranger.stop();
  }

  /**
   * Starts a further instance that no member knows of, and then one in place of a member, until each has refused the
   * members with `reason`. That member is then rolled back to `previous`.
   */
  async isRefusedBy(library: string, options: object, reason: string, previous: string): Promise<void> {
    await this.#writers[0]();
    await this.#instances[0].stop();
    for (const i of [SIZE, 0]) {
      const newcomer = this.#start(i, library, options);
      await newcomer.logged(reason);
      await this.#progress();
      assert.equal(await newcomer.call('status'), null);
      await newcomer.stop();
    }
    this.#instances[0] = this.#start(0, previous, options);
    await healthy(this.#instances);
    this.#write(0);
  }

  async #run(library: string, options: object, steps: (fleet: RollingFleet) => Promise<void>): Promise<void> {
    for (let i = 0; i < SIZE; i++) this.#instances[i] = this.#start(i, library, options);
    await healthy(this.#instances);
    for (let i = 0; i < SIZE; i++) this.#write(i);
    await this.#progress();
    await steps(this);
    await Promise.all(this.#writers.map((stop) => stop()));
    assert.deepEqual(this.#failures, []);
    await this.#ledger.verify(this.#instances);
    console.log(`${this.#all.length} processes, ${this.#ledger.size} writes, none failed or lost`);
  }

  #start(i: number, library: string, options: object): InstanceProcess {
    const { address, prefix } = this.#network;
    const discover = this.#ports.slice(0, SIZE).map((port) => `${address}:${port}`);
    const own = { host: address, port: this.#ports[i], dataDir: join(this.#folder, `${i}`) };
    const instance = new InstanceProcess([...prefix, process.execPath, program, library], {
      name: 'shop',
      discover,
      ...own,
      ...options,
    });
    this.#all.push(instance);
    return instance;
  }

  #write(i: number): void {
    let isStopped = false;
    const loop = async (instance: InstanceProcess): Promise<void> => {
      for (; !isStopped; await sleep(PAUSE)) await this.#ledger.write(instance);
    };
    const running = loop(this.#instances[i]).catch((error) => void this.#failures.push(error));
    this.#writers[i] = () => {
      isStopped = true;
      return running;
    };
  }

  async #progress(): Promise<void> {
    const goal = this.#ledger.size + 10;
    await eventually('writes', () => this.#ledger.size >= goal || this.#failures.length > 0);
    assert.deepEqual(this.#failures, []);
  }
}
