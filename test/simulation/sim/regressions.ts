/**
 * A seed that once found something. With every change of the code it is another run, but one of the same kind; what it
 * found has a test of its own where it was a fault of the product.
 */
export interface Regression {
  readonly seed: number;
  readonly found: string;
}

export const regressions: readonly Regression[] = [
  { seed: 2, found: 'the history that checks rest on missed what a tree without a visible commit showed' },
  { seed: 26, found: 'a stop that ended after the last fault kept a server down' },
  { seed: 40, found: 'a session may be closed twice: by its client and by the leader, around a change of leaders' },
  { seed: 5241, found: 'a disk was wiped before it had forgotten anything' },
  { seed: 20365, found: 'entries behind a snapshot were not known to be committed' },
  { seed: 30049, found: 'what was appended while a store was read again behind a truncation was lost from the books' },
  {
    seed: 40380,
    found: 'the protocol’s time went back after a stall, so heartbeats stopped and sessions that lived were expired',
  },
  { seed: 60685, found: 'a disk was let loose that every quorum of a hierarchical ensemble needs' },
  { seed: 60410, found: 'a snapshot that a crash left in place without a word was unknown to the books' },
  { seed: 60196, found: 'a question for a session came to the leader long after whoever asked had given up' },
  { seed: 1795389966098, found: 'a client that gave up to go on with a session had put its expiry off all the same' },
  { seed: 1795390174243, found: 'what a node applies in the turn in which it is stopped was expected to be told' },
  { seed: 1795390808507, found: 'a disk that was slowed twice at a time stayed slow' },
  { seed: 1795390808760, found: 'a timer too short to move simulated time ran out without end' },
  {
    seed: 1795393290365,
    found: 'a power loss left what stood in the caller’s buffer by then, not what it had written',
  },
  {
    seed: 1795404025181,
    found: 'pings waited for room behind what other clients wrote, so sessions lost their connections',
  },
  { seed: 1795404025418, found: 'a watch whose event was kept from its session was expected to be told nothing later' },
  {
    seed: 1795404988381,
    found: 'what came through an old server after the end of its session was expected in its turn',
  },
  {
    seed: 1795410855815,
    found:
      'the session of a client whose requests waited for room expired: only what came just now was taken for a sign of life',
  },
  { seed: 1797555664159, found: 'a server that was to stay down was started, because a restart from before had ended' },
  {
    seed: 1797556329123,
    found: 'a server took a session for a client that had given up on it, and the client had to connect again',
  },
  {
    seed: 86,
    found: 'an observer that took itself for a voter was counted for a change of members, and then nobody led',
  },
  { seed: 164, found: 'an answer was judged by the members before those that the leader committed in the same step' },
  { seed: 1797712518043, found: 'a leader that was told to stop went on telling events' },
  {
    seed: 1797712518063,
    found: 'a voter was counted for a change of members that the change before it had made an observer',
  },
  {
    seed: 1797712669050,
    found:
      'a server that a pending change makes a voter had gone ahead of the voters, and its vote was missing for good',
  },
  { seed: 1797712857073, found: 'a server that was added stood in the options of the others when they started again' },
  { seed: 134, found: 'an observer to which a change in the leader’s log gives a vote did not acknowledge the change' },
  {
    seed: 142,
    found:
      'a change that leaves the members as they are was unknown after a crash, so each later one was for another version',
  },
  { seed: 1798032754008, found: 'a server that heard of its vote in a change while it observed went on observing' },
  {
    seed: 1798034344136,
    found: 'a watch that began while older ones were set again got an overflow, though it had missed nothing',
  },
  {
    seed: 1798035221124,
    found:
      'a server that was removed went back to the ports of its options, where those that had missed the change did not look',
  },
  { seed: 1798036267219, found: 'servers that are no members were expected to find an ensemble that had moved away' },
  {
    seed: 1798038277418,
    found: 'a server that stood still passed for one that serves, and its session was expected to live on',
  },
  { seed: 1798038278096, found: 'a member that knew nobody at the present addresses was expected to find the others' },
  {
    seed: 1798038277325,
    found: 'a server did not connect back to one that had moved by a change that it had missed, so no leader was found',
  },
  {
    seed: 1798040126253,
    found: 'a damaged record that began just before the end of a sector passed for an interrupted write',
  },
  {
    seed: 1798049590009,
    found: 'a disk lost data while the error that was planned for another server’s disk was still to come',
  },
  {
    seed: 1798050627332,
    found: 'a session that a replaced leader gave to another client was expected to be lost to its own',
  },
  {
    seed: 1798050627677,
    found: 'a session that an application in another thread had resumed still took writes of its earlier client',
  },
  {
    seed: 1798064826061,
    found:
      'a lost sector that ended in the first bytes of an intact record passed for damage, and the server did not start',
  },
  {
    seed: 1798067303497,
    found: 'a server that knew the others as observers alone was expected to ask them for the leader',
  },
  {
    seed: 1798072511408,
    found: 'a leader that left its place to another one in the step in which it got it was unknown to the checks',
  },
  {
    seed: 1798072511544,
    found: 'a client stayed connected whose session had ended right after the leader vouched for it',
  },
  { seed: 1798074250272, found: 'with weights nobody voted for a server that a change known to few had made a member' },
  {
    seed: 1798075471704,
    found: 'what a disk lost right after its server had acknowledged it was expected to be there at the commit',
  },
  {
    seed: 413938512599,
    found: 'an application in another thread got its copy of a tree again and again while clients wrote',
  },
  { seed: 1798102807234, found: 'rounds followed each other too fast for a looking server to ask who leads' },
  {
    seed: 1798103407233,
    found: 'an application in another thread was expected to tell of changes before its server had served',
  },
  {
    seed: 920054,
    found: 'a leader that was told to stop answered a read, and told the events of the watch which that set',
  },
  {
    seed: 1798103407248,
    found: 'a server that joined with outdated options never saw a quorum, and the leader lacked just its support',
  },
  {
    seed: 990000033,
    found: 'a client was expected to stay connected, though a server that it had given up had got its session',
  },
  { seed: 8800265, found: 'an observer that still caught up was judged by the members in its old tree' },
  {
    seed: 1798038278046,
    found: 'a retry loop never yielded, because ready() resolved while the replica refused requests',
  },
  { seed: 975645083211, found: 'the timeout of a start left no time for the latency between threads' },
  { seed: 735907702061, found: 'a server served before its identity was durable, and later bootstrapped again' },
  { seed: 368283302083, found: 'a leader stepped down before it had logged the proposals of a resumed session' },
  { seed: 19405594443, found: 'a client timed out while its only request waited at globalOutstandingLimit' },
  { seed: 771167, found: 'a restarted server was sent only the pending membership, and never the committed version' },
  { seed: 771396, found: 'a leader sent the last proposal of its epoch before it gave it to its store' },
  { seed: 775089, found: 'after a partition, a follower gave its quorum link less than the timeout to recover' },
];
