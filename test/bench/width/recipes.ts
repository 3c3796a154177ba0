import {
  Counter,
  Group,
  IdAllocator,
  json,
  keepSession,
  mirrorTree,
  Partitioner,
  Registration,
  Schedule,
  ServiceDiscovery,
  SharedValue,
} from 'zab-ensemble/recipes';
import { eventually } from '../../support/waiting.ts';
import { BOTH, type Case, NODE, SESSIONS, timed } from './case.ts';
import { Arrivals, all, document, fill, nothing, range, untilAborted } from './shapes.ts';
import type { Stage } from './stage.ts';

/* Values, groups, partitioners, schedules, mirrors and kept sessions. */

const VALUES: Case[] = [
  timed('Counter.add, n at once, each', SESSIONS, 100, (stage, n) => {
    const counter = new Counter(stage.session, stage.path);
    return stage.repeat(n, () => all(n, () => counter.add()));
  }),
  timed('Counter.add on n counters, each', BOTH, 30, (stage, n) =>
    stage.repeat(n, () => all(n, (i) => new Counter(stage.session, `${stage.path}/${i}`).add())),
  ),
  timed('Counter.add by n sessions, each', BOTH, 10, async (stage, n) => {
    const counters = (await stage.sessions(n)).map((session) => new Counter(session, stage.path));
    return stage.repeat(n, () => all(n, (i) => counters[i].add()));
  }),
  timed('SharedValue.update of n KB, per KB', SESSIONS, 20, (stage, n) => {
    const value = new SharedValue(stage.session, stage.path, { codec: json<object>(), initial: document(n) });
    return stage.repeat(n, (turn) => value.update((old) => ({ ...old, turn })));
  }),
  timed('SharedValue.set with n followers, each', BOTH, 20, async (stage, n) => {
    const value = new SharedValue(stage.session, stage.path, { codec: json<number>(), initial: -1 });
    const changes = new Arrivals();
    await all(n, async () => stage.own(await value.follow()).on('change', changes.arrive));
    return stage.repeat(n, (turn) => changes.after(n, () => value.set(turn)));
  }),
  timed('IdAllocator.next, n at once, each', SESSIONS, 500, (stage, n) => {
    const ids = new IdAllocator(stage.session, stage.path, { block: 100 });
    return stage.repeat(n, () => all(n, () => ids.next()));
  }),
];

async function providers(stage: Stage, count: number): Promise<ReturnType<ServiceDiscovery['instancesOf']>> {
  const services = new ServiceDiscovery(stage.session, stage.path);
  for (const i of range(count)) stage.own(services.register({ name: 'mail', id: `${i}`, address: 'host', port: 25 }));
  const mail = stage.own(services.instancesOf('mail'));
  await mail.when((instances) => instances.length === count);
  return mail;
}

const GROUPS: Case[] = [
  timed('Group, join and leave beside n members', SESSIONS, 50, async (stage, n) => {
    const group = stage.own(new Group(stage.session, stage.path));
    for (const i of range(n)) stage.own(group.join(`member-${i}`));
    await group.when((members) => members.length === n);
    return stage.repeat(1, async () => {
      const membership = group.join('guest');
      await group.when((members) => members.length > n);
      await membership.close();
      await group.when((members) => members.length === n);
    });
  }),
  timed('services, n register and are seen, each', SESSIONS, 50, (stage, n) =>
    stage.once(n, () => providers(stage, n)),
  ),
  timed('services, choose among n', NODE, 50, async (stage, n) => {
    const mail = await providers(stage, n);
    mail.avoid(mail.choose()!, 60_000);
    return stage.read(() => mail.choose());
  }),
  timed('Registration.update beside n others', BOTH, 50, async (stage, n) => {
    const entries = range(n).map((i) => stage.own(new Registration(stage.session, `${stage.path}/${i}`, 'idle')));
    await all(n, (i) => entries[i].ready());
    return stage.repeat(1, (turn) => entries[0].update(`busy ${turn}`));
  }),
  timed('Partitioner starts n items, each', SESSIONS, 100, (stage, n) => {
    const [{ session, path, signal }, items] = [stage, new Arrivals()];
    const partitioner = new Partitioner(session, path, range(n).map(String));
    const work = (_item: string, hold: { signal: AbortSignal }): Promise<unknown> => {
      items.arrive();
      return untilAborted(hold);
    };
    return stage.once(n, () => items.after(n, () => stage.background(partitioner.run(work, { signal }))));
  }),
];

/** Starts `count` schedules that are not due for long. */
export async function startSchedules(stage: Stage, count: number): Promise<void> {
  const { node, session, path, signal } = stage;
  const times = { cron: '30 2 1 JAN *', timeZone: 'Europe/Berlin' };
  for (const i of range(count)) stage.background(new Schedule(session, `${path}/${i}`, times).run(nothing, { signal }));
  await eventually('the schedules', () => range(count).every((i) => node.tree.exists(`${path}/${i}/last`)));
}

const SCHEDULES: Case[] = [
  timed('Schedule, n start with cron, each', BOTH, 10, (stage, n) => stage.once(n, () => startSchedules(stage, n))),
  timed('Schedule, a run of one of n', SESSIONS, 10, async (stage, n) => {
    const [{ session, path, signal }, runs] = [stage, new Arrivals()];
    const schedules = range(n).map((i) => new Schedule(session, `${path}/${i}`, { every: 100 }).on('missed', nothing));
    await runs.after(n, () => stage.background(all(n, (i) => schedules[i].run(runs.arrive, { signal }))));
    return stage.once(2 * n, () => runs.after(2 * n, nothing));
  }),
  timed('Schedule, a run and its history, keep n', BOTH, 10, async (stage, n) => {
    const [{ session, path, signal }, runs] = [stage, new Arrivals()];
    const schedule = new Schedule(session, path, { every: 2, keep: n }).on('missed', nothing);
    await runs.after(n, () => stage.background(schedule.run(runs.arrive, { signal })));
    return stage.once(10, () => runs.after(10, () => schedule.history()));
  }),
];

const MIRRORS: Case[] = [
  timed('mirror loads n znodes, each', ['network'], 2000, async (stage, n) => {
    await fill(stage, n);
    return stage.once(n, () => stage.own(mirrorTree(stage.source, stage.path)).ready());
  }),
  timed('mirror shows a write among n znodes', SESSIONS, 1000, async (stage, n) => {
    await fill(stage, n);
    const [{ session, path }, mirror] = [stage, stage.own(mirrorTree(stage.source, stage.path))];
    await mirror.ready();
    return stage.repeat(1, (turn) =>
      session.create(`${path}/new-${turn}`).then(() => mirror.reached(session.lastZxid)),
    );
  }),
  timed('mirror follows n new znodes that are written four times, each', BOTH, 300, async (stage, n) => {
    await fill(stage, 0);
    const [{ session, path }, mirror] = [stage, stage.own(mirrorTree(stage.source, stage.path))];
    await mirror.ready();
    return stage.once(n, async () => {
      await all(n, async (i) => {
        await session.create(`${path}/new-${i}`);
        for (const data of ['a', 'b', 'c']) await session.setData(`${path}/new-${i}`, data);
      });
      await mirror.reached(session.lastZxid);
    });
  }),
  timed('a write that the mirrors of n sessions show, each', ['network'], 20, async (stage, n) => {
    await fill(stage, 0);
    const [{ session, path }, changes] = [stage, new Arrivals()];
    const mirrors = (await stage.sessions(n)).map((other) => stage.own(mirrorTree(other, path)));
    await all(n, (i) => mirrors[i].on('change', changes.arrive).ready());
    return stage.repeat(n, () => changes.after(n, () => session.setData(path, 'x')));
  }),
];

const KEPT = timed('keepSession, n calls wait for a session, each', BOTH, 4000, (stage, n) => {
  const kept = stage.own(keepSession((signal) => stage.server.openSession({ signal })));
  return stage.once(n, () => all(n, () => kept.ready()));
});

export const RECIPES: readonly Case[] = [...VALUES, ...GROUPS, ...SCHEDULES, ...MIRRORS, KEPT];
