import type { Mutant } from './mutant.ts';

const sessions = 'src/server/client-port/client-sessions.ts';
const reads = 'src/server/client-port/client-reads.ts';
const connection = 'src/server/client-port/client-connection.ts';
const requests = 'src/server/client-port/request-queue.ts';
const keeper = 'src/client/remote/keeper.ts';
const session = 'src/client/remote/remote-session.ts';
const watches = 'src/client/remote/remote-watches.ts';

/** Faults in the client port. */
const inPort: readonly Mutant[] = [
  {
    name: 'port: the reply precedes the event',
    why: 'a client is notified of a change before it can see it (docs/internals/protocol/client-port.md#requests-and-replies)',
    file: reads,
    find: '    client.event(type, path, zxid);\n',
    replace: '    queueMicrotask(() => client.event(type, path, zxid));\n',
    seeds: 10,
  },
  {
    name: 'port: events carry the previous zxid',
    why: 'an event carries the zxid of its change (ZOOKEEPER-4655)',
    file: reads,
    find: '    client.event(type, path, zxid);\n',
    replace: '    client.event(type, path, zxid === null ? null : this.#control.tree.lastZxid);\n',
    seeds: 10,
  },
  {
    name: 'port: exists reveals a znode that the client cannot read',
    why: 'exists needs READ (ZOOKEEPER-2590)',
    file: 'src/server/client-port/reads.ts',
    find: 'if (slot !== 0 && !this.#access.permitsSlot(slot, Perms.READ, auth)) return Err.noAuth;',
    replace: '',
    seeds: 10,
  },
  {
    name: 'port: a read overtakes the writes before it',
    why: 'replies come in request order (docs/internals/protocol/client-port.md#requests-and-replies)',
    file: requests,
    find: '    if (this.#queue.length === 0 && !this.#mustWait(record)) {\n',
    replace: '    if (!this.#mustWait(record)) {\n',
    seeds: 10,
  },
  {
    name: 'port: reads after a sync wait for the next write',
    why: 'a read is answered in order, before the write after it is applied',
    file: requests,
    find: '    for (; index > 0 && queue.length > 0; index--) this.#replyToFirst();\n',
    replace: '',
    seeds: 15,
    plan: 'moving-sessions',
  },
  {
    name: 'port: the client’s last seen zxid is ignored',
    why: 'a lagging server rejects the client (docs/internals/protocol/client-port.md#handshake)',
    file: sessions,
    find: 'if (compareZxid(request.lastZxidSeen, lastZxid) > 0) {',
    replace: 'if (lastZxid === null) {',
    seeds: 10,
    plan: 'stranded-servers',
  },
  {
    name: 'port: a session resumes without revalidation',
    why: 'only the leader knows whether a session is alive, and through which server it writes (docs/internals/protocol/sessions.md, REVALIDATE)',
    file: sessions,
    find: '    if (!control.revalidate(id, timeout)) return client.close(NOT_SERVING);\n',
    replace: `    if (control.tree.sessions.has(id)) {
      this.#sessions.set(id, client);
      return client.open(id, timeout, sessionPassword(id));
    }
`,
    seeds: 10,
  },
  {
    name: 'port: a deposed leader’s report of session expiry is trusted',
    why: 'such a leader cannot know; the sync after the revalidation shows whether it is deposed',
    file: sessions,
    find: "    const record = { op: Op.sync, path: '/' } as const;\n",
    replace: "    return client.refuse();\n    const record = { op: Op.sync, path: '/' } as const;\n",
    seeds: 10,
    plan: 'moving-sessions',
  },
  {
    name: 'port: without a quorum a session is reported as nonexistent',
    why: 'a server without a quorum does not know about sessions that have been opened since',
    file: connection,
    find: '    const { readOnly } = this.#host.sessions;\n',
    replace: '    const readOnly = false;\n',
    seeds: 10,
    plan: 'stranded-servers',
  },
  {
    name: 'port: missed watch events are not delivered',
    why: 'setWatches reports what has changed since the given zxid (docs/internals/protocol/watches.md)',
    file: reads,
    find: 'this.#watches.catchUp(this.#control.tree, since, lists',
    replace: 'this.#watches.catchUp(this.#control.tree, this.#control.tree.lastZxid, lists',
    seeds: 10,
    plan: 'flapping-clients',
  },
  {
    name: 'port: events are delivered without READ permission',
    why: 'a client that cannot read a znode is not notified of its changes (ZOOKEEPER-4799)',
    file: reads,
    find: 'if (this.#access.permitsBy(acl, Perms.READ, client.auth)) this.#deliver',
    replace: 'if (acl !== null) this.#deliver',
    seeds: 10,
  },
  {
    name: 'port: client liveness is not reported to the leader',
    why: 'session touches are sent with the PING response (docs/internals/protocol/sessions.md)',
    file: sessions,
    find: 'touches.push({ sessionId: client.sessionId, timeout: client.timeout });',
    replace: 'continue;',
    seeds: 10,
  },
  {
    name: 'port: a connection outlives its session',
    why: 'a client learns that its session has ended from the close of its connection',
    file: requests,
    find: "      if (ends) this.#client.close('the session has expired or was closed');\n",
    replace: '',
    seeds: 10,
    plan: 'moving-sessions',
  },
  {
    name: 'port: a write from an earlier connection completes another request',
    why: 'an abandoned request can still be committed; its cxid identifies it',
    file: requests,
    find: 'if (first?.kind !== PendingKind.write || first.xid !== cxid) return null;',
    replace: 'if (first?.kind !== PendingKind.write) return null;',
    seeds: 10,
    plan: 'flapping-clients',
  },
  {
    name: 'port: clients are kept when the ensemble is lost',
    why: 'without a leader no request in flight is answered',
    file: sessions,
    find: '      if (!isNew) lost.push(client);\n',
    replace: '',
    seeds: 20,
    plan: 'moving-sessions',
  },
  {
    name: 'port: a throttled client is forgotten',
    why: 'a waiting client eventually gets its turn',
    file: connection,
    find: 'return !this.#pause();',
    replace: 'this.#socket.pause(); return true;',
    seeds: 10,
    plan: 'waiting-clients',
  },
];

/** Faults in the client. */
const inClient: readonly Mutant[] = [
  {
    name: 'client: does not report its last seen zxid',
    why: 'a session never sees time go backwards, not even on another server (docs/internals/protocol/client-port.md#handshake)',
    file: keeper,
    find: '      lastZxidSeen: this.lastZxid,\n',
    replace: '      lastZxidSeen: ZXID_NONE,\n',
    seeds: 10,
    plan: 'stranded-servers',
  },
  {
    name: 'client: a lost write is reported as not done',
    why: 'the outcome of a request that was sent is unknown',
    file: 'src/client/remote/remote-calls.ts',
    find: 'if (call instanceof RemoteCall && connection.hasWritten(call.index)) {',
    replace: 'if (call.settled) {',
    seeds: 10,
    plan: 'flapping-clients',
  },
  {
    name: 'client: a write is retried after a connection loss',
    why: 'a call results in at most one request',
    file: session,
    find: '    this.#calls.failAll((call) => lostCall(call, connection, reason));\n',
    replace: `    this.#calls.failAll((call) => {
      if (call.kind === CallKind.setData)
        this.on('state', (state) => void (state === 'connected' && this.setData(call.path, 'again').catch(() => {})));
      return lostCall(call, connection, reason);
    });
`,
    seeds: 10,
  },
  {
    name: 'client: a resumed session restarts its xids at 1',
    why: 'responses to an earlier handle’s requests must not be mistaken for its own',
    file: session,
    find: 'options.resume === null ? 0 : options.random.below(0x40000000)',
    replace: '0',
    seeds: 10,
  },
  {
    name: 'client: watches are not restored after a reconnect',
    why: 'watches vanish with the connection (docs/internals/protocol/watches.md)',
    file: session,
    find: '    this.#remoteWatches.restore();\n',
    replace: '',
    seeds: 10,
  },
  {
    name: 'client: persistent watches are not notified of a gap',
    why: 'servers do not report to a persistent watch what happened while it was disconnected',
    file: watches,
    find: "    for (const { path, sink } of missed) this.#deliver(sink, { type: 'overflow', path, zxid });\n",
    replace: '',
    seeds: 10,
  },
  {
    name: 'client: an exists watch on a missing znode is restored as a data watch',
    why: 'setWatches has a separate list for znodes that did not exist (docs/internals/protocol/watches.md)',
    file: watches,
    find: '    if (absent === false) this.#absent.delete(path);\n',
    replace: '    if (!absent) this.#absent.delete(path);\n',
    seeds: 10,
    plan: 'flapping-clients',
  },
  {
    name: 'client: events that one-shot watches missed are delivered to persistent watches',
    why: 'a persistent watch receives exactly the events that happened',
    file: watches,
    find: `      if (this.#restoring === null) watch.fired(event, out);
      else if (this.#isRestored(watch)) this.#missed.add(watch);
`,
    replace: '      watch.fired(event, out);\n',
    seeds: 10,
    plan: 'flapping-clients',
  },
  {
    name: 'client: no pings',
    why: 'an idle session stays alive (docs/internals/protocol/sessions.md)',
    file: 'src/client/remote/liveness.ts',
    find: '    if (isIdle) connection.send(Xid.ping, { op: Op.ping });\n',
    replace: '',
    seeds: 10,
  },
  {
    name: 'client: never expires its session locally',
    why: 'a client that reaches no server learns from its own clock that its session has expired',
    file: keeper,
    find: '    if (this.#isKnownToQuorum) this.#armExpiry(connection.lastReceived);\n',
    replace: '',
    seeds: 10,
    plan: 'waiting-clients',
  },
  {
    name: 'client: expires its session too early',
    why: 'a session that a working ensemble still holds must not be abandoned',
    file: keeper,
    find: '    this.#expiry.set(Math.max(left, this.timeout / 3), () => {\n',
    replace: '    this.#expiry.set(this.timeout / 5, () => {\n',
    seeds: 10,
  },
  {
    name: 'client: ignores the zxid of responses',
    why: 'the client reports to servers how much of the history it has seen',
    file: keeper,
    find: '    if (!zxidEquals(zxid, NO_ZXID)) this.lastZxid = maxZxid(this.lastZxid, zxid);\n',
    replace: '    if (zxidEquals(zxid, NO_ZXID)) this.lastZxid = maxZxid(this.lastZxid, zxid);\n',
    seeds: 10,
    plan: 'flapping-clients',
  },
];

export const portMutants: readonly Mutant[] = [...inPort, ...inClient];
