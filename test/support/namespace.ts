import { RunningChild } from './children.ts';

/** Where processes run, and an address at which they can listen there. */
export interface Network {
  readonly address: string;
  /** The words before a command that is to run there. */
  readonly prefix: readonly string[];
}

export const LOOPBACK: Network = { address: '127.0.0.1', prefix: [] };

const ADDRESS = '10.77.0.1';

/** A network namespace with an address beyond loopback, which nothing outside can reach. It ends with the test. */
export async function networkNamespace(): Promise<Network> {
  const script = `ip link set lo up && ip address add ${ADDRESS}/32 dev lo && echo ready && exec cat`;
  const env = { ...process.env, PATH: `${process.env.PATH}:/usr/sbin:/sbin` };
  const holder = new RunningChild('unshare', ['--map-root-user', '--net', 'sh', '-c', script], { env });
  await holder.says(/ready/);
  return {
    address: ADDRESS,
    prefix: ['nsenter', `--target=${holder.pid}`, '--user', '--net', '--preserve-credentials'],
  };
}
