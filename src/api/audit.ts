/** One audit record: a change or an attempted change, and who made it. Field names and values are ZooKeeper's. */
export interface AuditEntry {
  /** The session id, in hexadecimal. */
  readonly session?: string;
  /** All identities of the session, separated by commas. For actions of the server itself, the user of this process. */
  readonly user: string;
  /** The IP address of the client. */
  readonly ip?: string;
  /** What was done or attempted. */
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
   * Set for an admin command on the whole tree. `operation` is then `multiOperation`, and the audit line shows the
   * command name instead.
   */
  readonly command?: 'snapshot' | 'restore';
  /** The path of the affected znode. */
  readonly znode?: string;
  /** The mode of a created znode, such as `persistent_sequential`. */
  readonly znode_type?: string;
  /** The new ACL of a `setAcl`, with digest hashes hidden. */
  readonly acl?: string;
  /** `invoked` means that the action has started and its outcome is not known yet. */
  readonly result: 'success' | 'failure' | 'invoked';
}

/** Receives each audit entry, along with the line that ZooKeeper would write for it. Must not throw or block. */
export type AuditLog = (line: string, entry: AuditEntry) => void;
