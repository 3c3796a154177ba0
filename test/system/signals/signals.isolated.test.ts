import { describe, expect, test } from 'vitest';
import { createEnsembleNode, type NodeEvents } from '../../../src/index.ts';
import { fleetOverview } from '../../../src/operations/admin/fleet-overview.ts';
import { fleetOf } from '../../../src/operations/fleet/autopilot-service.ts';
import { listFiles, readText } from '../../repo/files.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { has } from '../../support/prerequisites.ts';
import { sample, THREAD_FIRST } from '../../support/thorough.ts';
import { eventually } from '../../support/waiting.ts';
import { ask } from '../../unit/operations/admin/http.ts';
import { CONDITIONS } from './conditions.ts';
import { MINUTE, parseMetrics, RULES, type Sample, WatchedFleet } from './watched-fleet.ts';

/* Every signal that the manual tells operators to watch responds to its condition. */

const words = (text = ''): string[] => text.match(/\w+/g) ?? [];

/** A summary is represented by its sum. NaN if the metric is absent. */
const valueIn = (sample: Sample | undefined, name: string): number =>
  sample?.[`${name}_sum`] ??
  Object.entries(sample ?? {}).find(([key]) => key.split('{')[0] === name)?.[1] ??
  Number.NaN;

const splitsShown = ({ sim, running }: WatchedFleet, canMonitor = true) =>
  sim.run(
    Promise.all(running.map(async ({ host }) => (await fleetOverview(host!, fleetOf(host!)!, canMonitor)).split)),
  );

describe.runIf(has('promtool')).each(THREAD_FIRST)('thread: %s', (thread) => {
  const threadLatency = thread ? ([0.5, 0.5] as const) : undefined;

  test.for(sample(Object.entries(CONDITIONS), 3))('%s', async ([, condition]) => {
    const { options, prepare, cause, rises, falls, events, warning, alerts } = condition;
    using fleet = new WatchedFleet({ ensemble: options, threadLatency });
    const { sim, lines } = fleet;
    await sim.start();
    await sim.run(async () => prepare?.(fleet));
    await sim.advance(3000);
    const before = await fleet.record();
    fleet.hold();
    fleet.expectAlerts([]);
    if (warning) expect(lines.join('\n')).not.toMatch(warning);
    const unheard = new Set(words(events) as (keyof NodeEvents)[]);
    for (const { node } of fleet.running) for (const event of unheard) node!.on(event, () => unheard.delete(event));

    await sim.run(cause(fleet));
    // A thread sends its metrics twice a second.
    await sim.advance(600);
    const during = [...(await fleet.record())];
    const changes = (name: string) => during.map(([id, now]) => valueIn(now, name) - valueIn(before.get(id), name));
    expect(words(rises).filter((name) => !changes(name).some((change) => change > 0))).toEqual([]);
    expect(words(falls).filter((name) => !changes(name).some((change) => change < 0))).toEqual([]);
    expect([...unheard]).toEqual([]);
    if (warning) expect(lines.join('\n')).toMatch(warning);
    if (alerts === undefined) return;
    fleet.hold();
    fleet.expectAlerts(words(alerts));
    fleet.checkAlerts();
  });
});

// page-fleet.long.test.ts has a split of real instances, also with threads.
test.runIf(has('promtool'))('a split shows on both sides for as long as it lasts', async () => {
  using fleet = new WatchedFleet();
  const { sim } = fleet;
  const nextMinute = () => sim.advance(MINUTE).then(() => fleet.record());
  await sim.start();
  await fleet.foundAnother();
  let before = await fleet.record();
  fleet.hold();
  fleet.expectAlerts([]);
  fleet.dns = () => fleet.running.map(({ address }) => address);
  for (let minute = 0; minute < 4; minute++) {
    const now = await nextMinute();
    for (const name of ['foreignRefusals', 'foreign_refusals_count'])
      for (const [id, sample] of before) expect(now.get(id)![name]).toBeGreaterThan(sample[name]);
    expect(await splitsShown(fleet)).toEqual(Array(6).fill(expect.stringContaining('Decide whose data to keep')));
    expect(fleet.lines.splice(0).join()).toContain('two ensembles have the name shop');
    fleet.expectAlerts(['FleetIsSplit']);
    before = now;
  }
  expect(await splitsShown(fleet, false)).toEqual(Array(6).fill(expect.stringMatching(/^two ensembles\D*$/)));
  await sim.run(Promise.all(fleet.outsiders.splice(0).map((outsider) => outsider.stop())));
  await nextMinute();
  expect(await splitsShown(fleet)).toEqual(Array(3).fill(undefined));
  for (let minute = 0; minute < 3; minute++) await nextMinute();
  fleet.expectAlerts([]);
  fleet.checkAlerts();
});

test.runIf(has('promtool')).each([1, 3])(
  'a fleet of %i whose store has never taken a backup raises the alert',
  async (voters) => {
    using fleet = new WatchedFleet({ fleet: { voters }, servers: voters });
    // Several founders would not start with such a store, and the first backup is due later.
    await fleet.sim.start();
    fleet.store.broken.add('write');
    await fleet.sim.advance(MINUTE);
    for (const sample of (await fleet.record()).values()) expect(sample).toHaveProperty('backup_age_seconds');
    fleet.hold();
    fleet.expectAlerts(['BackupIsOld', ...(voters === 1 ? ['FleetCannotLoseAVoter', 'FleetCannotLoseAMachine'] : [])]);
    fleet.checkAlerts();
  },
);

test.runIf(has('promtool'))('a fleet whose instances have all vanished raises the alerts', async () => {
  using fleet = new WatchedFleet();
  await fleet.sim.start();
  await fleet.sim.advance(3000);
  await fleet.record();
  for (const id of fleet.sim.servers) fleet.sim.crash(id);
  expect((await fleet.record()).size).toBe(0);
  fleet.expectAlerts([]);
  fleet.hold();
  fleet.expectAlerts(['FleetCannotLoseAVoter', 'BackupIsOld']);
  fleet.checkAlerts();
});

test('a real process reports its budget, its heap and a blocked event loop', async () => {
  const memoryBudget = 2 ** 22;
  await using node = await createEnsembleNode({
    dataDir: temporaryDirectory('signals'),
    prometheus: { port: 0 },
    memoryBudget,
  });
  const scrape = async () => parseMetrics((await ask(node.ports.prometheus!, '/metrics')).text);
  const before = await scrape();
  expect([node.metrics().memoryBudget, before.memory_budget_bytes]).toEqual([memoryBudget, memoryBudget]);
  expect(before['jvm_memory_bytes_used{area="heap"}']).toBeGreaterThan(0);
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1200);
  const paused = (sample: Sample) => valueIn(sample, 'jvm_pause_time_ms');
  await eventually('the pause', async () => paused(await scrape()) > paused(before));
});

/** The signals that have a test of their own, by its file. */
const OWN_TESTS = {
  'test/system/signals/signals.isolated.test.ts': `FleetIsSplit foreignRefusals foreign_refusals_count memoryBudget
    memory_budget_bytes jvm_pause_time_ms`,
  'test/unit/server/client-port/bounds.long.test.ts': 'clientBytesToSend',
};

/** Events of sessions and watches, which the pages for operators mention but which only an application handles. */
const FOR_APPLICATIONS = 'overflow failed lost session';

const quoted = (text: string): string[] => text.match(/(?<=`)\w+(?=`)/g) ?? [];

/** The names in the manual's tables of metrics, and those that its pages for operators call a metric or an event. */
function documented(): string[] {
  const pages = listFiles().filter((path) => /^(?:README|docs\/(?!internals).*)\.md$/.test(path));
  return pages.flatMap((path) => {
    const page = readText(path);
    const tables = (head: string) =>
      page.match(new RegExp(`^\\| (?:${head}) \\|.*\n(?:\\|.*\n)+`, 'gm'))?.join('') ?? '';
    const noun = /operations|production/.test(path) ? '(?:metric|event)s?' : 'metrics?';
    const list = '(?:`\\w+`(?:, | and )?)+';
    const sentences = page.match(new RegExp(`${noun}(?:\\]\\S+)? ${list}|${list} ${noun}`, 'g')) ?? [];
    const firstCells = tables('Metric|Useful to watch').match(/^\|[^|]*/gm) ?? [];
    return quoted([...firstCells, tables('Kind \\| Names'), ...sentences].join());
  });
}

test('every alerting rule and every documented signal has a test', () => {
  for (const [file, names] of Object.entries(OWN_TESTS))
    expect(words(readText(file).split('const OWN_TESTS')[0])).toEqual(expect.arrayContaining(words(names)));
  const caused = Object.values(CONDITIONS).flatMap(({ rises, falls, events, alerts }) => [
    rises,
    falls,
    events,
    alerts,
  ]);
  const tested = words([...caused, ...Object.values(OWN_TESTS), FOR_APPLICATIONS].join());
  const signals = [...readText(RULES).match(/(?<=alert: )\S+/g)!, ...documented()];
  expect(signals).toEqual(expect.arrayContaining(words('queued fsynctime repairs_count queue_depth dataError role')));
  expect(signals.filter((name) => !tested.includes(name))).toEqual([]);
});
