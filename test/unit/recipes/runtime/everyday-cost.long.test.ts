import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { createEnsembleNode } from 'zab-ensemble';
import { int, Lock, Queue, SharedMap, text } from 'zab-ensemble/recipes';
import { NamedHeap } from '../../../../src/io/async/named-heap.ts';
import { ZnodeTree } from '../../../../src/tree/tree.ts';
import { temporaryDirectory } from '../../../support/directories.ts';
import { eventually } from '../../../support/waiting.ts';
import { replaced } from '../support/old-server.ts';
import { countCalls, numbered, QueueBed } from '../support/queue-bed.ts';

/* The work that the most frequent calls omit, and the guarantees that they keep nevertheless. */

const bed = new QueueBed();
const { run } = bed;
const zxid = (): number => bed.sim.node(1).tree.lastZxid.low;

function spyOn(owner, method) {
  const spy = vi.spyOn(owner, method);
  onTestFinished(() => spy.mockRestore());
  return spy;
}

async function realNode() {
  const node = await createEnsembleNode({ dataDir: temporaryDirectory('cost'), logger: () => {} });
  onTestFinished(() => node.stop());
  return node;
}

describe('a map on a node', () => {
  it('shows a write without reading the tree', async () => {
    const map = await SharedMap.open(await realNode(), '/map', { codec: int });
    const reads = spyOn(ZnodeTree.prototype, 'getData');
    await map.set('key', 1, { ttl: 3_600_000 });
    expect([map.get('key'), reads.mock.calls.filter(([path]) => path.startsWith('/map'))]).toEqual([1, []]);
  });

  it('renews a key without its heap, and expires it by its last deadline', async () => {
    const map = await run(SharedMap.open(bed.sim.node(1), '/map', { codec: int }));
    await run(Promise.all(['longer', 'shorter'].map((key) => map.set(key, 1, { ttl: 5000 }))));
    const additions = spyOn(NamedHeap.prototype, 'add');
    await run(map.set('longer', 2, { ttl: 10_000 }));
    expect(additions).not.toHaveBeenCalled();
    await run(map.set('shorter', 2, { ttl: 1000 }));
    const states = [];
    for (const _ of [0, 1, 2]) {
      await bed.sim.advance(4000);
      states.push([map.size, ...bed.sim.node(1).tree.getChildren('/map')!.sort()]);
    }
    expect(states).toEqual([
      [1, '.map', 'longer'],
      [1, '.map', 'longer'],
      [0, '.map'],
    ]);
  });
});

describe.each([
  ['in process', () => bed.open()],
  ['over the network', () => bed.sim.connect()],
])('%s', (_name, connect) => {
  it('free locks share one transaction to be taken, and one to be released', async () => {
    const session = await connect();
    await run(session.create('/locks'));
    const locks = numbered(20).map((key) => new Lock(session, `/locks/${key}`));
    await run(Promise.all(locks.map((lock) => lock.run(() => {}))));
    const before = zxid();
    const holds = await run(Promise.all(locks.map((lock) => lock.acquire())));
    await run(Promise.all(holds.map((hold) => hold.release())));
    expect([zxid() - before, ...new Set(holds.map(({ token }) => token.low - before))]).toEqual([2, 1]);
  });

  it('the tickets of one lock keep their order and distinct tokens if another lock is refused', async () => {
    const session = await connect();
    await run(session.create('/ephemeral', '', { mode: 'ephemeral' }));
    const take = (path) => new Lock(session, path).run(({ token }) => token.low).catch(({ code }) => code);
    const [code, ...tokens] = await run(Promise.all(['/ephemeral', '/lock', '/lock', '/lock'].map(take)));
    expect([code, tokens[0] < tokens[1], tokens[1] < tokens[2]]).toEqual(['NO_CHILDREN_FOR_EPHEMERALS', true, true]);
  });

  /** A queue with one element, whose claim is passed to `intercept` as a function that sends it. */
  async function withClaim(intercept) {
    const session = await connect();
    const other = bed.queueOf(await bed.open());
    await run(other.putAll(['first', 'job']).then(() => other.run(() => {})));
    const pending = [intercept];
    const multi = (...args) => pending.pop()?.(() => session.multi(...args)) ?? session.multi(...args);
    return { session, other, queue: bed.queueOf(replaced(session, { multi })) };
  }

  async function nextJob(queue, attempts?) {
    const [stop, seen] = [new AbortController(), []];
    await run(
      queue.work(({ value }, attempt) => stop.abort(seen.push(value, attempt)), { signal: stop.signal, attempts }),
    );
    return seen;
  }

  it('a job takes one transaction for its claim and its attempt, and one for its completion', async () => {
    const { session, queue } = await withClaim((send) => send());
    const multis = countCalls(session, 'multi');
    expect([...(await nextJob(queue)), multis()]).toEqual(['job', 1, 2]);
  });

  it('a job loses no attempt if its worker stops while the claim is in flight', async () => {
    const stop = new AbortController();
    const { session, queue, other } = await withClaim((send) => [send(), stop.abort()][0]);
    await run(queue.work(() => {}, { signal: stop.signal }).then(() => session.close()));
    expect(await nextJob(other)).toEqual(['job', 1]);
  });

  it('a job loses no attempt if a worker of the same session resumes after such a stop', async () => {
    const stop = new AbortController();
    const { queue } = await withClaim((send) => [send(), stop.abort()][0]);
    await run(queue.work(() => {}, { signal: stop.signal }));
    expect(await nextJob(queue)).toEqual(['job', 1]);
  });

  it('a job keeps its last attempt if its session ends right after the claim', async () => {
    const { session, queue, other } = await withClaim((send) => send().finally(() => session.close()));
    await expect(run(queue.work(() => {}, { attempts: 1 }))).rejects.toMatchObject({ code: 'SESSION_EXPIRED' });
    expect(await nextJob(other, 1)).toEqual(['job', 1]);
  });

  it('a claim does not overwrite a new element of the same name', async () => {
    const { session, queue, other } = await withClaim(async (send) => {
      await session.deleteTree('/queue/entries');
      await other.putAll(['first', 'new']).then(() => other.run(() => {}));
      return send();
    });
    expect(await nextJob(queue)).toEqual(['new', 1]);
  });
});

describe('with three servers', () => {
  const three = new QueueBed(3);

  it.each([0, 1, 2, 3, 5, 8, 13])('no job loses an attempt in a shutdown %i ms into its work', async (ms) => {
    const { sim } = three;
    const [leaving, staying] = [1, 2].map((id) => new Queue(sim.node(id).session, '/queue', { codec: text }));
    await sim.run(staying.putAll(numbered(100)));
    const attempts = [];
    const work = (queue) => queue.work((_job, attempt) => attempts.push(attempt), { concurrency: 4 }).catch(() => {});
    void work(leaving);
    await sim.until(() => attempts.length > 4);
    await sim.advance(ms);
    await sim.shutdown(1);
    void work(staying);
    await sim.until(() => attempts.length === 100);
    expect(new Set(attempts)).toEqual(new Set([1]));
  });
});

describe.each([
  ['lock', '/lock', (session) => new Lock(session, '/lock').acquire()],
  [
    'delivery',
    '/queue/taken',
    (session) => {
      const queue = new Queue(session, '/queue', { codec: text });
      return queue.put('job').then(() => queue.take());
    },
  ],
])('a %s in process', (_name, parent, take) => {
  it('starts without a watch, and gets one if it lasts', async () => {
    const node = await realNode();
    const session = await node.openSession();
    const reads = spyOn(session, 'getData');
    const isWatched = () => reads.mock.calls.some(([path]) => path.startsWith(`${parent}/`));
    await take(session);
    expect(isWatched()).toBe(false);
    await eventually('it is watched', isWatched);
  });

  it.each(['signal', 'lost'])('knows of an earlier deletion at the first use of %s', async (name) => {
    const node = await realNode();
    const hold = await take(node.session);
    await node.session.delete(`${parent}/${node.tree.getChildren(parent)![0]}`);
    expect(hold[name].reason).toMatchObject({ code: 'NO_NODE' });
  });
});
