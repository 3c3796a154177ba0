import type Long from 'long';
import { Op } from '../../base/model/codes.ts';
import type { Request, Txn, TxnHeader } from '../../base/model/records.ts';
import { compareZxid, formatZxid } from '../../base/model/zxid.ts';
import { LongMap } from '../../base/util/long-map.ts';
import { isSessionPassword, sessionPassword } from '../../client/session/session-id.ts';
import { ByteBlocks } from '../../io/wire/byte-blocks.ts';
import type { ConnectRequest } from '../../io/wire/client-connect.ts';
import type { JuteReader } from '../../io/wire/jute.ts';
import { readRequestBody } from '../../io/wire/requests.ts';
import type { TxnResult } from '../../tree/tree.ts';
import type { SessionTouch } from '../../zab/messages.ts';
import type { ResolvedOptions } from '../options/resolve.ts';
import type { HolderHost, SessionHolder } from '../replica/hooks.ts';
import type { Client, OfferedSession, SessionService } from './client.ts';
import type { ClosureLog } from './closure-log.ts';
import { HeldHandshakes } from './held-handshakes.ts';
import type { LoopTurn } from './loop-turn.ts';
import type { PortStats } from './stats.ts';

/** The minimum time without a quorum before a server enters read-only mode, in ms, as in ZooKeeper. */
const READ_ONLY_DELAY = 2000;
const NO_BYTES = new Uint8Array(0);
export const STOPPING = 'the server is stopping';
const NOT_SERVING = 'ZooKeeperServer not running: there is no leader';
const UNKNOWN_WITHOUT_QUORUM = 'it is unknown to this server, which has no quorum to validate it';

/** A client that is resuming a session and waits for the leader to revalidate it. */
interface PendingResume {
  readonly client: Client;
  readonly timeout: number;
}

/** What the sessions need from the port. */
export interface SessionsHost {
  readonly turn: LoopTurn;
  readonly stats: PortStats;
  readonly clients: ReadonlySet<Client>;
  readonly closures: ClosureLog;
  readonly isStopping: boolean;
  /** The port enters or leaves read-only mode. */
  readOnlyChanged(readOnly: boolean): void;
}

/**
 * The sessions of the port's clients (docs/internals/protocol/sessions.md). It opens and resumes them, forwards their
 * requests to the leader, and passes the replica's results to their connections. When the replica loses its quorum, all
 * connections are closed, as in ZooKeeper, and the clients look for another server.
 */
export class ClientSessions implements SessionHolder, SessionService {
  readOnly = false;
  /** When the server started serving in its current role, in monotonic ms. */
  servingSince = 0;
  readonly #options: ResolvedOptions;
  readonly #port: SessionsHost;
  readonly #replica: HolderHost;
  /** Connections that have a session of the ensemble, by session id. */
  readonly #sessions = new LongMap<Client>();
  readonly #creating = new LongMap<Client>();
  readonly #resuming = new LongMap<PendingResume[]>();
  readonly #syncs = new Map<Request, Client>();
  readonly #blocks = new ByteBlocks();
  readonly #held: HeldHandshakes<Client>;
  /** How long there has been no quorum, ms. */
  #timeWithoutQuorum = 0;

  constructor(options: ResolvedOptions, port: SessionsHost, replica: HolderHost) {
    this.#options = options;
    this.#port = port;
    this.#replica = replica;
    this.#held = new HeldHandshakes(options.clock, (client) => client.close(NOT_SERVING));
  }

  get count(): number {
    return this.#sessions.size;
  }

  get lastZxid(): Long {
    return this.#replica.control.tree.lastZxid;
  }

  /** Clients can connect from now on. */
  begin(): void {
    this.#held.begin();
  }

  end(): void {
    this.#held.takeAll();
  }

  /**
   * Counts the time without a quorum. After {@link READ_ONLY_DELAY}, the server enters read-only mode if that is
   * enabled.
   */
  waited(ms: number, allowsReadOnly: boolean): void {
    const { control } = this.#replica;
    if (control.serving || control.role !== 'looking') return;
    this.#timeWithoutQuorum += ms;
    if (allowsReadOnly && this.#timeWithoutQuorum >= Math.max(READ_ONLY_DELAY, this.#options.tickTime))
      this.#setReadOnly(control.awaitsTree !== true);
  }

  #setReadOnly(readOnly: boolean): void {
    if (readOnly === this.readOnly) return;
    this.readOnly = readOnly;
    this.servingSince = this.#options.clock.now();
    this.#port.readOnlyChanged(readOnly);
  }

  // ---- the handshake (docs/internals/protocol/client-port.md#handshake) ----

  connect(client: Client, request: ConnectRequest): void {
    this.#port.stats.handshakes++;
    const { control } = this.#replica;
    if (!control.serving && !this.readOnly) {
      if (!this.#held.hold(client)) client.close(NOT_SERVING);
      return;
    }
    if (this.readOnly && request.readOnly !== true)
      return client.close('Refusing session request for not-read-only client: there is no quorum');
    const { lastZxid } = control.tree;
    if (compareZxid(request.lastZxidSeen, lastZxid) > 0) {
      const seen = formatZxid(request.lastZxidSeen);
      return client.close(
        `Refusing session request: the client has seen zxid ${seen}, and our last zxid is ${formatZxid(lastZxid)}`,
      );
    }
    if (!request.sessionId.isZero() && !isSessionPassword(request.sessionId, request.password ?? NO_BYTES))
      return client.refuse('the password is wrong');
    const session = this.#sessionFor(request);
    // The password follows from the id, so a stranger could otherwise take any session from its client.
    if (!client.isStranger) this.grant(client, session);
    else if (session.isNew || control.tree.sessions.has(session.id)) client.offer(session);
    else if (this.readOnly) client.refuse(UNKNOWN_WITHOUT_QUORUM);
    else this.#confirmMissing(client, session.id);
  }

  #sessionFor({ sessionId, timeout }: ConnectRequest): OfferedSession {
    const { minSessionTimeout, maxSessionTimeout } = this.#options;
    const { control, ids } = this.#replica;
    const isNew = sessionId.isZero();
    const wanted = Math.min(Math.max(timeout, minSessionTimeout), maxSessionTimeout);
    return {
      id: isNew ? ids.next((candidate) => control.tree.sessions.has(candidate) || this.isLocal(candidate)) : sessionId,
      timeout: isNew ? wanted : this.#limited(sessionId, wanted),
      isNew,
    };
  }

  /** The next leader starts with the stored timeout, so a client must not count on a longer one. */
  #limited(id: Long, timeout: number): number {
    return Math.min(timeout, this.#replica.control.tree.sessions.get(id)?.timeout ?? timeout);
  }

  grant(client: Client, { id, timeout, isNew }: OfferedSession): void {
    if (isNew) this.#create(client, id, timeout);
    else this.#resume(client, id, timeout);
  }

  #create(client: Client, id: Long, timeout: number): void {
    const { control } = this.#replica;
    if (this.readOnly) return client.open(id, timeout, sessionPassword(id));
    const record = { op: Op.createSession, timeout } as const;
    this.#creating.set(id, client);
    const request: Request = { sessionId: id, cxid: 0, op: Op.createSession, auth: [], record, body: null };
    if (!control.submit(request)) client.close(NOT_SERVING);
  }

  #created(client: Client, { header, body }: Txn): void {
    const id = header.clientId;
    this.#creating.delete(id);
    if (client.state !== 'opening') {
      // The client has disconnected. If this request does not reach the leader, the session expires.
      const record = { op: Op.closeSession } as const;
      this.#replica.control.submit({ sessionId: id, cxid: 1, op: Op.closeSession, auth: [], record, body: null });
    } else if (body.type === Op.createSession) {
      client.stats.answered(Op.createSession, 0, header.zxid, client.since, this.#port.turn.now);
      this.#sessions.set(id, client);
      client.open(id, body.timeout, sessionPassword(id));
    }
  }

  #resume(client: Client, id: Long, timeout: number): void {
    this.#options.metrics.revalidatedConnections.add();
    const { control } = this.#replica;
    if (this.readOnly) {
      if (control.tree.sessions.has(id)) client.open(id, timeout, sessionPassword(id));
      else client.refuse(UNKNOWN_WITHOUT_QUORUM);
      return;
    }
    this.#sessions.get(id)?.close('its client has reconnected');
    if (!control.revalidate(id, timeout)) return client.close(NOT_SERVING);
    const waiting = this.#resuming.get(id) ?? [];
    waiting.push({ client, timeout });
    this.#resuming.set(id, waiting);
  }

  revalidated(id: Long, valid: boolean): void {
    const waiting = this.#resuming.get(id);
    const resuming = waiting?.shift();
    if (resuming === undefined) return;
    if (waiting?.length === 0) this.#resuming.delete(id);
    const { client, timeout } = resuming;
    if (client.state !== 'opening') return;
    if (valid) {
      this.#sessions.get(id)?.close('its client has reconnected');
      this.#sessions.set(id, client);
      this.#replica.taken(id, this);
      // This server might have applied the creation only now.
      return client.open(id, this.#limited(id, timeout), sessionPassword(id));
    }
    this.#confirmMissing(client, id);
  }

  /**
   * A deposed leader might report a live session as expired, and this server's tree might not have it yet. So a sync
   * comes first: it completes only once a quorum has confirmed this leader.
   */
  #confirmMissing(client: Client, id: Long): void {
    const record = { op: Op.sync, path: '/' } as const;
    if (this.#submitSync(client, { sessionId: id, cxid: 0, op: Op.sync, auth: [], record, body: null }) === null)
      client.close(NOT_SERVING);
  }

  // ---- requests ----

  write(client: Client, xid: number, op: number, body: JuteReader): Request | null {
    const { control } = this.#replica;
    const { sessionId, auth } = client;
    const { buf, pos, end } = body;
    // The leader needs the decoded record. Other servers pass the bytes on.
    const record = control.role === 'leading' ? readRequestBody(op, body) : null;
    const isDecoded = record !== null && record.op !== Op.reconfig;
    const bytes = isDecoded ? null : this.#blocks.copy(buf, pos, end);
    const request: Request = { sessionId, cxid: xid, op, auth, record: isDecoded ? record : null, body: bytes };
    if (!control.submit(request)) return null;
    this.#replica.audit?.sent(request);
    return request;
  }

  sync(client: Client, xid: number, path: string): Request | null {
    const { sessionId, auth } = client;
    return this.#submitSync(client, {
      sessionId,
      cxid: xid,
      op: Op.sync,
      auth,
      record: { op: Op.sync, path },
      body: null,
    });
  }

  #submitSync(client: Client, request: Request): Request | null {
    if (!this.#replica.control.submit(request)) return null;
    this.#syncs.set(request, client);
    return request;
  }

  // ---- from the replica ----

  isLocal(sessionId: Long): boolean {
    return this.#sessions.has(sessionId) || this.#creating.has(sessionId);
  }

  applying({ clientId, cxid, type }: TxnHeader): boolean {
    // A follower can commit before the leader, whose response would then confirm a closed session.
    if (type === Op.closeSession)
      for (const { client } of this.#resuming.get(clientId) ?? []) client.refuse('it has expired or was closed');
    const client = this.#sessions.get(clientId);
    client?.applying(cxid);
    return client !== undefined || this.#creating.has(clientId);
  }

  applied(txn: Txn, result: TxnResult): void {
    const id = txn.header.clientId;
    const client = this.#sessions.get(id);
    if (client === undefined) {
      const opening = this.#creating.get(id);
      if (opening !== undefined) this.#created(opening, txn);
    } else if (client.applied(txn, result)) {
      this.#sessions.delete(id);
    }
  }

  synced(request: Request): boolean {
    const client = this.#syncs.get(request);
    if (client === undefined) return false;
    this.#syncs.delete(request);
    if (client.state !== 'opening') client.synced(request);
    else if (client.isStranger && this.#replica.control.tree.sessions.has(request.sessionId))
      client.offer(this.#sessionFor(client.connectRequest!));
    else client.refuse('it has expired or was closed');
    return true;
  }

  taken(sessionId: Long): void {
    this.#sessions.get(sessionId)?.close('the session was resumed in process on this server');
  }

  live(touches: SessionTouch[]): void {
    for (const client of this.#sessions.values()) {
      // Nothing is read from a client under backpressure, so it counts as alive.
      if (client.takeActivity() || client.isHeld)
        touches.push({ sessionId: client.sessionId, timeout: client.timeout });
    }
  }

  resume(): void {
    this.#timeWithoutQuorum = 0;
    this.servingSince = this.#options.clock.now();
    if (this.readOnly) {
      this.#port.closures.closeAll([...this.#port.clients], 'the quorum is restored');
      this.#setReadOnly(false);
    }
    for (const client of this.#held.takeAll()) this.connect(client, client.connectRequest!);
  }

  suspend(): void {
    this.#held.begin();
    const { clients, closures, isStopping } = this.#port;
    const lost: Client[] = [];
    for (const client of clients) {
      // A client without a session has nothing to lose, so it waits for the next leader.
      const awaitsResponse = client.state === 'opening' && client.connectRequest !== null;
      const isNew = client.state === 'new' || (awaitsResponse && this.#held.hold(client));
      if (!isNew) lost.push(client);
    }
    closures.closeAll(lost, isStopping ? STOPPING : 'the server has lost its quorum');
    this.#creating.clear();
    this.#resuming.clear();
    this.#syncs.clear();
  }

  connectionClosed(client: Client): void {
    this.#held.forget(client);
    if (this.#sessions.get(client.sessionId) !== client) return;
    this.#sessions.delete(client.sessionId);
    this.#replica.control.abandon?.(client.sessionId);
  }
}
