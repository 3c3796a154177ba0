import type Long from 'long';
import { Err, Op } from '../base/model/codes.ts';
import type { ErrorTxn, MultiOp, SetDataTxn, TxnBody } from '../base/model/records.ts';
import type { Octets } from '../base/util/bytes.ts';
import { type IncrementContext, Increments } from './increments.ts';
import type { MultiParts } from './multi-parts.ts';
import { PreparedSetData } from './prepared-txn.ts';
import {
  type Count,
  FIELDS,
  givesWay,
  type SectionRefusal,
  type Sections,
  SKIPPED,
  textOfVerdict,
} from './sections.ts';

/** Prepares the head of a multi, and then each section and increment as if it were a multi of its own (sections.ts). */
export function prepareSections(context: IncrementContext, ops: readonly MultiOp[], sections: Sections): TxnBody[] {
  const { parts, session, zxid } = context;
  const { lengths, headLength, sentinel, fields } = sections;
  const txns = parts.all(ops.slice(0, sentinel ? headLength - 1 : headLength), session);
  if (parts.hasFailed) return ops.map((_, i) => txns[i] ?? { type: Op.error, err: Err.runtimeInconsistency });
  if (sentinel) txns.push(SKIPPED);
  const isYielding = givesWay(ops);
  const count = lengths.length + fields.length / FIELDS;
  const queues = isYielding || sentinel ? context.queues.beside(ops[0].path, count) : undefined;
  const refusals: SectionRefusal[] = [];
  for (let section = 0; section < lengths.length; section++) {
    const given = ops.slice(txns.length, txns.length + lengths[section]);
    const own = parts.all(given, session, isYielding ? queues?.firstAwaited(given) : undefined);
    if (parts.hasFailed) {
      const operation = own.findIndex(({ type }) => type === Op.error);
      refusals.push({ section, operation, err: (own[operation] as ErrorTxn).err });
    }
    for (const txn of own) txns.push(parts.hasFailed ? SKIPPED : txn);
  }
  const counts: Count[] = [];
  if (sentinel) {
    const increments = new Increments(context, ops[0].path, sentinel, fields.length / FIELDS, queues, txns);
    for (let at = 0; at < fields.length; at += FIELDS)
      counts.push(increments.prepare(fields[at], fields[at + 1], fields[at + 2]));
  }
  const verdict = textOfVerdict({ refusals, counts });
  if (verdict !== '') txns[0] = appended(parts, txns[0] as SetDataTxn, verdict, zxid);
  return txns;
}

/** Adds a verdict to the write of a marker. No limit can refuse it, because the other sections are already applied. */
function appended({ out, limit, usage }: MultiParts, marker: SetDataTxn, verdict: string, zxid: Long): SetDataTxn {
  const change = out.find(marker.path)!;
  const data = (marker.data + verdict) as Octets;
  limit?.dataSet(change, data);
  usage?.add(zxid, marker.path, verdict.length, 0);
  change.data = data;
  out.redigest(change);
  return new PreparedSetData(marker.path, data, marker.version);
}
