import { expect, onTestFinished, test } from 'vitest';
import {
  type AuditEntry,
  type PortableNodeOptions,
  ProcedureError,
  READ_ACL,
  type Session,
  type Transaction,
} from '../../../src/index.ts';
import { createSimulation } from '../../../src/testing/index.ts';

/* Procedures that write through their first argument. */

const SEATS = ['in process', 'with transparent failover', 'beside a replica thread', 'over the network'] as const;

/** An ensemble with one procedure, whose body each call supplies. */
async function ensemble(seat: (typeof SEATS)[number] = 'in process', options: Partial<PortableNodeOptions> = {}) {
  let body: (tx: Transaction) => unknown;
  const sim = createSimulation({
    seed: 2,
    threadLatency: seat === 'beside a replica thread' ? [0.1, 1] : undefined,
    ensemble: { ...options, procedures: { run: (tx) => body(tx) as undefined } },
  });
  onTestFinished(() => sim.close());
  await sim.start();
  const session: Session = await (seat === 'over the network'
    ? sim.connect()
    : sim.openSession(sim.leader === 1 ? 2 : 1, { transparentFailover: seat === 'with transparent failover' }));
  const call = (run: typeof body) => {
    body = run;
    return sim.run(session.call('run'));
  };
  /** What the leader would show to the next procedure, and what is committed. */
  const expectUnwritten = async (path: string): Promise<void> => {
    expect((await call((tx) => ({ result: tx.exists(path) === undefined }))).result).toBe(true);
    expect(await sim.run(session.exists(path))).toBeNull();
  };
  return { sim, session, call, expectUnwritten };
}

test.each(SEATS)('every read sees the writes, which become one transaction (%s)', async (seat) => {
  const { sim, session, call } = await ensemble(seat);
  await sim.run(session.createPath('/old/a/b'));
  const { result, results } = await call((tx) => {
    const created = [tx.set('/x/y', '1', { acl: [{ ...READ_ACL[0], perms: 3 }] }), tx.set('/x/y', '2')];
    const { path } = tx.create('/x/n-', 'n', { mode: 'persistentSequential' });
    const deleted = [tx.deleteTree('/old'), tx.deleteTree('/old'), tx.delete('/none')];
    tx.create('/old');
    const reads = {
      data: tx.getData('/x/y')?.text(),
      version: tx.exists('/x/y')?.version,
      perms: tx.getAcl('/x/y')?.acl[0].perms,
      children: [tx.getChildren('/x'), tx.getChildren('/old')],
      count: tx.getAllChildrenNumber('/x'),
      walk: [...tx.walk('/x')].map(([at]) => at).sort(),
    };
    return { result: { created, path, deleted, ...reads } };
  });
  expect(result).toEqual({
    created: [{ created: true }, { created: false }],
    path: '/x/n-0000000001',
    deleted: [true, false, false],
    data: '2',
    version: 1,
    perms: 3,
    children: [['y', 'n-0000000001'], []],
    count: 2,
    walk: ['/x', '/x/n-0000000001', '/x/y'],
  });
  expect(results.map(({ type }) => type[0]).join('')).toBe('ccscdddc');
  const [y, old] = await sim.run(Promise.all([session.getData('/x/y'), session.exists('/old')]));
  expect([y.text(), y.stat.mzxid]).toEqual(['2', old!.czxid]);
});

test.each(SEATS)('a refusal reaches the caller, writes nothing and is no failure (%s)', async (seat) => {
  const lines: unknown[] = [];
  const { call, expectUnwritten } = await ensemble(seat, {
    audit: (_line: string, entry: AuditEntry) => void (entry.result === 'failure' && lines.push(entry)),
  });
  const error = await call((tx) => {
    tx.set('/a/b', '');
    tx.refuse('SOLD_OUT', { until: new Date(0) });
  }).catch((thrown: unknown) => thrown);
  expect(error).toBeInstanceOf(ProcedureError);
  expect(error).toMatchObject({
    code: 'EXPLICIT_REFUSAL',
    outcome: 'not-done',
    procedure: 'run',
    reason: 'SOLD_OUT',
    details: { until: '1970-01-01T00:00:00.000Z' },
  });
  await expectUnwritten('/a');
  expect(lines).toEqual([]);
  await expect(call(() => 1)).rejects.toMatchObject({ code: 'SYSTEM_ERROR' });
  expect(lines).toHaveLength(1);
});

const caught = (run: () => unknown): void => {
  try {
    run();
  } catch {}
};

test.each<[string, (tx: Transaction) => unknown, object]>([
  ['throws', () => JSON.parse('{'), { code: 'SYSTEM_ERROR' }],
  ['returns a bare value', () => 3, { code: 'SYSTEM_ERROR' }],
  ['returns operations beside its result', () => ({ operations: [], result: 1 }), { code: 'SYSTEM_ERROR' }],
  ['is asynchronous', async (tx) => tx.refuse('NO'), { code: 'SYSTEM_ERROR' }],
  ['has an invalid path', (tx) => tx.set('a', ''), { code: 'SYSTEM_ERROR' }],
  ['has an invalid reason', (tx) => tx.refuse('no way'), { code: 'SYSTEM_ERROR' }],
  ['has details that are not JSON', (tx) => tx.refuse('NO', 1n), { code: 'SYSTEM_ERROR' }],
  ['has details that are too large', (tx) => tx.refuse('NO', 'x'.repeat(2 ** 20)), { code: 'SYSTEM_ERROR' }],
  ['writes too much', (tx) => caught(() => tx.set('/a/c', 'x'.repeat(2 ** 20))), { code: 'SYSTEM_ERROR' }],
  ['catches its refusal', (tx) => caught(() => tx.refuse('NO')), { code: 'EXPLICIT_REFUSAL', reason: 'NO' }],
  ['catches a rejected write', (tx) => caught(() => tx.delete('/a')), { code: 'NOT_EMPTY', path: '/a' }],
  ['creates twice', (tx) => tx.create('/a/b'), { code: 'NODE_EXISTS', results: [null, null, expect.anything()] }],
  ['returns operations', () => [{ type: 'delete', path: '/none' }], { code: 'SYSTEM_ERROR' }],
  ['may not write', (tx) => tx.set('/locked', ''), { code: 'NO_AUTH', path: '/locked' }],
  ['may not create a parent', (tx) => tx.set('/locked/p/q', ''), { code: 'NO_AUTH', path: '/locked/p' }],
  ['exceeds a quota', (tx) => void [tx.set('/q/1', ''), tx.set('/q/2', '')], { code: 'QUOTA_EXCEEDED', path: '/q/2' }],
])('a procedure that %s writes nothing', async (_, rest, expected) => {
  const { sim, session, call, expectUnwritten } = await ensemble('in process', { enforceQuota: true, digest: true });
  await sim.run(session.create('/locked', '', { acl: READ_ACL }));
  await sim.run(session.create('/q'));
  await sim.run(session.set('/zookeeper/quota/q/zookeeper_limits', 'count=-1,bytes=-1=;countHardLimit=2'));
  await sim.run(session.set('/zookeeper/quota/q/zookeeper_stats', 'count=0,bytes=0'));
  const failed = call((tx) => {
    tx.set('/a/b', '');
    return rest(tx);
  });
  await expect(failed).rejects.toMatchObject({ outcome: 'not-done', ...expected });
  await expectUnwritten('/a');
  await call((tx) => void tx.set('/q/1', ''));
});

test('a procedure can delete while it walks', async () => {
  const { sim, session, call } = await ensemble();
  await call((tx) => void ['a', 'b'].map((name) => tx.set(`/t/${name}`, '')));
  await call((tx) => {
    for (const [path, { stat }] of tx.walk('/t'))
      if (path !== '/t' && stat) ['/t/a', '/t/b'].map((at) => tx.delete(at));
    tx.delete('/t');
  });
  expect(await sim.run(session.exists('/t'))).toBeNull();
});

test('a transaction cannot be used after its procedure has returned', async () => {
  const { call, expectUnwritten } = await ensemble();
  let kept!: Transaction;
  await call((tx) => void (kept = tx));
  // An exception in a timer would end the process.
  const late = [
    kept.set('/late', ''),
    kept.create('/late'),
    kept.delete('/a'),
    kept.deleteTree('/a'),
    kept.refuse('NO'),
  ];
  expect(late).toEqual([{ created: false }, { path: '/late' }, false, false, undefined]);
  await expect(call(() => void kept.create('/late'))).rejects.toMatchObject({ code: 'SYSTEM_ERROR' });
  await expectUnwritten('/late');
});
