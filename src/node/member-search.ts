import type { ClientAddress } from '../client/address.ts';
import { type Server, ServerList } from '../client/server-list.ts';
import { Timer } from '../client/timer.ts';
import type { ZabError } from '../model/errors.ts';
import { ZXID_NONE } from '../model/zxid.ts';
import type { Clock } from '../seams/clock.ts';
import type { Logger } from '../seams/logger.ts';
import type { Random } from '../seams/random.ts';
import type { ByteSocket, SocketHandler, Sockets } from '../seams/sockets.ts';
import { type Abortable, forgetAbort, listenToAbort } from '../session/abort.ts';
import type { Members, ServerSpec } from '../session/api.ts';
import { abortError } from '../session/calls.ts';
import { LogThrottle } from '../util/log-throttle.ts';
import { ElectionDecoder, encodeElectionHeader, encodeElectionMessage } from '../wire/election.ts';
import { JuteWriter } from '../wire/jute.ts';
import { configText, serversIn, versionOf } from '../zab/ensemble-config.ts';
import { type ElectionMessage, type Notification, PeerState } from '../zab/messages.ts';
import { NO_VOTE } from '../zab/vote.ts';

/** How long a server may take to answer, ms. One that takes part in an election answers after it. */
const PATIENCE = 2000;
/** Pause between two rounds through the servers, ms. */
const PAUSE = 500;
/**
 * The search has an id above this one. A server connects back to servers with a smaller id than its
 * own, and nothing listens here.
 */
export const SEARCH_IDS = 0x80000000;

export interface SearchOptions {
  /** The election ports to ask. */
  readonly servers: readonly ClientAddress[];
  /** The addresses of this server. */
  readonly self: Omit<ServerSpec, 'id'>;
  readonly sockets: Sockets;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly signal: AbortSignal | undefined;
}

/** The members of an ensemble, and its identity if it has one. */
export interface FoundEnsemble extends Members {
  readonly ensembleId?: string;
}

/** Asks one server for its configuration, as a server does that looks for a leader. */
class Question implements SocketHandler {
  readonly #socket: ByteSocket;
  readonly #decoder = new ElectionDecoder({ header: false, algorithm: 'fast' });
  readonly #answered: (answer: Notification | null, trouble: string) => void;
  #over = false;

  constructor(options: SearchOptions, { address, port }: Server, answered: (answer: Notification | null, trouble: string) => void) {
    this.#answered = answered;
    this.#socket = options.sockets.connect(address, port, this);
    const self = { ...options.self, id: SEARCH_IDS + options.random.below(0x7fffffff) };
    const w = new JuteWriter(1024);
    const config = configText([self]);
    encodeElectionMessage(w, { kind: 'notification', state: PeerState.LOOKING, ...NO_VOTE, electionEpoch: 1, version: 2, config });
    const host = self.host.includes(':') ? `[${self.host}]` : self.host;
    this.#socket.write(encodeElectionHeader({ sid: self.id, addresses: [`${host}:${self.electionPort}`] }));
    this.#socket.write(w.copy());
  }

  end(): void {
    this.#over = true;
    this.#socket.destroy();
  }

  opened(): void {}

  data(chunk: Uint8Array): void {
    if (this.#over) return;
    const messages: ElectionMessage[] = [];
    try {
      this.#decoder.push(chunk, messages);
    } catch (error) {
      return this.#answer(null, (error as Error).message);
    }
    for (const message of messages) {
      if (message.kind === 'notification' && message.config) return this.#answer(message, '');
    }
  }

  ended(): void {
    this.#answer(null, 'it does not answer servers that are no members, as without reconfigEnabled');
  }

  closed(reason: string): void {
    this.#answer(null, reason);
  }

  #answer(answer: Notification | null, trouble: string): void {
    if (this.#over) return;
    this.end();
    this.#answered(answer, trouble);
  }
}

/**
 * Asks the servers in turn who the members of their ensemble are, until one answers or the
 * signal aborts.
 */
export class MemberSearch implements Abortable {
  readonly found: Promise<FoundEnsemble>;
  readonly #options: SearchOptions;
  readonly #servers: ServerList;
  readonly #timer: Timer;
  readonly #lines = new LogThrottle();
  #question: Question | null = null;
  #resolve!: (found: FoundEnsemble) => void;
  #reject!: (error: ZabError) => void;

  constructor(options: SearchOptions) {
    this.#options = options;
    this.#servers = new ServerList(options);
    this.#timer = new Timer(options.clock);
    this.found = new Promise((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
    });
    if (options.signal?.aborted) this.aborted();
    else {
      listenToAbort(options.signal, this);
      this.#ask();
    }
  }

  aborted(): void {
    this.#end();
    this.#reject(abortError(this.#options.signal as AbortSignal, undefined, 'not-done'));
  }

  #end(): void {
    forgetAbort(this.#options.signal, this);
    this.#servers.stop();
    this.#endQuestion();
  }

  #endQuestion(): void {
    this.#timer.clear();
    this.#question?.end();
    this.#question = null;
  }

  #ask(): void {
    this.#servers.next(PATIENCE, (server) => {
      if (server === null) return this.#pause();
      this.#question = new Question(this.#options, server, (answer, trouble) => this.#answered(server, answer, trouble));
      this.#timer.set(PATIENCE, () => this.#answered(server, null, 'no answer'));
    });
  }

  #answered(server: Server, answer: Notification | null, trouble: string): void {
    this.#endQuestion();
    const config = answer?.config ?? '';
    const servers = serversIn(config);
    if (servers !== null) {
      this.#end();
      return this.#resolve({ version: versionOf(config) ?? ZXID_NONE, servers, ensembleId: answer?.extension?.ensemble });
    }
    server.trouble = trouble;
    if (this.#servers.isRoundOver) this.#pause();
    else this.#ask();
  }

  #pause(): void {
    const { clock, logger } = this.#options;
    if (this.#lines.admits('none', clock.now())) logger('warn', `no member of the ensemble has answered: ${this.#servers.trouble}`);
    this.#timer.set(PAUSE, () => this.#ask());
  }
}
