interface Server {
  readonly kind: 'apache' | 'ours';
  fourLetter(word: string): Promise<string>;
  log(): string;
}

/**
 * Whether a follower of Apache's 3.8.0 has broken off between NEWLEADER and UPTODATE. It then gets the same
 * transactions again, and its log has them twice and out of order. When it reads that, it sees trees that nobody ever
 * had. A leader of its own kind makes it break off in two ways: by a COMMIT before UPTODATE (ZOOKEEPER-4394; our leader
 * holds such COMMITs back), and by taking the ACK of a transaction for that of NEWLEADER (ZOOKEEPER-4685).
 */
function hasLoggedTwice(log: string): boolean {
  let isJoining = false;
  for (const line of log.split('\n')) {
    if (line.endsWith(' - Learner received NEWLEADER message')) isJoining = true;
    else if (line.endsWith(' - Learner received UPTODATE message') || line.includes(' - Starting quorum peer'))
      isJoining = false;
    else if (isJoining && line.endsWith(' - Exception when following the leader')) return true;
  }
  return false;
}

/**
 * Whether a server's tree may be like no other's. One of Apache's 3.8.0 that loses its leader reads the end of its log
 * while it may still be applying what was committed (ZOOKEEPER-4712). Then a znode that has been deleted can come back
 * and stay.
 */
export function mayStandAlone(server: Pick<Server, 'kind' | 'log'>): boolean {
  if (server.kind === 'ours') return false;
  let isReading = false;
  for (const line of server.log().split('\n')) {
    if (line.endsWith(' - shutting down')) isReading = false;
    else if (line.endsWith(' - shutdown of request processor complete')) isReading = true;
    else if (isReading && line.endsWith(' - CommitProcessor exited loop!')) return true;
  }
  return false;
}

/**
 * Digests that a server has found wrong, but for those that these faults explain; what its tree has come to is for
 * others to compare.
 */
export async function digestMismatches(server: Server): Promise<number> {
  const counted = Number(/^zk_digest_mismatches_count\t(\d+)$/m.exec(await server.fourLetter('mntr'))?.[1]);
  if (server.kind === 'ours') return counted;
  const log = server.log();
  if (hasLoggedTwice(log) || mayStandAlone(server)) return 0;
  // The counter begins anew with every process, the log does not.
  return Math.max(counted, log.match(/Digests are not matching/g)?.length ?? 0);
}
