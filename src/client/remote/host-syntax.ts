/* Recognises text that cannot be a host, and says what to write instead. */

/** What a list of addresses names: client ports, election ports or the discovery ports of copies. */
export type PortKind = 'client' | 'election' | 'discovery';

const DOTTED = /^\d+\.\d+\.\d+\.\d+$/;
/** ZooKeeper's `server.1=host:2888:3888:participant;2181`, or only a part of it around the two ports. */
const SERVER_LINE = /^(?:server\.\d+\s*=\s*)?(\[[^\]]+\]|[\w.-]+):\d+:(\d+)(?::[a-z]+)?(?:;(?:.*:)?(\d+))?$/;
const URL_START = /^[a-z][\w+.-]*:\/\/(?:[^/@]*@)?([^/?#,]*)/i;

/** Leading zeros make a part octal, so only the others can be judged. */
const isBadIpv4 = (host: string): boolean =>
  DOTTED.test(host) && host.split('.').some((part) => !part.startsWith('0') && Number(part) > 255);

function isIpv6(host: string): boolean {
  const address = host.replace(/%[^%:]+$/, '').replace(/:(\d+\.[\d.]+)$/, (all, ipv4: string) => {
    return DOTTED.test(ipv4) && !isBadIpv4(ipv4) ? ':0:0' : all;
  });
  const halves = address.split('::');
  const groups = halves.flatMap((half) => (half === '' ? [] : half.split(':')));
  const isComplete = halves.length === 1 ? groups.length === 8 : halves.length === 2 && groups.length < 8;
  return isComplete && groups.every((group) => /^[\da-f]{1,4}$/i.test(group));
}

/** False for text that is neither an IP address nor a name that a resolver might know. */
export const canBeHost = (host: string): boolean =>
  host.includes(':') ? isIpv6(host) : !/[\s=;@"'/]/.test(host) && !isBadIpv4(host);

/** Whether the text starts like a URL. */
export const isUrl = (text: string): boolean => URL_START.test(text);

/** What to write instead of an entry that is not a valid address. */
export function adviceFor(entry: string, kind: PortKind): string {
  const [, host, electionPort, clientPort = '2181'] = SERVER_LINE.exec(entry) ?? [];
  if (host !== undefined) {
    const instead = {
      client: `the client port, such as "${host}:${clientPort}"`,
      election: `only the election port: "${host}:${electionPort}"`,
      discovery: `"${host}", or "${host}:PORT" with the first of the copy's three ports`,
    };
    return `instead of ZooKeeper's server line, write ${instead[kind]}`;
  }
  const [, authority] = URL_START.exec(entry) ?? [];
  if (authority !== undefined) return `instead of a URL, write "${authority || 'host:port'}"`;
  if (/["']/.test(entry)) return 'remove the quotes';
  if (/[\s;]/.test(entry)) return 'separate the entries with commas, as in "host1,host2"';
  if (entry.includes('=')) return `write only the address, without "${entry.slice(0, entry.indexOf('=') + 1)}"`;
  if (entry.includes('/')) return `write only the address, without "${entry.slice(entry.indexOf('/'))}"`;
  if (/[[\]]|:.*:/.test(entry)) return 'write a valid IPv6 address in brackets, as in "[2001:db8::1]:PORT"';
  return 'write a host name or an IP address, optionally followed by ":PORT"';
}
