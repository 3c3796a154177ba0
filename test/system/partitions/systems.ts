import { request } from 'node:http';
import { json } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { etcdVersion } from '../../bench/etcd.ts';
import { bundle } from '../../support/bundle.ts';
import type { Host } from './hosts.ts';

/** How long a call can take, ms. */
const CALL_TIMEOUT = 2000;

export interface Status {
  readonly leads: boolean;
  readonly epoch: number;
  /** Whether the member serves, and all voters are in place as far as it knows. */
  readonly isWhole: boolean;
}

/** Where a member runs. `name` resolves to all `hosts`. */
export interface Place {
  readonly host: Host;
  readonly hosts: readonly Host[];
  readonly name: string;
  readonly dataDir: string;
}

/** A replicated store. Its calls reject if they fail or take too long. */
export interface System {
  readonly name: string;
  /** The ports between its members. */
  readonly ports: { readonly quorum: number; readonly election?: number };
  command(place: Place): readonly [program: string, ...args: string[]];
  status(host: Host): Promise<Status>;
  put(host: Host, key: string): Promise<unknown>;
  /** A linearizable read of all keys. */
  keys(host: Host): Promise<string[]>;
}

export function call<T>({ address }: Host, port: number, path: string, body: object = {}): Promise<T> {
  return new Promise((resolve, reject) => {
    request({ host: address, port, path, method: 'POST', signal: AbortSignal.timeout(CALL_TIMEOUT) }, (response) => {
      if (response.statusCode === 200) return resolve(json(response) as Promise<T>);
      response.resume();
      reject(new Error(`${address}${path}: status ${response.statusCode}`));
    })
      .on('error', reject)
      .end(JSON.stringify(body));
  });
}

export async function fleet(): Promise<System> {
  const program = fileURLToPath(await bundle(new URL('./instance.ts', import.meta.url)));
  return {
    name: 'zab-ensemble',
    ports: { quorum: 2881, election: 2882 },
    command: ({ name, hosts, dataDir }) => [process.execPath, program, name, `${hosts.length}`, dataDir],
    status: (host) => call(host, 8080, '/status'),
    put: (host, key) => call(host, 8080, `/put/${key}`),
    keys: (host) => call(host, 8080, '/keys'),
  };
}

interface EtcdStatus {
  readonly header: { readonly member_id: string };
  readonly leader?: string;
  readonly raftTerm: string;
}

const peerUrl = ({ address }: Host): string => `http://${address}:2380`;

/** etcd with its default timing, and with pre-vote, which is the default from version 3.5. */
export const etcd = (): System => ({
  name: `etcd ${etcdVersion()}`,
  ports: { quorum: 2380 },
  command: ({ host, hosts, dataDir }) => [
    'etcd',
    `--name=${host.address}`,
    `--data-dir=${dataDir}`,
    `--listen-client-urls=http://${host.address}:2379`,
    `--advertise-client-urls=http://${host.address}:2379`,
    `--listen-peer-urls=${peerUrl(host)}`,
    `--initial-advertise-peer-urls=${peerUrl(host)}`,
    `--initial-cluster=${hosts.map((member) => `${member.address}=${peerUrl(member)}`)}`,
    '--pre-vote',
  ],
  async status(host) {
    const { header, leader, raftTerm } = await call<EtcdStatus>(host, 2379, '/v3/maintenance/status');
    return { leads: leader === header.member_id, epoch: Number(raftTerm), isWhole: leader !== undefined };
  },
  put: (host, key) => call(host, 2379, '/v3/kv/put', { key: btoa(key) }),
  async keys(host) {
    const everything = { key: btoa('\0'), range_end: btoa('\0'), keys_only: true };
    const { kvs } = await call<{ kvs: { key: string }[] }>(host, 2379, '/v3/kv/range', everything);
    return kvs.map(({ key }) => atob(key));
  },
});
