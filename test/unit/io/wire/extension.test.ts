import { expect, test } from 'vitest';
import { makeZxid } from '../../../../src/base/model/zxid.ts';
import { ElectionDecoder, encodeElectionMessage } from '../../../../src/io/wire/election.ts';
import { parseLeaderExtension } from '../../../../src/io/wire/extension.ts';
import { JuteError, JuteWriter } from '../../../../src/io/wire/jute.ts';
import { encodeQuorumMessage, QuorumDecoder } from '../../../../src/io/wire/quorum.ts';
import { Packet } from '../../../../src/zab/messages.ts';

const zxid = makeZxid(1, 2);
const extension = { ensemble: '0123456789abcdef', established: true };

function roundTrip(message) {
  const [w, out] = [new JuteWriter(64), []];
  const isVote = 'kind' in message;
  (isVote ? encodeElectionMessage : encodeQuorumMessage)(w, message);
  const decoder = isVote
    ? new ElectionDecoder({ header: false, algorithm: 'fast' })
    : new QuorumDecoder('learner', 1024);
  for (const byte of w.copy()) decoder.push(Uint8Array.of(byte), out);
  return out;
}

const vote = {
  kind: 'notification',
  state: 0,
  leader: 1,
  zxid,
  electionEpoch: 1,
  peerEpoch: 1,
  version: 2,
  config: 'version=0',
};

test.each([
  vote,
  { type: Packet.DIFF, zxid },
  { type: Packet.SNAP, zxid, znodes: 7 },
  { type: Packet.PING, zxid, touches: null },
  { type: Packet.NEWLEADER, zxid, config: 'version=0' },
])('message %# keeps its extension', (message) => {
  const extended = { ...message, extension: { ...extension, fromLaterRelease: 1 } };
  expect(roundTrip(extended)).toEqual([extended]);
});

test('a message with a malformed extension is not mistaken for one without', () => {
  expect(roundTrip({ ...vote, extension: { ensemble: 7 } })).toEqual([]);
  expect(() => roundTrip({ type: Packet.DIFF, zxid, extension: { ensemble: 7 } })).toThrow(JuteError);
});

test.each(['', 'null', '{', '{"epoch":-1}', '{"empty":"x"}', '{"diverged":"a\\nb"}', `{"last":"${'0'.repeat(5000)}"}`])(
  'text %# is malformed',
  (text) => {
    expect(parseLeaderExtension(text)).toBeUndefined();
  },
);

test('a field that is named like a member of Object is unknown', () => {
  expect(parseLeaderExtension('{"constructor":1,"toString":1,"__proto__":{"leases":true},"epoch":2}')).toSatisfy(
    ({ epoch, leases }) => epoch === 2 && leases === undefined,
  );
});

test.each([
  [{ type: Packet.DIFF, zxid }, { fingerprint: 7 }],
  [{ type: Packet.PING, zxid, touches: null }, { age: -1 }],
  [{ type: Packet.FOLLOWERINFO, zxid, serverId: 1, protocolVersion: 0x10000, configVersion: zxid }, { free: 'x' }],
])('packet %# is checked by the fields of its kind', (message, extension) => {
  expect(() => roundTrip({ ...message, extension })).toThrow('malformed extension');
});
