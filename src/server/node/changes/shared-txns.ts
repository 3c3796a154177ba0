import type { Txn } from '../../../base/model/records.ts';
import { octetsFromBytes } from '../../../base/util/bytes.ts';
import { decodeTxn, TXN_HEADER_BYTES } from '../../../io/wire/txn.ts';

/** The table is emptied at this size, because most of its transactions have then been collected. */
const MAX_ENTRIES = 10_000;

/** Decodes a transaction once for as long as it is in use. Thousands of subscribers can resume at the same position. */
export class SharedTxns {
  /** By their headers, which differ even if a zxid is used again. */
  readonly #known = new Map<string, WeakRef<Txn>>();

  readonly decode = (bytes: Uint8Array): Txn => {
    const key = octetsFromBytes(bytes.subarray(0, TXN_HEADER_BYTES));
    let txn = this.#known.get(key)?.deref();
    if (txn !== undefined) return txn;
    if (this.#known.size >= MAX_ENTRIES) this.#known.clear();
    this.#known.set(key, new WeakRef((txn = decodeTxn(bytes))));
    return txn;
  };
}
