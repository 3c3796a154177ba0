import type Long from 'long';
import { Op } from '../../base/model/codes.ts';
import type { Txn } from '../../base/model/records.ts';
import { formatZxid, zxidEquals } from '../../base/model/zxid.ts';
import { EMBARGO_SESSION } from '../../server/replica/embargo.ts';
import type { ZnodeTree } from '../../tree/tree.ts';
import { NoopProbe } from '../probes/probe.ts';
import type { Deliveries } from './deliveries.ts';
import type { Ledger } from './ledger.ts';
import type { Proposal } from './proposal.ts';
import { type EphemeralSpan, isThere, SessionModel } from './session-model.ts';

/**
 * Sessions and what they own, compared with the history (docs/internals/protocol/sessions.md):
 *
 * - TreeComplete: a tree that becomes visible has exactly the sessions and ephemeral znodes of its
 *   place in history, and each ephemeral znode belongs to one of these sessions (ZOOKEEPER-3144,
 *   ZOOKEEPER-4837).
 * - EphemeralsGone: after closeSession nothing of that session is left, and an ephemeral znode ends
 *   only by a deletion or with its session (ZOOKEEPER-2355, ZOOKEEPER-3471).
 */
export class SessionRules extends NoopProbe {
  readonly #ledger: Ledger;
  readonly #deliveries: Deliveries;
  readonly #model = new SessionModel();
  /** How many delivered transactions are in the model. */
  #seen = 0;

  constructor(ledger: Ledger, deliveries: Deliveries) {
    super();
    this.#ledger = ledger;
    this.#deliveries = deliveries;
  }

  override applied(server: number, { header: { clientId, type } }: Txn, tree: ZnodeTree): void {
    const at = this.#catchUp(server);
    if (at === undefined) return;
    if (type === Op.createSession && !tree.sessions.has(clientId))
      this.#incomplete(server, at, `session ${formatZxid(clientId)} is missing`);
    if (type === Op.closeSession) this.#closed(server, at, clientId, tree);
    // Checking all of them each time would take too long, and a missing one stays missing.
    const ephemeral = this.#model.nextEphemeral();
    if (ephemeral !== undefined && isThere(ephemeral, at.depth) && !isOwned(tree, ephemeral))
      this.#ledger.violated(
        'EphemeralsGone',
        `server ${server} has lost ${ephemeral.path} by ${at}: it was not deleted, and its session is open`,
      );
  }

  #closed(server: number, at: Proposal, session: Long, tree: ZnodeTree): void {
    const name = formatZxid(session);
    if (tree.sessions.has(session)) this.#incomplete(server, at, `session ${name} exists after it was closed`);
    const left =
      this.#model.removedAt(at.depth).find(({ path }) => tree.has(path))?.path ?? tree.getEphemerals(session)[0];
    if (left !== undefined)
      this.#ledger.violated(
        'EphemeralsGone',
        `server ${server} still has ${left} after ${at}, the end of its session ${name}`,
      );
  }

  override shown(server: number, tree: ZnodeTree): void {
    const at = this.#catchUp(server);
    const [orphaned] = tree.orphanedSessions();
    if (orphaned !== undefined)
      this.#ledger.violated(
        'TreeComplete',
        `server ${server} shows ephemerals of session ${formatZxid(orphaned)}, which is not open`,
      );
    if (at === undefined) return;
    const { sessions, ephemerals } = this.#model;
    // A restore adds its embargo without a transaction.
    const hasEmbargo = tree.sessions.has(EMBARGO_SESSION);
    let open = Number(hasEmbargo);
    for (const { id, timeout } of sessions.filter((session) => isThere(session, at.depth))) {
      open++;
      if (tree.sessions.get(id)?.timeout !== timeout)
        this.#incomplete(server, at, `session ${formatZxid(id)} of ${timeout} ms is missing`);
    }
    if (tree.sessions.size !== open)
      this.#incomplete(server, at, `${tree.sessions.size} sessions exist instead of ${open}`);
    let alive = Number(hasEmbargo);
    for (const ephemeral of ephemerals.filter((one) => isThere(one, at.depth))) {
      alive++;
      if (!isOwned(tree, ephemeral)) this.#incomplete(server, at, `${ephemeral.path} is missing`);
    }
    let owned = 0;
    for (const slots of tree.owners.sets()) owned += slots.size;
    if (owned !== alive) this.#incomplete(server, at, `${owned} ephemerals exist instead of ${alive}`);
  }

  /** The position of the server's tree, if the model can say anything about it. */
  #catchUp(server: number): Proposal | undefined {
    const { committed } = this.#deliveries;
    while (this.#seen + 1 < committed.length) this.#model.add(committed[++this.#seen]);
    const at = this.#deliveries.positionOf(server);
    return this.#model.complete && at !== undefined && committed[at.depth] === at ? at : undefined;
  }

  #incomplete(server: number, at: Proposal, what: string): void {
    this.#ledger.violated('TreeComplete', `server ${server} shows a tree of ${at}: ${what}`);
  }
}

/** Whether the znode exists and belongs to that session. */
function isOwned(tree: ZnodeTree, { path, owner }: EphemeralSpan): boolean {
  const stat = tree.exists(path);
  return stat !== undefined && zxidEquals(stat.ephemeralOwner, owner);
}
