/**
 * Coordination services built on sessions: locks, elections, groups, queues, barriers, schedules and shared values.
 *
 * @module zab-ensemble/recipes
 */

export type { KeptSession, KeptSessionEvents, WaitOptions } from '../api/kept-session.ts';
export { type KeepOptions, keepSession } from '../client/kept/kept-session.ts';
export * from './barriers/index.ts';
export * from './groups/index.ts';
export * from './locks/index.ts';
export * from './map/index.ts';
export * from './mirror/index.ts';
export * from './partitioner/index.ts';
export * from './queues/index.ts';
export type { RecipeEvents } from './runtime/events.ts';
export type { WriteOptions } from './runtime/fence.ts';
export * from './schedules/index.ts';
export * from './topics/index.ts';
export * from './values/index.ts';
