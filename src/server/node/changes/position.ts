import type Long from 'long';
import { formatZxid, type LongInput, longOf } from '../../../base/model/zxid.ts';
import { show } from '../../../base/validation/values.ts';
import { badArgument } from '../../../client/session/arguments.ts';

/** A point in the history of an ensemble. Zxids alone repeat in a fleet that was founded again. */
export interface Position {
  readonly zxid: Long;
  readonly ensembleId: string | undefined;
  /** How many messages of a topic in the next transaction precede it. */
  readonly messages?: number;
}

export const formatPosition = (zxid: Long, ensembleId: string | undefined): string =>
  ensembleId === undefined ? formatZxid(zxid) : `${formatZxid(zxid)}@${ensembleId}`;

/** Reads the option `since`. */
export function checkedPosition(since: LongInput, path: string): Position {
  const [, text, ensembleId] = (typeof since === 'string' && /^(.*)@([\da-f]{16})$/.exec(since)) || [];
  const zxid = longOf(text ?? since);
  if (zxid === undefined) throw badArgument(`since must be an earlier position or a zxid, not ${show(since)}`, path);
  return { zxid, ensembleId };
}

/** Like {@link checkedPosition}, for a topic. */
export function checkedMessagePosition(since: LongInput, path: string): Position {
  const [, text, count = 0] = (typeof since === 'string' && /^(0x.*)\.(\d{1,9})$/.exec(since)) || [];
  return { ...checkedPosition(text ?? since, path), messages: Number(count) };
}
