import { join } from 'node:path';
import type { ServerSpec } from 'zab-ensemble';
import { freePorts } from '../../examples/support/ports.ts';
import { type ApacheServer, apacheServer, modeOf } from '../compatibility/interop/apache.ts';
import { removeDirectory, temporaryDirectory } from '../support/directories.ts';
import { eventually } from '../support/waiting.ts';
import { type Route, routed } from './cluster.ts';

/** Three servers of Apache ZooKeeper. */
export class Rival {
  private constructor(
    readonly folder: string,
    readonly servers: readonly ApacheServer[],
  ) {}

  get ports(): number[] {
    return this.servers.map(({ clientPort }) => clientPort);
  }

  /** Resolves to null if Apache ZooKeeper is not installed. */
  static async start(parent: string, route: Route = async (port) => port): Promise<Rival | null> {
    const ports = await freePorts(9);
    const specs = Array.from({ length: 3 }, (_, i): ServerSpec => {
      const [quorumPort, electionPort] = ports.slice(3 + 2 * i);
      return { id: i + 1, host: '127.0.0.1', quorumPort, electionPort, role: 'participant' };
    });
    const members = await routed(specs, route);
    const folder = temporaryDirectory('bench-apache', { parent });
    let servers: ApacheServer[] = [];
    try {
      servers = [1, 2, 3].map((id) =>
        apacheServer({
          id,
          dir: join(folder, String(id)),
          clientPort: ports[id - 1],
          servers: members[id - 1],
          jvm: ['-Xmx1g'],
        }),
      );
      await Promise.all(servers.map((server) => server.start()));
      const allServe = async () => !(await Promise.all(servers.map(modeOf))).includes(undefined);
      await eventually('all servers serve', allServe, { timeout: Infinity, interval: 50 });
      return new Rival(folder, servers);
    } catch (error) {
      await Promise.all(servers.map((server) => server.stop()));
      removeDirectory(folder);
      if (error instanceof Error && error.message.includes('CANNOT RUN')) return null;
      throw error;
    }
  }

  async leaderPort(): Promise<number> {
    const modes = await Promise.all(this.servers.map(modeOf));
    return this.ports[modes.indexOf('leader')];
  }

  async stop(): Promise<void> {
    await Promise.all(this.servers.map((server) => server.stop()));
    removeDirectory(this.folder);
  }
}
