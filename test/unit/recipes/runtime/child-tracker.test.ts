import { setImmediate as nextTurn } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { type Session, systemClock, type WatchEvent } from '../../../../src/index.ts';
import { ChildTracker, type ReadReply } from '../../../../src/recipes/runtime/watches/child-tracker.ts';

/** Tracks the names below /a. The test delivers the events and the list. */
class Names extends ChildTracker {
  readonly names = new Set(['gone']);
  protected childrenOf = () => this.names;
  protected missing = (path: string) => void this.names.delete(path.slice(3));
  protected refused() {}
  protected override present = (name: string) => void this.names.add(name);
  protected override read = () => new Promise<ReadReply>(() => {});

  constructor() {
    super({ watch: () => () => {} } as unknown as Session, '/a', systemClock());
    this.watch();
  }

  event(type: WatchEvent['type'], path: string) {
    this.receive({ type, path } as WatchEvent);
  }

  /** The reply is applied after the caller's next `await`. */
  list(...children: string[]) {
    return this.fetch('/a', false, async () => ({ children }));
  }

  scansAfterWanting(isScan: boolean) {
    this.want('/a', isScan);
    return this.isScanning;
  }
}

// Otherwise a cut would replace the rest of the scan, and the copy would keep outdated znodes.
it('is scanning while a scan waits for an earlier read of its znode', () => {
  const tracker = new Names();
  expect([false, false, true].map((isScan) => tracker.scansAfterWanting(isScan))).toEqual([false, false, true]);
});

it('corrects a list by the events since its request', async () => {
  const tracker = new Names();
  const listing = tracker.list('kept', 'old');
  tracker.event('deleted', '/a/old');
  tracker.event('created', '/a/new');
  tracker.event('created', '/a/new/deeper');
  await listing;
  expect(tracker.names).toEqual(new Set(['kept', 'new']));
});

it('trusts the list without a recursive watch, which alone reports that a child was recreated', async () => {
  const tracker = new Names();
  const listing = tracker.list('x', 'y');
  tracker.event('deleted', '/a/x');
  tracker.unwatch();
  tracker.event('deleted', '/a/y');
  await listing;
  expect(tracker.names).toEqual(new Set(['x', 'y']));
});

it('ignores a list that was requested before an overflow', async () => {
  const tracker = new Names();
  const listing = tracker.list('stale');
  tracker.event('overflow', '/a');
  await listing;
  expect(tracker.names).not.toContain('stale');
});

describe('between the slices of a long list', () => {
  const all = Array.from({ length: 5000 }, (_, i) => `${i}`);

  /** Calls `act` when the first names are in the copy. */
  async function interrupt(act: (tracker: Names) => void): Promise<Set<string>> {
    const tracker = new Names();
    const listing = tracker.list(...all);
    await nextTurn();
    tracker.event('created', '/a/early');
    while (!tracker.names.has('0')) await nextTurn();
    expect(tracker.names.has('4999')).toBe(false);
    act(tracker);
    await listing;
    return tracker.names;
  }

  it('events override the rest', async () => {
    const names = await interrupt((tracker) => {
      for (const name of ['0', '4998', '4999']) tracker.event('deleted', `/a/${name}`);
      for (const name of ['4998', 'late']) tracker.event('created', `/a/${name}`);
    });
    expect([...names].sort()).toEqual([...all.slice(1, -1), 'early', 'late'].sort());
  });

  it('an overflow discards the rest', async () => {
    expect((await interrupt((tracker) => tracker.event('overflow', '/a'))).has('4999')).toBe(false);
  });

  it('no cut can replace the rest', async () => {
    await interrupt((tracker) => expect(tracker.scansAfterWanting(false)).toBe(true));
  });
});
