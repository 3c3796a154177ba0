import type { OpenTransport } from '../../../../src/seams/transport.ts';
import { vote } from '../../../../src/testing/conformance/transport/samples.ts';
import type { ElectionMessage, Notification } from '../../../../src/zab/messages.ts';
import { all, type Breaches, nothing, refuse } from './contract.ts';
import { deadLink, type Fault, onLink, onOpen, onServer, withOptions } from './transport-faults.ts';

const changing = (change: (message: Notification) => Partial<Notification>): Fault =>
  onServer((s) => ({
    election: (from, m) =>
      s.handler.election(from, 'leader' in m ? ({ ...m, ...change(m as Notification) } as ElectionMessage) : m),
  }));

/** Adds `value`, and returns whether it was missing. */
const isNew = (seen: Set<unknown>, value: unknown): boolean => seen.size < seen.add(value).size;

const deaf: OpenTransport = {
  sendElection: nothing,
  electionLinkUp: () => false,
  reconnectElection: nothing,
  dial: () => deadLink,
  close: queueMicrotask,
};

const DELIVERED = 'an election message is delivered';
const FORMS = 'notifications of every form';
const NEWEST = 'only the newest message is kept';
const LOST = 'a lost link is reported';
const TAKEN = 'a second transport at the same address';
const OPEN = 'open calls back once';
const AFTER_CLOSE = 'calls after a close';
const EVERY_CLOSE = 'every call of close';
const RETRY = 'electionPortBindRetry';
const STRANGER = 'is ignored until setServers';

/** These transports break the rules for elections, reconfiguration, opening and closing. */
export const SERVER_BREACHES: Breaches<Fault> = {
  '0 to 4294967295': [
    [
      'the id 0 taken for none',
      'the id 0',
      onServer((s) => ({ election: (from, m) => from && s.handler.election(from, m) })),
    ],
    ['signed ids', 'the id 4294967295', onServer((s) => ({ election: (from, m) => s.handler.election(from | 0, m) }))],
  ],
  "and none after the transport's `close`": [
    [
      'a synchronous report',
      DELIVERED,
      onServer((s) => ({
        sendElection: (peer, m) =>
          all(s.open.sendElection(peer, m), s.handler.electionLink(peer, s.open.electionLinkUp(peer))),
      })),
    ],
    [
      'a report after the close',
      OPEN,
      onServer((s) => ({ close: (done) => s.open.close(() => all(done(), s.handler.electionLink(3, false))) })),
    ],
  ],
  'An election message from another server': [
    ['an old notification that is given an epoch', FORMS, changing((m) => ({ peerEpoch: m.peerEpoch ?? 0 }))],
    ['a lost config', FORMS, changing(() => ({ config: null }))],
    ['a lost extension', FORMS, changing(() => ({ extension: undefined }))],
    ['a signed leader in the basic election', 'the basic election', changing((m) => ({ leader: m.leader | 0 }))],
  ],
  'Messages on one link arrive in the order sent': [
    [
      'a large message that is late',
      'does not overtake',
      onServer((s) => ({
        election: (from, m) =>
          s.clock.setTimer(JSON.stringify(m).length > 9000 ? 5 : 0, () => s.handler.election(from, m)),
      })),
    ],
    [
      'an older message that arrives last',
      'while the link is up',
      onServer((s) => ({
        election: (from, m) =>
          all(s.handler.election(from, m), 'leader' in m && m.leader === 209 && s.handler.election(from, vote(208))),
      })),
    ],
  ],
  'has come up or gone down': [
    [
      'no report of a failure',
      NEWEST,
      onServer((s) => ({ electionLink: (peer, up) => up && s.handler.electionLink(peer, up) })),
    ],
    [
      'a report that contradicts electionLinkUp',
      DELIVERED,
      onServer((s) => ({
        electionLink: (peer, up) => all(s.handler.electionLink(peer, !up), s.handler.electionLink(peer, up)),
      })),
    ],
  ],
  'Both ends report a link': [
    ['a report at one end', DELIVERED, onServer((s) => (s.options.self.id === 1 ? { electionLink: nothing } : {}))],
  ],
  'a 28-byte body': [['an ignored algorithm', 'the basic election', withOptions({ election: 'fast' })]],
  'The timeout of a connection attempt + An unanswered attempt': [
    ['a late timeout', 'an unanswered', withOptions({ connectTimeout: 5000 })],
    ['an early timeout', 'an unanswered', withOptions({ connectTimeout: 50 })],
    [
      'a timer that outlives the attempt',
      'idle links',
      onLink((e) => {
        e.clock.setTimer(500, () => e.link.close('timeout'));
        return {};
      }),
    ],
  ],
  'also exchanged with servers that are not in + @default false': [
    ['others that are never accepted', 'one that accepts others', withOptions({ acceptsOthers: false })],
    ['others that are always accepted', STRANGER, withOptions({ acceptsOthers: true })],
  ],
  'How many times it tries to listen': [
    ['a fixed number of attempts', RETRY, withOptions({ electionPortBindRetry: 3 })],
  ],
  '0 means no limit': [
    [
      'attempts in quick succession',
      RETRY,
      onOpen((t, o, ...rest) =>
        t.open(
          {
            ...o,
            clock: { ...o.clock, now: () => 10 * o.clock.now(), setTimer: (ms, fn) => o.clock.setTimer(ms / 10, fn) },
          },
          ...rest,
        ),
      ),
    ],
    [
      '0 taken for one attempt',
      RETRY,
      onOpen((t, o, ...rest) => t.open({ ...o, electionPortBindRetry: o.electionPortBindRetry || 1 }, ...rest)),
    ],
  ],
  '@default 3': [['no limit by default', TAKEN, withOptions({ electionPortBindRetry: 0 })]],
  'Aborts an `open` that is waiting + then called promptly': [
    ['an ignored signal', 'signal ends', withOptions({ signal: undefined })],
    [
      'a signal that closes an open transport',
      'signal has no effect',
      onServer((s) => {
        s.options.signal?.addEventListener('abort', () => s.open.close(nothing));
        return {};
      }),
    ],
  ],
  'connecting first if needed': [
    [
      'a message that is lost without a link',
      DELIVERED,
      onServer((s) => ({
        sendElection: (peer, m) =>
          s.open.electionLinkUp(peer) ? s.open.sendElection(peer, m) : s.open.reconnectElection(),
      })),
    ],
    [
      'a repetition that is suppressed',
      'is sent again',
      onServer((s) => ({ sendElection: (peer, m) => isNew(s.seen, m) && s.open.sendElection(peer, m) })),
    ],
  ],
  'At most one message per peer': [
    [
      'an oldest message that wins',
      NEWEST,
      onServer((s) => ({ sendElection: (peer, m) => isNew(s.seen, peer) && s.open.sendElection(peer, m) })),
    ],
    [
      'a replaced message that arrives too',
      NEWEST,
      onServer((s) => ({ election: (from, m) => all(s.handler.election(from, vote(4)), s.handler.election(from, m)) })),
    ],
    [
      'one message for all peers',
      'its own queued message',
      onServer((s) => ({
        sendElection: (peer, m) => [...s.seen.add(peer)].map((id) => s.open.sendElection(Number(id), m)),
      })),
    ],
  ],
  'the last message to that peer is resent': [
    [
      'a link that repeats nothing',
      'either side drops',
      onServer((s) => ({ election: (from, m) => isNew(s.seen, JSON.stringify(m)) && s.handler.election(from, m) })),
    ],
  ],
  'it is retried until it is established': [NEWEST, LOST].map((rejectedBy) => [
    `giving up, where ${rejectedBy}`,
    rejectedBy,
    onServer((s) => ({
      electionLink: (peer, up) =>
        all(s.handler.electionLink(peer, up), up || s.open.setServers([s.options.self], s.options.self)),
    })),
  ]),
  'Once a link has been needed': [
    [
      'giving up after 20 attempts',
      'after a long outage',
      onServer((s) => ({
        electionLink(peer, up) {
          s.handler.electionLink(peer, up);
          if (!up && s.seen.add({}).size === 20) s.open.setServers([s.options.self], s.options.self);
        },
      })),
    ],
  ],
  "For this server's own id": [
    [
      'a message to an unknown id',
      'nothing is sent to an unknown id',
      onServer((s) => ({ sendElection: (peer, m) => s.open.sendElection(peer >= 9 ? 2 : peer, m) })),
    ],
  ],
  'is up right now': [
    ['a link that is always up', NEWEST, onServer(() => ({ electionLinkUp: () => true }))],
    ['a link that is never up', DELIVERED, onServer(() => ({ electionLinkUp: () => false }))],
  ],
  'False from the call of `close` on': [
    [
      'a close that starts late',
      AFTER_CLOSE,
      onServer((s) => ({ close: (done) => queueMicrotask(() => s.open.close(done)) })),
    ],
  ],
  'tries to connect to every peer': [
    ['no attempt', 'connects to all peers', onServer(() => ({ reconnectElection: nothing }))],
  ],
  'Links that are up are not affected': [
    [
      'links that are renewed',
      '`only`',
      onServer((s) => ({ reconnectElection: () => all(s.open.dropElection(2), s.open.reconnectElection()) })),
    ],
  ],
  'the peers that are needed': [
    [
      'only the first peer',
      '`only`',
      onServer((s) => ({ reconnectElection: (only) => s.open.reconnectElection(only?.slice(0, 1)) })),
    ],
  ],
  'If it breaks, it should be re-established': [
    [
      'a backoff without an end',
      'backOffElection',
      onServer((s) => ({ backOffElection: () => s.open.setServers([s.options.self], s.options.self) })),
    ],
  ],
  'It should be closed and re-established': [
    ['a link that stays', 'either side drops', onServer(() => ({ dropElection: nothing }))],
  ],
  'Does nothing if there is no link': [
    ['a drop that throws', 'dropElection does nothing', onServer(() => ({ dropElection: refuse }))],
  ],
  "Updates the ensemble's servers": [
    ['servers that stay', 'survive a reconfiguration', onServer(() => ({ setServers: nothing }))],
    [
      'addresses that stay',
      'moves to other ports',
      onServer((s) => ({ setServers: (_, self) => s.open.setServers(s.options.servers, self) })),
    ],
    [
      'an election address that stays once it was used',
      'moves to other ports',
      onServer((s) => {
        let known = s.options.servers;
        return {
          sendElection: (peer, m) => all(s.seen.add(peer), s.open.sendElection(peer, m)),
          setServers(servers, self) {
            known = servers.map((one, i) =>
              s.seen.has(one.id) ? { ...one, electionPort: known[i].electionPort } : one,
            );
            s.open.setServers(known, self);
          },
        };
      }),
    ],
    ['others that stay refused', STRANGER, onServer(() => ({ setServers: nothing }))],
  ],
  'All links stay open': [
    [
      'a dropped link to a former member',
      'survive a reconfiguration',
      onServer((s) => ({ setServers: (...args) => all(s.open.setServers(...args), s.open.dropElection(2)) })),
    ],
  ],
  'If a port of `self` has changed': [
    [
      'ports that stay',
      'moves to other ports',
      onServer((s) => ({ setServers: (servers) => s.open.setServers(servers, s.options.self) })),
    ],
  ],
  'Stops listening and closes every link + The peers see their links break': [
    [
      'a close that closes nothing',
      'a close breaks the links',
      onServer(() => ({ close: (done) => queueMicrotask(done) })),
    ],
  ],
  'when the ports are free': [
    [
      'a timer that stays',
      'leaves no timer',
      onServer((s) => ({
        dial(...args) {
          s.clock.setTimer(1000, nothing);
          return s.open.dial(...args);
        },
      })),
    ],
    ['a synchronous done', EVERY_CLOSE, onServer((s) => ({ close: (done) => all(s.open.close(nothing), done()) }))],
    ['done twice', EVERY_CLOSE, onServer((s) => ({ close: (done) => all(s.open.close(done), s.open.close(done)) }))],
    [
      'an early done',
      'as soon as close calls back',
      onServer((s) => ({
        close: (done) =>
          all(
            s.clock.defer(done),
            s.clock.setTimer(20, () => s.open.close(nothing)),
          ),
      })),
    ],
  ],
  'no call has any effect': [
    [
      'a dial that throws',
      AFTER_CLOSE,
      onServer((s) => ({
        close: (done) => all(s.seen.add('close'), s.open.close(done)),
        dial: (...args) => (s.seen.has('close') ? refuse() : s.open.dial(...args)),
      })),
    ],
  ],
  'Each further `close`': [
    [
      'a second close without done',
      EVERY_CLOSE,
      onServer((s) => ({ close: (done) => isNew(s.seen, 'close') && s.open.close(done) })),
    ],
  ],
  'can be reopened': [
    [
      'options that are kept',
      'as soon as close calls back',
      (transport) => {
        let open: Fault | undefined;
        return {
          open(options, ...rest) {
            open ??= withOptions(options);
            open(transport).open(options, ...rest);
          },
        };
      },
    ],
  ],
  'Starts listening': [
    ['a transport that listens nowhere', DELIVERED, onOpen((_t, o, _h, done) => o.clock.defer(() => done(null, deaf)))],
  ],
  '`done` is called exactly once': [
    ['done twice', OPEN, onOpen((t, o, h, done) => t.open(o, h, (...args) => all(done(...args), done(...args))))],
    ['a synchronous done', OPEN, onOpen((_t, _o, _h, done) => done(null, deaf))],
    [
      'a failure that is never reported',
      TAKEN,
      onOpen((t, o, h, done) => t.open(o, h, (error, open) => error || done(null, open))),
    ],
    [
      'a failure that is reported twice',
      TAKEN,
      onOpen((t, o, h, done) => t.open(o, h, (error, open) => all(done(error, open), error && done(error)))),
    ],
    [
      'a port that stays open after a failure',
      'one of its ports in use',
      onOpen((t, o, h, done) =>
        t.open(o, h, (error, open) =>
          error ? t.open({ ...o, self: { ...o.self, electionPort: 9999 } }, h, () => done(error)) : done(null, open),
        ),
      ),
    ],
  ],
  'It fails if another transport is open': [
    [
      'a success at an address in use',
      TAKEN,
      onOpen((t, o, h, done) => t.open(o, h, (_, open) => done(null, open ?? deaf))),
    ],
  ],
  'from `done` on, not before': [
    [
      'an early report',
      OPEN,
      onOpen((t, o, h, done) => t.open(o, h, (...args) => all(h.electionLink(3, false), done(...args)))),
    ],
  ],
};
