import { check, skip } from '../conformance.ts';
import type { Opening, TransportBench, TransportCases } from './bench.ts';
import { carries, newest, staysUp } from './delivery.ts';
import type { Station } from './kit.ts';
import { ack, MAX_ID, vote } from './samples.ts';

const NEVER_WAITS = 'the transport does not wait for an address that is in use';

/** Waits up to 400 ms for `open` to call back. It counts short steps, so that a pause of the process does not matter. */
async function endsPromptly(bench: TransportBench, opening: Opening): Promise<boolean> {
  for (let step = 0; step < 20 && opening.outcome === undefined; step++) await bench.settle(20);
  return opening.outcome !== undefined;
}

/** Checks that each server reaches the other on both kinds of link. */
async function connected(bench: TransportBench, a: Station, b: Station): Promise<void> {
  for (const [from, to] of [
    [a, b],
    [b, a],
  ]) {
    await carries(bench, ...(await bench.link(from, to)), [ack(1)]);
    from.sendElection(to.self.id, vote(1));
    await newest(bench, to, from.self.id, 1);
  }
}

/** A harness that derives addresses or delays from ids cannot serve an extreme id, which is no fault of the transport. */
async function worksWithId(bench: TransportBench, id: number): Promise<void> {
  let pair: [Station, Station];
  try {
    const [{ quorumPort }] = await bench.ensemble([id, 1]);
    // A port that equals the id is the placeholder of a transport without ports.
    check(quorumPort <= 0xffff || quorumPort === id, `the harness gave it the port ${quorumPort}`);
    pair = [await bench.open(id, { electionPortBindRetry: 1 }), await bench.open(1)];
    const { ends } = pair[0].dial(1);
    await bench.until(() => ends.length + pair[1].accepted.length > 0, 'the network answers');
  } catch (error) {
    bench.referee.check();
    skip(`server ${id} could not be set up: ${error}`);
  }
  await connected(bench, ...pair);
}

/** These cases cover the options of `open`. */
export const OPEN_CASES: TransportCases = {
  'a server can have the id 0': (bench) => worksWithId(bench, 0),

  'a server can have the id 4294967295': (bench) => worksWithId(bench, MAX_ID),

  async 'idle links outlive connectTimeout'(bench) {
    const [a, b] = await bench.pair({ connectTimeout: 500 });
    const [out, inn] = await bench.link(a, b);
    b.sendElection(1, vote(1));
    await staysUp(bench, a, b, () => bench.settle(600));
    await carries(bench, out, inn, [ack(1)]);
    await carries(bench, inn, out, [ack(2)]);
  },

  async 'electionPortBindRetry limits the attempts to listen, unless it is 0'(bench) {
    const [, , holder] = [...(await bench.pair()), await bench.open(3)];
    const start = bench.clock.now();
    const [once, twice, forever] = [1, 2, 0].map((electionPortBindRetry, i) =>
      bench.begin(i + 1, { electionPortBindRetry }),
    );
    check(await endsPromptly(bench, once), 'open waited for its address although it had only one attempt');
    await bench.failed(once);
    await bench.failed(twice);
    const took = bench.clock.now() - start;
    if (took < 900) {
      check(await endsPromptly(bench, forever), `two attempts to listen were only ${took} ms apart`);
      skip(NEVER_WAITS);
    }
    await bench.close(holder);
    await bench.opened(forever);
  },

  async 'signal ends an open that waits for its address'(bench) {
    await bench.open(1);
    const abort = new AbortController();
    const options = { electionPortBindRetry: 0, signal: abort.signal };
    const waiting = bench.begin(1, options);
    await bench.settle();
    if (waiting.outcome) skip(NEVER_WAITS);
    abort.abort();
    check(await endsPromptly(bench, waiting), 'open did not call back promptly after its signal was aborted');
    await bench.failed(waiting);
    await bench.failed(bench.begin(1, options));
  },

  async 'signal has no effect once the transport is open'(bench) {
    const abort = new AbortController();
    const [a, b] = await bench.pair({ signal: abort.signal });
    abort.abort();
    await connected(bench, a, b);
  },

  async 'an open that finds one of its ports in use leaves the other free'(bench) {
    const [first, second] = await bench.ensemble([1, 2]);
    await bench.open(1);
    let failures = 0;
    for (const port of ['quorumPort', 'electionPort'] as const) {
      const self = { ...second, [port]: first[port] };
      const opening = bench.begin(2, { self, servers: [first, self], electionPortBindRetry: 1 });
      await bench.until(() => opening.outcome !== undefined, 'open has called back');
      if (opening.outcome === null) await bench.close(opening.station);
      else failures++;
      await bench.close(await bench.open(2, { electionPortBindRetry: 1 }));
    }
    if (failures === 0) skip('the servers of the harness do not compete for ports');
  },

  async 'a transport can be reopened with other servers as soon as close calls back'(bench) {
    const servers = await bench.ensemble([1, 2]);
    const transport = bench.transport(1);
    const alone = await bench.open(1, { servers: [servers[0]] }, transport);
    const again: Opening[] = [];
    alone.close(() =>
      again.push(bench.begin(1, { servers: [...servers].reverse(), electionPortBindRetry: 1 }, transport)),
    );
    await bench.until(() => again.length > 0, 'close has called back');
    await connected(bench, await bench.opened(again[0]), await bench.open(2));
  },
};
