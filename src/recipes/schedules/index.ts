export type { Occurrence } from './attempt.ts';
export type { ScheduledRun } from './runs.ts';
export {
  type CronScheduleOptions,
  Schedule,
  type ScheduleEvents,
  type ScheduleOptions,
} from './schedule.ts';
