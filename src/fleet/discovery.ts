import { parseAddress } from '../client/address.ts';
import type { Sockets } from '../seams/sockets.ts';
import { asError } from '../util/assert.ts';
import { isIpAddress } from '../util/ip-address.ts';
import { type Address, isHost, MAX_PORT } from './status.ts';

type List = string | readonly string[];
/** The option `discover`. */
export type DiscoverySource = List | (() => List | Promise<List>);

/** The addresses that `discover` has produced, and what prevented others. */
export interface Discovered {
  readonly addresses: readonly Address[];
  readonly failures: readonly string[];
}

/** Parses a value of `discover`. An entry without a port gets `port`. Throws an Error that names an invalid entry. */
export function parseList(list: unknown, port: number): Address[] {
  const entries: unknown = typeof list === 'string' ? list.split(',') : list;
  if (!Array.isArray(entries) || !entries.every((entry) => typeof entry === 'string'))
    throw new TypeError('must be a string or a list of strings');
  return entries
    .map((entry: string) => entry.trim())
    .filter((entry) => entry !== '')
    .map((entry) => {
      const isBareIpv6 = /^[^[]*:.*:/.test(entry);
      const address = isBareIpv6 ? { host: entry, port } : parseAddress(entry, entry, port);
      if (isHost(address.host) && address.port <= MAX_PORT) return address;
      throw new SyntaxError(`${JSON.stringify(entry)} is not a valid host or host:port`);
    });
}

/** Evaluates `discover` and resolves its names. Never rejects. */
export async function discover(source: DiscoverySource, port: number, sockets: Sockets): Promise<Discovered> {
  try {
    const listed = parseList(typeof source === 'function' ? await source() : source, port);
    if (listed.length === 0) return { addresses: [], failures: ['discover has returned no address'] };
    const results = await Promise.all(listed.map((address) => resolve(address, sockets)));
    return {
      addresses: results.flatMap(({ addresses }) => addresses),
      failures: results.flatMap(({ failures }) => failures),
    };
  } catch (error) {
    return { addresses: [], failures: [`discover failed: ${asError(error).message}`] };
  }
}

/** Of a name with both address families only IPv4 is used, because a copy might not be reachable over both. */
function resolve({ host, port }: Address, sockets: Sockets): Promise<Discovered> {
  return new Promise((done) => {
    if (isIpAddress(host)) return done({ addresses: [{ host, port }], failures: [] });
    sockets.lookup(host, (error, first, all = first === undefined ? [] : [first]) => {
      const ipv4 = all.filter((address) => !address.includes(':'));
      const addresses = (ipv4.length > 0 ? ipv4 : all).map((address) => ({ host: address, port }));
      done({ addresses, failures: error === null ? [] : [`${host} does not resolve: ${error.message}`] });
    });
  });
}

export const isLoopback = (host: string): boolean => /^(?:127\.[\d.]+|::1|localhost)$/i.test(host);
