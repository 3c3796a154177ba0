import { createEnsembleNode, type EnsembleNode, type FleetOptions } from 'zab-ensemble';
import { answerCalls } from '../support/processes.ts';
import { type RoomServer, serveRooms } from './server.ts';

/* One instance of main.ts. */

let node: EnsembleNode;
let server: RoomServer;

const handlers = {
  async start(options: FleetOptions): Promise<string> {
    node = await createEnsembleNode(options);
    server = await serveRooms(node, '127.0.0.1');
    return server.address;
  },
  create: (room: string): Promise<void> => server.rooms.create(room, `About ${room}`),
  ownerOf: (room: string): string | undefined => server.rooms.ownerOf(room),
  status: (): { role: string; shards: number; snapshotsSent: number } => ({
    role: node.role,
    shards: server.rooms.shards(),
    snapshotsSent: node.metrics().snapshotsSent,
  }),
};

export type Handlers = typeof handlers;
answerCalls(handlers);
