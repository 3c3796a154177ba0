import type { MultiOperation } from '../../api/operations.ts';
import { nameOf } from '../../base/model/map-keys.ts';
import { IncrementOf } from '../runtime/writer/increments.ts';
import { OPERATION_BYTES, type Section, SHARED_BYTES } from '../runtime/writer/plan.ts';
import type { CallTerms, WriteCall } from '../runtime/writer/write-call.ts';
import type { MapParts } from './draft.ts';
import { addPut, type Put } from './entry-writes.ts';

/** A `set` has a `put`, and an `increment` has an addition. */
type BlindCall = WriteCall<CallTerms & { readonly put?: Put }>;

const isSet = ({ write }: BlindCall): boolean => write.addition === undefined;

/**
 * Takes the first calls of each key that are of one kind. A section stores their last value, or an increment adds their
 * amounts. The calls of a key must be adjacent.
 */
export function divideBlind<Call extends BlindCall>(
  parts: MapParts<unknown, never>,
  all: readonly Call[],
): { calls: Call[]; mixed: Call[]; sections: Section<Call>[]; increments: IncrementOf<Call>[] } {
  const taken: Call[] = [];
  const mixed: Call[] = [];
  const sections: Section<Call>[] = [];
  const increments: IncrementOf<Call>[] = [];
  parts.contents.apply();
  for (let from = 0, end = 0, bytes = 0; from < all.length && bytes <= 2 * SHARED_BYTES; from = end) {
    const key = all[from].key as string;
    let changes = 0;
    let next = from + 1;
    for (end = next; all[end]?.key === key; end++) {
      if (isSet(all[end]) !== isSet(all[end - 1])) changes++;
      if (changes === 0) next++;
    }
    // Calls that alternate would need a round each, whereas a reading round takes them all.
    if (changes > 1) mixed.push(all[next]);
    const calls = all.slice(from, next);
    const last = all[next - 1];
    if (isSet(last)) {
      const operations: MultiOperation[] = [];
      addPut(operations, parts, key, last.write.put!);
      sections.push({ calls, operations });
    } else increments.push(new IncrementOf(calls, nameOf(key)));
    for (const call of calls) taken.push(call);
    bytes += last.bytes + OPERATION_BYTES + 2 * key.length;
  }
  return { calls: taken, mixed, sections, increments };
}
