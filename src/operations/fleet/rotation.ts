import type { Logger } from '../../seams/logger.ts';
import { formatAddress } from '../../server/membership/instance-address.ts';
import type { PeerInstance } from './peers.ts';
import type { EncryptionState } from './status.ts';

/**
 * Follows a rotation of the secret through the statuses of the other instances
 * (docs/internals/protocol/encryption.md#rotation).
 */
export class SecretRotation {
  readonly #logger: Logger;
  readonly #secretIds: readonly string[];
  #isUniform = false;

  /** @param fingerprints those of the keys of `secrets` */
  constructor(secrets: readonly string[], fingerprints: readonly string[], logger: Logger) {
    this.#logger = logger;
    // Secrets that differ only in white space share a key, but not a SASL password.
    this.#secretIds = secrets.map((secret, i) => `${fingerprints[i]}+${secret.length - secret.trim().length}`);
  }

  /** Whether a rotation is in progress, which needs the status of every member. */
  get isInProgress(): boolean {
    return this.#secretIds.length > 1;
  }

  get state(): EncryptionState {
    return { secrets: this.#secretIds, plaintext: 'refused' };
  }

  /** Why the leader among these cannot connect to this instance, although this instance reaches it. */
  mismatchWith(peers: readonly PeerInstance[]): string | undefined {
    const leader = peers.find(({ status }) => status.leader !== undefined);
    const used = leader?.status.encryption?.secrets[0];
    if (leader === undefined || used === undefined || this.#secretIds.includes(used)) return undefined;
    const advice = 'a secret can be removed only once no instance has it first, and must be added before any has';
    return `the leader at ${formatAddress(leader.address)} uses a secret that this instance does not have: ${advice}`;
  }

  /** @param members what each other member has reported, if anything */
  update(members: readonly (EncryptionState | undefined)[]): void {
    const own = this.#secretIds;
    const wasUniform = this.#isUniform;
    this.#isUniform = members.every(
      (state) => state?.secrets[0] === own[0] && own.every((id) => state.secrets.includes(id)),
    );
    if (wasUniform || !this.#isUniform) return;
    const fact = 'every instance uses the first secret, and every instance accepts all secrets of this instance';
    this.#logger('info', `${fact}: the others are not in use, and can be moved to the front or removed`);
  }
}
