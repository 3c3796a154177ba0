import type Long from 'long';
import type { Txn } from '../../base/model/records.ts';
import { DIGEST_VERSION } from '../../tree/digest.ts';
import type { ZnodeTree } from '../../tree/tree.ts';
import { NoopProbe } from '../probes/probe.ts';
import type { Deliveries } from './deliveries.ts';
import type { Ledger } from './ledger.ts';
import type { Proposal } from './proposal.ts';

/**
 * EqualDigest: after the same transaction all visible trees have the same digest
 * (docs/internals/protocol/transactions.md#digest), which is the one that the leader predicted. Servers without digests
 * are skipped.
 */
export class Digests extends NoopProbe {
  readonly #ledger: Ledger;
  readonly #deliveries: Deliveries;
  readonly #digests = new Map<Proposal, Long>();

  constructor(ledger: Ledger, deliveries: Deliveries) {
    super();
    this.#ledger = ledger;
    this.#deliveries = deliveries;
  }

  override applied(server: number, txn: Txn, tree: ZnodeTree): void {
    const { digest } = txn;
    if (tree.digestOn && digest !== null && digest.version === DIGEST_VERSION && !tree.sum.equals(digest.value))
      this.#differ(server, tree, digest.value, 'the leader predicted');
    this.#compare(server, tree);
  }

  override shown(server: number, tree: ZnodeTree): void {
    // The replica's own comparison counts as well: at the end of a fuzzy snapshot, and after every
    // later entry.
    if (tree.digestMismatches > 0)
      this.#ledger.violated(
        'EqualDigest',
        `server ${server} shows a tree with ${tree.digestMismatches} digest mismatches`,
      );
    this.#compare(server, tree);
  }

  #compare(server: number, tree: ZnodeTree): void {
    const at = this.#deliveries.positionOf(server);
    if (at === undefined || !tree.digestOn) return;
    const known = this.#digests.get(at);
    if (known === undefined) this.#digests.set(at, tree.digest());
    else if (!tree.sum.equals(known)) this.#differ(server, tree, known, 'another server had');
  }

  #differ(server: number, tree: ZnodeTree, expected: Long, whose: string): void {
    const hex = (value: Long): string => `0x${value.toUnsigned().toString(16)}`;
    const at = this.#deliveries.positionOf(server) ?? 'an unknown position';
    this.#ledger.violated(
      'EqualDigest',
      `server ${server} has the digest ${hex(tree.digest())} after ${at}, ${whose} ${hex(expected)}`,
    );
  }
}
