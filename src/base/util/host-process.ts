const host = globalThis as unknown as {
  /** A browser has none, and `getBuiltinModule` needs Node.js 20.16. */
  readonly process?: {
    readonly pid: number;
    readonly env: { readonly HOSTNAME?: string };
    getBuiltinModule?(name: 'node:os'): { hostname(): string };
  };
};

/** This process as `host:pid`, with only characters that any client accepts in a znode's name. */
export function hostProcess(): string | undefined {
  const runtime = host.process;
  try {
    const name = runtime?.getBuiltinModule?.('node:os').hostname() ?? runtime?.env.HOSTNAME ?? 'unknown';
    return (
      runtime &&
      `${name
        .toLowerCase()
        .replaceAll(/[^a-z\d.-]/g, '-')
        .slice(0, 63)}:${runtime.pid}`
    );
  } catch {
    // Deno needs a permission to read the host name.
    return undefined;
  }
}
