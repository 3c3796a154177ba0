const host = globalThis as unknown as {
  /** A browser has none, and `getBuiltinModule` needs Node.js 20.16. */
  readonly process?: {
    readonly pid: number;
    readonly env: { readonly HOSTNAME?: string };
    getBuiltinModule?(name: 'node:os'): { hostname(): string };
  };
};

/** The name of this host or container, with only characters that any client accepts in a znode's name. */
export function hostName(fallback?: string): string | undefined {
  const runtime = host.process;
  try {
    const name = runtime && ((runtime.getBuiltinModule?.('node:os').hostname() ?? runtime.env.HOSTNAME) || fallback);
    return name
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
  return name && `${name}:${host.process?.pid}`;
}
