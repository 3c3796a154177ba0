export { Partitioner, type PartitionerOptions } from './partitioner.ts';
export {
  type CronScheduleOptions,
  type Occurrence,
  Schedule,
  type ScheduleEvents,
  type ScheduleOptions,
} from './schedule.ts';
