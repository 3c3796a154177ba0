import { octetsFromText } from '../../../../src/base/util/bytes.ts';
import { Packet, type QuorumMessage } from '../../../../src/zab/messages.ts';
import { all, type Breaches, nothing, refuse } from './contract.ts';
import { deadLink, type Fault, onLink, onServer, withOptions } from './transport-faults.ts';

const payload = (m: QuorumMessage): Uint8Array =>
  ('entry' in m ? m.entry.bytes : 'request' in m && m.request.body) || new Uint8Array(0);

const changing = (change: (message: QuorumMessage) => QuorumMessage): Fault =>
  onLink((e) => ({ send: (m) => e.link.send(change(m)) }));

const droppingAbove = (limit: number, isLeader: boolean): Fault =>
  onLink((e) => ({ send: (m) => (e.isLeader === isLeader && e.link.buffered > limit) || e.link.send(m) }));

const IN_ORDER = 'in order in both directions';
const URGENT = 'an urgent message arrives once';
const CLOSE = 'a close is reported once';
const DRAINED = 'drained is reported';
const UNKNOWN = 'dialling a stopped server';
const TOO_LARGE = 'too large for a learner';

/** These transports break the rules for quorum links. */
export const LINK_BREACHES: Breaches<Fault> = {
  'An ordered, reliable stream': [
    [
      'a message lost in a hundred',
      IN_ORDER,
      onLink((e) => ({ send: (m) => ++e.count % 100 === 99 || e.link.send(m) })),
    ],
    [
      'a duplicated message',
      IN_ORDER,
      onLink((e) => ({ send: (m) => all(e.link.send(m), ++e.count === 7 && e.link.send(m)) })),
    ],
    [
      'large messages that are compressed asynchronously',
      'large and small',
      onLink((e) => ({
        send: (m) => (payload(m).length > 500_000 ? e.clock.defer(() => e.link.send(m)) : e.link.send(m)),
      })),
    ],
    ['a learner that drops under backpressure', 'a learner loses nothing', droppingAbove(2 ** 24, false)],
    ['a leader that drops under backpressure', 'a leader loses nothing', droppingAbove(2 ** 24, true)],
    ['drops beyond 64 MiB', 'more than 64 MiB', droppingAbove(2 ** 26, true)],
    ['drops during a stall', 'a backlog that builds up', droppingAbove(2 ** 23, true)],
    [
      'a queue of 65,535 messages',
      'more than 65,536',
      onLink((e) => ({ send: (m) => ++e.count > 0xffff || e.link.send(m) })),
    ],
    [
      'a lost frame of exactly 64 KiB',
      'power of two',
      onLink((e) => ({ send: (m) => payload(m).length + 36 === 65_536 || e.link.send(m) })),
    ],
  ],
  'nothing is ever resent on another link': [
    [
      'a queue that the next link inherits',
      'a close during a backlog',
      (transport) => {
        let last: QuorumMessage[] = [];
        return onLink((e) => ({
          send(m) {
            if (e.count++ === 0) for (const old of last) e.link.send(old);
            last = [m];
            e.link.send(m);
          },
        }))(transport);
      },
    ],
  ],
  'Never empty, even if': [['an empty remote', 'its remote address', onLink(() => ({ remote: '' }))]],
  'Queues a message, even before + messages sent before the connection is established': [
    ['a first message that is lost', IN_ORDER, onLink((e) => ({ send: (m) => e.count++ === 0 || e.link.send(m) }))],
    [
      'an early urgent message that is lost',
      'an urgent message can be sent',
      onLink((e) => ({ send: (m, isUrgent) => (isUrgent && !e.handler) || e.link.send(m) })),
    ],
  ],
  'A message that `isUrgent`': [
    [
      'one that overtakes',
      URGENT,
      onLink((e) => ({ send: (m, isUrgent) => (isUrgent ? e.link.send(m) : queueMicrotask(() => e.link.send(m))) })),
    ],
    ['one that is lost', URGENT, onLink((e) => ({ send: (m, isUrgent) => isUrgent || e.link.send(m) }))],
    [
      'one that is also queued',
      URGENT,
      onLink((e) => ({ send: (m, isUrgent) => all(e.link.send(m), isUrgent && e.link.send(m)) })),
    ],
    [
      'one without drained',
      URGENT,
      onLink((e) => ({
        send: (m, isUrgent) => all(isUrgent || e.count++, e.link.send(m)),
        drained: () => e.count > 0 && e.handler.drained(),
      })),
    ],
  ],
  'Never blocks or throws': [
    [
      'a send that throws after a close',
      CLOSE,
      onLink((e) => ({
        close: (why) => all(e.count++, e.link.close(why)),
        send: (m) => (e.count > 0 ? refuse() : e.link.send(m)),
      })),
    ],
  ],
  'must not be changed afterwards + must not change them either': [
    [
      'a field that is removed from the original',
      'leaves a message unchanged',
      changing((m) => Object.assign(m, { extension: undefined })),
    ],
    [
      'a payload that is masked in place',
      'several links carry',
      onLink((e) => ({ send: (m) => all(e.link.send(m), e.isLeader && payload(m).fill(0, 40)) })),
    ],
  ],
  'Bytes queued but not yet accepted': [
    ['a count without the queue of the socket', 'a stalled link reports', onLink(() => ({ buffered: 0 }))],
    [
      'a count that ignores sizes',
      'buffered grows',
      onLink((e) => ({
        get buffered() {
          return Math.min(e.link.buffered, 100);
        },
      })),
    ],
  ],
  'it counts a message from `send` on': [['nothing counted as buffered', IN_ORDER, onLink(() => ({ buffered: 0 }))]],
  'The bytes of all messages so far': [
    [
      'bytes that count only once they are written',
      'counts its bytes',
      onLink((e) => ({
        get bytesSent() {
          return Number(e.link.bytesSent) - e.link.buffered;
        },
      })),
    ],
  ],
  '`bytesReceived` equals': [
    [
      'a count that wraps',
      'large and small',
      onLink((e) => ({
        get bytesReceived() {
          return Number(e.link.bytesReceived) & 0xffff;
        },
      })),
    ],
  ],
  'Closes immediately': [
    [
      'a limit on the bytes of a reason',
      'with any reason',
      onLink((e) => ({ close: (why) => (Buffer.byteLength(why.slice(0, 123)) > 123 ? refuse() : e.link.close(why)) })),
    ],
  ],
  'The handler is not called again': [
    [
      'messages after a local close',
      CLOSE,
      onLink((e) => ({
        close: (why) =>
          all(
            e.link.close(why),
            e.clock.defer(() => e.handler.messages([{ type: Packet.SNAPSHOT_END }])),
          ),
      })),
    ],
    [
      'closed after a local close',
      CLOSE,
      onLink((e) => ({
        close: (why) =>
          all(
            e.link.close(why),
            e.clock.defer(() => e.handler.closed(why)),
          ),
      })),
    ],
  ],
  'receives a prefix of the messages': [
    [
      'a close that the peer does not see',
      CLOSE,
      onLink((e) => ({
        close: () => e.count++,
        drained: nothing,
        send: (m) => e.count > 0 || e.link.send(m),
        messages: (batch) => e.count > 0 || e.handler.messages(batch),
      })),
    ],
  ],
  Idempotent: [
    [
      'a second close that throws',
      CLOSE,
      onLink((e) => ({ close: (why) => (e.count++ > 0 ? refuse() : e.link.close(why)) })),
    ],
  ],
  'synchronously from a call to any link or transport.': [
    [
      'closed inside a local close',
      CLOSE,
      onLink((e) => ({ close: (why) => all(e.link.close(why), e.handler.closed(why)) })),
    ],
    [
      'drained inside an urgent send',
      URGENT,
      onLink((e) => ({ buffered: 0, drained: nothing, send: (m) => all(e.link.send(m), e.handler.drained()) })),
    ],
    [
      'a dial that fails synchronously',
      UNKNOWN,
      onServer(() => ({
        dial(_, handler) {
          handler.closed('unknown');
          return deadLink;
        },
      })),
    ],
  ],
  'called from inside these handlers': [
    [
      'a send that is lost inside drained',
      DRAINED,
      onLink((e) => ({
        drained: () => all(e.count++, e.handler.drained(), e.count--),
        send: (m) => e.count > 0 || e.link.send(m),
      })),
    ],
  ],
  'One or more messages, in the order sent': [
    ['a reversed batch', IN_ORDER, onLink((e) => ({ messages: (batch) => e.handler.messages([...batch].reverse()) }))],
    [
      'an empty batch',
      IN_ORDER,
      onLink((e) => ({ messages: (batch) => all(e.handler.messages(batch), e.handler.messages([])) })),
    ],
  ],
  'A message arrives unchanged': [
    [
      'a snapshot without its end',
      'snapshots of any size',
      onLink((e) => ({
        messages: (batch) => batch.map((m) => m.type === Packet.SNAPSHOT_END || e.handler.messages([m])),
      })),
    ],
    [
      'null data that becomes empty',
      'snapshots of any size',
      changing((m) =>
        'nodes' in m ? { ...m, nodes: m.nodes.map((node) => ({ ...node, data: node.data ?? octetsFromText('') })) } : m,
      ),
    ],
    [
      'a null config that becomes empty',
      'every packet of a leader',
      changing((m) => ('config' in m ? { ...m, config: m.config ?? '' } : m)),
    ],
    [
      'empty touches that become null',
      'every packet of a learner',
      changing((m) => ('touches' in m && m.touches?.length === 0 ? { ...m, touches: null } : m)),
    ],
    [
      'a view that is read from the start of its buffer',
      'every packet of a learner',
      changing((m) =>
        'request' in m
          ? { ...m, request: { ...m.request, body: new Uint8Array(payload(m).buffer, 0, payload(m).length) } }
          : m,
      ),
    ],
  ],
  'never reused or changed after delivery': [
    [
      'a receive buffer that is reused',
      URGENT,
      onLink((e) => {
        let last: Uint8Array[] = [];
        return {
          messages(batch) {
            for (const bytes of last) bytes.fill(0);
            last = batch.map(payload);
            e.handler.messages(batch);
          },
        };
      }),
    ],
  ],
  'must carry every field': [
    [
      'requests without identities',
      'in-process requests',
      changing((m) => ('request' in m ? { ...m, request: { ...m.request, auth: [] } } : m)),
    ],
    ['a lost extension', 'every packet of a leader', changing((m) => ({ ...m, extension: undefined }))],
    ['a lost takesLeaderAcks', 'every packet of a learner', changing((m) => ({ ...m, takesLeaderAcks: undefined }))],
  ],
  '(`buffered` is 0)': [['drained with bytes left', DRAINED, onLink(() => ({ buffered: 1 }))]],
  'It follows every `send`': [
    ['a leader without drained', 'every packet of a leader', onLink((e) => (e.isLeader ? { drained: nothing } : {}))],
  ],
  'not called if nothing was sent': [
    ['drained twice', IN_ORDER, onLink((e) => ({ drained: () => all(e.handler.drained(), e.handler.drained()) }))],
  ],
  'The link was closed by the peer': [['closed never', CLOSE, onLink(() => ({ closed: nothing }))]],
  'Called exactly once and last': [
    ['closed twice', CLOSE, onLink((e) => ({ closed: (why) => all(e.handler.closed(why), e.handler.closed(why)) }))],
  ],
  '`reason` is never empty': [['an empty reason', CLOSE, onLink((e) => ({ closed: () => e.handler.closed('') }))]],
  'can already be used and closed': [
    [
      'a send that is lost inside incoming',
      'from inside every call',
      onLink((e) => ({ send: (m) => e.handler && e.link.send(m) })),
    ],
    [
      'a close that is lost inside incoming',
      'closed from inside each call',
      onLink((e) => ({ close: (why) => e.handler && e.link.close(why) })),
    ],
  ],
  'The largest packet data': [
    ['a limit that is one too small', TOO_LARGE, withOptions({ maxPacket: 99_999 })],
    ['a limit that cannot be raised', 'maxPacket can be raised', withOptions({ maxPacket: 1_048_575 })],
  ],
  'A larger packet closes the link': [
    ['a limit that is one too large', TOO_LARGE, withOptions({ maxPacket: 100_001 })],
    [
      'a large packet that is only dropped',
      TOO_LARGE,
      onLink((e) => ({ send: (m) => payload(m).length + 16 > 100_000 || e.link.send(m) })),
    ],
  ],
  "A leader's packets are not limited": [
    [
      'a limit for a leader',
      'a leader may send far more',
      onLink((e) => ({ send: (m) => (payload(m).length > 1_048_575 ? e.link.close('too large') : e.link.send(m)) })),
    ],
  ],
  'A connection failure is reported': [
    [
      'a dial that throws',
      UNKNOWN,
      onServer((s) => ({ dial: (peer, handler) => (peer >= 9 ? refuse() : s.open.dial(peer, handler)) })),
    ],
    ['a dial that fails silently', UNKNOWN, onServer(() => ({ dial: () => deadLink }))],
  ],
  'Every call creates a separate link + A learner has connected': [
    [
      'one link for each peer',
      'dialled in one turn',
      onServer((s) => {
        let link = deadLink;
        return {
          dial(peer, handler) {
            if (link === deadLink) link = s.open.dial(peer, handler);
            return link;
          },
        };
      }),
    ],
    [
      'a dial that waits for a message',
      'its remote address',
      onServer((s) => ({
        dial: (peer, handler) => ({ ...deadLink, send: (m) => s.open.dial(peer, handler).send(m) }),
      })),
    ],
  ],
};
