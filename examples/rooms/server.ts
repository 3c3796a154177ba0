import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { type WebSocket, WebSocketServer } from 'ws';
import type { EnsembleNode } from 'zab-ensemble';
import { openRooms, type Rooms } from './rooms.ts';

/* A client connects to /ROOM?user=NAME&since=POSITION at any instance, sends lines as text, and gets events as JSON. */

/** The close code that sends a client to the address in its reason, or to any instance if that is empty. */
export const MOVED = 4307;
const FAILED = 1011;

export interface RoomServer {
  readonly address: string;
  readonly rooms: Rooms;
  close(): void;
}

/** Listens on a free port. `host` must be an address at which clients reach this instance. */
export async function serveRooms(node: EnsembleNode, host: string): Promise<RoomServer> {
  const server = new WebSocketServer({ host, port: 0, maxPayload: 4096 });
  await once(server, 'listening');
  const address = `ws://${host}:${(server.address() as AddressInfo).port}`;
  const rooms = await openRooms(node, address);
  server.on('connection', (socket, { url = '' }) => {
    attend(rooms, socket, URL.parse(url, address)).catch((error) => socket.close(FAILED, error.code));
  });
  return { address, rooms, close: () => server.close() };
}

async function attend(rooms: Rooms, socket: WebSocket, url: URL | null): Promise<void> {
  const left = new AbortController();
  socket.on('error', () => {}).on('close', () => left.abort());
  const [room, user] = [url?.pathname.slice(1) ?? '', url?.searchParams.get('user')];
  if (!/^\w{1,64}$/.test(room) || !user) return socket.close(1008, 'expected /ROOM?user=NAME');
  const move = (): void => socket.close(MOVED, rooms.ownerOf(room));
  socket.on('message', (data) => {
    rooms.say(room, { user, text: String(data) }).then(
      (isSaid) => isSaid || move(),
      (error) => socket.close(FAILED, error.code),
    );
  });
  const since = url?.searchParams.get('since') ?? undefined;
  const tell = (event: object): Promise<unknown> => new Promise((sent) => socket.send(JSON.stringify(event), sent));
  await rooms.serve({ room, user, since, signal: left.signal, tell });
  move();
}
