export { bytes, type Codec, decimal, int, json, long, type SchemaCodec, text } from './codecs.ts';
export { Counter, type CounterOptions } from './counter.ts';
export { IdAllocator, type IdAllocatorOptions } from './id-allocator.ts';
export type { LiveValue, LiveValueEvents } from './live-value.ts';
export { SharedValue, type SharedValueOptions } from './shared-value.ts';
export type { StandardSchema } from './standard-schema.ts';
export type { Versioned } from './value-znode.ts';
