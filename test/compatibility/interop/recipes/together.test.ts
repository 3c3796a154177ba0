import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { connect, type Session } from 'zab-ensemble';
import {
  Barrier,
  type Codec,
  Counter,
  DoubleBarrier,
  decimal,
  int,
  Lock,
  long,
  type Participation,
  SharedValue,
} from 'zab-ensemble/recipes';
import { temporaryDirectory } from '../../../support/directories.ts';
import { eventually } from '../../../support/waiting.ts';
import { apacheAlone, ourAlone, type RunningEnsemble } from '../matrix/servers.ts';
import { Program } from './program.ts';

/* Barriers, counters and directories of locks that are also those of Curator and kazoo. */

const dir = temporaryDirectory('together');

const ADDITIONS = 50;

const counters: [what: string, library: string, command: string, codec: Codec<number>][] = [
  ["Curator's SharedCount", 'curator', 'add', int],
  ["Curator's DistributedAtomicLong", 'curator', 'addLong', long],
  ["kazoo's Counter", 'kazoo', 'add', decimal],
];

async function addAll(counter: Counter): Promise<void> {
  for (let i = 0; i < ADDITIONS; i++) await counter.add();
}

/** None if the directory is missing, as an empty container soon is. */
async function childrenOf(session: Session, path: string): Promise<string[]> {
  const [result] = await session.multiRead([{ type: 'getChildren', path }]);
  return result.type === 'getChildren' ? result.children : [];
}

async function expectContainers(
  session: Session,
  ask: (library: string, line: string) => Promise<string>,
): Promise<void> {
  await new Lock(session, '/persistent/lock', { layout: 'kazoo' }).run(() => {});
  expect(await ask('kazoo', 'lock /persistent/lock')).toBe('lock');
  const lock = new Lock(session, '/container/lock');
  await lock.run(async ({ token }) => {
    expect((await lock.contenders()).map((one) => one.token.equals(token))).toEqual([true]);
    expect(await ask('kazoo', 'lock /container/lock')).toBe('lock');
  });
  await eventually('the container is gone', async () => (await session.exists('/container')) === null, {
    timeout: 30_000,
  });
  expect(await ask('kazoo', 'lock /container/lock')).toBe('NoNodeError');
  expect(await ask('kazoo', 'lock /persistent/lock')).toBe('lock');
}

describe.each([
  ['our server', ourAlone],
  ['a ZooKeeper server', apacheAlone],
])('at %s', (name, start) => {
  let ensemble: RunningEnsemble;
  let session: Session;
  const programs: Record<string, Program> = {};

  beforeAll(async () => {
    ensemble = await start(join(dir, name));
    const hosts = `127.0.0.1:${ensemble.ports[0]}`;
    programs.curator = Program.java(dir, 'Together', hosts);
    programs.kazoo = Program.python('kazoo_together.py', hosts);
    // The compiler has blocked this process until now.
    session = await connect(hosts, { timeout: 10_000 });
  });

  afterAll(async () => {
    await session?.close();
    for (const program of Object.values(programs)) program.kill();
    await ensemble?.stop();
  });

  const ask = (library: string, line: string): Promise<string> => {
    programs[library].tell(line);
    return programs[library].answer();
  };

  test.each(['curator', 'kazoo'])('a barrier of %s interoperates with ours', async (library) => {
    const path = `/gate-${library}`;
    const barrier = new Barrier(session, path);
    await barrier.set();
    expect(await ask(library, `wait ${path}`)).toBe('false');
    await barrier.remove();
    expect(await ask(library, `wait ${path}`)).toBe('true');
    await ask(library, `set ${path}`);
    await expect(barrier.wait({ timeout: 100 })).rejects.toMatchObject({ code: 'OPERATION_TIMEOUT' });
  });

  test.each(['curator', 'kazoo', 'ours'])('all enter a double barrier and leave it together, %s last', async (last) => {
    const path = `/double-${last}`;
    let own: Participation;
    const enter = async (member: string): Promise<unknown> =>
      member === 'ours' ? (own = await new DoubleBarrier(session, path, 3).enter()) : ask(member, `enter ${path} 3`);
    const leave = (member: string): Promise<unknown> => (member === 'ours' ? own.leave() : ask(member, 'leave'));
    /** The others come first, and wait for the last one, when at most so many znodes may be left. */
    const together = async (
      act: (member: string) => Promise<unknown>,
      hasCome: (members: number) => boolean,
    ): Promise<void> => {
      const done: string[] = [];
      const others = ['curator', 'kazoo', 'ours'].filter((member) => member !== last);
      const waiting = others.map((member) => act(member).then(() => done.push(member)));
      await eventually('the members arrive', async () => hasCome(await memberCount()), { timeout: 30_000 });
      expect(done).toEqual([]);
      await Promise.all([...waiting, act(last)]);
    };
    const memberCount = async (): Promise<number> =>
      (await childrenOf(session, path)).filter((child) => child !== 'ready').length;
    await together(enter, (members) => members === 2);
    // The first member stays until the others have left.
    await together(leave, (members) => members <= 2);
    await eventually('no children are left', async () => (await childrenOf(session, path)).length === 0);
  });

  test("a lock's directories are removed, except in the layout of kazoo, whose lock would fail then", () =>
    expectContainers(session, ask));

  test.each(counters)('%s and our client share a counter', async (_what, library, command, codec) => {
    const path = `/${library}-${command}`;
    const counter = new Counter(session, path, { codec });
    await using rival = await connect(`127.0.0.1:${ensemble.ports[0]}`);
    await using live = await new SharedValue(session, path, { codec, initial: 0 }).follow();
    const theirs = ask(library, `${command} ${path} ${ADDITIONS}`);
    await Promise.all([theirs, ...[session, rival].map((one) => addAll(new Counter(one, path, { codec })))]);
    expect(await counter.get()).toBe(3 * ADDITIONS);
    await eventually('all additions', () => live.current.value === 3 * ADDITIONS);
    expect(await ask(library, `${command} ${path} 0`)).toBe(String(3 * ADDITIONS));
    await eventually('the mark is gone', async () => (await session.exists(`${path}/mark-turns`)) === null);
  });
});
