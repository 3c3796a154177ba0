import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { octetsFromText } from '../../../../src/base/util/bytes.ts';
import { bodyOf, frameOf, requestOf } from '../../../compatibility/interop/raw.ts';
import { temporaryDirectory } from '../../../support/directories.ts';
import { eventually, within } from '../../../support/waiting.ts';
import { Crowd } from './crowd.ts';
import { ok, PortRig } from './rig.ts';

const OPEN = [{ perms: 31, scheme: 'world', id: 'anyone' }];
const SESSIONS = 5000;

let rig: PortRig | undefined;
let folder: string;
beforeAll(() => {
  folder = temporaryDirectory('crowd');
});
let crowd: Crowd | undefined;
afterAll(async () => {
  await crowd?.end();
  await rig?.end();
});

describe('many clients', () => {
  it('serves 5,000 sessions with a watch each, and misbehaving clients do not affect the others', async () => {
    rig = await PortRig.start(
      { voters: 3, tickTime: 1000, minSessionTimeout: 60_000, maxSessionTimeout: 120_000 },
      folder,
    );
    const { leader, others } = await rig.roles();
    const writer = await rig.client(leader.id);
    ok(await writer.call({ op: 1, path: '/crowd', data: null, acl: OPEN, flags: 0, ttl: 0 }));
    const metric = (name: string) => [leader, ...others].reduce((sum, node) => sum + (node.metrics()[name] ?? 0), 0);
    const idle = { connections: metric('clientConnections'), watches: metric('clientWatches') };

    // The clients run in a separate process, so that only the servers' memory is measured.
    crowd = await Crowd.start([...rig.ports.values()]);
    const round = async (): Promise<number> => {
      await within('all clients are connected and watch', crowd!.connect(SESSIONS, '/crowd'), 60_000);
      expect(metric('clientConnections')).toBe(idle.connections + SESSIONS);
      expect(metric('clientWatches')).toBe(idle.watches + SESSIONS);
      const misbehaving = await misbehave(rig!);
      const fired = crowd!.allTold();
      ok(await writer.call({ op: 5, path: '/crowd', data: octetsFromText('changed'), version: -1 }));
      expect(await within('everybody is told', fired, 60_000)).toBe(SESSIONS);
      await misbehaving();
      ok(await writer.ping());
      await within('all clients leave', crowd!.leave(), 60_000);
      await eventually(
        'nothing is left of them',
        () => metric('clientConnections') === idle.connections && metric('clientWatches') === idle.watches,
      );
      await eventually('nor of their sessions', () => leader.metrics().sessions === 1);
      // The log lines are the test's own.
      rig!.log.length = 0;
      return heapUsed();
    };
    const sizes = [await round(), await round(), await round()];
    console.log(`memory after each round, MB: ${sizes.map((size) => (size / 1e6).toFixed(1)).join(', ')}`);
    // What 5,000 sessions leave behind: nothing. They take 20 MB or so.
    expect(Math.min(sizes[1], sizes[2]) - sizes[0]).toBeLessThan(3e6);
    expect(metric('clientBytesToSend')).toBe(0);
  });
});

/**
 * A client that does not read what it asks for, one that sends garbage, one that stops in the middle of a frame;
 * returns a function that closes them.
 */
async function misbehave(rig: PortRig): Promise<() => Promise<void>> {
  const slow = await rig.client(1);
  slow.pause();
  for (let i = 0; i < 1000; i++) void slow.send(8, bodyOf({ op: 8, path: '/', watch: false }));
  const garbage = await rig.client(2);
  garbage.write(new Uint8Array(10_000).fill(0xff));
  await garbage.closed;
  const half = await rig.client(3);
  half.write(frameOf(requestOf(1, 1, new Uint8Array(1000))).subarray(0, 500));
  const halfOpen = await rig.dial(1);
  return async () => {
    // A connection without a handshake may have timed out by now.
    for (const client of [slow, half]) {
      expect(client.isClosed).toBe(false);
      client.resume();
    }
    for (const client of [slow, half]) {
      // Its session too: else it would be there until it expires.
      const again = await rig.client(1, { sessionId: client.sessionId, password: client.password });
      ok(await again.call({ op: -11 }));
    }
    const again = await rig.client(2, { sessionId: garbage.sessionId, password: garbage.password });
    ok(await again.call({ op: -11 }));
    await halfOpen.drop();
    await Promise.all([slow.drop(), half.drop()]);
  };
}

/** Bytes in use after a full garbage collection. */
function heapUsed(): number {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  for (let i = 0; i < 3; i++) collect();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}
