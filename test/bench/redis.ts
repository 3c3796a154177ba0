import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp } from 'node:fs/promises';
import { join } from 'node:path';
import { freePorts } from '../../examples/support/ports.ts';

/** The version of the `redis-server` on the PATH; undefined if there is none. */
export const redisVersion = (): string | undefined =>
  /v=(\S+)/.exec(spawnSync('redis-server', ['--version']).stdout?.toString() ?? '')?.[1];

/** A primary and two replicas on loopback, which sync every write to their disks. */
export class RedisServers {
  private constructor(
    /** That of the primary. */
    readonly port: number,
    readonly processes: readonly ChildProcess[],
  ) {}

  static async start(parent: string): Promise<RedisServers> {
    const ports = await freePorts(3);
    const start = async (port: number): Promise<ChildProcess> => {
      const settings = {
        bind: '127.0.0.1',
        port,
        dir: await mkdtemp(join(parent, 'redis-')),
        save: '',
        appendonly: 'yes',
        appendfsync: 'always',
        'repl-diskless-sync-delay': 0,
      };
      const args = Object.entries(settings).flatMap(([name, value]) => [`--${name}`, `${value}`]);
      if (port !== ports[0]) args.push('--replicaof', '127.0.0.1', `${ports[0]}`);
      return spawn('redis-server', args, { stdio: 'ignore' });
    };
    return new RedisServers(ports[0], await Promise.all(ports.map(start)));
  }

  async close(): Promise<void> {
    const running = this.processes.filter(({ exitCode, signalCode }) => exitCode === null && signalCode === null);
    await Promise.all(running.map((server) => server.kill('SIGKILL') && once(server, 'exit')));
  }
}
