import {
  type ElectionAlgorithm as WireElectionAlgorithm,
  ElectionDecoder as WireElectionDecoder,
  type ElectionHeader as WireElectionHeader,
  encodeElectionHeader as wireEncodeElectionHeader,
  encodeElectionMessage as wireEncodeElectionMessage,
  readElectionHeader as wireReadElectionHeader,
} from './election.ts';
import {
  JuteError as WireJuteError,
  JuteReader as WireJuteReader,
  JuteUnderflow as WireJuteUnderflow,
  JuteWriter as WireJuteWriter,
} from './jute.ts';
import { QuorumDecoder as WireQuorumDecoder, encodeQuorumMessage as wireEncodeQuorumMessage } from './quorum.ts';

/* The codecs as the main entry point exports them. They are aliases, because a re-export cannot carry a tag. */

/** @deprecated Import it from `zab-ensemble/wire`. */
export const ElectionDecoder: typeof WireElectionDecoder = WireElectionDecoder;
/** @deprecated Import it from `zab-ensemble/wire`. */
export type ElectionDecoder = WireElectionDecoder;

/** @deprecated Import it from `zab-ensemble/wire`. */
export const JuteError: typeof WireJuteError = WireJuteError;
/** @deprecated Import it from `zab-ensemble/wire`. */
export type JuteError = WireJuteError;

/** @deprecated Import it from `zab-ensemble/wire`. */
export const JuteReader: typeof WireJuteReader = WireJuteReader;
/** @deprecated Import it from `zab-ensemble/wire`. */
export type JuteReader = WireJuteReader;

/** @deprecated Import it from `zab-ensemble/wire`. */
export const JuteUnderflow: typeof WireJuteUnderflow = WireJuteUnderflow;
/** @deprecated Import it from `zab-ensemble/wire`. */
export type JuteUnderflow = WireJuteUnderflow;

/** @deprecated Import it from `zab-ensemble/wire`. */
export const JuteWriter: typeof WireJuteWriter = WireJuteWriter;
/** @deprecated Import it from `zab-ensemble/wire`. */
export type JuteWriter = WireJuteWriter;

/** @deprecated Import it from `zab-ensemble/wire`. */
export const QuorumDecoder: typeof WireQuorumDecoder = WireQuorumDecoder;
/** @deprecated Import it from `zab-ensemble/wire`. */
export type QuorumDecoder = WireQuorumDecoder;

/** @deprecated Import it from `zab-ensemble/wire`. */
export const encodeElectionHeader: typeof wireEncodeElectionHeader = wireEncodeElectionHeader;
/** @deprecated Import it from `zab-ensemble/wire`. */
export const encodeElectionMessage: typeof wireEncodeElectionMessage = wireEncodeElectionMessage;
/** @deprecated Import it from `zab-ensemble/wire`. */
export const readElectionHeader: typeof wireReadElectionHeader = wireReadElectionHeader;
/** @deprecated Import it from `zab-ensemble/wire`. */
export const encodeQuorumMessage: typeof wireEncodeQuorumMessage = wireEncodeQuorumMessage;

/** @deprecated Import it from `zab-ensemble/wire`. */
export type ElectionAlgorithm = WireElectionAlgorithm;
/** @deprecated Import it from `zab-ensemble/wire`. */
export type ElectionHeader = WireElectionHeader;
