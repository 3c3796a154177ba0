import { Err, Op } from '../../../../src/base/model/codes.ts';
import { Chance } from '../../../../src/testing/time/chance.ts';
import { WatchKind } from '../../../../src/tree/watches.ts';
import type { AnyRequest } from '../raw.ts';
import { DIFFERENCES, type Difference } from './differences.ts';
import { Generator, SUPER_SLOT } from './generator.ts';
import { Player, type Shown, type Target } from './player.ts';
import type { CallsStep, Step } from './steps.ts';
import { dump } from './tree-dump.ts';
import type { Plain } from './view.ts';

export interface RunOptions {
  readonly seed: number;
  /** Requests, at least. */
  readonly operations: number;
  readonly reference: Target;
  readonly other: Target;
}

export interface RunReport {
  readonly operations: number;
  readonly steps: number;
  readonly znodes: number;
  readonly events: number;
  /** How often each operation came with each error, and each kind of step. */
  readonly counts: Readonly<Record<string, number>>;
  /** The known differences that were met. */
  readonly known: ReadonlyMap<Difference, number>;
}

/**
 * Plays the same steps on two targets, each step to its end on both, and throws an error that tells the first
 * difference that is not known.
 */
export async function differentialRun({ seed, operations, reference, other }: RunOptions): Promise<RunReport> {
  const run = new Run(new Generator(new Chance(seed, 'differential')), new Player(reference), new Player(other));
  try {
    while (run.operations < operations) await run.step();
    return await run.finish();
  } finally {
    await run.end();
  }
}

class Run {
  operations = 0;
  readonly #generator: Generator;
  readonly #players: readonly [Player, Player];
  readonly #counts: Record<string, number> = {};
  readonly #known = new Map<Difference, number>();
  readonly #past: Step[] = [];
  #steps = 0;
  #events = 0;

  constructor(generator: Generator, reference: Player, other: Player) {
    this.#generator = generator;
    this.#players = [reference, other];
  }

  async step(): Promise<void> {
    const step = this.#generator.next();
    this.#steps++;
    this.#past.push(step);
    if (this.#past.length > 6) this.#past.shift();
    // The order in which the end of a session deletes its znodes is nobody's business: what it tells is looked at by
    // itself.
    const isEnd = step.kind === 'close' || step.kind === 'expire';
    if (isEnd) this.#same('before the end of a session', await this.#both((player) => player.settle()));
    const shown = await this.#both((player) => player.play(step));
    if (isEnd) this.#same('at the end of a session', [unordered(shown[0].frames), unordered(shown[1].frames)]);
    else for (const path of this.#compare(step, shown)) await this.#hidden(step as CallsStep, path);
    if (isEnd)
      this.#same('after the end of a session', await this.#both(async (player) => sorted(await player.settle())));
    this.#generator.learn(step, shown[0]);
    this.#count(step, shown[0]);
  }

  async finish(): Promise<RunReport> {
    this.#same('at the end', await this.#both((player) => player.settle()));
    const [expected, found] = await this.#both((player) => dump(player.client(SUPER_SLOT), player.view));
    for (const path of new Set([...expected.keys(), ...found.keys()])) {
      const [a, b] = [expected.get(path) ?? null, found.get(path) ?? null];
      if (!same(a, b) && !this.#isKnown((difference) => difference.znode?.(path, a, b)))
        throw this.#failure(`znode ${path}`, a, b);
    }
    return {
      operations: this.operations,
      steps: this.#steps,
      znodes: expected.size,
      events: this.#events,
      counts: this.#counts,
      known: this.#known,
    };
  }

  async end(): Promise<void> {
    await Promise.all(this.#players.map((player) => player.end()));
  }

  async #both<T>(act: (player: Player) => Promise<T>): Promise<[T, T]> {
    const [reference, other] = this.#players;
    return Promise.all([act(reference), act(other)]);
  }

  /** Gives the paths of which ours have said nothing because the client may not read the znode. */
  #compare(step: Step, [expected, found]: readonly [Shown, Shown]): string[] {
    const isKnown =
      same(expected.outcome, found.outcome) ||
      this.#isKnown((difference) => difference.outcome?.(step, expected.outcome, found.outcome));
    if (!isKnown) throw this.#failure(step, expected, found);
    const hidden: string[] = [];
    const others = [...found.frames];
    let replies = 0;
    for (const [i, frame] of expected.frames.entries()) {
      const request = frame.kind === 'reply' && step.kind === 'calls' ? step.requests[replies++] : undefined;
      const [other] = others;
      if (!same(frame, other ?? null)) {
        if (frame.kind === 'event' && this.#isKnown((difference) => difference.missing?.(step, frame))) {
          hidden.push(frame.path);
          continue;
        }
        if (other === undefined || !this.#isKnown((difference) => difference.frame?.(request, frame, other)))
          throw this.#failure(step, expected, found, i);
        if (request?.op === Op.exists && other.kind === 'reply' && other.err === Err.noAuth) hidden.push(request.path);
      }
      others.shift();
    }
    if (others.length > 0) throw this.#failure(step, expected, found);
    return hidden;
  }

  /**
   * Both servers must say that the client may not read the znode, if it is still there. Then the watches on it go, for
   * Apache has one that ours have not.
   */
  async #hidden({ slot }: CallsStep, path: string): Promise<void> {
    const requests: AnyRequest[] = [
      { op: Op.getData, path, watch: false },
      { op: Op.removeWatches, path, kind: WatchKind.any },
    ];
    const [expected, found] = await this.#both((player) => player.play({ kind: 'calls', slot, requests }));
    for (const { frames } of [expected, found]) {
      const reply = frames.find((frame) => frame.kind === 'reply');
      if (reply?.err !== Err.noAuth && reply?.err !== Err.noNode)
        throw this.#failure(`the znode ${path}, which is kept from its client`, expected, found);
    }
  }

  #same(when: string, [expected, found]: readonly [Plain, Plain]): void {
    if (!same(expected, found)) throw this.#failure(when, expected, found);
  }

  #isKnown(explains: (difference: Difference) => boolean | undefined): boolean {
    const difference = DIFFERENCES.find(explains);
    if (difference === undefined) return false;
    this.#known.set(difference, (this.#known.get(difference) ?? 0) + 1);
    return true;
  }

  #failure(at: Step | string, expected: Shown | Plain, found: Shown | Plain, frame?: number): Error {
    const [reference, other] = this.#players;
    const pick = (shown: Shown | Plain) =>
      frame === undefined ? shown : (shown as Shown).frames.slice(Math.max(0, frame - 1), frame + 1);
    const lines = [
      `a difference at step ${this.#steps}, after ${this.operations} operations: ${show(at)}`,
      `${reference.target.name}: ${show(pick(expected))}`,
      `${other.target.name}: ${show(pick(found))}`,
      'before it:',
      ...this.#past.slice(0, -1).map(show),
    ];
    return new Error(lines.join('\n'));
  }

  #count(step: Step, { frames }: Shown): void {
    const add = (name: string) => {
      this.#counts[name] = (this.#counts[name] ?? 0) + 1;
    };
    add(`step ${step.kind}`);
    const replies = frames.filter((frame) => frame.kind === 'reply');
    this.#events += frames.length - replies.length;
    if (step.kind !== 'calls') return;
    this.operations += step.requests.length;
    for (const [i, { op }] of step.requests.entries()) add(`${NAME_OF_OP.get(op)} ${replies[i].err}`);
  }
}

const NAME_OF_OP = new Map(Object.entries(Op).map(([name, op]) => [op as number, name]));

/** The events of every session in an order of their own. */
function sorted(bySlot: Plain): Plain {
  const slots = Object.entries(bySlot as Readonly<Record<string, readonly Plain[]>>);
  return Object.fromEntries(slots.map(([slot, frames]) => [slot, unordered(frames)]));
}

const unordered = (frames: readonly unknown[]): string[] => frames.map((frame) => JSON.stringify(frame)).sort();

const same = (a: unknown, b: unknown): boolean => JSON.stringify(a) === JSON.stringify(b);
const show = (value: unknown): string =>
  JSON.stringify(value, (_, part) =>
    typeof part === 'string' && part.length > 60 ? `${part.slice(0, 50)}...` : part,
  ).slice(0, 4000);
