import { amongZnodes, BOTH, type Case, REPLICAS, SESSIONS, timed } from './case.ts';
import { Arrivals, all, countOf, fill, inBatches, nothing, range } from './shapes.ts';

/* Watches and change streams. */

const RECURSIVE = { recursive: true };

export const WATCHES: readonly Case[] = [
  amongZnodes('n one-shot watches are set and fire, each', SESSIONS, 100, (stage, n) => {
    const [{ session, path }, events] = [stage, new Arrivals()];
    return stage.repeat(n, async () => {
      await all(n, (i) => session.getData(`${path}/key-${i}`, { watch: events.arrive }));
      await events.after(n, () => all(n, (i) => session.setData(`${path}/key-${i}`, 'x')));
    });
  }),
  timed('setData beside n recursive watches', SESSIONS, 300, async (stage, n) => {
    const { session, path, signal } = stage;
    await fill(stage, 32);
    for (const i of range(n)) session.watch(`${path}/key-${i}`, nothing, { ...RECURSIVE, signal });
    return stage.repeat(32, () => all(32, (i) => session.setData(`${path}/key-${i}`, 'x')));
  }),
  timed('n watches of one path come, fire and go, each', SESSIONS, 300, async (stage, n) => {
    const [{ session, path }, events] = [stage, new Arrivals()];
    await fill(stage, 0);
    return stage.repeat(n, async () => {
      const cancels = range(n).map(() => session.watch(path, () => events.arrive()));
      await events.after(n, () => session.setData(path, 'x'));
      for (const cancel of cancels) cancel();
    });
  }),
  timed('a write that n sessions watch, each', BOTH, 20, async (stage, n) => {
    const [{ path }, events] = [stage, new Arrivals()];
    await fill(stage, 0);
    const sessions = await stage.sessions(n);
    for (const session of sessions) session.watch(path, events.arrive);
    await all(n, (i) => sessions[i].exists(path));
    return stage.repeat(n, () => events.after(n, () => stage.session.setData(path, 'x')));
  }),
  amongZnodes('node.watch iterates a burst of n, each', REPLICAS, 500, (stage, n) => {
    const { node, session, path, signal } = stage;
    const events = node.watch(path, { ...RECURSIVE, signal });
    return stage.repeat(n, async () => {
      await inBatches(n, (i) => session.setData(`${path}/key-${i}`, 'x'));
      for (const _ of range(n)) await events.next();
    });
  }),
  amongZnodes('change stream copies n znodes, each', REPLICAS, 2000, (stage, n) =>
    stage.once(n, async () => {
      for await (const _ of stage.node.changes(stage.path)) break;
    }),
  ),
  timed('change stream replays n writes, each', REPLICAS, 1000, async (stage, n) => {
    const { node, session, path } = stage;
    await fill(stage, 0);
    const since = node.tree.lastZxid;
    await inBatches(n, () => session.setData(path, 'x'));
    return stage.once(n, async () => {
      let left = n;
      for await (const { changes } of node.changes(path, { since })) if ((left -= changes.length) === 0) break;
    });
  }),
  timed('setData beside n change streams of other paths', REPLICAS, 10, async (stage, n) => {
    const { node, session, path, signal } = stage;
    await fill(stage, 0);
    stage.background(all(n, (i) => countOf(node.changes(`${path}-${i}`, { signal }))));
    return stage.repeat(32, () => all(32, () => session.setData(path, 'x')));
  }),
];
