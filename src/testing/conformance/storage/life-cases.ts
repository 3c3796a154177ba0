import { ZXID_NONE, makeZxid as z } from '../../../base/model/zxid.ts';
import { check, fails, skip } from '../conformance.ts';
import { type Cases, failsWith, settled } from './bench.ts';
import type { StorageCalls } from './calls.ts';
import { equal } from './equal.ts';
import { SampleSource, sampleEntries, sampleEntry, shown } from './samples.ts';
import { KeepingSink } from './sinks.ts';

/** Requires that every method that uses the log, the snapshots or the epochs fails. */
async function rejectsHistoryCalls(calls: StorageCalls, when: string): Promise<void> {
  await fails(calls.append(sampleEntry(2, 1)), `append ${when}`);
  await fails(calls.append(), `an empty append ${when}`);
  await fails(calls.truncate(ZXID_NONE), `truncate ${when}`);
  await fails(calls.setAcceptedEpoch(1), `setAcceptedEpoch ${when}`);
  await fails(calls.setCurrentEpoch(0), `setCurrentEpoch ${when}`);
  await fails(calls.readLog(z(1, 1), z(1, 2)), `readLog ${when}`);
  await fails(calls.purge(1), `purge ${when}`);
  for (const method of ['saveSnapshot', 'installSnapshot'] as const) {
    const source = new SampleSource(z(1, 1));
    await fails(calls[method](source), `${method} ${when}`);
    check(source.closed > 0, `${method} ${when} has not closed its source`);
  }
}

/** Opening, locking and closing a store, and the order of its calls. */
export const LIFE_CASES: Cases = {
  async 'calls take effect in call order'(bench) {
    await bench.calls.recover();
    const calls = bench.calls;
    await Promise.all([
      calls.setAcceptedEpoch(1),
      calls.append(...sampleEntries(1, 1, 10)),
      calls.setCurrentEpoch(1),
      calls.truncate(z(1, 6)),
      calls.append(...sampleEntries(1, 7, 8, 'other')),
      calls.setAcceptedEpoch(2),
      calls.append(sampleEntry(2, 1)),
    ]);
    const found = await (await bench.restart()).recover();
    equal(found.entries, [...shown(1, 1, 6), ...shown(1, 7, 8, 'other'), ...shown(2, 1, 1)], 'entries');
  },

  async 'the store can be open only once, and belongs to one server'(bench) {
    await fails(bench.calls.open(), 'opening it twice');
    await bench.calls.recover();
    await bench.calls.append(sampleEntry(1, 1));
    await bench.calls.close();
    await fails(bench.calls.append(sampleEntry(1, 2)), 'an append after close');
    await fails(bench.calls.recover(), 'a recovery after close');
    await failsWith('FOREIGN', bench.calls.open(2), 'opening it for another server');
    await bench.calls.open();
    await failsWith('FOREIGN', (await bench.replace()).open(257), 'opening a new object for another server');
    await bench.calls.open();
    equal((await bench.calls.recover()).entries, shown(1, 1, 1), 'entries');
  },

  async 'close completes the calls in flight, and keeps what was reported durable'(bench) {
    await bench.calls.recover();
    const outcomes = sampleEntries(1, 1, 200).map((entry) => settled(bench.calls.append(entry)));
    await outcomes[20];
    const late = settled(bench.calls.saveSnapshot(new SampleSource(z(1, 20), 5000)));
    const read = settled(bench.calls.readLog(z(1, 1), z(1, 20)));
    await bench.calls.close();
    await read;
    const durable = (await Promise.all(outcomes)).lastIndexOf(true) + 1;
    await bench.restart();
    const { snapshot, entries } = await bench.calls.recover();
    // The snapshot was completed or abandoned. It can be durable even if its call failed.
    const hasSnapshot = (await late) || snapshot !== 'none';
    if (hasSnapshot) equal(snapshot, '0x100000014 with 5000 znodes', 'the snapshot');
    const first = hasSnapshot ? 21 : 1;
    const last = first + entries.length - 1;
    check(last >= durable && durable >= 21, `the history ends at entry ${last} after ${durable} were reported durable`);
    equal(entries, shown(1, first, last), 'entries');
    await bench.calls.append(sampleEntry(1, last + 1));
  },

  async 'callbacks of different methods come in call order'({ calls }) {
    await calls.recover();
    const order: string[] = [];
    calls.onCallback = (method) => order.push(method);
    const [found] = (
      await Promise.all([
        calls.append(...sampleEntries(1, 1, 10)),
        calls.setAcceptedEpoch(2),
        calls.installSnapshot(new SampleSource(z(1, 5), 1500)),
        calls.append(...sampleEntries(1, 6, 9, 'new')),
        calls.setCurrentEpoch(2),
        calls.truncate(z(1, 7)),
        calls.append(sampleEntry(2, 1)),
        calls.recover(),
      ])
    ).slice(-1);
    equal(
      order.join(' '),
      'append setAcceptedEpoch installSnapshot append setCurrentEpoch truncate append recover',
      'the callbacks',
    );
    equal(found, { currentEpoch: 2, entries: [...shown(1, 6, 7, 'new'), ...shown(2, 1, 1)] }, 'the recovery');
  },

  async 'an append does not overtake keepConfig'(bench) {
    bench.needs('keepConfig');
    const { calls } = bench;
    await calls.recover();
    const order: string[] = [];
    calls.onCallback = (method) => order.push(method);
    await Promise.all([calls.keepConfig('first'), calls.keepConfig('second'), calls.append(sampleEntry(1, 1))]);
    equal(order, ['keepConfig', 'keepConfig', 'append'], 'the callbacks');
    equal((await bench.restart()).config, 'second', 'the configuration');
  },

  async 'a callback can make the next call'({ calls }) {
    await calls.recover();
    const next = new Promise<void>((resolve) => {
      calls.onCallback = () => {
        calls.onCallback = () => {};
        resolve(calls.append(sampleEntry(1, 2)));
      };
    });
    await Promise.all([calls.append(sampleEntry(1, 1)), next]);
    equal((await calls.recover()).entries, shown(1, 1, 2), 'entries');
  },

  async 'an open store is locked against another object'(bench) {
    // The closed predecessor is the rival, because a harness need not support `reopen` while a store is open.
    const rival = bench.calls;
    const owner = await bench.restart();
    if (owner.storage === rival.storage) skip('reopen() of the harness returns the same object');
    await owner.recover();
    await owner.setAcceptedEpoch(7);
    for (const problem of ['it takes no lock', 'a failed open or the close after it released the lock']) {
      try {
        if (!(await settled(rival.open()))) continue;
        const found = await rival.recover().catch(() => undefined);
        if (found?.acceptedEpoch === 0) skip('reopen() of the harness copies the data');
        throw new Error(`a second object opened the store while it was open: ${problem}`);
      } finally {
        await rival.close();
      }
    }
    await owner.append(sampleEntry(1, 1));
    // A node that waits for the lock retries with the same object.
    await rival.open().catch(() => {});
    await owner.close();
    bench.calls = rival;
    await rival.open();
    equal((await rival.recover()).entries, shown(1, 1, 1), 'the entries after the lock was released');
  },

  async 'the first open records the server'(bench) {
    await failsWith('FOREIGN', (await bench.replace()).open(0), 'opening it for another server');
  },

  async 'calls before the recovery are rejected'({ calls }) {
    await rejectsHistoryCalls(calls, 'before the recovery');
    equal((await calls.recover()).entries, [], 'entries');
    await calls.append(sampleEntry(1, 1));
    await calls.close();
    await calls.open();
    await rejectsHistoryCalls(calls, 'after a second open');
  },

  async 'a closed store rejects every call but open and close'(bench) {
    await bench.calls.recover();
    await bench.calls.append(sampleEntry(1, 1));
    for (const when of ['after close', 'before open']) {
      const { calls, storage } = bench;
      await calls.close();
      await rejectsHistoryCalls(calls, when);
      await fails(calls.recover(), `recover ${when}`);
      for (const method of ['keepConfig', 'keepIdentity', 'quarantine'] as const)
        if (storage[method] !== undefined) await fails(calls[method]('corrupt'), `${method} ${when}`);
      storage.markCommitted?.(z(1, 1));
      await bench.replace();
    }
    await bench.calls.open();
    equal(await bench.calls.recover(), { snapshot: 'none', entries: shown(1, 1, 1) }, 'the history');
  },

  async 'a recovery fails if its sink throws, and can be repeated'(bench) {
    await bench.calls.recover();
    await bench.calls.append(...sampleEntries(1, 1, 3));
    await bench.calls.saveSnapshot(new SampleSource(z(1, 2)));
    const calls = await bench.restart();
    for (const method of ['begin', 'nodes', 'end', 'entry'] as const) {
      const sink = new KeepingSink();
      sink[method] = (): never => {
        throw new Error('the sink is full');
      };
      await fails(calls.recoverInto(sink), `a recovery whose sink.${method} throws`);
      await fails(calls.append(), 'an append after a failed recovery');
    }
    equal(await calls.recover(), { snapshotZxid: z(1, 2), entries: shown(1, 3, 3) }, 'the history');
  },
};
