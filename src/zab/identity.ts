import type { IdentityFields } from './extension.ts';
import type { Outbox } from './outbox.ts';

/** An identity as it is stored. Without `proposedEpoch` it is committed. */
export interface IdentityRecord {
  readonly id: string;
  readonly proposedEpoch?: number;
  /** After a forced reconfiguration: the previous identity, and the current epoch at that time. */
  readonly forced?: { readonly from: string; readonly epoch: number };
  /** Set while no other server shares the identity, because the options name none. */
  readonly isAlone?: boolean;
}

/** The epochs that a forced membership skips: the lost servers might have had some that the survivors never saw. */
export const FORCED_EPOCHS = 1000;

export const isEnsembleId = (value: unknown): value is string =>
  typeof value === 'string' && /^[0-9a-f]{16}$/.test(value);

export const newEnsembleId = (random: { below(bound: number): number }): string =>
  Array.from({ length: 16 }, () => random.below(16).toString(16)).join('');

export function formatIdentity({ id, proposedEpoch, forced, isAlone }: IdentityRecord): string {
  if (isAlone) return `${id} alone`;
  if (forced !== undefined) return `${id} forced ${forced.epoch} ${forced.from}`;
  return proposedEpoch === undefined ? id : `${id} proposed ${proposedEpoch}`;
}

/** Undefined if the text is not an identity. */
export function parseIdentity(text = ''): IdentityRecord | undefined {
  const [id, state, epoch, from] = text.split(' ');
  if (!isEnsembleId(id)) return undefined;
  if (state === 'alone') return { id, isAlone: true };
  if (state === 'forced') return { id, forced: { from, epoch: Number(epoch) } };
  return state === 'proposed' ? { id, proposedEpoch: Number(epoch) } : { id };
}

/**
 * The ensemble's identity, as this server knows it.
 *
 * It is agreed on like a single Paxos value, with the epoch as the ballot: a leader proposes it with NEWLEADER, and
 * commits it when a quorum has stored it. Peers are rejected only on the basis of a committed identity. Otherwise a
 * first leader that crashed could be rejected by its own ensemble.
 */
export class Identity {
  #record: IdentityRecord | undefined;
  #isAlone = false;
  /** The sequence number of the write that commits the identity, while that write is in flight. */
  #commitSeq: number | undefined;

  /**
   * @param generate creates a new identity. Null if the storage cannot store one: this server then takes no part in the
   * agreement, like an Apache ZooKeeper server.
   * @param expected the identity that the options require
   */
  constructor(
    readonly out: Outbox,
    readonly generate: (() => string) | null,
    readonly expected?: string,
  ) {}

  /** Starts from the recovered record. */
  load(record: IdentityRecord | undefined): void {
    this.#record = record;
  }

  get isStorable(): boolean {
    return this.generate !== null;
  }

  get committed(): string | undefined {
    return this.#stored ?? this.expected;
  }

  /**
   * Whether the committed identity is not durable yet. The server must not start serving until it is: with an empty
   * log, nothing else keeps it from bootstrapping again after a crash, together with a server that has lost its disk.
   */
  get isCommitting(): boolean {
    return this.#commitSeq !== undefined;
  }

  /** All writes up to sequence number `seq` are durable. */
  persisted(seq: number): void {
    if (this.#commitSeq !== undefined && seq >= this.#commitSeq) this.#commitSeq = undefined;
  }

  /** Whether this server has the identity that the options require, or the successor that the operator has forced. */
  get isExpected(): boolean {
    return (
      this.expected === undefined || this.expected === this.committed || this.expected === this.#record?.forced?.from
    );
  }

  get #stored(): string | undefined {
    return this.#record?.proposedEpoch === undefined ? this.#record?.id : undefined;
  }

  /** What is announced to other servers. */
  get announcement(): IdentityFields {
    const { committed } = this;
    if (committed !== undefined) return { ensemble: committed };
    return this.#record === undefined ? {} : { proposed: this.#record.id, proposedEpoch: this.#record.proposedEpoch };
  }

  isForeign(other: IdentityFields | undefined): boolean {
    return this.committed !== undefined && other?.ensemble !== undefined && other.ensemble !== this.committed;
  }

  isShared(other: IdentityFields | undefined): boolean {
    return this.committed !== undefined && other?.ensemble === this.committed;
  }

  /** Whether the operator has forced the members, and `epoch` is from before that. */
  isForcedAfter(epoch: number): boolean {
    const forced = this.#record?.forced;
    return forced !== undefined && epoch <= forced.epoch + FORCED_EPOCHS;
  }

  /** Whether other servers might have the stored identity. */
  get hasPeers(): boolean {
    return this.#stored !== undefined && this.#record?.isAlone !== true;
  }

  /**
   * Called when an epoch starts. A server that leads it without its former peers starts a separate history, which needs
   * a new identity: otherwise it could return and overwrite what they have committed in the meantime.
   */
  beginEpoch(isAlone: boolean): void {
    const former = this.#stored;
    this.#isAlone = isAlone;
    if (this.generate === null || former === undefined || isAlone !== this.hasPeers) return;
    if (!isAlone) return this.#store({ id: former });
    const consequence = 'It gets a new identity, and can rejoin them only with an empty data directory';
    this.out.log('warn', `this server is running without the other members of ensemble ${former}. ${consequence}`);
    this.#commit(this.generate());
  }

  /** Leader: proposes the identity that a quorum with these followers might have agreed on, or a new one. */
  propose(followers: readonly IdentityFields[], epoch: number): void {
    if (this.generate === null || this.committed !== undefined) return;
    const ballot = ({ ensemble, proposedEpoch = -1 }: IdentityFields): number =>
      ensemble === undefined ? proposedEpoch : epoch;
    const latest = followers.reduce((a, b) => (ballot(b) > ballot(a) ? b : a), this.announcement);
    this.#store({ id: latest.ensemble ?? latest.proposed ?? this.generate(), proposedEpoch: epoch });
  }

  /** Leader: a quorum has stored the proposal. */
  commitProposal(): void {
    this.learn({ ensemble: this.expected ?? this.#record?.id });
  }

  /** Adopts what a server with the same history announces. A committed identity never changes. */
  learn({ ensemble, proposed, proposedEpoch = 0 }: IdentityFields): void {
    if (!this.isStorable || this.#stored !== undefined) return;
    if (ensemble !== undefined) this.#commit(ensemble);
    else if (proposed !== undefined) this.#store({ id: proposed, proposedEpoch });
  }

  #commit(id: string): void {
    this.#store({ id, isAlone: this.#isAlone });
    this.#commitSeq = this.out.seq;
    this.out.act({ kind: 'identified', ensembleId: id });
  }

  #store(record: IdentityRecord): void {
    this.#record = record;
    this.out.keepIdentity(formatIdentity(record));
  }
}
