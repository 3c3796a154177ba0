import { freemem, homedir, hostname, release, totalmem, type, userInfo } from 'node:os';

/**
 * Properties of the machine and the user for the four-letter word `envi`. They use ZooKeeper's names where the meaning
 * is the same.
 */
export function hostEnvironment(): [name: string, value: string][] {
  const properties: [string, () => string][] = [
    ['host.name', hostname],
    ['node.version', () => process.versions.node],
    ['node.home', () => process.execPath],
    ['os.name', type],
    ['os.arch', () => process.arch],
    ['os.version', release],
    ['user.name', () => userInfo().username],
    ['user.home', homedir],
    ['user.dir', () => process.cwd()],
    ['os.memory.free', () => megabytes(freemem())],
    ['os.memory.total', () => megabytes(totalmem())],
  ];
  return properties.map(([name, read]) => [name, orUnavailable(read)]);
}

const megabytes = (bytes: number): string => `${Math.floor(bytes / 0x100000)}MB`;

/** Returns `<NA>`, as ZooKeeper does, if the user has no name or the directory no longer exists. */
function orUnavailable(read: () => string): string {
  try {
    return read();
  } catch {
    return '<NA>';
  }
}
