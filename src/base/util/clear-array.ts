import { THRESHOLDS } from './thresholds.ts';

/** Empties an array that is refilled for every request. Setting its length would call into V8 and free its storage. */
export function clearArray(items: unknown[]): void {
  if (items.length > THRESHOLDS.queueSlack) items.length = 0;
  else while (items.length > 0) items.pop();
}
