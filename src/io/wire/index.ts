/**
 * ZooKeeper's codecs and constants, for authors of transports and of tools that read its protocols.
 *
 * @module zab-ensemble/wire
 */

export { CreateFlag, Err, EventType, type EventTypeCode, Op, Perms } from '../../base/model/codes.ts';
export { type Octets, octetsFromBytes, octetsFromText, octetsToBytes, octetsToText } from '../../base/util/bytes.ts';
export { LogEntry } from '../../zab/entry.ts';
export { type ElectionMessage, type Notification, Packet, PeerState, type QuorumMessage } from '../../zab/messages.ts';
export {
  type ElectionAlgorithm,
  ElectionDecoder,
  type ElectionHeader,
  encodeElectionHeader,
  encodeElectionMessage,
  readElectionHeader,
} from './election.ts';
export { JuteError, JuteReader, JuteUnderflow, JuteWriter } from './jute.ts';
export { encodeQuorumMessage, QuorumDecoder } from './quorum.ts';
