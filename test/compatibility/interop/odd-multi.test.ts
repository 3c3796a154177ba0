import { afterEach, expect, test } from 'vitest';
import { octetsFromText } from '../../../src/base/util/bytes.ts';
import { readMultiResults } from '../../../src/io/wire/client-replies.ts';
import { JuteReader } from '../../../src/io/wire/jute.ts';
import { OPEN_ACL } from '../../../src/tree/acl.ts';
import { MixedEnsemble } from './mixed.ts';
import { type AnyRequest, bodyOf, RawClient } from './raw.ts';

/*
 * A multi on which a leader of Apache's 3.8.0 fails as a whole, and then believes for a while in the
 * changes of the parts before. What comes to it through a replica of ours must not do that to it.
 */

let ensemble: MixedEnsemble | undefined;
afterEach(() => ensemble?.end());

const setData = { op: 5, path: '/x', data: octetsFromText('never'), version: -1 } as const;
const create = { op: 1, path: '/x/c', data: null, acl: OPEN_ACL, flags: 0, ttl: 0 } as const;

/** The create with a null in the place of the scheme of its ACL. */
const withoutScheme = (multi: Uint8Array): Uint8Array => {
  const scheme = Buffer.from('\0\0\0\x05world');
  const at = Buffer.from(multi).indexOf(scheme);
  return Buffer.concat([multi.subarray(0, at), Buffer.alloc(4, 0xff), multi.subarray(at + scheme.length)]);
};

test('an invalid multi has no side effects on an Apache leader', async () => {
  ensemble = await MixedEnsemble.make({ servers: 'aao' });
  const { apaches, ours } = ensemble;
  await Promise.all(apaches.map((m) => m.start()));
  await ensemble.settled(apaches);
  await ours[0].start();
  expect((await ensemble.settled()).kind).toBe('apache');
  const client = await RawClient.connect(ours[0].clientPort);
  expect((await client.call({ ...create, path: '/x' })).err).toBe(0);

  const multi = (part: AnyRequest) => bodyOf({ op: 14, ops: [setData, part] } as AnyRequest);
  const odd: readonly (readonly [body: Uint8Array, err: number])[] = [
    [multi({ ...create, flags: 5 }), -8],
    [multi({ ...create, op: 15, flags: 6 }), -8],
    [withoutScheme(multi(create)), -114],
  ];
  for (const [version, [body, err]] of odd.entries()) {
    // The next write is pipelined with it, and sees the original version.
    const next = bodyOf({ op: 5, path: '/x', data: null, version });
    const [refused, done] = await Promise.all([client.send(14, body), client.send(5, next)]);
    if (refused === 'closed' || done === 'closed') throw new Error('the connection was closed');
    expect([done.err, refused.err]).toEqual([0, 0]);
    expect(readMultiResults(new JuteReader(refused.body)).map((result) => result.err)).toEqual([0, err]);
  }
  await client.drop();
});
