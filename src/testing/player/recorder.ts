import type Long from 'long';
import type { Role } from '../../api/node.ts';
import type { Txn } from '../../base/model/records.ts';
import { formatZxid } from '../../base/model/zxid.ts';
import type { Recovered } from '../../seams/storage.ts';
import type { LogEntry } from '../../zab/entry.ts';
import { Packet, type QuorumMessage } from '../../zab/messages.ts';
import type { RunResult } from '../explore/run.ts';
import { describeMessage } from '../probes/describe.ts';
import { NoopProbe } from '../probes/probe.ts';
import type { Simulator } from '../simulator.ts';
import type { Field, Message, Recording, StateChange, Write } from './recording.ts';

/** The line that `Simulator.pause` writes. */
const PAUSE = /^is paused for (\d+) ms$/;
/** The line that `Nemesis` writes for an injected fault. */
const FAULT = /^fault: [\d.]+ s: (.* for (\d+) ms.*)$/;

type Mutable<T> = { -readonly [K in keyof T]: T[K] };

/** The newest items of an unbounded list. */
class Newest<T> {
  items: T[] = [];
  readonly #keep: number;
  readonly #forget: (item: T) => void;

  constructor(keep: number, forget: (item: T) => void = () => {}) {
    this.#keep = keep;
    this.#forget = forget;
  }

  push(item: T): void {
    this.items.push(item);
    if (this.items.length < 2 * this.#keep) return;
    for (const old of this.items.splice(0, this.#keep)) this.#forget(old);
  }
}

/** Records what the player shows in addition to the trace: messages, disk writes and server states. */
export class Recorder extends NoopProbe {
  readonly #sim: Simulator;
  readonly #keep: number;
  readonly #messages: Newest<Mutable<Message>>;
  /** Messages in flight, by sender and receiver. */
  readonly #inFlight = new Map<string, { link: number; messages: Mutable<Message>[] }>();
  readonly #writes: Newest<Mutable<Write>>;
  /** Writes in flight by server, each up to a zxid. */
  readonly #writing = new Map<number, { write: Mutable<Write>; upTo: Long }[]>();
  /** The state that evicted changes left. */
  readonly #before = new Map<string, StateChange>();
  readonly #changes: Newest<StateChange>;

  /** `keep` is the number of trace lines that are retained, and the minimum number of everything else. */
  constructor(sim: Simulator, keep: number) {
    super();
    this.#sim = sim;
    this.#keep = keep;
    this.#messages = new Newest(keep);
    this.#writes = new Newest(keep);
    this.#changes = new Newest(keep, (change) => void this.#before.set(`${change[2]} ${change[3]}`, change));
    sim.addProbe(this);
  }

  #set(server: number, field: Field, value: string): void {
    this.#changes.push([this.#sim.kernel.trace.notes, this.#sim.now, server, field, value]);
  }

  // ---- processes ----

  override booted(server: number): void {
    this.#set(server, 'role', 'starting');
  }

  override died(server: number): void {
    this.#set(server, 'role', 'down');
    for (const { write } of this.#writing.get(server) ?? []) [write[2], write[3]] = [this.#sim.now, 1];
    this.#writing.delete(server);
  }

  override stopped(server: number): void {
    this.#set(server, 'role', 'down');
  }

  override role(server: number, role: Role, _leaderId: number | undefined, epoch: number): void {
    this.#set(server, 'role', role);
    this.#set(server, 'epoch', String(epoch));
  }

  override applied(server: number, { header }: Txn): void {
    this.#set(server, 'tree', formatZxid(header.zxid));
  }

  // ---- disks ----

  override recovered(server: number, { lastZxid }: Recovered): void {
    this.#set(server, 'log', formatZxid(lastZxid));
  }

  override appending(server: number, entries: readonly LogEntry[]): void {
    const last = entries.at(-1);
    if (last === undefined) return;
    const write: Mutable<Write> = [server, this.#sim.now, -1, 0];
    this.#writes.push(write);
    const writing = this.#writing.get(server) ?? [];
    this.#writing.set(server, writing);
    writing.push({ write, upTo: last.zxid });
  }

  override durable(server: number, zxid: Long): void {
    const writing = this.#writing.get(server) ?? [];
    const done = writing.findIndex(({ upTo }) => upTo.equals(zxid));
    for (const { write } of writing.splice(0, done + 1)) write[2] = this.#sim.now;
    this.#set(server, 'log', formatZxid(zxid));
  }

  override truncated(server: number, zxid: Long): void {
    this.#set(server, 'log', formatZxid(zxid));
  }

  override installed(server: number, zxid: Long): void {
    this.#set(server, 'log', formatZxid(zxid));
  }

  // ---- messages ----

  override sent(from: number, to: number, link: number, message: QuorumMessage): void {
    if (message.type === Packet.PING) return;
    const sent: Mutable<Message> = [from, to, this.#sim.now, -1, -1, describeMessage(message)];
    this.#messages.push(sent);
    const key = `${from} ${to}`;
    const before = this.#inFlight.get(key);
    // Messages in flight on an earlier link are lost.
    if (before?.link === link) before.messages.push(sent);
    else this.#inFlight.set(key, { link, messages: [sent] });
  }

  override received(from: number, to: number, _link: number, message: QuorumMessage): void {
    if (message.type === Packet.PING) return;
    const messages = this.#inFlight.get(`${from} ${to}`)?.messages ?? [];
    const text = describeMessage(message);
    const at = messages.findIndex((sent) => sent[5] === text);
    if (at < 0) return;
    const [arrived] = messages.splice(0, at + 1).slice(-1);
    arrived[3] = this.#sim.now;
    // The arrival is the last line of the trace.
    arrived[4] = this.#sim.kernel.trace.notes - 1;
  }

  // ---- the end ----

  /** The recording, with the line numbers of the retained trace. */
  recording(result: RunResult, isSame: boolean): Recording {
    const { trace } = this.#sim.kernel;
    // The last lines have no gap, so a line's number gives its index.
    const story = trace.lines().slice(-this.#keep);
    const dropped = trace.notes - story.length;
    const begin = dropped === 0 ? 0 : story[0].at;
    const isKept = (end: number): boolean => end < 0 || end >= begin;
    return {
      seed: result.seed,
      digest: result.digest,
      events: result.events,
      simulatedMs: result.simulatedMs,
      failure: result.failure?.message ?? null,
      isSame,
      dropped,
      lanes: this.#lanes(),
      faults: story.flatMap(({ at, text }, line) => {
        const [, what, ms] = FAULT.exec(text) ?? [];
        return ms === undefined ? [] : [[micros(at), micros(at) + Number(ms), line, what] as const];
      }),
      story: story.map(({ at, server, isDetail, text }) => [micros(at), server, isDetail ? 1 : 0, text]),
      messages: this.#messages.items
        .filter(([, , sent, arrived]) => sent >= begin && isKept(arrived))
        .map(([from, to, sent, arrived, line, text]) => [
          from,
          to,
          micros(sent),
          micros(arrived),
          Math.max(-1, line - dropped),
          text,
        ]),
      writes: this.#writes.items
        .filter(([, , end]) => isKept(end))
        .map(([server, start, end, isLost]) => [server, micros(start), micros(end), isLost]),
      changes: [...this.#before.values(), ...this.#changes.items].map(([line, at, ...rest]) => [
        Math.max(0, line - dropped),
        micros(at),
        ...rest,
      ]),
      pauses: story.flatMap(({ at, server, text }) => {
        const ms = PAUSE.exec(text)?.[1];
        return ms === undefined ? [] : [[server, micros(at), micros(at) + Number(ms)] as const];
      }),
    };
  }

  #lanes(): Recording['lanes'] {
    const { specs, clients } = this.#sim;
    return [
      { id: 0, name: 'network and faults' },
      ...specs
        .map(({ id }) => id)
        .sort((a, b) => a - b)
        .map((id) => ({ id, name: `server ${id}` })),
      ...clients.map(({ id, name }) => ({ id, name })),
    ];
  }
}

/** Fewer digits make a smaller page. */
const micros = (ms: number): number => Math.round(ms * 1000) / 1000;
