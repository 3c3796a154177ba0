export type { MapChange } from './contents.ts';
export type { MapListOptions } from './list-options.ts';
export { SharedMap, type SharedMapEvents, type SharedMapOptions } from './shared-map.ts';
export type { MapTransaction, MapWriteOptions } from './transaction.ts';
