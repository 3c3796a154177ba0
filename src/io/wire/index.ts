/**
 * ZooKeeper's codecs and constants, for authors of transports and of tools that read its protocols.
 *
 * @module zab-ensemble/wire
 */

export { Op } from '../../base/model/codes.ts';
export { type Octets, octetsFromBytes, octetsFromText, octetsToBytes, octetsToText } from '../../base/util/bytes.ts';
export { type Notification, Packet, PeerState } from '../../zab/messages.ts';
export {
  type ElectionAlgorithm,
  ElectionDecoder,
  type ElectionHeader,
  encodeElectionHeader,
  encodeElectionMessage,
} from './election.ts';
export { JuteError, JuteReader, JuteWriter } from './jute.ts';
export { encodeQuorumMessage, QuorumDecoder } from './quorum.ts';
