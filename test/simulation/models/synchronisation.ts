import type Long from 'long';
import { makeZxid, zxidHex } from '../../../src/base/model/zxid.ts';
import { LogEntry } from '../../../src/zab/entry.ts';
import { History } from '../../../src/zab/history.ts';
import { planSync } from '../../../src/zab/sync/sync-plan.ts';

/*
 * Every history that three servers can reach by elections, proposals, synchronisations and history transfers
 * (docs/internals/protocol/quorum-port.md#truncating-a-tail). The real `planSync` chooses each synchronisation.
 *
 * A log is a string with one digit per entry, its epoch. Nobody sees a learner's disk during its synchronisation, so a
 * power loss or a broken link is a step that executes only the first writes. No leader learns that it is deposed.
 */

export interface Bounds {
  readonly epochs: number;
  /** After the first, which every server has. */
  readonly proposals: number;
}

export type Flaw =
  | 'keeps its tail'
  | 'truncates one entry too many'
  | 'stores the epoch before the difference'
  | 'acknowledges before it has stored the difference'
  | 'keeps the acknowledgements of what it truncates';

interface Server {
  readonly accepted: number;
  readonly current: number;
  readonly log: string;
  /** By epoch, the length of the history that it has acknowledged, or 0 if that is committed. */
  readonly acked: readonly number[];
}

/** The history of an epoch's leader, and the length of its committed part, which is 0 until it is established. */
interface Term {
  readonly log: string;
  readonly committed: number;
}

interface State {
  readonly servers: readonly Server[];
  /** By epoch, from 0. */
  readonly terms: readonly Term[];
}

const QUORUMS = [
  [0, 1],
  [0, 2],
  [1, 2],
];

const reached = ({ current, log }: Server): number => Math.max(current, Number(log.at(-1)));
const keyOf = ({ accepted, current, acked, log }: Server): string => `${accepted}${current}${acked.join('')}${log}`;
const lastOf = (log: string): Long => makeZxid(Number(log.at(-1)), log.length - log.indexOf(log.at(-1)!));
const compare = (a: Server, b: Server): number => reached(a) - reached(b) || lastOf(a.log).compare(lastOf(b.log));
const prefixes = (log: string): string[] => Array.from(log, (_, i) => log.slice(0, i + 1));

function require(holds: boolean, rule: string, what: unknown): asserts holds {
  if (!holds) throw new Error(`${rule}: ${JSON.stringify(what)}`);
}

function historyOf(log: string, recentLimit: number): History {
  const history = new History(recentLimit);
  for (const prefix of prefixes(log)) history.recovered(new LogEntry(lastOf(prefix), new Uint8Array(0)));
  return history;
}

/** The length to which the learner truncates its log. It must not depend on how much the leader has in memory. */
function planned(leader: string, learner: string): number {
  const [kept, keptFromDisk] = [Number.POSITIVE_INFINITY, 1].map((recentLimit) => {
    const extension = { oldest: zxidHex(lastOf(learner[0])) };
    const plan = planSync(historyOf(leader, recentLimit), lastOf(leader), lastOf(learner), extension);
    require(plan.kind !== 'snap', 'NoSnapshot', { leader, learner });
    return prefixes(learner).findIndex((prefix) => lastOf(prefix).equals(plan.from)) + 1;
  });
  require(kept > 0 && kept === keptFromDisk, 'LearnerHasTheFork', { leader, learner });
  return kept;
}

export class SynchronisationModel {
  /** The pairs of a leader's and a learner's log that have met, each with the length that the learner keeps. */
  readonly plans = new Map<string, number>();

  constructor(
    readonly bounds: Bounds,
    readonly flaw?: Flaw,
  ) {}

  /** Visits every state, and returns their number. Throws the first violation. */
  explore(): number {
    const server = { accepted: 0, current: 0, log: '0', acked: Array<number>(this.bounds.epochs + 1).fill(0) };
    const waiting: State[] = [{ servers: [server, server, server], terms: [{ log: '0', committed: 0 }] }];
    const seen = new Set<string>();
    for (let state = waiting.pop(); state !== undefined; state = waiting.pop()) {
      for (const next of this.#steps(state)) {
        // The servers are interchangeable.
        const servers = next.servers.map(keyOf).sort();
        const key = `${servers} ${next.terms.map(({ log, committed }) => committed + log)}`;
        if (seen.has(key)) continue;
        seen.add(key);
        check(next);
        waiting.push(next);
      }
    }
    return seen.size;
  }

  *#steps(state: State): Generator<State> {
    const { servers, terms } = state;
    yield* this.#elections(state);
    const proposals = terms.reduce((sum, { log }, epoch) => sum + log.split(String(epoch)).length - 1, -1);
    for (const [i, server] of servers.entries()) {
      const distinct = new Map(this.#synchronisations(server, state).map((next) => [keyOf(next), next]));
      distinct.delete(keyOf(server));
      for (const next of distinct.values()) yield commit(servers.with(i, next), terms);
      // It logs and acknowledges the next proposal, which can be a new one. A leader does that like its followers.
      const { accepted, current, acked } = server;
      const [term, log] = [terms[current], server.log + current];
      if (accepted !== current || term.committed === 0) continue;
      const logged = servers.with(i, { ...server, log, acked: acked.with(current, log.length) });
      if (term.log.startsWith(log)) yield commit(logged, terms);
      else if (term.log === server.log && proposals < this.bounds.proposals)
        yield commit(logged, terms.with(current, { ...term, log }));
    }
  }

  /** The longest history of a quorum leads the next epoch. */
  *#elections({ servers, terms }: State): Generator<State> {
    const epoch = terms.length;
    if (epoch > this.bounds.epochs) return;
    for (const quorum of QUORUMS) {
      const { log } = quorum.map((i) => servers[i]).sort(compare)[1];
      yield {
        servers: servers.map((server, i) => (quorum.includes(i) ? { ...server, accepted: epoch } : server)),
        terms: [...terms, { log, committed: 0 }],
      };
    }
  }

  *#synchronisations(server: Server, { servers, terms }: State): Generator<Server> {
    const { accepted, acked } = server;
    // A restart stores the epoch that the log has reached.
    yield { ...server, current: reached(server) };
    for (let epoch = Math.max(1, accepted); epoch < terms.length; epoch++) {
      const term = terms[epoch];
      const history = term.log.slice(0, term.committed || undefined);
      const isStale = this.flaw === 'keeps the acknowledgements of what it truncates';
      const joining = { ...server, accepted: epoch, acked: isStale ? acked : acked.with(epoch, 0) };
      const last = yield* this.#synchronise(joining, history, epoch);
      const acknowledged = joining.acked.with(epoch, Math.max(history.length, joining.acked[epoch]));
      yield { ...last, acked: acknowledged };
      if (this.flaw === 'acknowledges before it has stored the difference') yield { ...joining, acked: acknowledged };
    }
    for (const source of servers.filter((other) => compare(other, server) > 0)) {
      const epoch = reached(source);
      yield* this.#synchronise({ ...server, accepted: Math.max(accepted, epoch) }, source.log, epoch);
    }
  }

  /** Yields the learner's disk after each write, and returns the last. */
  *#synchronise(learner: Server, history: string, epoch: number): Generator<Server, Server> {
    let kept = this.plans.getOrInsertComputed(`${history} ${learner.log}`, () => planned(history, learner.log));
    if (this.flaw === 'truncates one entry too many' && kept < learner.log.length) kept = Math.max(1, kept - 1);
    const start = this.flaw === 'keeps its tail' ? learner.log : learner.log.slice(0, kept);
    const log = start + history.slice(kept);
    const current = this.flaw === 'stores the epoch before the difference' ? epoch : learner.current;
    for (const part of prefixes(learner.log).slice(start.length - 1)) yield { ...learner, log: part };
    for (const part of prefixes(log).slice(start.length - 1)) yield { ...learner, current, log: part };
    require(log === history, 'SameHistory', { learner, history });
    const last = { ...learner, current: epoch, log };
    yield last;
    return last;
  }
}

/** Each leader commits what two servers have acknowledged. Those acknowledgements then no longer matter. */
function commit(servers: readonly Server[], before: readonly Term[]): State {
  const terms = before.map(({ log, committed }, epoch) => ({
    log,
    committed: Math.max(committed, servers.map(({ acked }) => acked[epoch]).sort()[1]),
  }));
  const pending = (length: number, epoch: number): number => (length > terms[epoch]?.committed ? length : 0);
  return { terms, servers: servers.map((server) => ({ ...server, acked: server.acked.map(pending) })) };
}

/** Every later leader has what a leader has committed, and so has the winner of any election that could follow. */
function check(state: State): void {
  const { servers, terms } = state;
  const winners = QUORUMS.map((quorum) => quorum.map((i) => servers[i]).sort(compare)[1]);
  for (const [epoch, { log, committed }] of terms.entries()) {
    const isKept = [...terms.slice(epoch), ...winners].every((later) => later.log.startsWith(log.slice(0, committed)));
    require(isKept, 'NoCommitIsLost', state);
  }
}
