import type { Session } from '../../../src/index.ts';
import { int, Queue, Schedule, SharedMap, text } from '../../../src/recipes/index.ts';

/* What recipes store beside their values: the deadlines of a map, the ids of a queue and the history of a schedule. */

/** No test outlasts this many ms. */
export const YEARS = 2 ** 39;

export const mapOf = (session: Session): Promise<SharedMap<number>> => SharedMap.open(session, '/map', { codec: int });
export const queueOf = (session: Session): Queue<string> => new Queue(session, '/reminders', { codec: text });
export const scheduleOf = (session: Session): Schedule =>
  new Schedule(session, '/report', { every: 200, label: 'old' });

/** Resolves to the schedule's history as JSON. */
export async function writeRecords(session: Session): Promise<string> {
  const queue = queueOf(session);
  await queue.put('completed', { id: 'kept/ü', keepId: YEARS });
  await queue.run(() => {});
  await queue.put('waiting', { id: 'waiting/ü' });
  await queue.put('delayed', { id: 'delayed/ü', delay: YEARS });

  const schedule = scheduleOf(session);
  const stopping = new AbortController();
  let runs = 0;
  schedule.on('failed', () => {});
  await schedule.run(
    ({ signal }) => {
      if (++runs === 2) throw new Error('no printer');
      if (runs === 3) stopping.abort();
      signal.throwIfAborted();
    },
    { signal: stopping.signal },
  );

  const map = await mapOf(session);
  await map.set('permanent/ü', 1);
  await map.set('distant', 2, { ttl: YEARS });
  await map.set('brief', 3, { ttl: 3000 });
  await map.set('brief and updated', 4, { ttl: 3000 });
  await map.update('brief and updated', () => 5);
  await map.close();
  return JSON.stringify(await schedule.history());
}
