import { makeZxid as z } from '../../../base/model/zxid.ts';
import { check, fails } from '../conformance.ts';
import { type Bench, type Cases, failsWith, settled } from './bench.ts';
import { equal } from './equal.ts';
import { SampleSource, sampleEntries, sampleEntry, shown } from './samples.ts';

/** Crashes the store inside its `nth` callback from now. */
function crashInCallback(bench: Bench, nth: number): Promise<void> {
  let count = 0;
  return new Promise((resolve) => {
    bench.calls.onCallback = () => {
      if (++count === nth) resolve(bench.crash());
    };
  });
}

function failNextWrite(bench: Bench): void {
  let writes = 0;
  bench.harness.interceptWrites?.(() => check(writes++ > 0, 'the conformance suite failed this write'));
}

/** Crashes and failed writes that concern several calls. fault-cases.ts interrupts single calls. */
export const DURABILITY_CASES: Cases = {
  async 'the server of the first open survives a crash'(bench) {
    bench.needsHarness('crash');
    bench.crash();
    await failsWith('FOREIGN', (await bench.replace()).open(2), 'opening it for another server after a crash');
  },

  async 'an append that arrives during a write is durable at its own callback'(bench) {
    bench.needsHarness('crash');
    await bench.calls.recover();
    let last = 0;
    for (const nth of [2, 3, 5, 8]) {
      const { calls } = bench;
      const crashed = crashInCallback(bench, nth);
      for (const entry of sampleEntries(1, last + 1, last + nth)) {
        await bench.turn();
        void settled(calls.append(entry));
      }
      await crashed;
      last += nth;
      equal(
        (await (await bench.restart()).recover()).entries,
        shown(1, 1, last),
        'the acknowledged entries after a crash',
      );
    }
  },

  async 'calls that wait behind a failed write fail too, and write nothing'(bench) {
    bench.needsHarness('interceptWrites');
    const { calls } = bench;
    await calls.recover();
    failNextWrite(bench);
    const outcomes = [calls.append(sampleEntry(1, 1)), calls.append(), calls.setAcceptedEpoch(9)].map(settled);
    equal(await Promise.all(outcomes), [false, false, false], 'the success of the calls');
    check((await (await bench.restart()).recover()).acceptedEpoch !== 9, 'an epoch was written after the failure');
  },

  async 'a snapshot that cannot be written leaves the store usable'(bench) {
    bench.needsHarness('interceptWrites');
    const { calls } = bench;
    await calls.recover();
    failNextWrite(bench);
    await fails(calls.saveSnapshot(new SampleSource(z(0, 0))), 'saveSnapshot with a failed write');
    await calls.append(sampleEntry(1, 1));
    await calls.saveSnapshot(new SampleSource(z(1, 1)));
  },
};
