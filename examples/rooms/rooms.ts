import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { crc32 } from 'node:zlib';
import { type EnsembleNode, ZabError } from 'zab-ensemble';
import { Group, json, Partitioner, SharedMap, type Term, Topic, text } from 'zab-ensemble/recipes';

/* Chat rooms without their sockets. All users of a room are served by the instance that owns its shard. */

export interface Line {
  readonly user: string;
  readonly text: string;
}

/** After a `gap`, lines might be missing. A real client would reload the room's history from a database. */
export type RoomEvent =
  | { readonly type: 'line'; readonly line: Line; readonly position: string }
  | { readonly type: 'entered'; readonly title: string; readonly position: string }
  | { readonly type: 'present'; readonly users: readonly string[] }
  | { readonly type: 'gap' };

export interface Guest {
  readonly room: string;
  readonly user: string;
  /** The last position that the guest was told, on any instance. */
  readonly since: string | undefined;
  /** Aborted when the guest has left. */
  readonly signal: AbortSignal;
  /** The next line waits for its result, so a slow guest needs no buffer. */
  tell(event: RoomEvent): unknown;
}

export interface Rooms {
  create(room: string, title: string): Promise<void>;
  /** The address of the instance that serves a room now, if any does. */
  ownerOf(room: string): string | undefined;
  /** The number of shards that this instance serves. */
  shards(): number;
  /** Resolves when the guest has left, or must go to another instance. Rejects with TIMEOUT if there is no such room. */
  serve(guest: Guest): Promise<void>;
  /** Resolves to false if the room is not served here. */
  say(room: string, line: Line): Promise<boolean>;
}

export const SHARDS = Array.from({ length: 16 }, (_, i) => `shard-${i}`);
const shardOf = (room: string): string => SHARDS[crc32(room) % SHARDS.length];

/** `address` tells clients how to reach this instance. A room's name must be fit for a path. */
export async function openRooms(node: EnsembleNode, address: string): Promise<Rooms> {
  const titles = await SharedMap.open(node, '/rooms', { codec: text });
  const topicOf = (room: string): Topic<Line> => new Topic(node.session, `/topics/${room}`, { codec: json<Line>() });
  const terms = new Map<string, Term>();
  const shards = new Partitioner(node.session, '/shards', SHARDS, { id: address });
  const own = async (shard: string, term: Term): Promise<void> => {
    terms.set(shard, term);
    if (!term.signal.aborted) await once(term.signal, 'abort');
    terms.delete(shard);
  };
  shards.run(own).catch(console.error);

  async function relay({ room, since, tell }: Guest, title: string, signal: AbortSignal): Promise<void> {
    // A guest who has seen no line needs a position too, or a move would hide the first ones.
    const position = since ?? node.tree.lastZxid.toString();
    await tell({ type: 'entered', title, position });
    for await (const { value, position: next } of topicOf(room).subscribe({ since: position, signal }))
      await tell({ type: 'line', line: value, position: next });
  }

  async function serve(guest: Guest): Promise<void> {
    const { room, user, tell } = guest;
    // Another instance can have created the room a moment ago.
    const title = await titles.when(room, (found) => found !== undefined, { timeout: 5000, signal: guest.signal });
    const term = terms.get(shardOf(room));
    if (term === undefined) return;
    const signal = AbortSignal.any([guest.signal, term.signal]);
    await using present = new Group(node.session, `/presence/${room}`);
    present.on('change', (members) =>
      tell({ type: 'present', users: members.map(({ znode }) => znode.text()).sort() }),
    );
    await using _membership = present.join(randomUUID(), user);
    try {
      await relay(guest, title, signal);
    } catch (error) {
      if (!(error instanceof ZabError && error.code === 'EXPIRED_HISTORY')) throw error;
      await tell({ type: 'gap' });
      await relay({ ...guest, since: undefined }, title, signal);
    }
  }

  return {
    create: (room, title) => titles.set(room, title, { timeout: 10_000 }),
    ownerOf: (room) => shards.ownerOf(shardOf(room)),
    shards: () => terms.size,
    serve,
    async say(room, line) {
      const fence = terms.get(shardOf(room));
      if (fence !== undefined) await topicOf(room).publish(line, { fence });
      return fence !== undefined;
    },
  };
}
