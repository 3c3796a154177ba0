export { frozenZxid as fencingToken } from './zxid.ts';
