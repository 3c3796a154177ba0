import { type ByteSocket, nodeSockets, type SocketHandler } from 'zab-ensemble';

/* The address at which a connection has arrived. */

const sockets = nodeSockets();
const handler: SocketHandler = { opened() {}, data() {}, ended() {}, closed() {} };
let close = (): void => {};

function accept(socket: ByteSocket): SocketHandler {
  console.log('arrived at', socket.localAddress);
  setImmediate(() => {
    socket.destroy();
    close();
  });
  return handler;
}

sockets.listen(
  '127.0.0.1',
  0,
  accept,
  (error, listener) => {
    if (listener?.port === undefined) throw error;
    const client = sockets.connect('127.0.0.1', listener.port, handler);
    close = () => {
      client.destroy();
      listener.close(() => console.log('closed'));
    };
  },
  console.error,
);
