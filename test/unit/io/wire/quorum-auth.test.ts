import { expect, test } from 'vitest';
import { JuteReader } from '../../../../src/io/wire/jute.ts';
import { encodeAuthPacket, readAuthPacket, startsAuthentication } from '../../../../src/io/wire/quorum-auth.ts';
import { frames } from './vectors.ts';

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');

test.each(['peers-good-election', 'peers-good-quorum', 'peers-bad-password-election'])(
  'the packets of the captured login %s',
  (file) => {
    const packets = frames(`sasl/${file}.jsonl`).filter(({ decoded }) => decoded.kind === 'QuorumAuthPacket');
    expect(packets.length).toBeGreaterThan(3);
    for (const { frame, decoded } of packets) {
      const bytes = Buffer.from(frame, 'hex');
      expect(hex(encodeAuthPacket(decoded.status, Buffer.from(decoded.token)))).toBe(frame);
      const packet = readAuthPacket(new JuteReader(bytes, 0, bytes.length));
      expect([packet?.status, Buffer.from(packet?.token ?? []).toString()]).toEqual([decoded.status, decoded.token]);
      expect(startsAuthentication(bytes)).toBe(true);
    }
  },
);

test('a packet of another type is not consumed', () => {
  const bytes = Buffer.from('0000000b00000000000000000000001400000000', 'hex');
  const reader = new JuteReader(bytes, 0, bytes.length);
  expect([readAuthPacket(reader), reader.pos, startsAuthentication(bytes)]).toEqual([null, 0, false]);
});
