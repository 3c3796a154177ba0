import { inspect } from 'node:util';
import { expect, it, test } from 'vitest';
import { procedureRequest, procedureResult } from '../../../../src/client/session/procedures.ts';
import {
  memoryStorage,
  type Procedure,
  READ_ACL,
  systemClock,
  type ZabError,
  ZXID_NONE,
} from '../../../../src/index.ts';
import { soloTransport } from '../../../../src/io/transport/solo.ts';
import { resolveOptions } from '../../../../src/server/options/resolve.ts';
import { Procedures } from '../../../../src/server/replica/procedures.ts';
import { printedLines } from '../../../support/printed.ts';
import { create, Rig } from '../../tree/support.ts';

/* What procedures must not do, and what becomes of their callers then. */

let now = 0;
const log: string[] = [];

/** A leader with one procedure, and what a call of it ends with. */
function leaderWith(
  procedure: Procedure,
  logs = true,
): { rig: Rig; procedures: Procedures; call: (args?: unknown) => unknown } {
  log.length = 0;
  const procedures = new Procedures(
    resolveOptions({
      id: 1,
      servers: [{ id: 1, host: 'localhost', quorumPort: 2888, electionPort: 3888 }],
      transport: soloTransport(),
      storage: memoryStorage(),
      clock: { ...systemClock(), now: () => now },
      random: { below: () => 0 },
      logger: logs ? (level, text) => void log.push(`${level} ${text}`) : undefined,
      procedures: { test: procedure },
    }),
  );
  const rig = new Rig({ procedures });
  rig.run(create('/a'));
  const call = (args?: unknown) =>
    procedureResult('test', ZXID_NONE, rig.run(procedureRequest('test', args, undefined, true)).results!);
  return { rig, procedures, call };
}

const failureOf = (procedure: Procedure): string => {
  const { rig, call } = leaderWith(procedure);
  const error = call() as ZabError;
  // Nothing but its own call has failed.
  expect(rig.err(create('/b'))).toBe(0);
  expect(error).toMatchObject({ code: 'SYSTEM_ERROR', outcome: 'not-done', procedure: 'test' });
  return error.message;
};

it('a procedure cannot create a znode that is too deep', () => {
  expect(failureOf((tx) => tx.set('/a'.repeat(257), ''))).toContain('exceeds the limit of 256 levels');
});

const fails = 'SYSTEM_ERROR: procedure test failed: ';
const thrower = (thrown: unknown) => (): never => {
  throw thrown;
};
const returner =
  (value: unknown): Procedure =>
  () =>
    value as never;

test.each<[what: string, procedure: Procedure, message: string | RegExp]>([
  ['throws', thrower(new Error('not enough')), 'not enough'],
  ['throws a string', thrower('no'), 'no'],
  [
    'throws a value that cannot be converted to a string',
    thrower(Object.create(null)),
    'it threw a value that cannot be converted to a string',
  ],
  [
    'is asynchronous',
    (async () => Promise.reject(new Error('later'))) as never,
    'it returned a promise, but must be synchronous',
  ],
  [
    'returns null',
    returner(null),
    'it returned null instead of { result } without other keys, or nothing. It can write only through its first argument',
  ],
  [
    'returns a string',
    returner('done'),
    'it returned "done" instead of { result } without other keys, or nothing. It can write only through its first argument',
  ],
  ['returns operations', returner([{ type: 'delete', path: '/a' }]), /can write only through its first argument$/],
  ['returns more than a result', returner({ operations: [], result: 1 }), /can write only through its first argument$/],
  ['writes an invalid path', (tx) => void tx.delete('a'), /invalid path: it does not begin with \/$/],
  ['returns a result that JSON cannot represent', returner({ result: () => 1 }), /cannot be sent: it is a function,/],
  ['returns a result that JSON.stringify rejects', returner({ result: 1n }), /is a bigint/],
  ['writes too much', (tx) => void tx.set('/a', 'x'.repeat(1_048_576)), /exceed the limit of 1048575/],
  ['returns too large a result', returner({ result: 'x'.repeat(1_048_576) }), /exceeds the limit of 1048575/],
  [
    'recurses forever',
    function again(tree, args, caller): never {
      return again(tree, args, caller);
    },
    /call stack/,
  ],
  [
    'reads forever',
    (tree) => {
      for (;;) tree.exists('/a');
    },
    'it read more than 100000 znodes',
  ],
  [
    'reads forever, and swallows errors',
    (tree) => {
      for (let i = 0; i <= 100_000; i++) {
        try {
          tree.exists('/a');
        } catch {}
      }
    },
    'it read more than 100000 znodes',
  ],
  [
    'takes too long',
    () => {
      now += 201;
    },
    'it took longer than 200 ms',
  ],
  [
    'takes too long between two reads',
    (tree) => {
      now += 201;
      tree.exists('/a');
    },
    'it exceeded its time limit',
  ],
])('a procedure that %s fails only its own call', (_, procedure, message) => {
  const told = failureOf(procedure);
  expect(told.startsWith(fails)).toBe(true);
  if (typeof message === 'string') expect(told).toBe(fails + message);
  else expect(told).toMatch(message);
});

it('warns about a procedure that blocks the leader', () => {
  failureOf(() => {
    now += 250;
  });
  expect(log).toContain('warn procedure test blocked the leader for 250 ms');
});

it('exposes the tree only to the running procedure', () => {
  let kept: Parameters<Procedure>[0] | undefined;
  const { call } = leaderWith((tree) => {
    kept = tree;
    tree.set('/a', tree.getData('/a')!.text());
  });
  expect(call()).toMatchObject({ results: [{ type: 'setData' }] });
  expect([kept?.exists('/a'), kept?.getChildren('/'), [...kept!.walk('/')]]).toEqual([undefined, undefined, []]);
  expect(log).toEqual([expect.stringMatching(/^error procedure test can use its transaction only until it returns/)]);
});

it('warns of a late use if there is no logger', () => {
  const printed = printedLines();
  let late!: () => unknown;
  leaderWith((tree) => {
    late = () => tree.exists('/a');
  }, false).call();
  late();
  expect(printed).toEqual([expect.stringContaining('procedure test can use its transaction')]);
});

function readOwner(tree) {
  return tree.getData('/owner').text();
}

it('reports each line that throws once a minute, with a stack that the caller does not get', () => {
  const printed = printedLines();
  const { call } = leaderWith(
    (tree, n) => (n === 0 ? readOwner(tree) : thrower(new Error(`order\n  at item ${n}`))()),
    false,
  );
  const errors = [0, 1, 0, 2, 3].map(call);
  expect(printed).toEqual([
    expect.stringMatching(
      /^zab-ensemble warn: procedure test threw, .*\n +TypeError: .*\n +at readOwner .*procedures.test.ts:\d+/,
    ),
    expect.stringContaining('at item 1'),
  ]);
  expect(inspect(errors, { depth: 5 })).not.toContain('readOwner');
  now += 60_000;
  call(0);
  expect(printed).toHaveLength(3);
});

it.each<[string, Procedure]>([
  ['succeeds', (tx) => void tx.set('/a', 'b')],
  ['refuses', (tx) => tx.refuse('FULL')],
  ['has a write rejected', (tx) => void tx.create('/a')],
  ['catches its own exception', (tx) => void expect(() => readOwner(tx)).toThrow()],
])('reports nothing of a procedure that %s', (_, procedure) => {
  leaderWith(procedure).call();
  expect(log).toEqual([]);
});

it.each(['set', 'delete', 'deleteTree'] as const)('tx.%s refuses a version, and says how to check one', (call) => {
  const options = { version: 0 };
  const told = failureOf((tx) => (call === 'set' ? tx.set('/a', 'b', options) : tx[call]('/a', options)));
  expect(told).toMatch(/has no option version: .*tx.exists\(path\)/);
});

it('tx.set refuses a mode or an ACL that the znode lacks', () => {
  expect(failureOf((tx) => tx.set('/a', 'b', { mode: 'container' }))).toMatch(/NODE_EXISTS .* the mode container/);
  expect(failureOf((tx) => tx.set('/a', 'b', { acl: [{ perms: 1, scheme: 'world', id: 'anyone' }] }))).toMatch(
    /another ACL/,
  );
  const twice = leaderWith((tx) => {
    for (const data of ['1', '2']) tx.set('/new', data, { mode: 'container' });
  });
  expect(twice.call()).toMatchObject({ results: [{ type: 'create' }, { type: 'setData' }] });
});

it('neither a result nor the details of a refusal lose content', () => {
  expect(failureOf(() => ({ result: { seen: new Set([1]) } }))).toMatch(/its result .* "seen" is an instance of Set/);
  expect(failureOf((tx) => tx.refuse('full', { limit: Number.POSITIVE_INFINITY }))).toMatch(/"limit" is Infinity/);
});

it('refuses requests from within a procedure, and the procedure with them', () => {
  const asked: boolean[] = [];
  const { procedures, call } = leaderWith(() => {
    asked.push(procedures.refuses());
  });
  expect(procedures.refuses()).toBe(false);
  expect((call() as ZabError).message).toBe(
    `${fails}it used its node or a session, but may only use its first argument`,
  );
  expect(asked).toEqual([true]);
  expect(procedures.refuses()).toBe(false);
});

it('protects the caller’s details from changes by a procedure', () => {
  const { rig, call } = leaderWith((tx, _args, { identities }) => {
    (identities as unknown[]).push({ scheme: 'super', id: '' });
    tx.set('/closed', '');
  });
  rig.run(create('/closed', { acl: [{ perms: 31, scheme: 'digest', id: 'nobody:x' }] }));
  expect(call()).toMatchObject({ code: 'NO_AUTH' });
});

it('is not called if the leader or the server does not support procedures', () => {
  const { rig } = leaderWith(() => {});
  const results = [
    // A leader of Apache's.
    new Rig().run(procedureRequest('test', 1, undefined, true)).results!,
    // A server of Apache's, which forwards what its client has sent.
    rig.run(procedureRequest('test', 1, undefined, false)).results!,
  ];
  for (const result of results) {
    expect(result.map(({ err }) => err)).toEqual([-8, -2]);
    expect(procedureResult('test', ZXID_NONE, result)).toMatchObject({ code: 'UNIMPLEMENTED', outcome: 'not-done' });
  }
});

it('is not run without its default ACL by a leader that does not know it', () => {
  const results = new Rig().run(procedureRequest('test', 1, undefined, true, READ_ACL)).results!;
  expect(procedureResult('test', ZXID_NONE, results)).toMatchObject({ code: 'UNIMPLEMENTED', outcome: 'not-done' });
});

it.each(['', 'x', 'null', '5'])('a response of %j is invalid', (json) => {
  const results = [{ type: 13, err: 0, path: `procedure:${json}`, stat: null }];
  expect(procedureResult('test', ZXID_NONE, results)).toMatchObject({ code: 'MARSHALLING_ERROR', outcome: 'unknown' });
});
