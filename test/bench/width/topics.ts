import * as recipes from 'zab-ensemble/recipes';
import { BOTH, type Case, REPLICAS, SESSIONS, timed } from './case.ts';
import { Arrivals, all, document, fill } from './shapes.ts';
import type { Stage } from './stage.ts';

// An earlier release, which `--against` loads, has no Topic to import by name.
const { json, SharedMap, Topic } = recipes;

const topicOf = ({ session, path }: Stage, name: unknown = '') =>
  new Topic(session, `${path}/topic${name}`, { codec: json() });

/** Tells of each message in the background. */
function listen(stage: Stage, topic: recipes.Topic<unknown>, arrivals?: Arrivals): void {
  const loop = async (): Promise<void> => {
    for await (const _ of topic.subscribe({ signal: stage.signal })) arrivals?.arrive();
  };
  stage.background(loop());
}

export const TOPICS: Case[] = [
  timed('Topic.publish, n at once, each', SESSIONS, 1000, (stage, n) => {
    const topic = topicOf(stage);
    return stage.repeat(n, () => all(n, (i) => topic.publish(i)));
  }),
  timed('Topic.publish on n topics, each', BOTH, 100, (stage, n) =>
    stage.repeat(n, () => all(n, (i) => topicOf(stage, i).publish(i))),
  ),
  timed('Topic, a message of n KB is delivered, per KB', REPLICAS, 20, (stage, n) => {
    const [topic, arrivals, value] = [topicOf(stage), new Arrivals(), document(n)];
    listen(stage, topic, arrivals);
    return stage.repeat(n, () => arrivals.after(1, () => topic.publish(value)));
  }),
  timed('Topic, 10 messages reach n subscribers, each', REPLICAS, 300, (stage, n) => {
    const [topic, arrivals] = [topicOf(stage), new Arrivals()];
    for (let i = 0; i < n; i++) listen(stage, topic, arrivals);
    return stage.repeat(10 * n, () => arrivals.after(10 * n, () => all(10, (i) => topic.publish(i))));
  }),
  timed('Topic replays n messages, each', REPLICAS, 3000, async (stage, n) => {
    const [topic, since] = [topicOf(stage), stage.node.tree.lastZxid];
    await all(n, (i) => topic.publish(i));
    return stage.once(n, async () => {
      for await (const { value } of topic.subscribe({ since })) if (value === n - 1) break;
    });
  }),
  timed('setData beside n subscriptions', REPLICAS, 1000, async (stage, n) => {
    await fill(stage, 0);
    for (let i = 0; i < n; i++) listen(stage, topicOf(stage, i));
    return stage.repeat(32, () => all(32, () => stage.session.setData(stage.path, 'x')));
  }),
  timed('tx.publish, n transactions at once, each', BOTH, 100, async (stage, n) => {
    const map = stage.own(await SharedMap.open(stage.session, `${stage.path}/map`, { codec: json() }));
    const topic = topicOf(stage);
    const write = (i: number) => map.transaction((tx) => void [tx.set(`${i}`, i), tx.publish(topic, i)]);
    return stage.repeat(n, () => all(n, write));
  }),
];
