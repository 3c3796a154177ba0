import type Long from 'long';
import type { Request } from '../../../src/base/model/records.ts';
import { formatZxid, makeZxid, ZXID_NONE } from '../../../src/base/model/zxid.ts';
import type { StateMachine, ZabConfig, ZabContext } from '../../../src/zab/context.ts';
import { Reachability } from '../../../src/zab/election/reachability.ts';
import { VoteScreen } from '../../../src/zab/election/vote-screen.ts';
import { EnsembleConfig } from '../../../src/zab/ensemble-config.ts';
import { LogEntry } from '../../../src/zab/entry.ts';
import { History } from '../../../src/zab/history.ts';
import { Identity } from '../../../src/zab/identity.ts';
import type { QuorumMessage } from '../../../src/zab/messages.ts';
import { Packet } from '../../../src/zab/messages.ts';
import { Outbox } from '../../../src/zab/outbox.ts';

/** What roles are tested with: a context whose outbox can be read as text, one line per effect. */

const BYTES = new Uint8Array(0);

export const z = makeZxid;
export const entry = (zxid: Long): LogEntry => new LogEntry(zxid, BYTES);

export function request(op: number, cxid = 1): Request {
  return { sessionId: ZXID_NONE, cxid, op, auth: [], record: null, body: BYTES };
}

export interface HistoryShape {
  readonly recentLimit?: number;
  readonly tail?: readonly Long[];
  readonly acceptedEpoch?: number;
  readonly currentEpoch?: number;
}

/** A history with these committed entries, and a tail that is not. */
export function historyOf(committed: readonly Long[], shape: HistoryShape = {}): History {
  const history = new History(shape.recentLimit ?? 500);
  for (const zxid of committed) history.recovered(entry(zxid));
  for (const zxid of shape.tail ?? []) history.append(entry(zxid));
  history.acceptedEpoch = shape.acceptedEpoch ?? 0;
  history.currentEpoch = shape.currentEpoch ?? 0;
  return history;
}

export interface Shape extends HistoryShape {
  readonly id?: number;
  /** Each message or entry counts 100. */
  readonly sliceBytes?: number;
  readonly voters?: readonly number[];
  readonly observers?: readonly number[];
  readonly committed?: readonly Long[];
  /** Of the voters, which then are one group. */
  readonly weights?: readonly number[];
  /** The members may change, and the log has this configuration; null: it has none. */
  readonly pending?: string | null;
}

/** One end of a link, with a name to show. */
export class FakeLink {
  constructor(readonly name: string) {}
}

/** Remembers what the protocol asked of the state. */
export class FakeState implements StateMachine {
  readonly calls: string[] = [];
  readableEntries = true;
  goodSnapshot = true;
  readonly snapshotFault = 'it has no root';
  znodes = 0;
  longestStall = () => 0;
  prepare(r: Request, zxid: Long): LogEntry {
    return new LogEntry(zxid, BYTES, r.cxid);
  }
  touch(touches: readonly unknown[]): void {
    this.calls.push(`touch ${touches.length}`);
  }
  revalidate(): boolean {
    return true;
  }
  readable(): boolean {
    return this.readableEntries;
  }
  touches(): [] {
    return [];
  }
  beginSnapshot(zxid: Long): void {
    this.calls.push(`begin ${short(zxid)}`);
  }
  snapshotHead(): boolean {
    return this.goodSnapshot;
  }
  snapshotNodes(): boolean {
    return this.goodSnapshot;
  }
  endSnapshot(): boolean {
    this.calls.push('end');
    return this.goodSnapshot;
  }
  advanceSnapshot({ zxid }: LogEntry): void {
    this.calls.push(`advance ${short(zxid)}`);
  }
  /** The configuration that an entry makes. */
  configOf(entry: LogEntry): string | null {
    return this.changes.get(entry.zxid.toString()) ?? null;
  }
  readonly changes = new Map<string, string>();
  snapshotConfig: string | null = null;
}

export class FakeContext implements ZabContext {
  now = 1000;
  readonly config: ZabConfig;
  readonly history: History;
  readonly out = new Outbox();
  readonly app = new FakeState();
  identity = new Identity(this.out, null);
  readonly screen = new VoteScreen(this);
  readonly reachability = new Reachability(this);
  isDurable = true;
  readonly up = new Set<number>();
  /** Why the role wants to end. */
  left: string | null = null;

  constructor(shape: Shape = {}) {
    const voters = shape.voters ?? [1, 2, 3];
    this.history = historyOf(shape.committed ?? [], shape);
    const ensemble = new EnsembleConfig(
      shape.id ?? 1,
      voters.map((id, i) => ({
        id,
        host: 'h',
        quorumPort: 10 + id,
        electionPort: 20 + id,
        ...(shape.weights && { group: 1, weight: shape.weights[i] }),
      })),
    );
    if (shape.pending !== undefined) {
      ensemble.learnsFromVotes = true;
      ensemble.setLogged(shape.pending);
    }
    this.config = {
      id: shape.id ?? 1,
      get quorum() {
        return ensemble.quorum;
      },
      serverIds: new Set([...voters, ...(shape.observers ?? [])]),
      tickTime: 100,
      initTime: 1000,
      syncTime: 500,
      leaderTimeout: 0,
      earlyCommit: true,
      finalizeWait: 20,
      sliceBytes: shape.sliceBytes ?? 65536,
      canHold: () => true,
      ensemble,
    };
  }

  /** Committed configurations with the leader that each names. */
  readonly activated: [text: string, designatedLeader: number | null][] = [];
  activate(text: string, designatedLeader: number | null): void {
    this.activated.push([text, designatedLeader]);
    if (['newer', 'changed'].includes(this.config.ensemble.compare(text))) this.config.ensemble.adopt(text);
  }
  restartElection(reason: string): void {
    this.left ??= reason;
  }
  electionLinkUp(peer: number): boolean {
    return this.up.has(peer);
  }

  /**
   * The effects since the last call, as text, in the order the driver carries them out; log lines and what is only
   * counted are left out.
   */
  effects(): string[] {
    const { out } = this;
    const lines: string[] = [];
    for (const op of out.persist) {
      if (op.kind === 'append') lines.push(`append ${op.entries.map((e) => short(e.zxid)).join(' ')}`);
      else if (op.kind === 'installSnapshot') lines.push('install snapshot');
      else if (op.kind === 'identity') lines.push(`identity ${op.text}`);
      else if (op.kind === 'truncate') lines.push(`truncate ${short(op.zxid)}${op.reload ? ' reload' : ''}`);
      else lines.push(`${op.kind} ${op.epoch}`);
    }
    for (const [i, link] of out.sendLinks.entries())
      lines.push(`${nameOf(link)} <- ${messageText(out.sendMessages[i])}`);
    for (const { link, message } of out.durableSends) lines.push(`${nameOf(link)} <- durable ${messageText(message)}`);
    if (out.committed.length > 0) lines.push(`commit ${out.committed.map((e) => short(e.zxid)).join(' ')}`);
    for (const action of out.actions) {
      if (action.kind === 'log' || action.kind === 'sentDiff') continue;
      if (action.kind === 'closeLink') lines.push(`close ${nameOf(action.link)}`);
      else if (action.kind === 'dial') lines.push(`dial ${action.peer}`);
      else if (action.kind === 'readLog') lines.push(`read log ${short(action.after)}..${short(action.upTo)}`);
      else if (action.kind === 'streamSnapshot') lines.push(`stream ${nameOf(action.link)}`);
      else if (action.kind === 'synced') lines.push(`synced ${action.request.cxid}`);
      else if (action.kind === 'election') {
        const m = action.message;
        const text =
          m.kind === 'notification'
            ? `${m.state} ${m.leader} ${short(m.zxid)} round ${m.electionEpoch} epoch ${m.peerEpoch}`
            : m.kind;
        lines.push(`election ${action.peer}: ${text}`);
      } else lines.push(action.kind);
    }
    out.clear();
    return lines;
  }

  /** What the driver reports when the disk has caught up; epochs that were asked for are durable from then on. */
  settleDisk(): number {
    for (const op of this.out.persist) {
      if (op.kind === 'acceptedEpoch') this.history.acceptedEpoch = op.epoch;
      if (op.kind === 'currentEpoch') this.history.currentEpoch = op.epoch;
    }
    return this.out.seq;
  }
}

const nameOf = (link: object): string => (link as FakeLink).name;
export const short = (zxid: Long): string => {
  const text = formatZxid(zxid).slice(2).padStart(9, '0');
  return `${Number.parseInt(text.slice(0, -8), 16)}.${Number.parseInt(text.slice(-8), 16)}`;
};

const names = new Map<number, string>(Object.entries(Packet).map(([name, type]) => [type, name]));

function messageText(m: QuorumMessage): string {
  const name = names.get(m.type) as string;
  if ('entry' in m) return `${name} ${short(m.entry.zxid)}`;
  if (m.type === Packet.UPTODATE) return name;
  if (m.type === Packet.ACKEPOCH) return `${name} ${short(m.zxid)} epoch ${m.currentEpoch}`;
  return 'zxid' in m ? `${name} ${short(m.zxid)}` : name;
}
