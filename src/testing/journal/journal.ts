import type Long from 'long';
import { Op } from '../../base/model/codes.ts';
import type { Txn } from '../../base/model/records.ts';
import { compareZxid } from '../../base/model/zxid.ts';
import { InvariantError } from '../../base/util/assert.ts';
import type { Activity } from '../../client/session/activity.ts';
import { outer, parentOf, parentsOf } from '../../tree/paths.ts';
import type { ZnodeTree } from '../../tree/tree.ts';
import { Violation } from '../probes/probe.ts';
import type { Simulator } from '../simulator.ts';
import type { Kernel } from '../time/kernel.ts';
import type { Owner } from '../time/owner.ts';
import { formatLine, whoIs } from '../time/trace.ts';
import { brief, type Entry, excerpt } from './excerpt.ts';
import type { ApplicationListener, Holder } from './listener.ts';
import { writesOf } from './writes.ts';

/** The least number of entries that are retained. */
const KEPT = 10_000;
/** The age from which a hold is a term, in ms. */
const TERM = 2000;

type Holding = Extract<Activity, { readonly lost: AbortSignal }>;

/** Something that a process has not given up yet. */
interface OpenHold {
  readonly machine: Owner;
  readonly kind: Holding['kind'];
  readonly life: number;
  readonly sessionId: Long;
  readonly recipe: string;
  readonly start: Entry;
  /** The expiry of its session, and the first time that another process took its place. */
  expiry?: Entry;
  takeover?: Entry;
}

/** Records a run in the application's terms: its locks, jobs and writes, beside the faults and its own notes. */
export class Journal implements ApplicationListener {
  /** The shortest timeout of a session that has held a lock or a job, in ms. */
  shortestHolderTimeout = Number.POSITIVE_INFINITY;
  /** Whether such a session has expired under a running process. */
  hasExpiredHolder = false;
  hasPrograms = false;
  readonly #kernel: Kernel;
  readonly #entries: (Entry & { readonly path?: string })[] = [];
  readonly #open = new Set<OpenHold>();
  /** The latest start of each job. */
  readonly #starts = new Map<string, Entry>();
  /** The latest end of a process on each machine. */
  readonly #deaths = new Map<number, Entry>();
  /** The client of each network session. */
  readonly #clients = new Map<string, number>();
  /** The children of a lock are bookkeeping, and so is everything below a schedule. */
  readonly #locks = new Set<string>();
  readonly #schedules = new Set<string>();
  /** How long the last few holds have lasted, in ms. */
  readonly #lengths: Record<Activity['kind'], number[]> = { hold: [], delivery: [], run: [] };
  /** The run of each schedule that is in progress. */
  readonly #runs = new Map<string, Entry>();
  readonly #ownRules = new Set(['RealTimer', 'RealIo']);
  #lastZxid: Long | undefined;
  #count = 0;

  constructor(sim: Simulator) {
    this.#kernel = sim.kernel;
    sim.kernel.listener = this;
    sim.addProbe({
      applied: (_, txn, tree) => this.#applied(txn, tree),
      stopped: (server) =>
        void this.#deaths.set(server, this.#add({ server, kind: 'process', text: 'its node stops' })),
      died: (server) => void this.#deaths.set(server, this.#add({ server, kind: 'process', text: 'is killed' })),
    });
  }

  /** The lines that explain a failure; undefined if the library has failed, which only the trace can explain. */
  explain(failure: Error): string[] | undefined {
    if (failure instanceof InvariantError || (failure instanceof Violation && !this.#ownRules.has(failure.rule)))
      return undefined;
    const isBookkeeping = (path: string): boolean =>
      this.#locks.has(parentOf(path)) || parentsOf(path).some((parent) => this.#schedules.has(parent));
    const entries = this.#entries.filter(({ path }) => path === undefined || !isBookkeeping(path));
    const end = { at: this.#kernel.now, server: 0, text: `FAILED: ${failure.message.split('\n', 1)}` };
    return [...excerpt(entries, failure.message), formatLine(end)];
  }

  told(server: number, kind: Entry['kind'], text: string): void {
    // The time in the plan would contradict that of the line, which includes the setup.
    this.#add({ server, kind, text: kind === 'fault' ? text.replace(/[\d.]+ s: /, '') : text });
  }

  connected(client: number, sessionId: Long): void {
    this.#clients.set(keyOf(sessionId), client);
  }

  machineOf(sessionId: Long): number {
    // The top byte of a session's id is the server that opened it.
    return this.#clients.get(keyOf(sessionId)) ?? sessionId.high >>> 24;
  }

  spawned(): void {
    this.hasPrograms = true;
  }

  ownsRule(rule: string): void {
    this.#ownRules.add(rule);
  }

  holders(): Holder[] {
    const { now } = this.#kernel;
    const active = this.#held().filter(({ machine, expiry }) => expiry === undefined && machine.pausedUntil <= now);
    const usualLength = (kind: Activity['kind']): number => {
      const lengths = [...this.#lengths[kind]].sort((a, b) => a - b);
      return Math.min(lengths[lengths.length >> 1] ?? TERM, TERM);
    };
    const progressOf = (kind: Activity['kind'], start: Entry): number => (now - start.at) / usualLength(kind);
    return active.map(({ machine: { id: machine }, kind, start, recipe }) => {
      const progress = progressOf(kind, start);
      if (kind === 'delivery') return { machine, kind: 'job', progress, isLasting: false };
      const run = this.#runs.get(parentOf(recipe));
      if (run?.server === machine) return { machine, kind: 'run', progress: progressOf('run', run), isLasting: false };
      if (this.#schedules.has(parentOf(recipe))) return { machine, kind: 'schedule', progress: 0, isLasting: false };
      const isTerm = now - start.at >= TERM;
      return { machine, kind: isTerm ? 'term' : 'lock', progress, isLasting: isTerm || usualLength(kind) === TERM };
    });
  }

  began(machine: Owner, activity: Activity): (() => void) | undefined {
    const { path } = activity;
    if (activity.kind === 'run') return this.#ran(machine, path, activity.due.toISOString());
    if (activity.kind === 'hold') this.#acquired(machine, activity, activity.token.toString());
    else {
      const [queue, value] = [outer(parentOf(parentOf(path))), textOf(activity.value)];
      const job = `job ${value} of ${queue}`;
      this.#follow(machine, activity, queue, job, this.#started(machine.id, path, job, value));
    }
    return undefined;
  }

  #ran({ id }: Owner, path: string, due: string): () => void {
    const start = this.#started(id, `${path} ${due}`, `the run of ${path} for ${due}`, due);
    this.#schedules.add(path);
    this.#runs.set(path, start);
    return () => {
      if (this.#runs.get(path) === start) this.#runs.delete(path);
      this.#lasted('run', start);
    };
  }

  #lasted(kind: Activity['kind'], start: Entry): void {
    this.#lengths[kind] = [...this.#lengths[kind].slice(-4), this.#kernel.now - start.at];
  }

  #acquired(machine: Owner, hold: Holding, token: string): void {
    const subject = outer(parentOf(hold.path));
    const former = this.#held().find(({ recipe, expiry, takeover }) => recipe === subject && expiry && !takeover);
    const text = `acquires ${subject} with token ${token}`;
    const start = this.#note({
      server: machine.id,
      subject,
      kind: former ? 'takeover' : 'recipe',
      text: former ? `${text}, which ${whoIs(former.machine.id)} has not released` : text,
      causes: former && [former.start, former.expiry!],
    });
    if (former) former.takeover = start;
    this.#locks.add(subject);
    this.#follow(machine, hold, subject, subject, start);
  }

  #started(server: number, id: string, job: string, subject: string): Entry {
    const before = this.#starts.get(id);
    const isRepeat = before?.subject === subject;
    const start = this.#note({
      server,
      subject,
      kind: isRepeat ? 'repeat' : 'recipe',
      text: isRepeat ? `starts ${job} again, after ${whoIs(before.server)}` : `starts ${job}`,
      causes: isRepeat ? [before, ...this.#interruptionOf(before)] : undefined,
    });
    this.#starts.set(id, start);
    return start;
  }

  #interruptionOf(start: Entry): Entry[] {
    const cause = this.#held().find((hold) => hold.start === start)?.expiry ?? this.#deaths.get(start.server);
    return cause !== undefined && cause.seq > start.seq ? [cause] : [];
  }

  /** Records how a hold ends. */
  #follow(machine: Owner, { kind, session, signal, lost }: Holding, recipe: string, name: string, start: Entry): void {
    if (lost.aborted) return;
    const hold: OpenHold = { machine, kind, life: machine.life, sessionId: session.id, recipe, start };
    const note = (text: string): void =>
      void this.#note({ server: machine.id, kind: 'recipe', subject: start.subject, text });
    this.shortestHolderTimeout = Math.min(this.shortestHolderTimeout, session.timeout);
    this.#open.add(hold);
    // NO_NODE is the reason of every ordinary end.
    signal.addEventListener('abort', () => {
      if (!lost.aborted && signal.reason?.code !== 'NO_NODE')
        note(`the signal of ${name} is aborted: ${signal.reason?.code}`);
    });
    lost.addEventListener('abort', () => {
      const { code } = lost.reason;
      this.#open.delete(hold);
      this.#lasted(kind, start);
      note(code === 'NO_NODE' ? `${kind === 'delivery' ? 'ends' : 'leaves'} ${name}` : `loses ${name}: ${code}`);
    });
  }

  #held(): OpenHold[] {
    for (const hold of this.#open) if (hold.life !== hold.machine.life) this.#open.delete(hold);
    return [...this.#open];
  }

  /** Only the first server that applies a transaction counts. */
  #applied({ header: { zxid, type, cxid, clientId }, body }: Txn, tree: ZnodeTree): void {
    if (this.#lastZxid !== undefined && compareZxid(zxid, this.#lastZxid) <= 0) return;
    this.#lastZxid = zxid;
    const server = this.machineOf(clientId);
    for (const write of writesOf(body, tree)) this.#add({ server, kind: 'write', ...write });
    if (type !== Op.closeSession || cxid !== 0) return;
    const expiry = this.#add({ server, kind: 'process', text: 'its session expires' });
    for (const hold of this.#held().filter(({ sessionId }) => keyOf(sessionId) === keyOf(clientId))) {
      hold.expiry = expiry;
      this.hasExpiredHolder = true;
    }
  }

  /** Adds an entry that the trace, and so the player, shows too. */
  #note(event: Omit<Entry, 'seq' | 'at'>): Entry {
    this.#kernel.note(event.server, event.text);
    return this.#add(event);
  }

  #add(event: Omit<Entry, 'seq' | 'at'>): Entry {
    const entry = { seq: this.#count++, at: this.#kernel.now, ...event };
    if (this.#kernel.failure === null && this.#entries.push(entry) >= 2 * KEPT) this.#entries.splice(0, KEPT);
    return entry;
  }
}

const keyOf = ({ high, low }: Long): string => `${high} ${low}`;

/** A codec can return a value that JSON cannot express. */
function textOf(value: unknown): string {
  try {
    return ArrayBuffer.isView(value) ? `(${value.byteLength} bytes)` : brief(JSON.stringify(value));
  } catch {
    return `(${typeof value})`;
  }
}
