import { freemem, homedir, hostname, release, totalmem, type, userInfo } from 'node:os';
import { orElse } from '../base/util/exceptions.ts';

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
  // ZooKeeper also reports `<NA>` if the user has no name or the directory no longer exists.
  return properties.map(([name, read]) => [name, orElse(read, '<NA>')]);
}

const megabytes = (bytes: number): string => `${Math.floor(bytes / 0x100000)}MB`;
