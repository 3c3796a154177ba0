export { Partitioner, type PartitionerEvents, type PartitionerOptions } from './partitioner.ts';
