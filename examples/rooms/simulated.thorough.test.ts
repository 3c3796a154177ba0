import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { ZabError } from 'zab-ensemble';
import { explore } from 'zab-ensemble/testing';
import { openRooms, type RoomEvent, type Rooms } from './rooms.ts';

/* Runs the rooms on every instance of a simulated fleet, through deployments, crashes, pauses and partitions. */

const ROOMS = ['tea', 'coffee'];

const ignoreFault = (error: unknown): void => {
  if (!(error instanceof ZabError)) throw error;
};

test('a user gets every line once and in order, unless told of a gap', async () => {
  await explore({
    fleet: true,
    seeds: Number(process.env.SEEDS ?? 1),
    simulateGlobals: true,
    simulation: { ensemble: { sessionTimeout: 5000 } },
    scenario: async (sim, { duration, calm }) => {
      // `at` is the instance to which the user is connected. A new connection ends the one before it.
      const users = ROOMS.map((room) => ({
        room,
        since: undefined as string | undefined,
        at: undefined as { address: string; left: AbortController } | undefined,
        seen: [] as string[],
        said: [] as string[],
        /** The lines that were sent before the user last entered without a position. */
        excused: 0,
      }));
      let [lines, lives, isOpen] = [0, 0, true];

      function visit(rooms: Rooms, address: string, user: (typeof users)[number]): void {
        user.at?.left.abort();
        const at = (user.at = { address, left: new AbortController() });
        const tell = (event: RoomEvent): void => {
          if (user.at !== at) return;
          if (event.type === 'gap') user.since = undefined;
          if (event.type === 'entered' && user.since === undefined) user.excused = lines;
          if ('position' in event) user.since = event.position;
          if (event.type === 'line') user.seen.push(event.line.text);
        };
        rooms
          .serve({ room: user.room, user: 'guest', since: user.since, signal: at.left.signal, tell })
          .catch(ignoreFault)
          .finally(() => user.at === at && (user.at = undefined));
      }

      sim.spawn(async ({ node, chance }) => {
        const address = `instance ${lives++}`;
        const rooms = await openRooms(node, address);
        for (;;) {
          const user = chance.pick(users);
          await sleep(chance.below(500));
          if (rooms.ownerOf(user.room) !== address) continue;
          if (user.at?.address !== address) {
            await rooms.create(user.room, user.room).catch(ignoreFault);
            visit(rooms, address, user);
          }
          const text = `${lines++}`;
          if (isOpen && (await rooms.say(user.room, { user: 'host', text }).catch(ignoreFault))) user.said.push(text);
        }
      });
      await sim.advance(duration);
      calm();
      await sim.settled();
      await sim.advance(10_000);
      isOpen = false;
      const owed = ({ said, excused }: (typeof users)[number]) => said.filter((text) => Number(text) >= excused);
      await sim.until(() => users.every((user) => owed(user).every((text) => user.seen.includes(text))), 60_000);
      for (const user of users) {
        expect(owed(user).length).toBeGreaterThan(3);
        expect(new Set(user.seen).size).toBe(user.seen.length);
        const acknowledged = user.seen.filter((text) => user.said.includes(text)).map(Number);
        expect(acknowledged).toEqual(acknowledged.toSorted((a, b) => a - b));
      }
    },
  });
});
