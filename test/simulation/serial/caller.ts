import type { EnsembleNode, Session } from '../../../src/index.ts';
import {
  Counter,
  decimal,
  int,
  type KeptSession,
  Lock,
  long,
  Queue,
  SharedMap,
  SharedValue,
  text,
  type WriteOptions,
} from '../../../src/recipes/index.ts';
import type { Chance } from '../../../src/testing/time/chance.ts';
import type { Endings } from './endings.ts';
import type { Call, Step } from './history.ts';
import type { Mix, Trait } from './mix.ts';
import type { HasCause, Perform, Recorder } from './recorder.ts';

export const MAX_REQUEST_BYTES = 16_384;

/** Each unknown outcome can double the search, so no further call of an episode is cancelled after so many. */
const MOST_UNKNOWNS = 8;

/** A process that uses the recipes. */
export interface Instance {
  readonly id: number;
  readonly name: string;
  readonly session: Session | KeptSession;
  readonly node?: EnsembleNode;
  readonly sleep: (ms: number) => Promise<void>;
}

export interface Fence {
  readonly hold: WriteOptions['fence'];
  readonly step: Step;
}

/** What the callers of one episode share. */
export interface Stage {
  readonly root: string;
  readonly mix: Mix;
  readonly chance: Chance;
  readonly recorder: Recorder;
  readonly endings: Endings;
  readonly callers: Caller[];
  /** The number of unique names so far. */
  names: number;
  /** The latest hold of any caller's lock. Every session uses it, so that writes race its release. */
  lockFence?: Fence;
}

/** The parts of one write. */
interface Write {
  readonly options: WriteOptions;
  readonly might: Parameters<Perform>[0];
  /** Appends spaces to a value if this write is to exceed the size of a request. */
  readonly pad: (value: string) => string;
}

/** A value as the history has it. */
export const seen = (value: string | undefined): string | null => value?.trimEnd() || null;

/** The recipes of one instance in one episode, and the random parts of its calls. */
export class Caller {
  readonly maps: SharedMap<string>[] = [];
  counts!: SharedMap<number>;
  readonly queues: readonly Queue<string>[];
  readonly value: SharedValue<string>;
  readonly counter: Counter;
  readonly lock: Lock;
  readonly chance: Chance;
  /** A delivery fences only the writes of its own session. */
  deliveryFence: Fence | undefined;
  mayConsume = true;
  /** The timeout of the next write in ms, in place of a random one. */
  nextTimeout: number | undefined;
  /** Called when a write knows what it will send, which for a function is at each run. */
  beforeWrite: (() => void) | undefined;

  constructor(
    readonly instance: Instance,
    readonly stage: Stage,
  ) {
    const { session } = instance;
    const { root, mix, chance } = stage;
    this.chance = chance;
    this.queues = Array.from({ length: mix.queues }, (_, i) => new Queue(session, `${root}/q${i}`, { codec: text }));
    this.value = new SharedValue(session, `${root}/value`, { codec: text, initial: '' });
    this.counter = new Counter(session, `${root}/counter`);
    this.lock = new Lock(session, `${root}/lock-${instance.name}`);
  }

  async open(): Promise<void> {
    const { node, session } = this.instance;
    const { root, mix, chance } = this.stage;
    for (let i = 0; i < mix.maps; i++) {
      const source = node && chance.chance(0.7) ? node : session;
      this.maps.push(await SharedMap.open(source, `${root}/m${i}`, { codec: text }));
    }
    const codec = { int, long, decimal }[mix.numbers];
    this.counts = await SharedMap.open(node ?? session, `${root}/counts`, { codec });
  }

  draws(trait: Trait): boolean {
    return this.chance.chance(this.stage.mix.traits[trait] ?? 0);
  }

  unique(prefix = 'v'): string {
    return `${prefix}${++this.stage.names}`;
  }

  /** A lifetime ends during the episode, or long after the run. */
  lifetime(): number {
    return this.draws('lasting') ? 600_000 : this.chance.between(10, this.chance.pick([40, 100, 300]));
  }

  pause(): Promise<void> {
    return this.instance.sleep(this.chance.below(10 * this.stage.mix.pause) / 10);
  }

  /** Syncs the session. Unlike its own `sync`, that of a map outlasts a lost connection. */
  sync(): Promise<void> {
    return this.maps[0].sync();
  }

  /** Records a call that can fail only with `codes`, or because its session has ended. */
  call(name: string, perform: Perform, codes: readonly string[] = []): Promise<Call> {
    return this.stage.recorder.record({ who: this.instance.name, name }, this.#causes(codes), perform);
  }

  /** Records a write, which can get a timeout, an abort, a fence and an oversize value. */
  write(
    name: string,
    lane: string | undefined,
    perform: (write: Write) => Promise<readonly Step[]>,
    ownFence?: Fence,
  ): Promise<Call> {
    const { chance, recorder, lockFence } = this.stage;
    const delay = (trait: Trait, ms?: number): number | undefined =>
      recorder.unknowns < MOST_UNKNOWNS && (ms !== undefined || this.draws(trait))
        ? (ms ?? chance.between(1, chance.pick([10, 40, 150])))
        : undefined;
    const [timeout, abortAfter, isOversize] = [
      delay('timeout', this.nextTimeout),
      delay('abort'),
      this.draws('oversize'),
    ];
    this.nextTimeout = undefined;
    const abort = abortAfter === undefined ? undefined : new AbortController();
    if (abort) void this.instance.sleep(abortAfter!).then(() => abort.abort());
    const fence = ownFence ?? chance.pick([lockFence, lockFence, this.deliveryFence, undefined]);
    // A transaction that completes a delivery is fenced by it.
    const isFenced = fence || (this.stage.mix.endsSessions && name === 'map.transaction');
    const causes = { OPERATION_TIMEOUT: timeout, ABORTED: abort, BAD_ARGUMENTS: isOversize, ENDED_HOLD: isFenced };
    const codes = Object.entries(causes).flatMap(([code, cause]) => (cause ? code : []));
    const options = { timeout, signal: abort?.signal, ...(fence?.hold && { fence: fence.hold }) };
    const pad = (value: string): string => (isOversize ? value.padEnd(MAX_REQUEST_BYTES + 1) : value);
    const head = { who: this.instance.name, name: isOversize ? `oversize ${name}` : name, lane, fence: fence?.step };
    return recorder.record(head, this.#causes(codes), (record) => {
      const might: Write['might'] = (steps) => {
        record(steps);
        this.beforeWrite?.();
      };
      return perform({ options, might, pad });
    });
  }

  /** A kept session repeats a call that was not applied, so its end can only make an outcome unknown. */
  #causes(codes: readonly string[]): HasCause {
    return ({ code, outcome }, { startedAt }) =>
      codes.includes(code) || (outcome === 'unknown' && this.stage.endings.since(this.instance, startedAt));
  }
}
