export { Partitioner, type PartitionerOptions } from './partitioner.ts';
