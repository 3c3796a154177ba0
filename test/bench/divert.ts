import { Socket } from 'node:net';

/** The instances learn each other's ports by themselves, so their connections are diverted as they are made. */
export function divert(routes: ReadonlyMap<number, number>): void {
  Socket.prototype.connect = new Proxy(Socket.prototype.connect, {
    apply(connect, socket, args) {
      const [options] = args.flat();
      options.port = routes.get(Number(options.port)) ?? options.port;
      return Reflect.apply(connect, socket, args);
    },
  });
}
