import type Long from 'long';
import type { Session, SessionOptions } from '../../../src/api/session.ts';
import type { ClientOptions, ClientProgram } from '../../../src/testing/api/client.ts';
import { type Probe, Violation } from '../../../src/testing/probes/probe.ts';
import type { Program } from '../../../src/testing/program.ts';
import { ENSEMBLE_NAME } from '../../../src/testing/simulation-options.ts';
import type { Chance } from '../../../src/testing/time/chance.ts';
import { type ActionContext, Actions, isRegister, type Surroundings } from './actions.ts';
import { AnswerChecks } from './answers.ts';
import { type CallCounts, CallHistory, describeCall } from './call-history.ts';
import { CommittedHistory, type NodeLife } from './committed.ts';
import { type Frontier, Handle, type HandleContext, record } from './handle.ts';
import { drawPlan, type WorkloadPlan } from './plan.ts';
import { ClientLife, type ProcessLife } from './process-life.ts';
import { checkRegisters, type LinearizabilityResult } from './registers.ts';
import { type Bounds, SessionChecks } from './session-checks.ts';
import { checkTransparency } from './transparency.ts';
import { PersistentCheck, WatchChecks } from './watch-checks.ts';
import { WireLog } from './wire-log.ts';

/** Options of {@link Workload}. */
export interface WorkloadOptions {
  /** The PRNG for everything that the programs do not draw from their own. */
  readonly chance: Chance;
  /** Simulated ms. */
  readonly now: () => number;
  /** Called immediately for every violation. Later ones can be consequences of the first. */
  readonly report: (violation: Violation) => void;
  /** The tick of the ensemble, ms. */
  readonly tickTime: number;
  /** @default drawn from `chance` */
  readonly plan?: WorkloadPlan | undefined;
  /** @default 20 ticks for a reply, 10 for an expiry, 5 for a heartbeat, and writes without delay */
  readonly bounds?: Partial<Bounds> | undefined;
  /** Bound on the search for an order of the operations, for each znode. @default 200000 */
  readonly maxSteps?: number | undefined;
}

/** What the clients of a run have done. */
export interface WorkloadStatistics {
  readonly calls: CallCounts;
  /** Number of committed transactions. */
  readonly committed: number;
  /** How often a node with clients replaced its whole tree, because of a snapshot. */
  readonly treesReplaced: number;
  readonly linearizability: LinearizabilityResult;
  readonly sessions: number;
  /** Number of sessions that a client has resumed. */
  readonly resumed: number;
  /** Number of sessions that the leader has expired. */
  readonly expired: number;
  /** Number of checked events that persistent watches with a listener got. */
  readonly watchEvents: number;
  /** Acknowledged writes that could not be identified, and so were not checked individually. */
  readonly untold: number;
}

/** A process with clients, and how they open sessions there. */
interface Stage extends Surroundings {
  readonly life: ProcessLife;
  open(options: SessionOptions, wire: WireLog | undefined, chance: Chance): Promise<Session>;
}

/** A session that any client may resume. */
interface LeftSession {
  readonly key: string;
  readonly id: Long;
  readonly password: Uint8Array;
  readonly timeout: number;
}

/**
 * Clients that use the ensemble as applications do, in the processes of its servers and over the
 * wire. Everything that they see is checked:
 *
 * - AcknowledgedWrites: an acknowledged write is committed once, with the result of the answer. A
 *   refused one is not.
 * - SessionOrder, ReadYourWrites, MonotonicReads: the writes and answers of a session follow the
 *   order of its calls. It never sees an older state than before, even on another server.
 * - SyncedReads, Linearizable: a read after a sync shows everything that was committed before the
 *   sync. The writes and synced reads of a znode have an order that explains all answers.
 * - ReadsAreCommitted, TreeMatchesHistory, TransactionsMakeSense: reads and trees show exactly the
 *   result of the committed transactions. A second implementation of the tree computes it.
 * - Watches: each change is reported once, in order, and before a read shows it.
 * - TransparentFailover: a session with that option loses a call only where the log cannot decide it.
 * - OneAttempt, CloseResolves: over the wire a call results in at most one request, and `close` never rejects.
 * - SessionExpiry, SessionMoved, NoHang: sessions end when they should and not before. Only one
 *   server at a time writes for a session, and every call in a living process is answered.
 */
export class Workload {
  readonly history: CallHistory;
  readonly plan: WorkloadPlan;
  readonly #committed: CommittedHistory;
  readonly #answers: AnswerChecks;
  readonly #sessions: SessionChecks;
  readonly #watches = new WatchChecks();
  readonly #options: WorkloadOptions;
  readonly #ledger: HandleContext;
  readonly #context: ActionContext;
  readonly #handles = new Set<Handle>();
  readonly #left: LeftSession[] = [];
  /** The latest incarnations of clients, by id. */
  readonly #clientLives = new Map<number, ClientLife>();
  #tags = 0;
  #quiet = false;
  #opened = 0;
  #resumed = 0;

  constructor(options: WorkloadOptions) {
    const { chance, now, report, tickTime } = options;
    this.#options = options;
    this.plan = options.plan ?? drawPlan(chance.fork('plan'));
    this.history = new CallHistory(now);
    const violation = (rule: string, what: string): void => report(new Violation(rule, what));
    this.#committed = new CommittedHistory(now, violation);
    this.#answers = new AnswerChecks(this.#committed, violation);
    const bounds = { answer: 20 * tickTime, expiry: 10 * tickTime, alive: 5 * tickTime, write: 0, ...options.bounds };
    this.#sessions = new SessionChecks(this.#committed, violation, now, bounds);
    this.#committed.onEntry = (entry) => this.#sessions.committed(entry);
    this.#committed.onLife = (life, what) => this.#lifeChanged(life, what);
    this.#ledger = {
      now,
      history: this.history,
      committed: this.#committed,
      report,
      renamed: (handle, before) => this.#sessions.renamed(handle, before),
      settled: (handle, call) => {
        this.#answers.settled(handle, call);
        this.#watches.caughtUp(handle);
        this.#sessions.settled(handle, call, this.history.calls);
      },
      stateChanged: (handle, before) => {
        this.#watches.stateChanged(handle, before);
        this.#sessions.changed(handle);
        this.#sessions.changedOverWire(handle, before, this.history.calls);
        if (!handle.isHeld) this.#handles.delete(handle);
      },
    };
    const { plan } = this;
    const nextTag = (): string => `d${++this.#tags}`;
    const calls = (): number => this.history.calls.length;
    this.#context = { plan, committed: this.#committed, violation, watches: this.#watches, nextTag, calls };
    this.#committed.onClientEvent = (id, what) => {
      if (what === 'client is killed') this.#clientEnded(id);
    };
  }

  /**
   * Must be added to the simulation before the first transaction. Servers with an empty history may
   * already serve.
   */
  get probe(): Probe {
    return this.#committed;
  }

  /**
   * Runs the clients of a server in its process. Resolves when they have ended, or never if the
   * process dies first. Call it for each node that starts there.
   */
  async boot(program: Program): Promise<void> {
    const { server, node, chance } = program;
    let life = this.#committed.life(server);
    if (life === undefined || life.over) {
      this.#committed.booted(server);
      if (node.serving) this.#committed.joined(server, node.tree.lastZxid);
      life = this.#committed.life(server) as NodeLife;
    }
    if (chance.chance(this.plan.nodeWatch)) this.#watchNode(program, life);
    const stage: Stage = {
      life,
      node,
      sleep: program.sleep,
      open: (session) => node.openSession(session),
    };
    await this.#clients(stage, `c${server}.${life.number}`, chance);
  }

  /** Like {@link Workload.boot}, for a client process, whose sessions are over the wire. */
  async bootClient(program: ClientProgram): Promise<void> {
    const { client, name, clock, chance } = program;
    const number = (this.#clientLives.get(client)?.number ?? 0) + 1;
    const life = new ClientLife(name, number, clock, this.#options.tickTime);
    this.#clientLives.set(client, life);
    const stage: Stage = {
      life,
      node: null,
      sleep: program.sleep,
      open: (session, wire, choice) =>
        program.connect({ ...session, ...this.#drawConnection(choice, program.servers), wire }),
    };
    await this.#clients(stage, `${name}.${number}`, chance);
  }

  #drawConnection(chance: Chance, servers: readonly number[]): ClientOptions {
    const { tickTime } = this.#options;
    const several = chance.chance(this.plan.oneName) ? ENSEMBLE_NAME : servers;
    return {
      servers: chance.chance(this.plan.oneServer) ? [chance.pick(servers)] : several,
      readOnly: chance.chance(this.plan.readOnly),
      openTimeout: tickTime * chance.between(5, 50),
      // The client's default times are too long for the short ticks of a simulation.
      connectTimeout: tickTime * chance.between(1, 5),
      backoff: { min: Math.ceil(tickTime / 50), max: tickTime },
    };
  }

  async #clients(stage: Stage, name: string, chance: Chance): Promise<void> {
    const clients = Array.from({ length: this.plan.clientsPerServer }, (_, i) =>
      this.#client(stage, `${name}.${i + 1}`, chance.fork(`client ${i + 1}`)),
    );
    await Promise.all(clients);
  }

  /**
   * Notifies the workload that the server's process has died or its node has stopped. Not needed if the probe reports
   * that.
   */
  ended(server: number): void {
    this.#committed.died(server);
  }

  /** Declares that from this simulated time on there is a stable leader and no fault, so the time limits apply. */
  calm(since = this.#options.now()): void {
    this.#sessions.calm(since);
  }

  /** Stops the clients gracefully: calls in flight complete, and no new ones start. */
  quiet(): void {
    this.#quiet = true;
  }

  /** Runs the checks that are possible only at the end, and returns the statistics. */
  finish(): WorkloadStatistics {
    const { calls } = this.history;
    const { report, maxSteps = 200_000 } = this.#options;
    this.#watches.finish();
    this.#sessions.finish(calls);
    const untold = this.#answers.finish();
    for (const life of this.#committed.lives()) if (!life.over) this.#committed.compare(life);
    const linearizability = checkRegisters(calls, isRegister, maxSteps);
    for (const what of linearizability.violations) report(new Violation('Linearizable', what));
    return {
      calls: this.history.counts(),
      committed: this.#committed.latest,
      treesReplaced: this.#committed.replaced,
      linearizability,
      sessions: this.#opened,
      resumed: this.#resumed,
      expired: this.#sessions.expired,
      watchEvents: this.#watches.persistent.reduce((sum, { received }) => sum + received, 0),
      untold,
    };
  }

  #lifeChanged(life: NodeLife, what: 'began' | 'serving' | 'ended'): void {
    if (what === 'serving' && !life.serving) this.#watches.nodeSuspends(life);
    if (what === 'ended') this.#processEnded(life);
  }

  #clientEnded(id: number): void {
    const life = this.#clientLives.get(id);
    if (life === undefined || life.over) return;
    life.over = true;
    this.#processEnded(life);
  }

  /** The process has ended, and any client may resume its sessions. */
  #processEnded(place: ProcessLife): void {
    this.#watches.ended(place);
    this.#sessions.lifeEnded();
    for (const handle of this.#handles) {
      if (handle.life !== place) continue;
      this.#handles.delete(handle);
      this.#leave(handle);
    }
  }

  #leave({ key, session }: Handle): void {
    this.#left.push({ key, id: session.id, password: session.password, timeout: session.timeout });
  }

  #watchNode({ node, server }: Program, life: NodeLife): void {
    // A node that is stopping reports no more events.
    const owner = { life, name: `node ${server}`, isOpen: () => life.serving && node.serving, isHeldBack: () => false };
    const check = new PersistentCheck(this.#committed, this.#context.violation, owner, '/', true);
    this.#watches.addNode(check);
    node.watch('/', check.deliver, { recursive: true });
  }

  // ---- a client ----

  async #client(stage: Stage, name: string, chance: Chance): Promise<void> {
    const { life } = stage;
    while (!this.#isOver(life)) {
      const handle = await this.#open(stage, name, chance);
      if (handle === null) {
        await stage.sleep(chance.between(1, this.#options.tickTime));
        continue;
      }
      const actions = new Actions(this.#context, stage, chance, handle);
      await actions.prepare();
      const calls = chance.between(...this.plan.sessionCalls);
      const leaves = chance.chance(this.plan.left);
      // Sometimes leave the session early, so that another client takes it while this one still
      // uses it.
      const early = leaves && chance.chance(0.5) ? chance.below(calls) : calls;
      for (let i = 0; i < calls && handle.isHeld && !this.#isOver(life); i++) {
        if (i === early) this.#leave(handle);
        const atOnce = chance.chance(this.plan.pipelined) ? chance.between(2, this.plan.pipeline) : 1;
        await Promise.all(Array.from({ length: atOnce }, () => actions.one()));
        await stage.sleep(chance.between(...this.plan.pause));
        // While the session is suspended every call fails immediately, unless it waits.
        if (handle.state === 'suspended' && !handle.isTransparent)
          await stage.sleep(chance.between(1, this.#options.tickTime));
      }
      if (!handle.isHeld || this.#isOver(life)) continue;
      if (leaves && early === calls) this.#leave(handle);
      if (leaves) {
        // Detach half of the time. Without a detach, the process keeps the session alive until another client takes it.
        if (chance.chance(0.5)) await handle.detach();
        continue;
      }
      // Sometimes leave calls in flight, which must complete before the close ends the session.
      if (chance.chance(0.3)) for (let i = chance.between(1, 3); i > 0; i--) void actions.one();
      await handle.close();
    }
  }

  #isOver(life: ProcessLife): boolean {
    return this.#quiet || life.over;
  }

  async #open(stage: Stage, client: string, chance: Chance): Promise<Handle | null> {
    const { committed, history } = this.#ledger;
    const { life, node } = stage;
    const left =
      this.#left.length > 0 && chance.chance(this.plan.resumed)
        ? this.#left.splice(chance.below(this.#left.length), 1)[0]
        : null;
    const timeout = left?.timeout ?? this.#options.tickTime * chance.between(...this.plan.timeout);
    const wire = node === null ? new WireLog(committed, this.#context.violation) : null;
    const frontier = left === null ? null : this.#frontierOf(left, wire);
    const call = history.begin({
      client,
      place: life,
      session: left?.key ?? '',
      kind: left === null ? 'open' : 'resume',
      path: '',
      parts: [],
      committedBefore: committed.latest,
      shownBefore: 0,
      connection: 0,
      ids: [],
      sync: null,
    });
    const share = this.plan.transparentFailover ?? 0;
    const transparentFailover = node !== null && share > 0 && chance.chance(share);
    const resume = left === null ? undefined : { id: left.id, password: left.password };
    const options: SessionOptions = { timeout, resume, transparentFailover };
    const session = await record(
      this.#ledger,
      life,
      call,
      () => stage.open({ ...options, signal: this.#signal(stage, chance) }, wire ?? undefined, chance),
      () => ({}),
    );
    if (transparentFailover) checkTransparency(call, false, this.#context.violation);
    if (session === null) {
      if (left === null) return null;
      if (call.code === 'SESSION_EXPIRED') this.#sessions.saidExpired(call);
      // Another client may try to resume the session.
      else this.#left.push(left);
      return null;
    }
    const handle = new Handle(this.#ledger, client, life, session, call, frontier, wire);
    handle.isTransparent = transparentFailover;
    // If the answer to its creation was lost, the session was resumed.
    if (transparentFailover) handle.firstCxid = null;
    // Without a quorum a server creates a session that is not in the history.
    if (!session.readOnly && !committed.reference.sessions.has(handle.key)) {
      this.#context.violation('AcknowledgedWrites', `${describeCall(call)}: session 0x${handle.key} was never created`);
    }
    this.#handles.add(handle);
    this.#answers.opened(handle);
    this.#sessions.opened(handle);
    if (left === null) this.#opened++;
    else this.#resumed++;
    if (chance.chance(0.5)) await handle.identify();
    return handle;
  }

  /**
   * How far the history must be shown to a client that resumes a session. In a server's process the
   * leader is asked, so the client sees everything that others have seen in the session. Over the
   * wire the client tells the server only what it has seen itself, which is nothing, so it may see
   * an older state.
   */
  #frontierOf({ key }: LeftSession, wire: WireLog | null): Frontier {
    return wire === null ? this.#answers.frontier(key) : { position: 0, by: 'nothing' };
  }

  #signal({ sleep }: Surroundings, chance: Chance): AbortSignal | undefined {
    if (!chance.chance(this.plan.aborted)) return undefined;
    const controller = new AbortController();
    void sleep(chance.between(1, 50)).then(() => controller.abort());
    return controller.signal;
  }
}
