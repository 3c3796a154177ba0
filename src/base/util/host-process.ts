import { hostname } from 'node:os';

/** The name of this host or container, with only characters that any client accepts in a znode's name. */
export function hostName(fallback?: string): string | undefined {
  try {
    return (hostname() || fallback)
      ?.toLowerCase()
      .replaceAll(/[^a-z\d.-]/g, '-')
      .slice(0, 63);
  } catch {
    // Deno needs a permission to read the host name.
    return undefined;
  }
}

/** This process as `host:pid`. */
export function hostProcess(): string | undefined {
  const name = hostName('unknown');
  return name && `${name}:${process.pid}`;
}
