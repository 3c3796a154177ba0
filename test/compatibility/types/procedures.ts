import { expectTypeOf, vi } from 'vitest';
import {
  type CallOptions,
  connect,
  createEnsembleNode,
  createNode,
  type EnsembleNode,
  type EnsembleNodeOptions,
  type FleetOptions,
  type JoinOptions,
  type JsonOf,
  type NodeSession,
  type PortableNodeOptions,
  type Procedure,
  type ProcedureResult,
  type Session,
  type Transaction,
  ZXID_NONE,
} from '../../../src/index.ts';
import { type KeptSession, keepSession, Lock } from '../../../src/recipes/index.ts';
import { createTestEnsemble } from '../../../src/testing/index.ts';

/* `npm run check` compiles this directory. The exported functions are only compiled, never called. */

class Point {
  x = 1;
  length(): number {
    return this.x;
  }
}

type Tree = string | Tree[] | { readonly [name: string]: Tree };

export const procedures = {
  add: (_: Transaction, { a, b = 0 }: { a: number; b?: number }) => ({ result: a + b }),
  touch: () => {},
  greet: (_: Transaction, name?: string) => (name === undefined ? undefined : { result: `hi ${name}` }),
  echo: (_: Transaction, result: unknown) => ({ result }),
  nested: (_: Transaction, result: Tree) => ({ result }),
  pair: (_: Transaction, result: readonly [string, number]) => ({ result }),
  lossy: () => ({
    result: {
      date: new Date(0),
      list: [1, null],
      point: new Point(),
      missing: undefined,
    },
  }),
  list: (_: Transaction, names: readonly string[]) => ({ result: names.length }),
  takesDate: (_: Transaction, { at }: { at: Date }) => ({ result: at.getTime() }),
  takesBytes: (_: Transaction, bytes: Uint8Array) => ({ result: bytes.length }),
  takesBigint: (_: Transaction, { id }: { id: bigint }) => ({ result: `${id}` }),
};
export type Procedures = typeof procedures;

export function jsonTypes(): void {
  expectTypeOf<JsonOf<Date>>().toEqualTypeOf<string>();
  expectTypeOf<JsonOf<Point>>().toEqualTypeOf<{ x: number }>();
  expectTypeOf<JsonOf<[Date, null]>>().toEqualTypeOf<[string, null]>();
  expectTypeOf<JsonOf<{ at?: Date }>>().toEqualTypeOf<{ at?: string }>();
  expectTypeOf<JsonOf<Set<number>>>().toBeNever();
  expectTypeOf<JsonOf<Buffer>>().toBeNever();
  expectTypeOf<JsonOf<bigint>>().toBeNever();
  expectTypeOf<JsonOf<typeof ZXID_NONE>>().toBeNever();
  expectTypeOf<JsonOf<unknown>>().toBeUnknown();
}

export async function typedCalls(session: Session<Procedures>, signal: AbortSignal): Promise<void> {
  await session.call('add', { a: 1 }, { signal });
  await session.call('touch', undefined, { signal });
  await session.call('greet');
  await session.call('list', ['a'] as const);
  expectTypeOf((await session.call('echo', [1])).result).toBeUnknown();
  expectTypeOf((await session.call('nested', { a: ['b'] })).result).toExtend<Tree>();
  expectTypeOf((await session.call('pair', ['a', 1])).result).toEqualTypeOf<readonly [string, number]>();
  // @ts-expect-error: there is no such procedure
  await session.call('subtract', { a: 1 });
  // @ts-expect-error: an argument has the wrong type
  await session.call('add', { a: '1' });
  // @ts-expect-error: an argument is misspelt
  await session.call('add', { a: 1, c: 2 });
  // @ts-expect-error: the arguments are required
  await session.call('add');
  // @ts-expect-error: it has no arguments, so these options would be ignored
  await session.call('touch', { signal });
  // @ts-expect-error: the result is a number
  (await session.call('add', { a: 1 })).result satisfies string;
  // @ts-expect-error: the result cannot be overridden
  await session.call<string>('add', { a: 1 });
  // @ts-expect-error: the procedure would get a string
  await session.call('takesDate', { at: new Date() });
  // @ts-expect-error: the procedure would get a plain object
  await session.call('takesBytes', Uint8Array.of(1));
  // @ts-expect-error: JSON has no bigint
  await session.call('takesBigint', { id: 1n });
}

export async function typedSources(options: PortableNodeOptions & EnsembleNodeOptions): Promise<void> {
  type Typed = Session<Procedures>['call'];
  const node = createEnsembleNode<Procedures>({ ...options, procedures });
  expectTypeOf(node.session.call).toEqualTypeOf<Typed>();
  expectTypeOf((await node.session.ready()).call).toEqualTypeOf<Typed>();
  expectTypeOf((await node.openSession()).call).toEqualTypeOf<Typed>();
  expectTypeOf(createNode<Procedures>(options).session.call).toEqualTypeOf<Typed>();
  expectTypeOf((await createEnsembleNode<Procedures>({ dataDir: 'data' })).session.call).toEqualTypeOf<Typed>();
  expectTypeOf((await createEnsembleNode<Procedures>({} as FleetOptions)).session.call).toEqualTypeOf<Typed>();
  expectTypeOf((await createEnsembleNode<Procedures>({} as JoinOptions)).session.call).toEqualTypeOf<Typed>();
  expectTypeOf((await connect<Procedures>('host')).call).toEqualTypeOf<Typed>();
  const kept = keepSession((signal) => connect<Procedures>('host', { signal }));
  expectTypeOf((await kept.ready()).call).toEqualTypeOf<Typed>();
  kept.on('session', ({ call }) => expectTypeOf(call).toEqualTypeOf<Typed>());
}

export function typedAsUntyped(node: EnsembleNode<Procedures>, session: Session<Procedures>): unknown[] {
  return [
    node satisfies EnsembleNode,
    node.session satisfies NodeSession,
    node.session satisfies KeptSession,
    session satisfies Session,
    new Lock(session, '/lock'),
    new Lock(node.session, '/lock'),
  ];
}

export function subsets(session: Session<Procedures>): void {
  session satisfies Session<Pick<Procedures, 'add'>>;
  // @ts-expect-error: the session does not have this procedure
  session satisfies Session<{ other: Procedures['add'] }>;
}

export async function untypedCalls(options: EnsembleNodeOptions, name: string): Promise<void> {
  const node = createEnsembleNode({ ...options, procedures: { ...procedures, inline: (tx) => void tx.set('/a', '') } });
  const sessions = [
    node.session,
    await node.openSession(),
    await connect('host'),
    await keepSession(() => connect('host')).ready(),
    {} as Awaited<ReturnType<typeof connect>>,
    {} as ReturnType<typeof createNode>['session'],
    {} as Session<Record<string, Procedure>>,
  ];
  for (const session of sessions) {
    expectTypeOf(await session.call<string>('add', new Date())).toEqualTypeOf<ProcedureResult<string>>();
    expectTypeOf(await session.call(name)).toEqualTypeOf<ProcedureResult>();
  }
  expectTypeOf<Parameters<Session['call']>>().toEqualTypeOf<[string, unknown?, CallOptions?]>();
}

interface ExtendedSession extends Session {
  readonly label: string;
}

/** The compiler must not infer procedures from the context of an untyped call. */
export async function untypedContexts(extended: ExtendedSession, mock: Omit<Session, 'id'> & Pick<Session, 'id'>) {
  const narrow: Pick<Session, 'call'> = await connect('host');
  const [first] = await Promise.all([connect('host')]);
  const kept = await keepSession(async () => extended).ready();
  const keptMock = await keepSession(async () => mock).ready();
  return [narrow, first, kept, keptMock].map((session) => session.call<number>('anything', 1));
}

export async function inTestEnsemble(): Promise<void> {
  const ensemble = await createTestEnsemble<typeof procedures>({ procedures });
  for (const session of [await ensemble.openSession(), (await ensemble.leader()).session, ensemble.node(1).session])
    expectTypeOf((await session.call('add', { a: 1 })).result).toEqualTypeOf<number>();
}

export class Wrapper implements Pick<Session, 'call'> {
  constructor(readonly inner: Session) {}

  call<Result>(procedure: string, args?: unknown, options?: CallOptions): Promise<ProcedureResult<Result>> {
    return this.inner.call<Result>(procedure, args, options);
  }
}

export function mocks(session: Session): Session {
  vi.spyOn(session, 'call').mockResolvedValue({ results: [], result: 1, zxid: ZXID_NONE });
  session.call = vi.fn();
  // As for any method, a mock can narrow the parameters.
  return Object.assign(session, {
    call: async (_: 'add', args?: { a: number }) => ({ results: [], result: args as never, zxid: ZXID_NONE }),
  } satisfies Partial<Session>);
}

const transactions = {
  count: (tx: Transaction, path: string) => {
    if (tx.exists(path) === undefined) tx.refuse('MISSING');
    return { result: tx.getChildren(path) ?? [] };
  },
  clear: (tx: Transaction, path: string) => {
    tx.deleteTree(path);
  },
  maybe: (tx: Transaction) => (tx.delete('/a') ? { result: new Date() } : undefined),
};

export async function writes(options: EnsembleNodeOptions, any: Procedure): Promise<void> {
  const all = { ...procedures, ...transactions };
  const { session } = createEnsembleNode<typeof all>({ ...options, procedures: all });
  expectTypeOf((await session.call('count', '/a')).result).toEqualTypeOf<string[]>();
  expectTypeOf((await session.call('clear', '/a')).result).toEqualTypeOf<undefined>();
  expectTypeOf((await session.call('maybe')).result).toEqualTypeOf<string | undefined>();
  expectTypeOf((await session.call('add', { a: 1 })).result).toEqualTypeOf<number>();
  session satisfies Session<typeof all>;
  createEnsembleNode({ ...options, procedures: { any, inline: (tx) => ({ result: tx.set('/a', '').created }) } });
  // @ts-expect-error: a procedure writes through its transaction
  createEnsembleNode({ ...options, procedures: { list: () => [{ type: 'delete', path: '/a' }] } });
  // @ts-expect-error: a procedure is synchronous
  createEnsembleNode({ ...options, procedures: { slow: async (tx: Transaction) => void tx.set('/a', '') } });
  // @ts-expect-error: a result goes into `{ result }`
  createEnsembleNode({ ...options, procedures: { bare: (_: Transaction) => 1 } });
}
