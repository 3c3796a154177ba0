import type { ListenOptions } from 'node:net';

/** `::` in any spelling. */
const ALL_ADDRESSES = /^0*:[0:]+$/;

/** The options of `server.listen` for every TCP port of a replica. */
export function listenOptions(host: string, port: number): ListenOptions {
  return {
    port,
    // Bind in this process, or the primary of `node:cluster` would own the port and share it between its workers.
    exclusive: true,
    // Without a host, Node.js listens on all IPv4 and IPv6 addresses, or only on IPv4 if the kernel has no IPv6.
    ...(!ALL_ADDRESSES.test(host) && { host }),
  };
}
