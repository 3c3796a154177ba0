export type { DeadLetter } from './dead-letters.ts';
export type { Delivery } from './delivery.ts';
export type { OrderingKeyState } from './inspection.ts';
export type { Intervention } from './interventions.ts';
export {
  type PutOptions,
  type PutWithIdOptions,
  Queue,
  type QueueCounts,
  type QueueEvents,
  type QueueOptions,
} from './queue.ts';
export type { WorkOptions } from './worker.ts';
