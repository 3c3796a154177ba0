/*
 * The agreement on the first membership: single-decree Paxos, as pure functions. Its quorum is a complete group, which
 * is every instance that any of its members has discovered. Two groups that share an instance cannot choose different
 * plans. Instances exchange their durable state instead of messages, so a lost or repeated exchange needs no handling.
 */

/** The identity of an ensemble, and one of its committed configurations. */
export interface EnsembleInfo {
  readonly id: string;
  readonly config: string;
  /** The name of the data from which it was founded, if any. */
  readonly seed?: string;
}

export interface Ballot {
  readonly round: number;
  /** The id of the proposer. */
  readonly by: number;
}

/** What an instance has stored. It must be durable before another instance sees it. */
export interface BallotState {
  readonly id: number;
  readonly promised?: Ballot;
  readonly accepted?: { readonly ballot: Ballot; readonly plan: EnsembleInfo };
}

const compare = (a: Ballot | undefined, b: Ballot | undefined): number =>
  (a?.round ?? 0) - (b?.round ?? 0) || (a?.by ?? 0) - (b?.by ?? 0);

/**
 * As acceptor: promises the highest ballot that `others` show, and accepts its plan. Returns `own` if that is not new.
 */
export function acknowledge<State extends BallotState>(own: State, others: readonly BallotState[]): State {
  let next = own;
  for (const { promised } of others) if (compare(promised, next.promised) > 0) next = { ...next, promised };
  const { accepted } =
    others.find((other) => other.accepted && compare(other.accepted.ballot, next.promised) === 0) ?? {};
  return accepted === undefined || compare(accepted.ballot, own.accepted?.ballot) === 0 ? next : { ...next, accepted };
}

/**
 * As proposer, which is the instance with the lowest id: starts a ballot, or proposes a plan once the group has
 * promised.
 * `group` is a complete group without this instance. Returns `own` if there is nothing to do.
 */
export function propose<State extends BallotState>(
  own: State,
  group: readonly BallotState[],
  newPlan: () => EnsembleInfo,
): State {
  const { id, promised, accepted } = own;
  if (group.some((other) => other.id < id)) return own;
  if (promised?.by !== id) return { ...own, promised: { round: (promised?.round ?? 0) + 1, by: id } };
  if (compare(accepted?.ballot, promised) === 0 || group.some((other) => compare(other.promised, promised) !== 0))
    return own;
  // An earlier ballot might have chosen its plan.
  const latest = group.reduce((a, b) => (compare(b.accepted?.ballot, a.accepted?.ballot) > 0 ? b : a), own);
  return { ...own, accepted: { ballot: promised, plan: latest.accepted?.plan ?? newPlan() } };
}

/** The plan that this instance and the rest of a complete group have accepted in one ballot, if any. */
export function chosenPlan({ accepted }: BallotState, group: readonly BallotState[]): EnsembleInfo | undefined {
  // A directory of release 0.5.0 has no promise once it has an ensemble, so a ballot can recur if that is lost.
  if (group.some((other) => other.accepted?.plan.id !== accepted?.plan.id)) return undefined;
  return group.every((other) => compare(other.accepted?.ballot, accepted?.ballot) === 0) ? accepted?.plan : undefined;
}
