export interface AsyncHook {
  enable(): AsyncHook;
  disable(): void;
}

export interface AsyncStorage {
  getStore(): unknown;
  run<T>(store: unknown, fn: () => T): T;
  disable(): void;
}

interface AsyncHooks {
  readonly AsyncLocalStorage: { new (): AsyncStorage; snapshot(): (callback: () => void) => void };
  readonly AsyncResource: abstract new (type: string) => object;
  /** The types of Node's own native resources. */
  readonly asyncWrapProviders: object;
  createHook(callbacks: {
    init?(id: number, type: string, trigger: number, resource: object): void;
    before?(id: number): void;
  }): AsyncHook;
}

/** What scopes need from Node.js. */
export interface Builtins {
  readonly asyncHooks: AsyncHooks;
  readonly crypto: { readonly webcrypto: object };
  readonly module: { syncBuiltinESMExports(): void };
  readonly net: { readonly Socket: { readonly prototype: object } };
  readonly perfHooks: { readonly performance: object };
  readonly process: NodeJS.Process;
  /** The object on which Node.js emits events. Under Jest, `process` is a copy of it. */
  readonly mainProcess: object;
}

const host = globalThis as { readonly process?: NodeJS.Process };

/** Null in a browser and before Node.js 20.16. The rest of the simulator runs there, so nothing is imported. */
export function loadBuiltins(): Builtins | null {
  if (host.process?.getBuiltinModule === undefined) return null;
  return {
    asyncHooks: host.process.getBuiltinModule('node:async_hooks'),
    crypto: host.process.getBuiltinModule('node:crypto'),
    module: host.process.getBuiltinModule('node:module'),
    net: host.process.getBuiltinModule('node:net'),
    perfHooks: host.process.getBuiltinModule('node:perf_hooks'),
    process: host.process,
    mainProcess: host.process.getBuiltinModule('node:vm').runInThisContext('process'),
  };
}
