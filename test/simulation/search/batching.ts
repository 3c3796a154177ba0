import { tcpTransport } from '../../../src/io/transport/tcp.ts';
import type { Clock } from '../../../src/seams/clock.ts';
import type { QuorumLinkHandler, Transport } from '../../../src/seams/transport.ts';
import type { ProcessParts } from '../../../src/testing/simulation-options.ts';
import type { QuorumMessage } from '../../../src/zab/messages.ts';

const WINDOW = 0.1;

/** The transport of a busy learner, which reads at once all packets that arrive within `WINDOW` ms. */
export function batchingTransport({ sockets, clock }: ProcessParts): Transport {
  const tcp = tcpTransport({ sockets });
  return {
    open: (options, handler, done) =>
      tcp.open(options, handler, (error, open) => {
        if (open !== undefined) {
          const dial = open.dial.bind(open);
          open.dial = (peer, reader) => dial(peer, batching(reader, clock));
        }
        done(error, open);
      }),
  };
}

function batching(reader: QuorumLinkHandler, clock: Clock): QuorumLinkHandler {
  const unread: QuorumMessage[] = [];
  const read = (): void => {
    if (unread.length > 0) reader.messages(unread.splice(0));
  };
  return {
    messages(batch) {
      if (unread.length === 0) clock.setTimer(WINDOW, read);
      unread.push(...batch);
    },
    drained: () => reader.drained(),
    closed(reason, code) {
      read();
      reader.closed(reason, code);
    },
  };
}
