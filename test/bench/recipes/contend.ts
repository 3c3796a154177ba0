import type { Session } from 'zab-ensemble';
import { Lock } from 'zab-ensemble/recipes';

/** How many contend for a lock, and for how long. */
export interface Contention {
  readonly path: string;
  readonly sessions: number;
  /** In each session. */
  readonly tasks: number;
  readonly seconds: number;
}

/**
 * Takes and releases a lock of ours in a closed loop for each task. Resolves to the time of each
 * hand-over, ms: from the call of `release()` until the next one has the lock.
 */
export async function contend(
  open: () => Promise<Session>,
  { path, sessions, tasks, seconds }: Contention,
): Promise<number[]> {
  const clients = await Promise.all(Array.from({ length: sessions }, open));
  const handOvers: number[] = [];
  let released = performance.now();
  const end = released + seconds * 1000;
  const task = async (session: Session): Promise<void> => {
    const lock = new Lock(session, path);
    while (performance.now() < end) {
      const hold = await lock.acquire();
      const now = performance.now();
      if (now < end) handOvers.push(now - released);
      released = performance.now();
      await hold.release();
    }
  };
  await Promise.all(clients.flatMap((session) => Array.from({ length: tasks }, () => task(session))));
  await Promise.all(clients.map((session) => session.close()));
  return handOvers;
}
