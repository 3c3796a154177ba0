import { join } from 'node:path';
import { freePorts } from '../../examples/support/ports.ts';
import { RunningChild, runChildSync } from '../support/children.ts';
import { removeDirectory, temporaryDirectory } from '../support/directories.ts';
import { eventually } from '../support/waiting.ts';
import type { Route } from './cluster.ts';

/** The version of the `etcd` on the PATH; undefined if there is none. */
export const etcdVersion = (): string | undefined =>
  /Version: (\S+)/.exec(runChildSync('etcd', ['--version'], { mayFail: true }).stdout)?.[1];

export interface EtcdMember {
  readonly process: RunningChild;
  readonly url: string;
}

interface Status {
  readonly header: { readonly member_id: string };
  readonly leader?: string;
}

/** Calls the JSON gateway. Undefined after an error or the timeout. */
async function call<T>({ url }: EtcdMember, path: string, body: object, timeout: number): Promise<T | undefined> {
  try {
    const response = await fetch(`${url}/v3/${path}`, {
      method: 'POST',
      body: JSON.stringify(body),
      signal: AbortSignal.timeout(timeout),
    });
    const answer = (await response.json()) as T;
    return response.ok ? answer : undefined;
  } catch {
    return undefined;
  }
}

/** Three members of etcd on loopback, with their default settings. */
export class EtcdCluster {
  private constructor(
    readonly members: readonly EtcdMember[],
    readonly folder: string,
  ) {}

  /** The members reach each other through `route`. */
  static async start(parent: string, route: Route = async (port) => port): Promise<EtcdCluster> {
    const folder = temporaryDirectory('etcd-bench', { parent });
    const ports = await freePorts(6);
    const urlOf = (port: number): string => `http://127.0.0.1:${port}`;
    const urls = ports.map(urlOf);
    const peers = (await Promise.all(ports.slice(3).map((port) => route(port)))).map(urlOf);
    const members = peers.map((peer, i) => {
      const flags = {
        name: `m${i}`,
        'data-dir': join(folder, `m${i}`),
        'listen-client-urls': urls[i],
        'advertise-client-urls': urls[i],
        'listen-peer-urls': urls[3 + i],
        'initial-advertise-peer-urls': peer,
        'initial-cluster': peers.map((url, k) => `m${k}=${url}`).join(),
      };
      const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
      return { process: new RunningChild('etcd', args, { stdio: 'ignore' }), url: urls[i] };
    });
    return new EtcdCluster(members, folder);
  }

  /** The leader on which all members agree. */
  leader(): Promise<EtcdMember> {
    return eventually(
      'a leader of etcd',
      async () => {
        const all = await Promise.all(
          this.members.map((member) => call<Status>(member, 'maintenance/status', {}, 1000)),
        );
        return this.members.find((_, i) =>
          all.every((status) => status?.leader !== undefined && status.leader === all[i]?.header.member_id),
        );
      },
      { interval: 5 },
    );
  }

  /** Whether a write was acknowledged within `timeout` ms. */
  async put(member: EtcdMember, timeout: number): Promise<boolean> {
    return (await call(member, 'kv/put', { key: btoa('key'), value: btoa('value') }, timeout)) !== undefined;
  }

  async close(): Promise<void> {
    await Promise.all(this.members.map(({ process }) => process.stop()));
    removeDirectory(this.folder);
  }
}
