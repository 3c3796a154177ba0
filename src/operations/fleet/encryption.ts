import { FleetSockets, type Plaintext } from '../../io/transport/fleet-sockets.ts';
import type { Clock } from '../../seams/clock.ts';
import type { Logger } from '../../seams/logger.ts';
import type { Sockets } from '../../seams/sockets.ts';
import { formatAddress } from '../../server/membership/instance-address.ts';
import type { ResolvedFleet } from '../../server/options/fleet.ts';
import type { InstanceRecord } from './instance-file.ts';
import type { PeerInstance } from './peers.ts';
import type { EncryptionState } from './status.ts';

/** How long an upgrade stays open after its last old instance, in ms. That instance might only be restarting. */
const GRACE = 30_000;

/** What an instance knows about the others. */
export interface EncryptionView {
  /** Undefined until it has an ensemble. */
  readonly ensembleId: string | undefined;
  /** The ids of the other members. */
  readonly members: readonly number[];
  readonly peers: readonly PeerInstance[];
  /** Whether the instance serves, so that `members` is current. */
  readonly isActive: boolean;
}

/**
 * Follows an upgrade to encryption and a rotation of the secret through the statuses of the other instances
 * (docs/internals/protocol/encryption.md#upgrade).
 */
export class Encryption {
  /** The sockets of the discovery port. */
  readonly sockets: Sockets;
  readonly #allowsPlaintext: boolean;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #gate: FleetSockets;
  readonly #secretIds: readonly string[];
  #plaintext: Plaintext = 'refused';
  /** Since when every member encrypts, monotonic ms. */
  #encryptedSince: number | undefined;
  #hasMetOldInstance = false;
  #isUniform = false;

  constructor(fleet: ResolvedFleet, sockets: Sockets, clock: Clock, logger: Logger) {
    this.#allowsPlaintext = fleet.allowPlaintext;
    this.#clock = clock;
    this.#logger = logger;
    this.#gate = new FleetSockets(fleet);
    const secure = this.#gate.over(sockets);
    this.sockets = secure;
    // Secrets that differ only in white space share a key, but not a SASL password.
    this.#secretIds = fleet.secrets.map(
      (secret, i) => `${secure.fingerprints[i]}+${secret.length - secret.trim().length}`,
    );
  }

  /** Call it before the sockets are used. A stored ensemble that is not sealed can have old members. */
  begin(stored: InstanceRecord | undefined): void {
    if (this.#allowsPlaintext) this.#set('accepted');
    else if (stored?.ensemble === undefined) this.#set('probed');
    else this.#set(stored.isSealed ? 'refused' : 'accepted');
  }

  get plaintext(): Plaintext {
    return this.#plaintext;
  }

  /** Whether this instance has ended plaintext for good. */
  get isSealed(): boolean {
    return this.#plaintext === 'refused';
  }

  /** Whether an upgrade or a rotation is in progress, which needs the status of every member. */
  get watchesMembers(): boolean {
    return !this.isSealed || this.#secretIds.length > 1;
  }

  get state(): EncryptionState {
    return { secrets: this.#secretIds, plaintext: this.#plaintext };
  }

  /** Why the leader among these cannot connect to this instance, although this instance reaches it. */
  mismatchWith(peers: readonly PeerInstance[]): string | undefined {
    const leader = peers.find(({ status }) => status.leader !== undefined);
    const used = leader?.status.encryption?.secrets[0];
    if (leader === undefined || used === undefined || this.#secretIds.includes(used)) return undefined;
    const advice = 'a secret can be removed only once no instance has it first, and must be added before any has';
    return `the leader at ${formatAddress(leader.address)} uses a secret that this instance does not have: ${advice}`;
  }

  update({ ensembleId, members, peers, isActive }: EncryptionView): void {
    const own = peers.filter(({ status }) => (status.ensemble?.id ?? ensembleId) === ensembleId || !ensembleId);
    const states = members.map((id) => own.find(({ status }) => status.id === id)?.status.encryption);
    if (!this.isSealed) this.#followUpgrade(ensembleId, own, states);
    if (isActive) this.#followRotation(states);
  }

  #followUpgrade(
    ensembleId: string | undefined,
    peers: readonly PeerInstance[],
    members: readonly (EncryptionState | undefined)[],
  ): void {
    const old = peers.filter(({ status }) => status.encryption === undefined);
    const reporters = (plaintext: Plaintext): PeerInstance[] =>
      peers.filter(({ status }) => status.ensemble && status.encryption?.plaintext === plaintext);
    const canSeal = ensembleId !== undefined && !this.#allowsPlaintext;
    // Any other instance might have missed a rollback.
    if (canSeal && reporters('refused').some(({ status }) => status.leader)) return this.#set('refused');
    if (old.length > 0 || reporters('accepted').length > 0) this.#set('accepted');
    const now = this.#clock.now();
    const allEncrypt = canSeal && !members.includes(undefined);
    this.#encryptedSince = allEncrypt ? (this.#encryptedSince ?? now) : undefined;
    const quietSince = Math.max(this.#encryptedSince ?? now, ...old.map(({ heardAt }) => heardAt));
    if (allEncrypt && (this.#plaintext === 'probed' || now - quietSince >= GRACE)) return this.#set('refused');
    if (old.length === 0 || this.#hasMetOldInstance) return;
    this.#hasMetOldInstance = true;
    const instance = `the instance at ${formatAddress(old[0].address)}`;
    this.#logger('warn', `${instance} does not encrypt, so plaintext is accepted until every instance is upgraded`);
  }

  #followRotation(members: readonly (EncryptionState | undefined)[]): void {
    const own = this.#secretIds;
    const wasUniform = this.#isUniform;
    this.#isUniform = members.every(
      (state) => state?.secrets[0] === own[0] && own.every((id) => state.secrets.includes(id)),
    );
    if (own.length === 1 || wasUniform || !this.#isUniform) return;
    const fact = 'every instance uses the first secret, and every instance accepts all secrets of this instance';
    this.#logger('info', `${fact}: the others are not in use, and can be moved to the front or removed`);
  }

  #set(plaintext: Plaintext): void {
    this.#plaintext = plaintext;
    this.#gate.setPlaintext(plaintext);
  }
}
