/** A change, or an attempt at one, and who made it. The names and values are ZooKeeper's. */
export interface AuditEntry {
  readonly session?: string;
  /** All identities of the session, or the user of this process for what the server does itself. */
  readonly user: string;
  readonly ip?: string;
  readonly operation:
    | 'serverStart'
    | 'serverStop'
    | 'create'
    | 'delete'
    | 'setData'
    | 'setAcl'
    | 'multiOperation'
    | 'reconfig'
    | 'ephemeralZNodeDeletionOnSessionCloseOrExpire';
  /**
   * An admin command on the whole tree. `operation` is `multiOperation` then, and the line has this name in its place.
   */
  readonly command?: 'snapshot' | 'restore';
  readonly znode?: string;
  readonly znode_type?: string;
  readonly acl?: string;
  readonly result: 'success' | 'failure' | 'invoked';
}

/** Takes each entry, also as the line that ZooKeeper writes. Must not throw and must not block. */
export type AuditLog = (line: string, entry: AuditEntry) => void;
