import type { EnsembleNode } from '../../api/node.ts';
import type { BackupDuty, BackupLedger } from '../../server/node/backup-duty.ts';
import type { Peers } from './peers.ts';
import { voterIds } from './policy.ts';
import type { BackupState } from './status.ts';

export interface RotaHost {
  readonly node: EnsembleNode;
  readonly peers: Pick<Peers, 'all' | 'get' | 'announce'>;
  /** Whether the instance serves as a member, and is not shutting down. */
  isAvailable(): boolean;
  changed(): void;
}

/**
 * Decides from the statuses on the discovery port which instance takes the backups. It uses no session and no znode, so
 * no ACL, quota or budget applies (docs/internals/protocol/backups.md#taking-backups).
 */
export class BackupRota implements BackupDuty {
  ledger: BackupLedger = {};
  updated: BackupDuty['updated'];
  fleetStopping: BackupDuty['fleetStopping'];
  #version = 0;
  #lastFailure = 0;
  #listed = '';
  #host: RotaHost | undefined;

  /** @param startedAt the wall-clock time, in ms */
  constructor(private readonly startedAt: number) {}

  /** An instance that abandons a lost ensemble attaches another node, to which the old ledger does not apply. */
  attach(host: RotaHost): void {
    [this.#host, this.ledger, this.#version] = [host, {}, 0];
  }

  get state(): BackupState {
    const isAvailable = this.#host?.isAvailable() ?? false;
    return {
      ledger: this.ledger,
      version: this.#version,
      lastFailure: this.#lastFailure,
      isAvailable,
      listed: this.#listed,
    };
  }

  get listed(): string {
    return this.#listed;
  }

  set listed(name: string) {
    if (name === this.#listed) return;
    this.#listed = name;
    this.#host?.peers.announce();
  }

  get isVoter(): boolean {
    return this.#host !== undefined && voterIds(this.#host.node.members.servers).includes(this.#host.node.id);
  }

  isListedElsewhere(name: string): boolean {
    const { node, peers } = this.#host!;
    const others = voterIds(node.members.servers).filter((id) => id !== node.id);
    const statuses = others.map((id) => peers.get(id)?.status).filter((status) => status?.ensemble !== undefined);
    return others.length === 0 || statuses.some((status) => (status?.backups?.listed ?? name) === name);
  }

  /** See {@link Guidance.backedUpAt}. If a failure did not make it 0, each restart would postpone the alert. */
  get backedUpAt(): number {
    return this.ledger.good?.time ?? (this.ledger.hasFailed ? 0 : this.startedAt);
  }

  get isOnDuty(): boolean {
    if (!this.#host?.isAvailable()) return false;
    const { node, peers } = this.#host;
    const { leaderId } = node;
    if (leaderId !== node.id && peers.get(leaderId)?.status.leader === undefined) return false;
    const available = [{ ...this.state, id: node.id }, ...this.#others].filter(({ isAvailable }) => isAvailable);
    // Observers do not query each other, so many of them could take a backup at once.
    const voters = voterIds(node.members.servers);
    const [first] = available.sort(
      (a, b) =>
        Number(voters.includes(b.id)) - Number(voters.includes(a.id)) ||
        a.lastFailure - b.lastFailure ||
        Number(b.id === leaderId) - Number(a.id === leaderId) ||
        a.id - b.id,
    );
    return first.id === node.id;
  }

  /** Adopts the latest ledger of the other instances. */
  update(): void {
    for (const { version, ledger } of this.#others) {
      const isLater = (version - this.#version || (ledger.good?.time ?? 0) - (this.ledger.good?.time ?? 0)) > 0;
      if (isLater) [this.#version, this.ledger] = [version, ledger];
    }
    this.updated?.();
  }

  record(change: BackupLedger): void {
    this.ledger = { ...this.ledger, ...change };
    this.#version++;
    this.#host?.peers.announce();
    this.#host?.changed();
  }

  passOn(): void {
    this.#lastFailure = Math.max(this.#lastFailure, ...this.#others.map(({ lastFailure }) => lastFailure)) + 1;
    this.#host?.peers.announce();
  }

  get #others(): (BackupState & { readonly id: number })[] {
    const { node, peers } = this.#host!;
    return peers.all.flatMap(({ status: { id, ensemble, backups } }) =>
      backups !== undefined && ensemble?.id === node.ensembleId ? { ...backups, id } : [],
    );
  }
}
