import type Long from 'long';
import { copyOfZxid } from './zxid.ts';

/** The fencing token for a zxid. Each is an object of its own, because a fenced write finds its hold by that object. */
export const fencingToken = (zxid: Long): Long => Object.freeze(copyOfZxid(zxid));
