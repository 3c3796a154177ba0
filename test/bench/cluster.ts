import { join } from 'node:path';
import type { ServerSpec } from 'zab-ensemble';
import { loopbackServers } from '../../examples/support/ports.ts';
import type { StartOptions } from '../../examples/support/replica.ts';
import { RpcChild } from '../support/children.ts';
import { removeDirectory, temporaryDirectory } from '../support/directories.ts';
import { eventually } from '../support/waiting.ts';
import type { BenchHandlers } from './replica.ts';

export type Replica = RpcChild<BenchHandlers>;

/** Resolves with a port that leads to the given one. */
export type Route = (port: number) => Promise<number>;

/** For each server the members as it knows them: with the quorum ports of the others behind `route`. */
export async function routed(servers: readonly ServerSpec[], route: Route): Promise<ServerSpec[][]> {
  const ports = await Promise.all(servers.map(({ quorumPort }) => route(quorumPort)));
  return servers.map((own) => servers.map((server, i) => (server === own ? own : { ...server, quorumPort: ports[i] })));
}

/** An ensemble of replica processes on loopback, with file storage in a temporary folder. */
export class Cluster {
  readonly #replicas = new Map<number, Replica>();
  #routed: ServerSpec[][] | undefined;

  private constructor(
    readonly servers: readonly ServerSpec[],
    readonly folder: string,
    readonly nodeOptions: readonly string[],
    readonly options: (id: number) => StartOptions['options'],
  ) {}

  /** `parent` is the folder that the temporary folder is made in. */
  static async create(
    parent: string,
    servers: number,
    nodeOptions: readonly string[] = [],
    options: (id: number) => StartOptions['options'] = () => ({}),
  ): Promise<Cluster> {
    return new Cluster(await loopbackServers(servers), temporaryDirectory('bench', { parent }), nodeOptions, options);
  }

  get ids(): number[] {
    return this.servers.map(({ id }) => id);
  }

  get(id: number): Replica {
    const replica = this.#replicas.get(id);
    if (replica === undefined) throw new Error(`replica ${id} was not started`);
    return replica;
  }

  /** Replicas that start from now on reach their leader by `route`. */
  async reroute(route: Route): Promise<void> {
    this.#routed = await routed(this.servers, route);
  }

  /** Starts replicas; resolves when they serve. */
  async start(...ids: number[]): Promise<void> {
    await Promise.all(
      ids.map((id) => {
        const replica: Replica = new RpcChild(
          `replica ${id}`,
          new URL('replica.ts', import.meta.url),
          this.nodeOptions,
        );
        this.#replicas.set(id, replica);
        const servers = this.#routed?.[id - 1] ?? this.servers;
        return replica.call('start', { id, servers, dataDir: this.#dataDir(id), options: this.options(id) });
      }),
    );
  }

  leader(): Promise<number> {
    return eventually(
      'a leader',
      async () => {
        const roles = await Promise.all(
          [...this.#replicas].map(async ([id, replica]) => ({
            id,
            role: (await replica.call('status', undefined)).role,
          })),
        );
        return roles.find(({ role }) => role === 'leading')?.id;
      },
      { interval: 5 },
    );
  }

  /** Stops every process in an orderly way, keeping the data. */
  async stop(): Promise<void> {
    await Promise.all([...this.#replicas.values()].map((replica) => replica.call('stop', undefined).catch(() => {})));
    await Promise.all([...this.#replicas.values()].map((replica) => replica.kill()));
    this.#replicas.clear();
  }

  async close(): Promise<void> {
    await Promise.all([...this.#replicas.values()].map((replica) => replica.kill()));
    removeDirectory(this.folder);
  }

  #dataDir(id: number): string {
    return join(this.folder, String(id));
  }
}
