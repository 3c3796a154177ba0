import Long from 'long';
import { afterEach, expect, it } from 'vitest';
import { octetsFromText } from '../../../../src/base/util/bytes.ts';
import { sessionPassword } from '../../../../src/client/session/session-id.ts';
import type { RawClient } from '../../../compatibility/interop/raw.ts';
import { eventually } from '../../../support/waiting.ts';
import { ok, PortRig } from './rig.ts';

const OPEN = [{ perms: 31, scheme: 'world', id: 'anyone' }];
const create = (path: string) => ({ op: 1, path, data: octetsFromText('x'), acl: OPEN, flags: 0, ttl: 0 }) as const;

let rig: PortRig;
afterEach(() => rig.end());

/** A client of a server that has lost its quorum. */
async function readOnlyClient(id: number, wanted: Parameters<RawClient['hello']>[0] = {}): Promise<RawClient> {
  let client = await rig.dial(id);
  await eventually('a server without a quorum serves', async () => {
    const answer = await client.hello({ readOnly: true, ...wanted });
    if (answer !== 'closed') return true;
    client = await rig.dial(id);
    return false;
  });
  return client;
}

it('without a quorum, serves only reads, and only to clients that allow read-only mode', async () => {
  rig = await PortRig.start({ voters: 3, tickTime: 100, syncLimit: 5, readOnlyMode: true });
  const before = await rig.client(1);
  ok(await before.call(create('/there')));
  await rig.converge();
  await rig.kill(2);
  await rig.kill(3);
  await before.closed;

  const reader = await readOnlyClient(1);
  expect(ok(await reader.call({ op: 4, path: '/there', watch: true })).body.length).toBeGreaterThan(68);
  expect((await reader.call({ op: 4, path: '/not-there', watch: false })).err).toBe(-101);
  for (const request of [
    create('/new'),
    { op: 2, path: '/there', version: -1 } as const,
    { op: 14, ops: [create('/new')] } as const,
    { op: 9, path: '/' } as const,
  ]) {
    expect((await reader.call(request)).err, `operation ${request.op}`).toBe(-119);
  }
  ok(await reader.ping());
  // The session from before the quorum loss continues, and a client that needs writes is rejected.
  const again = await readOnlyClient(1, { sessionId: before.sessionId, password: before.password });
  expect(again.sessionId).toEqual(before.sessionId);
  // The server cannot know sessions that were opened elsewhere since, so its rejection must not look like an expiry.
  const newer = Long.fromNumber(0x1234, true);
  const stranger = await rig.dial(1);
  const refusal = await stranger.hello({ readOnly: true, sessionId: newer, password: sessionPassword(newer) });
  expect(refusal).toMatchObject({ timeout: 0, readOnly: true });
  const writer = await rig.dial(1);
  expect(await writer.hello({ readOnly: false })).toBe('closed');
  const old = await rig.dial(1);
  expect(await old.hello({ readOnly: null })).toBe('closed');

  // When the quorum returns, all clients must reconnect to a read-write server.
  await rig.start(2);
  await reader.closed;
  await again.closed;
  await rig.roles();
  const late = await rig.client(1, { readOnly: true });
  ok(await late.call(create('/new')));
}, 60_000);

it('serves no client without a quorum unless read-only mode is enabled', async () => {
  rig = await PortRig.start({ voters: 3, tickTime: 100, syncLimit: 5 });
  const client = await rig.client(1);
  await rig.kill(2);
  await rig.kill(3);
  await client.closed;
  // A server with read-only mode that loses its quorum later: once it serves reads, the first one would have too.
  const other = await PortRig.start({ voters: 3, tickTime: 100, syncLimit: 5, readOnlyMode: true });
  try {
    await other.kill(2);
    await other.kill(3);
    await eventually('the other one serves readers', async () => {
      const reader = await other.dial(1);
      return (await reader.hello({ readOnly: true })) !== 'closed';
    });
  } finally {
    await other.end();
  }
  const late = await rig.dial(1);
  expect(await late.hello({ readOnly: true })).toBe('closed');
});
