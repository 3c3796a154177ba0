import type { SnapshotSource } from '../../base/model/records.ts';
import { THRESHOLDS } from '../../base/util/thresholds.ts';
import { TaskPool } from '../../io/async/task-pool.ts';
import type { QuorumLink } from '../../seams/transport.ts';
import { Packet } from '../../zab/messages.ts';
import type { LinkPacer } from './link-pacer.ts';

/** Receives the events of snapshot streams. */
export interface StreamHost {
  /** A slice was sent, so the learner is alive, even if it is slow. */
  streamProgress(link: QuorumLink): void;
  streamDone(link: QuorumLink): void;
  streamFailed(error: unknown): void;
}

/**
 * Streams the tree to learners, a few at a time and each in slices, so that a slow learner blocks neither the event
 * loop nor another learner.
 */
export class SnapshotStreams {
  readonly #pool: TaskPool;
  readonly #active = new Set<QuorumLink>();

  constructor(
    concurrency: number,
    readonly pacer: LinkPacer,
    readonly host: StreamHost,
  ) {
    this.#pool = new TaskPool(concurrency);
  }

  start(link: QuorumLink, open: () => SnapshotSource): void {
    this.#active.add(link);
    const run = async () => {
      if (!this.#active.has(link)) return;
      const source = open();
      try {
        link.send({ type: Packet.SNAPSHOT_HEAD, head: source.head });
        for (
          let nodes = source.next(THRESHOLDS.syncSliceZnodes);
          nodes.length > 0;
          nodes = source.next(THRESHOLDS.syncSliceZnodes)
        ) {
          link.send({ type: Packet.SNAPSHOT_NODES, nodes });
          await new Promise<void>((resolve) => this.pacer.pace(link, resolve));
          if (!this.#active.has(link)) return;
          this.host.streamProgress(link);
        }
        link.send({ type: Packet.SNAPSHOT_END });
      } finally {
        source.close();
      }
      this.#active.delete(link);
      this.host.streamDone(link);
    };
    this.#pool.add(() => run().catch((error: unknown) => this.host.streamFailed(error)));
  }

  /** The link has closed, so its stream ends when the pacer wakes it. */
  cancel(link: QuorumLink): void {
    this.#active.delete(link);
  }
}
