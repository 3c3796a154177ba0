import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { MultiError, Procedure, Session, ZabError } from '../../../src/index.ts';
import { connect } from '../../../src/index.ts';
import { within } from '../../support/waiting.ts';
import { PortRig } from '../../unit/server/client-port/rig.ts';
import { transfer } from './bank.ts';
import { run } from './run.ts';

/* Procedures as callers know them, whoever leads and wherever the session is. */

const procedures: Record<string, Procedure> = {
  transfer,
  /** Returns its arguments and the caller. */
  echo: (_tree, args, { session, identities, time }) => ({
    result: {
      args,
      isAbsent: args === undefined,
      session: session.toString(),
      schemes: identities.map(({ scheme }) => scheme),
      time,
    },
  }),
  run,
  next: (tx, { at }: { at: string }) => void tx.create(`${at}/n${tx.getChildren(at)!.length}`),
  inspect: (tree, { at }: { at: string }) => ({
    result: {
      nodes: [...tree.walk(at)].map(([path, node]) => `${path} ${node.text()} ${node.stat.version}`).sort(),
      count: tree.getAllChildrenNumber(at),
      none: [tree.getData('/none'), tree.exists('/none'), tree.getChildren('/none'), tree.getAcl('/none')].filter(
        (one) => one !== undefined,
      ),
      perms: tree.getAcl(at)?.acl.map(({ perms }) => perms),
    },
  }),
};

let rig: PortRig;
let seats: Record<string, () => Promise<Session>>;
beforeAll(async () => {
  rig = await PortRig.start({ voters: 3, observers: 1, tickTime: 200, procedures, procedureReads: 'all' });
  const { leader, others } = await rig.roles();
  const observer = others.at(-1)!;
  seats = {
    'at the leader': () => leader.openSession(),
    'at a follower': () => others[0].openSession(),
    'at an observer': () => observer.openSession(),
    'over the wire, at the leader': () => connect(`127.0.0.1:${rig.port(leader.id)}`),
    'over the wire, at a follower': () => connect(`127.0.0.1:${rig.port(others[0].id)}`),
    'over the wire, below a znode': () => connect(`127.0.0.1:${rig.port(others[0].id)}/chroot`),
  };
  const session = await leader.openSession();
  for (const path of ['/bank', '/bank/a', '/bank/b', '/chroot']) await session.create(path, '100');
  await session.close();
});
afterAll(() => rig.end());

/** Code, outcome and message of a refusal. */
async function refusal(call: Promise<unknown>): Promise<string> {
  const error = await within(
    'a refusal',
    call.then(() => expect.unreachable('the call was not refused')),
  ).catch((thrown: ZabError) => thrown);
  const { code, outcome, message } = error as ZabError;
  return `${code} ${outcome} ${message}`;
}

const SEATS = [
  'at the leader',
  'at a follower',
  'at an observer',
  'over the wire, at the leader',
  'over the wire, at a follower',
  'over the wire, below a znode',
];

describe.each(SEATS)('a session %s', (seat) => {
  let session: Session;
  const base = `/${SEATS.indexOf(seat)}`;
  beforeAll(async () => {
    session = await seats[seat]();
    await session.call('run', [{ type: 'create', path: base }]);
  });
  afterAll(() => session.close());

  test('reads and writes in one step, in the order of its calls', async () => {
    const answers = await Promise.all([
      session.call('transfer', { from: 'a', to: 'b', amount: 30 }),
      session.call('transfer', { from: 'b', to: 'a', amount: 200 }),
      session.call('transfer', { from: 'a', to: 'b', amount: 100 }),
    ]);
    expect(answers.map(({ result }) => result)).toEqual([30, 130, 100]);
    const [{ results }] = answers;
    expect(results).toMatchObject([{ type: 'setData' }, { type: 'setData' }]);
    const reader = await rig.leader()!.openSession();
    expect((await reader.getData('/bank/a')).text()).toBe('100');
    await reader.close();
  });

  test('the procedure sees writes that are proposed and not committed', async () => {
    const calls = Array.from({ length: 50 }, () => session.call('next', { at: base }));
    const made = (await Promise.all(calls)).map(({ results: [result] }) =>
      'path' in result ? result.path : result.type,
    );
    expect(made).toEqual(calls.map((_, i) => `${base}/n${i}`));
  });

  test('arguments and result are passed as JSON, and the caller is identified', async () => {
    const args = { text: 'ü\u{1f600}"\n\0', list: [1.5, null, true], left: undefined };
    const { results, result } = await session.call<Record<string, unknown>>('echo', args);
    expect(results).toEqual([]);
    expect(result).toMatchObject({
      args: { text: 'ü\u{1f600}"\n\0', list: [1.5, null, true] },
      session: session.id.toString(),
    });
    expect(result.schemes).toEqual(['ip']);
    expect(await session.call('echo')).toMatchObject({ result: { isAbsent: true } });
    expect(await session.call('echo', null)).toMatchObject({ result: { isAbsent: false, args: null } });
    expect((await session.call('run', [])).result).toBeUndefined();
  });

  test('every kind of operation has its result', async () => {
    const path = `${base}/kinds`;
    const operations = [
      { type: 'create', path, data: 'one' },
      { type: 'setData', path, data: 'two' },
      { type: 'create', path: `${path}/s-`, mode: 'ephemeralSequential' },
      { type: 'delete', path: `${path}/s-0000000000` },
    ];
    const { results } = await session.call('run', operations);
    expect(results.map(({ type }) => type)).toEqual(operations.map(({ type }) => type));
    expect(results[1]).toMatchObject({ stat: { version: 1, dataLength: 3 } });
    expect(results[2]).toMatchObject({ path: `${path}/s-0000000000` });
  });

  test('with procedureReads: all, it can read everything that node.tree shows', async () => {
    const at = `${base}/look`;
    await session.call('run', [
      { type: 'create', path: at, data: 'top', acl: [{ perms: 31, scheme: 'digest', id: 'nobody:x' }] },
    ]);
    expect((await session.call('inspect', { at })).result).toEqual({
      nodes: [`${at} top 0`],
      count: 0,
      none: [],
      perms: [31],
    });
    const { result } = await session.call<{ nodes: string[]; count: number }>('inspect', { at: '/' });
    expect(result.nodes).toContain(`${at} top 0`);
    expect(result.count).toBe(result.nodes.length - 1);
  });
});

describe.each(SEATS)('a session %s is refused', (seat) => {
  let session: Session;
  const base = `/refused${SEATS.indexOf(seat)}`;
  beforeAll(async () => {
    session = await seats[seat]();
    await session.call('run', [{ type: 'create', path: base }]);
  });
  afterAll(() => session.close());

  test('for one operation, and the call has no effect', async () => {
    const path = `${base}/never`;
    const call = session.call('run', [
      { type: 'create', path },
      { type: 'create', path: base },
    ]);
    const error = (await call.catch((thrown: unknown) => thrown)) as MultiError;
    expect(error).toMatchObject({ code: 'NODE_EXISTS', outcome: 'not-done', path: base });
    expect(error.message).toBe(`NODE_EXISTS (-110): ${base} (part 1 of procedure run)`);
    expect(error.results.map((result) => result?.code)).toEqual([undefined, 'NODE_EXISTS']);
    expect((await session.call('run', [{ type: 'create', path }])).results).toHaveLength(1);
  });

  test('without permission for an operation', async () => {
    const path = `${base}/secret`;
    const acl = [{ perms: 31, scheme: 'digest', id: 'alice:ZcXB0fHEhNR6cFD4d5OO0wJ87pA=' }];
    await session.call('run', [{ type: 'create', path, acl }]);
    expect(await refusal(session.call('run', [{ type: 'setData', path, data: '' }]))).toMatch(/^NO_AUTH not-done/);
  });

  test('for a procedure that is missing, by its name', async () => {
    const { id } = rig.leader()!;
    expect(await refusal(session.call('take'))).toBe(
      `UNIMPLEMENTED not-done UNIMPLEMENTED: procedure take is not registered on the leader, server ${id}. ` +
        "Procedures run in the leader's version of the application: deploy one to every instance before the first call, and remove it only after the last",
    );
  });

  test('immediately for an invalid call', async () => {
    expect(await refusal(session.call('a/b'))).toMatch(
      /^BAD_ARGUMENTS not-done .*a procedure name must have 1 to 100 letters/,
    );
    expect(await refusal(session.call(undefined as never))).toMatch(/^BAD_ARGUMENTS not-done/);
    expect(await refusal(session.call('echo', 1n))).toMatch(/^BAD_ARGUMENTS not-done .*cannot be sent/);
    expect(await refusal(session.call('echo', () => 1))).toMatch(/^BAD_ARGUMENTS not-done .*it is a function/);
    expect(await refusal(session.call('echo', 1, 5 as never))).toMatch(
      /^BAD_ARGUMENTS not-done .*call\(procedure, args, \{ signal \}\)/,
    );
    expect(await refusal(session.call('echo', 'x'.repeat(1_048_576)))).toMatch(/^BAD_ARGUMENTS not-done/);
    expect(await refusal(session.call('echo', 1, { signal: AbortSignal.abort() }))).toMatch(/^ABORTED not-done/);
  });
});
