import type { Acl } from '../../base/model/records.ts';
import type { LongInput } from '../../base/model/zxid.ts';
import type { Octets } from '../../base/util/bytes.ts';

/** A message of a topic, before it is decoded. */
export interface RawMessage {
  readonly data: Octets;
  readonly position: string;
}

export interface MessageQuery {
  /** The path of the topic. */
  readonly topic: string;
  /** Undefined for the messages that follow the call. */
  readonly since: LongInput | undefined;
  /** Each of them ends the stream. */
  readonly signals: readonly (AbortSignal | undefined)[];
  /** Without it, ACLs are ignored. */
  readonly mayRead?: (acl: readonly Acl[]) => boolean;
}

/** Streams the messages of a topic from the replica of this process, one transaction at a time. Throws BAD_ARGUMENTS. */
export type ReadMessages = (query: MessageQuery) => AsyncIterableIterator<Iterator<RawMessage, void>, undefined>;
