import { describe, expect, test } from 'vitest';
import { Err, Op } from '../../../../src/base/model/codes.ts';
import type { ReconfigRequest } from '../../../../src/base/model/records.ts';
import { longOf, makeZxid } from '../../../../src/base/model/zxid.ts';
import { nextConfig, type ReconfigContext } from '../../../../src/server/membership/next-config.ts';

const ANY = longOf(-1n)!;
const VERSION = makeZxid(1, 0);
const ZXID = makeZxid(1, 5);

const line = (id: number, rest = 'participant;0.0.0.0:2181'): string => `server.${id}=h${id}:2888:3888:${rest}`;
const text = (...lines: string[]): string => [...lines, 'version=100000000'].join('\n');
const THREE = text(line(1), line(2), line(3));
const GROUPED = text(line(1), line(2), line(3), 'group.1=1:2:3', 'weight.1=1', 'weight.2=1', 'weight.3=1');

const terms = (changes: Partial<ReconfigContext> = {}): ReconfigContext => ({
  reconfigEnabled: true,
  standalone: false,
  isInProgress: false,
  text: THREE,
  version: VERSION,
  minParticipants: 1,
  present: [1, 2, 3, 4, 5, 6],
  ...changes,
});

const request = (changes: Partial<ReconfigRequest>): ReconfigRequest => ({
  op: Op.reconfig,
  joining: null,
  leaving: null,
  newMembers: null,
  version: ANY,
  ...changes,
});

/** The lines of the new configuration, or the error. */
function ask(asked: Partial<ReconfigRequest>, changes?: Partial<ReconfigContext>): string[] | number {
  const next = nextConfig(request(asked), terms(changes), ZXID);
  return 'text' in next ? next.text.split('\n') : next.err;
}

const members = (...lines: string[]): string[] => [...lines, 'version=100000005'];

describe('servers that join and leave', () => {
  test.each<[string, Partial<ReconfigRequest>, string[]]>([
    ['one joins', { joining: line(4) }, [line(1), line(2), line(3), line(4)]],
    ['two join', { joining: `${line(4)},${line(5)}` }, [line(1), line(2), line(3), line(4), line(5)]],
    ['two leave', { leaving: '2,3' }, [line(1)]],
    ['one leaves and one joins', { leaving: '3', joining: line(4) }, [line(1), line(2), line(4)]],
    [
      'one leaves and joins again',
      { leaving: '3', joining: line(3, 'observer;1') },
      [line(1), line(2), line(3, 'observer;0.0.0.0:1')],
    ],
    [
      'one gets another line',
      { joining: line(3, 'observer;0.0.0.0:1') },
      [line(1), line(2), line(3, 'observer;0.0.0.0:1')],
    ],
    [
      'the last of two lines counts',
      { joining: `${line(4, 'observer;1')},${line(4)}` },
      [line(1), line(2), line(3), line(4)],
    ],
    ['a non-member leaves', { leaving: '9' }, [line(1), line(2), line(3)]],
    ['an empty request', {}, [line(1), line(2), line(3)]],
    ['empty lists', { joining: '', leaving: '' }, [line(1), line(2), line(3)]],
    ['the same line again', { joining: line(3) }, [line(1), line(2), line(3)]],
    ['the key may be short', { joining: '4=h4:2888:3888:participant;2181' }, [line(1), line(2), line(3), line(4)]],
    [
      'the key may be long',
      { joining: 'any.thing.4=h4:2888:3888:participant;2181' },
      [line(1), line(2), line(3), line(4)],
    ],
    [
      'spaces, and an extra comma',
      { joining: ` server.4 = h4:2888:3888:participant;2181 ,` },
      [line(1), line(2), line(3), line(4)],
    ],
    ['no role', { joining: 'server.4=h4:2888:3888;2181' }, [line(1), line(2), line(3), line(4)]],
    [
      'a role in upper case',
      { joining: 'server.4=h4:2888:3888:PARTICIPANT;2181' },
      [line(1), line(2), line(3), line(4)],
    ],
    [
      'an IPv6 address',
      { leaving: '2,3', joining: 'server.4=[::1]:1:2;3' },
      [line(1), 'server.4=[::1]:1:2:participant;0.0.0.0:3'],
    ],
  ])('%s', (_name, asked, lines) => {
    expect(ask(asked)).toEqual(members(...lines));
  });
});

describe('limits on joining and leaving', () => {
  test.each<[string, Partial<ReconfigRequest>]>([
    ['a malformed line', { joining: 'garbage' }],
    ['two ports', { joining: 'server.4=h4:2888:3888' }],
    ['one port', { joining: 'server.4=h4:2888;2181' }],
    ['an unknown role', { joining: line(4, 'leader;2181') }],
    ['one port twice', { joining: 'server.4=h4:2888:2888;2181' }],
    ['letters for a port', { joining: 'server.4=h4:a:b;2181' }],
    ['a port that is too high', { joining: 'server.4=h4:2888:65536;2181' }],
    ['an IPv6 address without brackets', { joining: 'server.4=::1:2888:3888;2181' }],
    ['several addresses', { joining: 'server.4=h4:2888:3888|h5:2888:3888;2181' }],
    ['no id', { joining: 'server.=h4:2888:3888;2181' }],
    ['an id that is not a number', { joining: 'server.x=h4:2888:3888;2181' }],
    ['an id that is too long', { joining: 'server.99999999999999999999=h4:2888:3888;2181' }],
    ['a negative id', { joining: 'server.-4=h4:2888:3888;2181' }],
    ['a leaving id that is not a number', { leaving: 'x' }],
    ['the address of another server', { joining: 'server.4=h3:2888:3889;2181' }],
    ['the client address of another server', { joining: 'server.4=h4:1:2;h5:2181,server.5=h5:1:2;h5:2181' }],
    ['the client address is a quorum address', { joining: 'server.4=h4:1:2;h3:2888' }],
    ['no server is left', { leaving: '1,2,3' }],
    ['only observers are left', { leaving: '1,2', joining: line(3, 'observer;1') }],
  ])('are refused: %s', (_name, asked) => {
    expect(ask(asked)).toBe(Err.badArguments);
  });

  test('may have the same client address on their own machines', () => {
    const joining = [4, 5].map((id) => line(id, 'participant;127.0.0.1:2181')).join();
    expect(ask({ joining })).toHaveLength(6);
  });

  test('are refused while the quorum is hierarchical', () => {
    for (const asked of [{ joining: line(4) }, { leaving: '3' }, {}])
      expect(ask(asked, { text: GROUPED })).toBe(Err.badArguments);
  });
});

describe('a full membership list', () => {
  test.each<[string, string, string[]]>([
    ['between commas', `${line(1)},${line(4)}`, [line(1), line(4)]],
    ['in lines', `${line(1)}\n${line(4)}\n`, [line(1), line(4)]],
    ['without client ports', 'server.1=h1:2888:3888:participant', ['server.1=h1:2888:3888:participant']],
    ['with a version', `${line(1)}\nversion=5`, [line(1)]],
    [
      'with groups',
      [line(1), line(2), 'group.1=1', 'group.2=2', 'weight.2=3'].join('\n'),
      [line(1), line(2), 'group.1=1', 'group.2=2', 'weight.1=1', 'weight.2=3'],
    ],
  ])('%s', (_name, newMembers, lines) => {
    expect(ask({ newMembers })).toEqual(members(...lines));
  });

  test('overrides the other lists, and removes groups', () => {
    expect(ask({ newMembers: line(1), joining: 'garbage', leaving: '1' }, { text: GROUPED })).toEqual(members(line(1)));
  });

  test.each([
    ['empty', ''],
    ['without a participant', line(1, 'observer;1')],
    ['with an invalid key', 'x.1=h1:1:2'],
    ['with a short key', '1=h1:1:2'],
    ['with an invalid version', `${line(1)}\nversion=zz`],
    ['with a non-member in a group', `${line(1)}\ngroup.1=1:7`],
    ['with a server in no group', `${line(1)}\n${line(2)}\ngroup.1=1`],
    ['with weights alone', `${line(1)}\nweight.1=2`],
    ['with one address twice', `${line(1)}\nserver.2=h1:2888:3889`],
    ['with 32 participants', Array.from({ length: 32 }, (_, i) => line(i + 1)).join('\n')],
  ])('is refused: %s', (_name, newMembers) => {
    expect(ask({ newMembers })).toBe(Err.badArguments);
  });

  test('is refused if the old and new participants together exceed the limit', () => {
    const many = (from: number) => Array.from({ length: 16 }, (_, i) => line(from + i));
    const present = Array.from({ length: 50 }, (_, i) => i);
    expect(ask({ newMembers: many(17).join('\n') }, { text: text(...many(1)), present })).toBe(Err.badArguments);
    expect(ask({ newMembers: many(16).join('\n') }, { text: text(...many(1)), present })).toHaveLength(17);
  });
});

describe('a reconfiguration', () => {
  test('is refused for the first applicable reason, in ZooKeeper’s order', () => {
    const bad = { version: makeZxid(1, 1), joining: 'garbage' };
    const all = { reconfigEnabled: false, standalone: true, isInProgress: true };
    expect(ask(bad, all)).toBe(Err.reconfigDisabled);
    expect(ask(bad, { ...all, reconfigEnabled: true })).toBe(Err.unimplemented);
    expect(ask(bad, { isInProgress: true })).toBe(Err.reconfigInProgress);
    expect(ask(bad)).toBe(Err.badVersion);
    expect(ask({ ...bad, version: VERSION })).toBe(Err.badArguments);
    expect(ask({ leaving: '2,3' }, { minParticipants: 2, present: [] })).toBe(Err.badArguments);
    expect(ask({ leaving: '2,3' }, { present: [] })).toBe(Err.newConfigNoQuorum);
  });

  test('may name version 0 like any other', () => {
    const first = { text: THREE.replace(/version=.*/, 'version=0'), version: makeZxid(0, 0) };
    expect(ask({ version: makeZxid(0, 0) }, first)).toEqual(members(line(1), line(2), line(3)));
    expect(ask({ version: makeZxid(0, 0) })).toBe(Err.badVersion);
  });

  test.each<[string, string, Partial<ReconfigRequest>, number[], boolean]>([
    ['a joiner that does not run', text(line(1)), { joining: line(2) }, [1], false],
    ['a joiner that runs', text(line(1)), { joining: line(2) }, [1, 2], true],
    ['an observer becomes the second voter', text(line(1), line(2, 'observer;1')), { joining: line(2) }, [1], false],
    [
      'an observer becomes the fourth voter',
      text(line(1), line(2), line(3), line(4, 'observer;1')),
      { joining: line(4) },
      [1, 2, 3],
      true,
    ],
    ['a fourth that does not run', THREE, { joining: line(4) }, [1, 2, 3], true],
    ['a fourth that does not run, and another is down', THREE, { joining: line(4) }, [1, 2], false],
    ['a leader that leaves does not count', THREE, { leaving: '1' }, [1, 2], false],
  ])('needs a quorum of the new participants: %s', (_name, before, asked, present, isDone) => {
    const outcome = ask(asked, { text: before, present });
    if (isDone) expect(outcome).toEqual(expect.arrayContaining(['version=100000005']));
    else expect(outcome).toBe(Err.newConfigNoQuorum);
  });
});
