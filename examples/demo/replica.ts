import { type EnsembleNode, formatZxid, type Session } from 'zab-ensemble';
import { answerCalls, sharedNow } from '../support/processes.ts';
import { ReplicaProcess } from '../support/replica.ts';
import { nameOf, PARENT } from './names.ts';

/* One replica of the demo, in its own process. One of the replicas also runs the writer. */

/** The writer's results. */
export interface WriteReport {
  /** For each number, the zxid with which its write was acknowledged. */
  readonly zxids: readonly string[];
  /** The longest time between two acknowledgements, ms. */
  readonly longestWait: number;
  readonly milliseconds: number;
}

/** A znode as the local replica has it. */
export interface Row {
  readonly name: string;
  readonly value: string;
  readonly czxid: string;
}

class Writer {
  readonly session: Session;
  readonly count: number;
  readonly #zxids: string[] = [];
  readonly #watermarks: { at: number; reached: () => void }[] = [];
  readonly #ackTimes: number[] = [];
  #next = 0;

  constructor(session: Session, count: number) {
    this.session = session;
    this.count = count;
  }

  /** Creates the znodes 0..count-1, with `outstanding` calls in flight. */
  async run(outstanding: number): Promise<WriteReport> {
    const begin = sharedNow();
    this.#ackTimes.push(begin);
    await Promise.all(Array.from({ length: outstanding }, () => this.#lane()));
    return {
      zxids: this.#zxids,
      longestWait: longestGap(this.#ackTimes),
      milliseconds: sharedNow() - begin,
    };
  }

  get done(): number {
    return this.#ackTimes.length - 1;
  }

  /** Resolves when `at` writes have been acknowledged. */
  acknowledged(at: number): Promise<void> {
    if (this.done >= at) return Promise.resolve();
    return new Promise((reached) => {
      this.#watermarks.push({ at, reached });
    });
  }

  async #lane(): Promise<void> {
    while (this.#next < this.count) await this.#write(this.#next++);
  }

  /** A failover only makes the call take longer, because the session has `transparentFailover`. */
  async #write(number: number): Promise<void> {
    const { stat } = await this.session.create(`${PARENT}/${nameOf(number)}`, String(number));
    this.#zxids[number] = formatZxid(stat.czxid);
    this.#ackTimes.push(sharedNow());
    while (this.#watermarks.length > 0 && this.#watermarks[0].at <= this.done) this.#watermarks.shift()?.reached();
  }
}

function longestGap(times: readonly number[]): number {
  let longest = 0;
  for (let i = 1; i < times.length; i++) longest = Math.max(longest, times[i] - times[i - 1]);
  return longest;
}

/** The demo's znodes in creation order, read only from the local replica. */
function listInOrder(node: EnsembleNode): Row[] {
  const rows = (node.tree.getChildren(PARENT) ?? []).map((name) => {
    const znode = node.tree.getData(`${PARENT}/${name}`);
    return { name, value: znode?.text() ?? '', zxid: znode?.stat.czxid };
  });
  const order = (zxid: Row['czxid']): bigint => BigInt(zxid);
  return rows
    .map(({ name, value, zxid }) => ({ name, value, czxid: zxid === undefined ? '0x0' : formatZxid(zxid) }))
    .sort((a, b) => (order(a.czxid) < order(b.czxid) ? -1 : 1));
}

const replica = new ReplicaProcess();
let writer: Writer | undefined;

const handlers = {
  ...replica.handlers,

  prepareWriter: async ({ count }: { count: number }): Promise<void> => {
    const session = await replica.node.openSession({ timeout: 30_000, transparentFailover: true });
    await session.create(PARENT);
    writer = new Writer(session, count);
  },
  write: ({ outstanding }: { outstanding: number }): Promise<WriteReport> | undefined => writer?.run(outstanding),
  acknowledged: ({ at }: { at: number }): Promise<void> | undefined => writer?.acknowledged(at),
  done: (): number => writer?.done ?? 0,
  list: (): Row[] => listInOrder(replica.node),
};
export type DemoHandlers = typeof handlers;

answerCalls(handlers);
