import { type ConnectOptions, connect, type Session } from '../../index.ts';
import { openSession } from '../connection/open.ts';
import { unlessAborted } from './calls.ts';

/** How long after losing its server a session holds commands back, in ms. A failover takes less. */
const RECONNECT_WAIT = 3000;

/** The shell's session, which is opened on demand. */
export class Connection {
  servers: string;
  session: Session | undefined;
  /** The functions that remove the session's persistent watches, by path. */
  readonly watches = new Map<string, () => void>();
  readonly #options: ConnectOptions;
  readonly #waitsForServer: boolean;
  readonly #onChange: () => void;
  /** Aborts when the current suspension has lasted too long to wait for its end. */
  #reconnectWait: AbortSignal | undefined;

  constructor(servers: string, options: ConnectOptions, waitsForServer: boolean, onChange: () => void) {
    this.servers = servers;
    this.#options = options;
    this.#waitsForServer = waitsForServer;
    this.#onChange = onChange;
  }

  /** The servers, and the state unless the session is usable without restriction. */
  get description(): string {
    const { state = 'closed', readOnly = false } = this.session ?? {};
    if (state === 'connected') return readOnly ? `${this.servers} (read-only)` : this.servers;
    return `${this.servers} (${state === 'suspended' ? 'reconnecting' : state})`;
  }

  /** If the session has ended or stays suspended, the caller's next call reports that. */
  async open(signal: AbortSignal): Promise<Session> {
    if (this.session?.state === 'suspended')
      await unlessAborted(
        this.session.ready({ signal: this.#reconnectWait }).catch(() => {}),
        signal,
      );
    if (this.session !== undefined) return this.session;
    const opening = this.#waitsForServer
      ? connect(this.servers, { ...this.#options, signal })
      : openSession(this.servers, this.#options, signal);
    this.session = await opening;
    this.session.on('state', (state) => {
      if (state === 'suspended') this.#reconnectWait = AbortSignal.timeout(RECONNECT_WAIT);
      this.#onChange();
    });
    return this.session;
  }

  async close(): Promise<void> {
    const { session } = this;
    this.session = undefined;
    this.watches.clear();
    await session?.close().catch(() => {});
  }
}
