export type { TopicMessage } from './subscription.ts';
export { type SubscribeOptions, Topic, type TopicOptions } from './topic.ts';
