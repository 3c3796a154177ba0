import type { AuthProvider, Procedure } from '../../../../src/index.ts';

/* The module that the threads of test/unit/server/thread/threads.test.ts load. */

export const procedures: Record<string, Procedure> = {
  double: (_tree, args) => ({ result: 2 * (args as number) }),
  exit: () => process.exit(7),
};

export const authProviders: Record<string, AuthProvider> = {
  badge: { authenticate: (credential) => new TextDecoder().decode(credential).replace(/^badge /, '') },
};
