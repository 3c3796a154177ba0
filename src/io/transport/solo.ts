import type { OpenTransport, QuorumLink, QuorumLinkHandler, Transport } from '../../seams/transport.ts';

/** Also true of a transport that inherits from one. */
export const isSolo = (transport: Transport): boolean => 'isSolo' in transport;

/** The transport of a server without an ensemble. It opens no port and reaches no other server. */
export function soloTransport(): Transport & { readonly isSolo: true } {
  return {
    isSolo: true,
    open({ clock }, _handler, done) {
      let closed = false;
      const dial = (peer: number, handler: QuorumLinkHandler): QuorumLink => {
        let open = true;
        clock.defer(() => {
          if (open && !closed) handler.closed('there is no other server');
        });
        return { remote: `server ${peer}`, buffered: 0, send() {}, close: () => void (open = false) };
      };
      const transport: OpenTransport = {
        sendElection() {},
        electionLinkUp: () => false,
        reconnectElection() {},
        dial,
        close(gone) {
          closed = true;
          clock.defer(gone);
        },
      };
      clock.defer(() => done(null, transport));
    },
  };
}
