import type { LogEntry } from '../../zab/entry.ts';
import type { History } from '../../zab/history.ts';
import type { PersistOp } from '../../zab/outbox.ts';
import { sizeOfEntry } from '../../zab/roles/sync-backlog.ts';
import type { ResolvedOptions } from '../options/resolve.ts';
import type { DiskMonitor } from './disk-monitor.ts';
import type { ReplicaMetrics } from './replica-metrics.ts';
import type { ReplicaState } from './replica-state.ts';
import type { SnapshotSchedule } from './snapshot-schedule.ts';
import { TreeRecovery } from './tree-recovery.ts';

const OP_DESCRIPTIONS: Readonly<Record<PersistOp['kind'], string>> = {
  append: 'a log write',
  truncate: 'a log truncation',
  acceptedEpoch: 'the acceptedEpoch write',
  currentEpoch: 'the currentEpoch write',
  identity: 'the identity write',
  installSnapshot: 'a snapshot installation',
};

/**
 * Executes the protocol's disk writes. The store preserves call order, so sequence numbers complete in order too.
 * `durable` receives a number when all writes up to it are on disk, or the error with which it failed.
 */
export class Persistence {
  constructor(
    readonly options: ResolvedOptions,
    readonly history: History,
    readonly state: ReplicaState,
    readonly measures: ReplicaMetrics,
    readonly schedule: SnapshotSchedule,
    readonly watch: DiskMonitor,
    readonly durable: (error: Error | null, seq: number) => void,
  ) {}

  execute(op: PersistOp): void {
    const { history, state, watch } = this;
    const { storage } = this.options;
    watch.begin(
      OP_DESCRIPTIONS[op.kind],
      op.kind === 'append' ? op.entries.reduce((sum, entry) => sum + sizeOfEntry(entry), 0) : 0,
    );
    const done = (error: Error | null): void => {
      watch.end();
      this.durable(error, op.seq);
    };
    switch (op.kind) {
      case 'append':
        return this.#append(op.entries, done);
      case 'acceptedEpoch':
        return storage.setAcceptedEpoch(op.epoch, (error) => {
          if (error === null) history.acceptedEpoch = op.epoch;
          done(error);
        });
      case 'currentEpoch':
        return storage.setCurrentEpoch(op.epoch, (error) => {
          if (error === null) history.currentEpoch = op.epoch;
          if (history.emptyMode === 'restored') history.emptyMode = 'new';
          done(error);
        });
      case 'identity':
        return storage.keepIdentity!(op.text, done);
      case 'installSnapshot': {
        state.adoptSnapshot();
        const source = watch.watching(state.openSnapshot());
        return storage.installSnapshot(source, this.schedule.recording(source, done));
      }
      case 'truncate':
        if (!op.reload) return storage.truncate(op.zxid, done);
        storage.truncate(op.zxid, (error) => error !== null && done(error));
        return this.#reload(done);
    }
  }

  #append(entries: readonly LogEntry[], done: (error: Error | null) => void): void {
    const { storage, clock, metrics } = this.options;
    const since = clock.now();
    this.measures.proposed(entries);
    storage.append(entries, (error) => {
      metrics.appendTime.add(clock.now() - since);
      metrics.batchSize.add(entries.length);
      this.measures.acknowledged(entries);
      done(error);
    });
  }

  /**
   * Rebuilds the tree after a truncation that removed applied transactions. This completes before any later write of
   * the synchronisation is durable.
   */
  #reload(done: (error: Error | null) => void): void {
    const sink = new TreeRecovery(this.state);
    this.options.storage.recover(sink, (error, found) => {
      if (error === null) this.state.incoming = sink.tree;
      if (error === null && found !== undefined) this.schedule.loaded(found, sink.hasSnapshot);
      done(error);
    });
  }
}
