import type Long from 'long';
import { Op } from '../base/model/codes.ts';
import type { Acl, CreateTxn, SetDataTxn, Txn, TxnBody, TxnDigest, TxnHeader } from '../base/model/records.ts';
import type { Octets } from '../base/util/bytes.ts';
import { DIGEST_VERSION } from './digest.ts';

/*
 * The parts of the most frequent transactions, which a leader keeps until their commit. They must not be object
 * literals (docs/internals/architecture.md#writes-in-flight).
 */

export class PreparedTxn implements Txn {
  constructor(
    readonly header: TxnHeader,
    readonly body: TxnBody,
    readonly digest: TxnDigest | null,
  ) {}
}

export class PreparedHeader implements TxnHeader {
  constructor(
    readonly clientId: Long,
    readonly cxid: number,
    readonly zxid: Long,
    readonly time: number,
    readonly type: number,
  ) {}
}

export class PreparedDigest implements TxnDigest {
  readonly version = DIGEST_VERSION;

  constructor(readonly value: Long) {}
}

export class PreparedSetData implements SetDataTxn {
  readonly type = Op.setData;

  constructor(
    readonly path: string,
    readonly data: Octets | null,
    readonly version: number,
  ) {}
}

export class PreparedCreate implements CreateTxn {
  constructor(
    readonly type: CreateTxn['type'],
    readonly path: string,
    readonly data: Octets | null,
    readonly acl: readonly Acl[],
    readonly ephemeral: boolean,
    readonly parentCVersion: number,
    readonly ttl: number,
  ) {}
}
