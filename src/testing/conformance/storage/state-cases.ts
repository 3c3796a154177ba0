import Long from 'long';
import { compareZxid, formatZxid, ZXID_NONE, makeZxid as z, zxidEquals } from '../../../base/model/zxid.ts';
import { check, fails } from '../conformance.ts';
import { type Bench, type Cases, failsWith, settled } from './bench.ts';
import { equal } from './equal.ts';
import { SampleSource, sampleEntries, sampleEntry, shown } from './samples.ts';

async function markFifthOfNine(bench: Bench): Promise<void> {
  bench.needs('markCommitted');
  await bench.calls.recover();
  await bench.calls.append(...sampleEntries(1, 1, 8));
  bench.storage.markCommitted?.(z(1, 5));
  // A lazy store records the marker with its next write.
  await bench.calls.append(sampleEntry(1, 9));
}

async function committedAtMost(bench: Bench, limit: Long, cause: string): Promise<void> {
  const { committed = ZXID_NONE } = await (await bench.restart()).recover();
  check(Long.isLong(committed) && committed.unsigned, 'committed is neither undefined nor an unsigned Long');
  check(
    compareZxid(committed, limit) <= 0,
    `after ${cause}, committed is ${formatZxid(committed)}, beyond ${formatZxid(limit)}`,
  );
}

/** What a store keeps beside the history: the epochs, the configuration, the identity and the markers. */
export const STATE_CASES: Cases = {
  async 'epochs are persisted and never decrease'(bench) {
    await bench.calls.recover();
    await bench.calls.setAcceptedEpoch(4);
    await bench.calls.setCurrentEpoch(3);
    await fails(bench.calls.setAcceptedEpoch(3), 'lowering the accepted epoch');
    await fails(bench.calls.setCurrentEpoch(2), 'lowering the current epoch');
    await fails(bench.calls.setCurrentEpoch(5), 'a current epoch that was not accepted');
    await bench.calls.setCurrentEpoch(3);
    const found = await (await bench.restart()).recover();
    equal([found.acceptedEpoch, found.currentEpoch], [4, 3], 'epochs');
    await fails(bench.calls.setAcceptedEpoch(3), 'lowering the accepted epoch after a restart');
    await fails(bench.calls.setCurrentEpoch(2), 'lowering the current epoch after a restart');
    for (const epoch of [4, 10, 2 ** 31, 2 ** 32 - 1]) {
      await Promise.all([bench.calls.setAcceptedEpoch(epoch), bench.calls.setCurrentEpoch(epoch)]);
      equal(await (await bench.restart()).recover(), { acceptedEpoch: epoch, currentEpoch: epoch }, 'the recovery');
    }
  },

  async 'the last stored configuration is returned when the store is opened'(bench) {
    bench.needs('keepConfig');
    equal(bench.calls.config, undefined, 'the configuration before one is stored');
    await bench.calls.recover();
    for (const text of [
      'server.1=a:1:2\nversion=1',
      ` é e\u0301 日本 😀\r\n'"\\\0\t\n\n`,
      'long\n'.repeat(14_000),
      '007',
      '',
    ]) {
      await bench.calls.keepConfig(text);
      await bench.restart();
      equal(bench.calls.config, text, 'the configuration');
      await bench.calls.recover();
    }
  },

  async 'the last stored identity is recovered, also after a snapshot is installed'(bench) {
    bench.needs('keepIdentity');
    equal((await bench.calls.recover()).identity, undefined, 'the identity of an empty store');
    const { calls } = bench;
    await Promise.all([
      calls.keepIdentity('first'),
      calls.keepIdentity(' second 2 '),
      calls.installSnapshot(new SampleSource(z(1, 5))),
    ]);
    equal((await (await bench.restart()).recover()).identity, ' second 2 ', 'the identity');
    const printable = String.fromCharCode(...Array.from({ length: 95 }, (_, i) => 32 + i));
    for (const text of [printable.repeat(3), '007']) {
      await bench.calls.keepIdentity(text);
      equal((await (await bench.restart()).recover()).identity, text, 'the identity');
    }
  },

  async 'a quarantine empties the history and keeps the accepted epoch, the identity and the configuration'(bench) {
    bench.needs('quarantine');
    const identity = bench.storage.keepIdentity && 'ours';
    const config = bench.storage.keepConfig && 'server.1=a:1:2\nversion=1';
    await bench.calls.recover();
    if (identity !== undefined) await bench.calls.keepIdentity(identity);
    if (config !== undefined) await bench.calls.keepConfig(config);
    await bench.calls.setAcceptedEpoch(3);
    await bench.calls.setCurrentEpoch(1);
    await bench.calls.append(...sampleEntries(1, 1, 5));
    await bench.calls.saveSnapshot(new SampleSource(z(1, 3)));
    const place = await bench.calls.quarantine('diverged');
    check(place === undefined || typeof place === 'string', `the place of a quarantine is ${place}, not a string`);
    for (const found of [await bench.calls.recover(), await (await bench.restart()).recover()]) {
      check(zxidEquals(found.lastZxid, ZXID_NONE), 'the last zxid is zero');
      equal([found.snapshot, found.entries], ['none', []], 'the history');
      equal(
        [found.acceptedEpoch, found.currentEpoch, found.identity, found.whenEmpty],
        [3, 0, identity, 'wait'],
        'the state',
      );
    }
    equal(bench.calls.config, config, 'the configuration');
  },

  async 'after a quarantine a store waits until it gets a snapshot or a current epoch'(bench) {
    bench.needs('quarantine');
    for (const end of [
      () => bench.calls.setCurrentEpoch(1),
      () => bench.calls.installSnapshot(new SampleSource(z(1, 9))),
    ]) {
      await (await bench.restart()).quarantine('corrupt');
      await bench.calls.recover();
      await bench.calls.setAcceptedEpoch(1);
      await bench.calls.append(...sampleEntries(1, 1, 3));
      await bench.calls.saveSnapshot(new SampleSource(z(1, 1)));
      await bench.calls.truncate(z(1, 2));
      await fails(bench.calls.setCurrentEpoch(9), 'a current epoch that was not accepted');
      const broken = new SampleSource(z(1, 9), 1, 1, () => check(false, 'the tree is gone'));
      await fails(bench.calls.installSnapshot(broken), 'installSnapshot of a source that throws');
      equal((await (await bench.restart()).recover()).whenEmpty, 'wait', 'with a part of the history');
      await end();
      equal((await (await bench.restart()).recover()).whenEmpty, undefined, 'after the synchronisation');
    }
  },

  async 'a history that is ahead of its current epoch raises it'(bench) {
    await bench.calls.recover();
    await bench.calls.setAcceptedEpoch(2);
    await bench.calls.append(...sampleEntries(2, 1, 3));
    const found = await (await bench.restart()).recover();
    equal([found.acceptedEpoch, found.currentEpoch], [2, 2], 'epochs');
    await bench.calls.truncate(z(2, 1));
    equal((await (await bench.restart()).recover()).currentEpoch, 2, 'the raised epoch after a truncation');
  },

  async 'a raised epoch is durable'(bench) {
    await bench.calls.recover();
    await bench.calls.setAcceptedEpoch(5);
    await bench.calls.setCurrentEpoch(1);
    await bench.calls.append(sampleEntry(1, 1), sampleEntry(3, 1));
    await (await bench.restart()).recover();
    await bench.calls.truncate(z(1, 1));
    equal(await (await bench.restart()).recover(), { acceptedEpoch: 5, currentEpoch: 3 }, 'the recovery');
  },

  async 'the accepted epoch is never recovered below the history'(bench) {
    await bench.calls.recover();
    await bench.calls.append(sampleEntry(2, 1));
    equal(await (await bench.restart()).recover(), { acceptedEpoch: 2, currentEpoch: 2 }, 'epochs that were never set');
    await bench.calls.setAcceptedEpoch(2);
    await bench.calls.append(sampleEntry(4, 1));
    const recovery = (await bench.restart()).recover();
    if (await settled(recovery)) equal(await recovery, { acceptedEpoch: 4, currentEpoch: 4 }, 'the recovery');
    else await failsWith('CORRUPT', recovery, 'a recovery with inconsistent epochs');
  },

  async 'changes of the history keep the epochs, the identity, the configuration and the owner'(bench) {
    const identity = bench.storage.keepIdentity && 'ours';
    const config = bench.storage.keepConfig && 'version=1';
    await bench.calls.recover();
    if (identity !== undefined) await bench.calls.keepIdentity(identity);
    if (config !== undefined) await bench.calls.keepConfig(config);
    await bench.calls.setAcceptedEpoch(7);
    await bench.calls.setCurrentEpoch(5);
    await bench.calls.append(...sampleEntries(1, 1, 3));
    for (const [method, change] of Object.entries({
      truncate: () => bench.calls.truncate(ZXID_NONE),
      installSnapshot: () => bench.calls.installSnapshot(new SampleSource(z(2, 4))),
      purge: () => bench.calls.purge(1),
    })) {
      await change();
      await fails((await bench.replace()).open(2), `opening it for another server after ${method}`);
      await bench.calls.open();
      equal(await bench.calls.recover(), { acceptedEpoch: 7, currentEpoch: 5, identity }, `after ${method}`);
      equal(bench.calls.config, config, `the configuration after ${method}`);
    }
  },

  async 'a quarantined store keeps its owner, and starts a complete log'(bench) {
    bench.needs('quarantine');
    await bench.calls.recover();
    await bench.calls.installSnapshot(new SampleSource(z(1, 5)));
    await bench.calls.quarantine('corrupt');
    await fails((await bench.replace()).open(2), 'opening it for another server');
    await bench.calls.open();
    await bench.calls.recover();
    await bench.calls.append(...sampleEntries(1, 1, 3));
    await bench.calls.truncate(z(1, 2));
    equal((await bench.calls.recover()).entries, shown(1, 1, 2), 'entries');
  },

  async 'a committed marker exceeds neither what was marked nor the history'(bench) {
    await markFifthOfNine(bench);
    await committedAtMost(bench, z(1, 5), 'markCommitted');
    bench.storage.markCommitted?.(z(1, 20));
    await bench.calls.append(sampleEntry(1, 10));
    await committedAtMost(bench, z(1, 10), 'a marker beyond the log');
  },

  async 'truncate forgets a committed marker that it removes'(bench) {
    await markFifthOfNine(bench);
    await bench.calls.truncate(z(1, 2));
    await bench.calls.append(...sampleEntries(1, 3, 9, 'other'));
    await committedAtMost(bench, z(1, 2), 'truncate');
  },

  async 'installSnapshot forgets a committed marker that it removes'(bench) {
    await markFifthOfNine(bench);
    await bench.calls.installSnapshot(new SampleSource(z(1, 2)));
    await bench.calls.append(...sampleEntries(1, 3, 9, 'other'));
    await committedAtMost(bench, z(1, 2), 'installSnapshot');
  },

  async 'quarantine forgets the committed marker'(bench) {
    bench.needs('quarantine');
    await markFifthOfNine(bench);
    await bench.calls.quarantine('diverged');
    await bench.calls.recover();
    await bench.calls.append(...sampleEntries(1, 1, 9, 'other'));
    await committedAtMost(bench, ZXID_NONE, 'quarantine');
  },
};
