import type { Clock } from '../../../seams/clock.ts';
import type {
  OpenTransport,
  QuorumLink,
  QuorumLinkHandler,
  ServerAddress,
  Transport,
  TransportHandler,
  TransportOptions,
} from '../../../seams/transport.ts';
import type { ElectionMessage, QuorumMessage } from '../../../zab/messages.ts';
import { skip } from '../conformance.ts';

/*
 * Tools for tests of transports: handlers that record their calls and check the rules that hold for
 * every call.
 */

/**
 * Shared by all transports and links of one test: whether a call of one of them is running, and
 * which rules were broken.
 */
export class Referee {
  readonly breaches: string[] = [];
  #inside = 0;

  /** A call of a transport or a link. */
  call<T>(fn: () => T): T {
    this.#inside++;
    try {
      return fn();
    } finally {
      this.#inside--;
    }
  }

  /** Records a handler call. `over` says why no more calls are allowed. */
  reported(what: string, over: string): void {
    if (this.#inside > 0) this.breach(`${what} was reported synchronously from a call of a link or transport`);
    if (over !== '') this.breach(`${what} was reported after ${over}`);
  }

  breach(what: string): void {
    this.breaches.push(what);
  }

  check(): void {
    if (this.breaches.length > 0)
      throw new Error(
        `${this.breaches[0]}${this.breaches.length > 1 ? ` (and ${this.breaches.length - 1} more)` : ''}`,
      );
  }
}

/** What a test does in a handler's calls. */
export interface Reactions {
  messages?(log: LinkLog): void;
  drained?(log: LinkLog): void;
  closed?(log: LinkLog): void;
}

/** One end of a quorum link, and everything it reported. */
export class LinkLog implements QuorumLinkHandler {
  link!: QuorumLink;
  readonly got: QuorumMessage[] = [];
  readonly sent: QuorumMessage[] = [];
  /** Whether something was sent since the last `drained`. */
  awaitsDrain = false;
  /** Calls of `messages`. */
  batches = 0;
  drains = 0;
  /** Why the link has closed: once if all is well. */
  readonly ends: string[] = [];
  react: Reactions = {};
  #over = '';

  constructor(
    readonly referee: Referee,
    readonly name: string,
  ) {}

  /** From here on no call is allowed. */
  over(why: string): void {
    if (this.#over === '') this.#over = why;
  }

  send(...messages: readonly QuorumMessage[]): void {
    for (const message of messages) this.#send(message);
  }

  sendUrgent(message: QuorumMessage): void {
    this.#send(message, true);
  }

  #send(message: QuorumMessage, isUrgent?: boolean): void {
    this.sent.push(message);
    this.awaitsDrain = true;
    this.referee.call(() => this.link.send(message, isUrgent));
  }

  close(reason = 'a test'): void {
    this.over('its own close');
    this.referee.call(() => this.link.close(reason));
  }

  messages(batch: readonly QuorumMessage[]): void {
    this.#report('messages');
    if (batch.length === 0) this.referee.breach(`${this.name}: a batch without messages`);
    for (const message of batch) this.got.push(message);
    this.batches++;
    this.react.messages?.(this);
  }

  drained(): void {
    this.#report('drained');
    if (this.link?.buffered !== 0)
      this.referee.breach(`${this.name}: drained with ${this.link.buffered} bytes buffered`);
    if (!this.awaitsDrain) this.referee.breach(`${this.name}: drained although nothing more was sent`);
    this.awaitsDrain = false;
    this.drains++;
    this.react.drained?.(this);
  }

  closed(reason: string): void {
    this.#report('closed');
    if (typeof reason !== 'string' || reason === '') this.referee.breach(`${this.name}: closed without a reason`);
    this.ends.push(reason);
    this.over('closed');
    this.react.closed?.(this);
  }

  #report(what: string): void {
    this.referee.reported(`${this.name}: ${what}`, this.#over);
  }
}

/** The transport of one server, and everything it reported. */
export class Station implements TransportHandler {
  open!: OpenTransport;
  readonly accepted: LinkLog[] = [];
  readonly elections: { readonly from: number; readonly message: ElectionMessage }[] = [];
  /** The reported states of election links: `2 up`, `2 down`. */
  readonly ups: string[] = [];
  /** What the test does inside these calls. */
  react: {
    incoming?(log: LinkLog): void;
    election?(from: number): void;
    electionLink?(peer: number, up: boolean): void;
  } = {};
  closed = false;
  readonly #dialled: LinkLog[] = [];
  #over = 'nothing was opened';

  constructor(
    readonly self: ServerAddress,
    readonly referee: Referee,
  ) {}

  opened(open: OpenTransport): void {
    this.open = open;
    this.#over = '';
  }

  incoming(link: QuorumLink): QuorumLinkHandler {
    this.#report('incoming');
    const log = new LinkLog(this.referee, `link ${this.accepted.length + 1} accepted by server ${this.self.id}`);
    log.link = link;
    this.accepted.push(log);
    this.react.incoming?.(log);
    return log;
  }

  election(from: number, message: ElectionMessage): void {
    this.#report('election');
    this.elections.push({ from, message });
    this.react.election?.(from);
  }

  electionLink(peer: number, up: boolean): void {
    this.#report('electionLink');
    if (this.#over === '' && this.open.electionLinkUp(peer) !== up)
      this.referee.breach(
        `server ${this.self.id} was notified that the link to ${peer} is ${up ? 'up' : 'down'} when it was not`,
      );
    this.ups.push(`${peer} ${up ? 'up' : 'down'}`);
    this.react.electionLink?.(peer, up);
  }

  dial(peer: number): LinkLog {
    const log = new LinkLog(this.referee, `link ${this.#dialled.length + 1} from server ${this.self.id} to ${peer}`);
    if (this.closed) log.over('the close of its transport');
    this.#dialled.push(log);
    log.link = this.referee.call(() => this.open.dial(peer, log));
    return log;
  }

  sendElection(peer: number, message: ElectionMessage): void {
    this.referee.call(() => this.open.sendElection(peer, message));
  }

  reconnectElection(only?: readonly number[]): void {
    this.referee.call(() => this.open.reconnectElection(only));
  }

  /** Skips the test if the transport omits an optional method. */
  needs(method: 'setServers' | 'dropElection' | 'backOffElection'): void {
    if (this.open[method] === undefined) skip(`the transport has no ${method}`);
  }

  setServers(servers: readonly ServerAddress[], self: ServerAddress = this.self): void {
    this.referee.call(() => this.open.setServers?.(servers, self));
  }

  dropElection(peer: number): void {
    this.referee.call(() => this.open.dropElection?.(peer));
  }

  backOffElection(peer: number): void {
    this.referee.call(() => this.open.backOffElection?.(peer));
  }

  isUp(peer: number): boolean {
    return this.open.electionLinkUp(peer);
  }

  /** The messages from one server. */
  from(id: number): ElectionMessage[] {
    return this.elections.filter((reported) => reported.from === id).map((reported) => reported.message);
  }

  /** Calls `done` and resolves when it has closed. In simulated time `done` comes first. */
  close(done: () => void = () => {}): Promise<void> {
    this.closed = true;
    this.#over = 'the close of its transport';
    for (const log of [...this.accepted, ...this.#dialled]) log.over(this.#over);
    let called = 0;
    let returned = false;
    const { promise: closed, resolve } = Promise.withResolvers<void>();
    this.referee.call(() =>
      this.open.close(() => {
        if (!returned) this.referee.breach('the callback of close was called synchronously');
        if (++called > 1) return this.referee.breach('the callback of close was called twice');
        done();
        resolve();
      }),
    );
    returned = true;
    return closed;
  }

  #report(what: string): void {
    this.referee.reported(`server ${this.self.id}: ${what}`, this.#over);
  }
}

/** What a test may choose; the rest is common to all. */
export type StationOptions = Pick<TransportOptions, 'servers' | 'clock'> & Partial<TransportOptions>;

/** Calls `open` and returns its result. `done` gets an error or null, at most once whatever the transport does. */
export function openStation(
  transport: Transport,
  station: Station,
  options: StationOptions,
  done: (error: Error | null) => void,
): unknown {
  const all: TransportOptions = {
    self: station.self,
    logger: () => {},
    election: 'fast',
    connectTimeout: 1000,
    maxPacket: 1_048_575,
    ...options,
  };
  const { referee } = station;
  let returned = false;
  let called = 0;
  const result: unknown = referee.call(() =>
    transport.open(all, station, (error, open) => {
      if (!returned) referee.breach('the callback of open was called synchronously');
      if (++called > 1) return referee.breach('the callback of open was called twice');
      if (error !== null && error !== undefined) return done(error);
      if (open === undefined) {
        const mistake = 'open called back with neither an error nor a transport';
        referee.breach(mistake);
        return done(new Error(mistake));
      }
      station.opened(open);
      done(null);
    }),
  );
  returned = true;
  return result;
}

/** How long a condition may take to come true, ms on the clock of the harness. */
const LIMIT = 30_000;

/** Polls `condition` every few ms of `clock` until it holds, and rejects on a timeout. */
export function poll(clock: Clock, condition: () => boolean, what: string): Promise<void> {
  const deadline = clock.now() + LIMIT;
  return new Promise((resolve, reject) => {
    const look = (): void => {
      try {
        if (condition()) return resolve();
      } catch (error) {
        return reject(error);
      }
      if (clock.now() > deadline) reject(new Error(`not within ${LIMIT} ms: ${what}`));
      else clock.setTimer(2, look);
    };
    look();
  });
}
