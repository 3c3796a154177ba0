import { THRESHOLDS } from '../../../../src/base/util/thresholds.ts';
import type { RunControl } from '../../../../src/testing/explore/run.ts';
import { Violation } from '../../../../src/testing/probes/probe.ts';
import type { Simulator } from '../../../../src/testing/simulator.ts';
import type { Chance } from '../../../../src/testing/time/chance.ts';
import { Packet } from '../../../../src/zab/messages.ts';
import { SCALED } from '../scarce-plans.ts';

const VALUE = 'x'.repeat(1000);
const WRITERS = 4;
/**
 * A container of 256 MiB with nothing to spare, at a scale of 1 to 100: its learners can have 120 values. A running
 * server does not read the share of its cache again, so that is set too.
 */
const SMALL_CONTAINER = { accountBytes: 640_000, commitLogBytes: 20_000 };
/** The member can fail twice with the log and once with a snapshot. */
const ATTEMPTS = 4;
/** The time that it has for all of them, in ms. */
const BOUND = 10_000;
/** The pause between writes until the member has found the leader, in ms. It only keeps the run short. */
const IDLE_PAUSE = 100;

/**
 * MemberRejoins: a member that has missed writes returns while they continue, at a rate that it could follow before.
 * The leader has a small account, and can read its log more slowly than it writes, as in a busy event loop. All servers
 * must serve at the start. Resolves to the number of synchronisations that the member began.
 */
export async function returnUnderWrites(sim: Simulator, control: RunControl, chance: Chance): Promise<number> {
  Object.assign(THRESHOLDS, SCALED, SMALL_CONTAINER, { fileReadBytes: chance.pick([30, 100, 10_000]) });
  const leader = sim.leader!;
  const member = chance.pick(sim.servers.filter((id) => id !== leader));
  const session = await sim.openSession(leader);
  const keys = chance.pick([1, 10, 40]);
  await session.create('/steady');
  for (let i = 0; i < keys; i++) await session.create(`/steady/${i}`, VALUE);
  let written = 0;
  const write = (): Promise<unknown> => session.setData(`/steady/${written++ % keys}`, VALUE);
  const writeUntil = (isDone: () => boolean): Promise<unknown> =>
    Promise.all(
      Array.from({ length: WRITERS }, async () => {
        while (!isDone()) await write();
      }),
    );

  control.calmExcept([member]);
  const missed = chance.pick([5, 50, 150]);
  await writeUntil(() => written >= missed);
  const disk = sim.disk(leader);
  const { latency } = disk;
  disk.latency = { ...latency, cached: [0.5, 2] };
  let attempts = 0;
  sim.addProbe({ received: (from, _to, _link, { type }) => from === member && type === Packet.ACKEPOCH && attempts++ });
  control.calm();
  const deadline = sim.now + BOUND;
  const isBack = (): boolean => sim.isUp(member) && sim.serves(member, leader);
  const isOver = (): boolean => isBack() || attempts > ATTEMPTS || sim.now > deadline;
  while (attempts === 0 && !isOver()) {
    await write();
    await sim.until(() => attempts > 0, IDLE_PAUSE).catch(() => {});
  }
  await writeUntil(isOver);
  if (!isBack())
    throw new Violation('MemberRejoins', `server ${member} is not back after ${attempts} attempts; ${sim.states()}`);
  disk.latency = latency;
  await session.close();
  return attempts;
}
