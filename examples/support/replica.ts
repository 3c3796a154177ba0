import {
  createEnsembleNode,
  type EnsembleNode,
  type EnsembleNodeOptions,
  formatZxid,
  type Role,
  type ServerSpec,
} from 'zab-ensemble';
import { sharedNow } from './processes.ts';

/** The configuration of a replica process. */
export interface StartOptions {
  readonly id: number;
  readonly servers: readonly ServerSpec[];
  readonly dataDir: string;
  /** Further options of the replica. */
  readonly options?: Partial<Omit<EnsembleNodeOptions, 'id' | 'servers' | 'dataDir'>>;
}

export interface Status {
  readonly role: Role;
  readonly leaderId: number | undefined;
  readonly epoch: number;
  readonly serving: boolean;
  readonly nodeCount: number;
  readonly lastZxid: string;
  readonly metrics: Readonly<Record<string, number>>;
}

/** The replica of this process and the calls that every replica process answers (see `processes.ts`). */
export class ReplicaProcess {
  #node: EnsembleNode | undefined;
  /** When this replica learned of each leader, to measure how long the ensemble had none. */
  readonly #leaders: { leader: number; at: number }[] = [];

  get node(): EnsembleNode {
    if (this.#node === undefined) throw new Error('the replica has not been started');
    return this.#node;
  }

  readonly handlers = {
    start: async (options: StartOptions): Promise<void> => {
      const { options: rest, ...place } = options;
      const node = createEnsembleNode({ ...rest, ...place });
      this.#node = node;
      node.on('leader', (leader) => {
        if (leader !== undefined) this.#leaders.push({ leader, at: sharedNow() });
      });
      node.on('fatal', (error) => {
        console.error(`replica ${options.id} has stopped:`, error);
        process.exit(1);
      });
      await node.start();
    },

    status: (): Status => {
      const { role, leaderId, epoch, serving, tree } = this.node;
      return {
        role,
        leaderId,
        epoch,
        serving,
        nodeCount: tree.nodeCount,
        lastZxid: formatZxid(tree.lastZxid),
        metrics: this.node.metrics(),
      };
    },

    /**
     * When this replica first learned of a leader other than `old` after the time `since`; undefined if it has not yet.
     */
    newLeader: (query: { old: number; since: number }): { leader: number; at: number } | undefined =>
      this.#leaders.find(({ leader, at }) => leader !== query.old && at >= query.since),

    /** Syncs the replica, and returns the zxid that it reached. */
    sync: async (): Promise<string> => formatZxid(await this.node.sync()),

    stop: (): Promise<void> => this.node.stop(),
  };
}
