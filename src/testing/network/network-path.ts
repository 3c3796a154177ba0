import type { Chance } from '../time/chance.ts';

/** Lower and upper bound of a random time, ms, with a precision of 0.001 ms. */
export interface Range {
  readonly min: number;
  readonly max: number;
}

/** The properties of the network path from one machine to another. */
export interface PathSettings {
  /**
   * The one-way latency in ms. Each connection is ordered separately, so later data can arrive earlier on another
   * connection.
   */
  latency: Range;
  /** Bandwidth, shared by all connections of this direction. */
  bytesPerMs: number;
  /** The packet loss rate, from 0 to 1. A lost packet is retransmitted, and delays the later data of its connection. */
  loss: number;
}

/**
 * Settings of the whole network. They may be changed during a run and apply to what is sent
 * afterwards.
 */
export interface NetworkSettings extends PathSettings {
  /** How many bytes a connection takes from the sender before the receiver has read them. */
  window: number;
  /** The maximum segment size, in bytes. */
  segment: number;
  /**
   * The probability, from 0 to 1, that a segment is smaller than necessary. This splits data that was written together.
   */
  tear: number;
  /** The retransmission delay in ms. Data held back by a cut arrives this long after the cut ends. */
  retransmit: Range;
  /** How long a side waits without any response before the connection times out, in ms. Infinity means never. */
  breakAfter: number;
  /**
   * Whether a cut drops packets and the connections recover as those of Linux do, instead of by `retransmit` and
   * `breakAfter`:
   *
   * - Data arrives only with its sender's next retransmission. The waits double from 200 ms to 120 s, and the sender
   * gives up after 15 minutes. A sender whose acknowledgements are dropped stalls too.
   * - An attempt to connect is repeated after 1, 3, 7, ... s and fails after 127 s, also if no machine has the address.
   * - An idle connection is probed after 10 s, and times out after 10 s more.
   * - A reset is sent only once, and a rebooted machine sends one only when a packet reaches it.
   *
   * @default false
   */
  backoff: boolean;
}

/** Counts the events in a network. */
export interface NetworkCounts {
  /** Attempts to connect. */
  connections: number;
  /** Bytes read by processes. */
  bytes: number;
  /** How often each kind of fault was injected or has happened. */
  readonly faults: Map<string, number>;
}

/** Counts a fault. */
export function countFault({ faults }: NetworkCounts, kind: string): void {
  faults.set(kind, (faults.get(kind) ?? 0) + 1);
}

/** Draws a time from a range, ms. */
export function drawTime(chance: Chance, { min, max }: Range): number {
  return chance.between(Math.round(min * 1000), Math.round(max * 1000)) / 1000;
}

/** Sends data over a path. */
interface Traveller {
  /** Called when the path was cut. */
  cut(): void;
  /** Called when the path was healed. */
  healed(): void;
  /**
   * Called when the speed of the path has changed, so that data on the way arrives at other times.
   */
  retimed(): void;
}

/**
 * The one-way path from one machine to another.
 */
export class Path {
  readonly #defaults: PathSettings;
  #own: Partial<PathSettings> = {};
  #cut: boolean;
  /** When all data so far has left the sender, ms. */
  #freeAt = 0;
  /** The connections that send over this path, in the order of their creation. */
  readonly travellers = new Set<Traveller>();

  constructor(
    readonly from: number,
    readonly to: number,
    defaults: PathSettings,
    isCut: boolean,
  ) {
    this.#defaults = defaults;
    this.#cut = isCut;
  }

  /** Whether the path is cut. Data that is sent over it is held up. */
  get isCut(): boolean {
    return this.#cut;
  }

  get latency(): Range {
    return this.#own.latency ?? this.#defaults.latency;
  }

  get loss(): number {
    return this.#own.loss ?? this.#defaults.loss;
  }

  /** The arrival time of `bytes` that are sent at `now`. */
  arrival(now: number, bytes: number, chance: Chance): number {
    this.#freeAt = Math.max(now, this.#freeAt) + bytes / (this.#own.bytesPerMs ?? this.#defaults.bytesPerMs);
    return this.#freeAt + drawTime(chance, this.latency);
  }

  /** Replaces the network's settings for this path. An empty object restores them. */
  override(settings: Partial<PathSettings>): void {
    this.#own = settings;
    this.#freeAt = 0;
    for (const traveller of [...this.travellers]) traveller.retimed();
  }

  setCut(isCut: boolean): void {
    if (isCut === this.#cut) return;
    this.#cut = isCut;
    for (const traveller of [...this.travellers]) {
      if (isCut) traveller.cut();
      else traveller.healed();
    }
  }

  heal(): void {
    this.setCut(false);
    if (Object.keys(this.#own).length > 0) this.override({});
  }
}
