import { isLoopback } from '../../base/util/ip-address.ts';

/* How an instance without the option `host` finds the address at which the others reach it. */

/**
 * The address of this instance, according to one exchange with the host `dialled`. `reported` is the source address
 * that the other instance saw, which also reveals address translation. But a proxy in front of that instance connects
 * from loopback or from that instance's own address, and then only `local`, this end of the connection, tells anything.
 */
export function sourceOf(reported: string | undefined, dialled: string, local: string | undefined): string | undefined {
  const isProxied = reported !== undefined && (reported === dialled || (isLoopback(reported) && !isLoopback(dialled)));
  return isProxied ? local : reported;
}

/**
 * Chooses among `selves`, at which this instance has reached itself, and the `sources` of its connections. It keeps
 * `current` if that is still among them, and prefers any other address to loopback.
 */
export function chooseHost(
  current: string | undefined,
  selves: readonly string[],
  sources: readonly string[],
): string | undefined {
  const hosts = [...selves, ...sources];
  const external = hosts.filter((host) => !isLoopback(host));
  const candidates = external.length > 0 ? external : hosts;
  return current !== undefined && candidates.includes(current) ? current : candidates[0];
}
