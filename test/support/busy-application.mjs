import { once } from 'node:events';
import { createServer, request } from 'node:http';
import { constants, PerformanceObserver } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import { getHeapStatistics } from 'node:v8';

/* An application that knows nothing of the library. It is plain JavaScript, because a loader would distort its costs. */

const MIB = 1 << 20;
const QUERY_TIME = 5;
const cache = [];

const orders = (count) =>
  Array.from({ length: count }, (_, n) => ({ n, customer: `customer-${n}`, lines: [n], to: { zip: `z${n}` } }));

/** Keeps small objects until the heap has this size. */
export function fillHeap(mebibytes) {
  while (getHeapStatistics().used_heap_size < mebibytes * MIB)
    cache.push(Array.from({ length: 1000 }, (_, n) => ({ n, lines: [n], to: { zip: n } })));
}

/** Returns a function that tells how many collections have been forced in this thread since. */
export function countForcedCollections() {
  let count = 0;
  new PerformanceObserver((list) => {
    for (const { detail } of list.getEntries()) if (detail.flags & constants.NODE_PERFORMANCE_GC_FLAGS_FORCED) count++;
  }).observe({ type: 'gc' });
  return () => count;
}

const WORK = {
  uploads: async (incoming) => sleep(QUERY_TIME, Buffer.concat(await incoming.toArray())),
  reports: () => sleep(QUERY_TIME, orders(5000)),
  awaits: () => Promise.all(orders(500).map(async ({ n, to }) => [await n, await to])),
};

/** Serves each kind of work under its name. Returns the port. */
export async function serve() {
  const server = createServer({ keepAliveTimeout: 0 }, async (incoming, response) => {
    const { length } = await WORK[incoming.url.slice(1)](incoming);
    response.end(`${length}`);
  });
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  return server.address().port;
}

/** Makes about `count` requests for a kind of work, eight at a time. An upload has 1 MiB. */
export async function sendRequests(port, work, count) {
  const body = work === 'uploads' ? Buffer.alloc(MIB) : '';
  const send = async () => {
    for (let i = 0; i < count / 8; i++) {
      const [response] = await once(
        request(`http://127.0.0.1:${port}/${work}`, { method: 'PUT' }).end(body),
        'response',
      );
      await once(response.resume(), 'end');
    }
  };
  await Promise.all(Array.from({ length: 8 }, send));
}
