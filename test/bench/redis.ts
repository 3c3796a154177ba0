import { freePorts } from '../../examples/support/ports.ts';
import { RunningChild, runChildSync } from '../support/children.ts';
import { temporaryDirectory } from '../support/directories.ts';
import type { Route } from './cluster.ts';

/** The version of the `redis-server` on the PATH; undefined if there is none. */
export const redisVersion = (): string | undefined =>
  /v=(\S+)/.exec(runChildSync('redis-server', ['--version'], { mayFail: true }).stdout)?.[1];

/** A primary and two replicas on loopback, which sync every write to their disks. */
export class RedisServers {
  private constructor(
    /** That of the primary. */
    readonly port: number,
    readonly replicaPort: number,
    readonly processes: readonly RunningChild[],
  ) {}

  /** The replicas reach the primary through `route`. */
  static async start(parent: string, route: Route = async (port) => port): Promise<RedisServers> {
    const ports = await freePorts(3);
    const primary = await route(ports[0]);
    const start = async (port: number): Promise<RunningChild> => {
      const settings = {
        bind: '127.0.0.1',
        port,
        dir: temporaryDirectory('redis', { parent }),
        save: '',
        appendonly: 'yes',
        appendfsync: 'always',
        'repl-diskless-sync-delay': 0,
      };
      const args = Object.entries(settings).flatMap(([name, value]) => [`--${name}`, `${value}`]);
      if (port !== ports[0]) args.push('--replicaof', '127.0.0.1', `${primary}`);
      return new RunningChild('redis-server', args, { stdio: 'ignore' });
    };
    return new RedisServers(ports[0], ports[1], await Promise.all(ports.map(start)));
  }

  async close(): Promise<void> {
    await Promise.all(this.processes.map((server) => server.stop()));
  }
}
