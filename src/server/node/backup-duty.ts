/*
 * What the fleet layer, which knows the other instances, provides to the job that takes backups. They are in
 * `operations/fleet` and `operations/archive`, which do not import each other.
 */

/** A backup, with the wall-clock time at which it was begun, in ms. */
export interface TakenBackup {
  readonly name: string;
  readonly time: number;
}

/** What the instances of an ensemble tell each other about its backups. It is not stored. */
export interface BackupLedger {
  /** The last backup that the store has accepted. */
  readonly written?: TakenBackup;
  /** The last one that was also read back, and listed by two voters. */
  readonly good?: TakenBackup;
  /** Whether an attempt has ever failed. */
  readonly hasFailed?: boolean;
}

export interface BackupDuty {
  /** Whether it is this instance's turn to take backups. For a moment, that can be true of several. */
  readonly isOnDuty: boolean;
  readonly isVoter: boolean;
  readonly ledger: BackupLedger;
  /** Changes these fields of the ledger. */
  record(change: BackupLedger): void;
  /** The last backup of the ledger that this instance has found in its own listing of the store, or ''. */
  listed: string;
  /** Whether another voter has listed a backup. It is also true if there is no other, or one that does not report it. */
  isListedElsewhere(name: string): boolean;
  /** Passes the duty to the instance whose last failure is the oldest. */
  passOn(): void;
  /** Set by the job. It is called when the ledger or the membership might have changed. */
  updated?: () => void;
  /** Set by the job. A shutdown that ends the whole fleet calls it, and waits for it. It never rejects. */
  fleetStopping?: () => Promise<void>;
}
