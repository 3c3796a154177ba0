import type { ChangeSet, ChangesOptions } from '../../../api/changes.ts';
import { Op } from '../../../base/model/codes.ts';
import type { Txn, TxnHeader } from '../../../base/model/records.ts';
import { show } from '../../../base/validation/values.ts';
import { badArgument, checkedPath } from '../../../client/session/arguments.ts';
import { checkOptions } from '../../../client/session/call-options.ts';
import { USAGES } from '../../../client/session/usages.ts';
import { listedIn } from '../../../tree/closed-paths.ts';
import { outer } from '../../../tree/paths.ts';
import { ChangeStream, type StreamHost } from './change-stream.ts';
import { checkedPosition } from './position.ts';

/** With another name for `since`, a consumer would get a copy at each start and never notice. */
const NONE: readonly string[] = [];

/** The change streams of a node, and the events of the replica that they need. */
export class ChangeStreams {
  readonly #host: StreamHost;
  /** The streams that are being read. */
  readonly #streams = new Set<ChangeStream>();
  /** The ephemeral znodes of the session that is being closed. */
  #ephemerals = NONE;

  constructor(host: StreamHost) {
    this.#host = host;
  }

  get size(): number {
    return this.#streams.size;
  }

  open(path: string, options: ChangesOptions | undefined): AsyncIterableIterator<ChangeSet> {
    const root = outer(checkedPath(path));
    checkOptions(USAGES.changes, options, path);
    const { since = null, copyIfLost = null } = options ?? {};
    if (copyIfLost !== null && typeof copyIfLost !== 'boolean')
      throw badArgument(`copyIfLost must be true or false, not ${show(copyIfLost)}`, path);
    return new ChangeStream(this.#host, this.#streams, root, {
      since: since === null ? null : checkedPosition(since, path),
      copyIfLost: copyIfLost === true,
      signal: options?.signal || undefined,
    });
  }

  applying({ type, clientId }: TxnHeader): void {
    if (this.#streams.size > 0 && type === Op.closeSession)
      this.#ephemerals = this.#host.replica.tree.getEphemerals(clientId);
  }

  /** A replica that catches up can skip transactions or replace its tree, so streams read that part from the log. */
  applied(txn: Txn): void {
    if (this.#streams.size === 0 || !this.#host.node.serving) return;
    const closed = txn.body.type === Op.closeSession ? this.#closed(txn.body.paths) : NONE;
    for (const stream of this.#streams) stream.applied(txn, closed);
  }

  /** The deleted znodes, in the order in which the tree deletes them. */
  #closed(list: readonly string[] | null): string[] {
    const closed = new Set([...listedIn(list), ...this.#ephemerals.toSorted()]);
    this.#ephemerals = NONE;
    return [...closed];
  }

  /** The replica has resumed serving. */
  resume(): void {
    for (const stream of this.#streams) stream.resume();
  }

  /** The ensemble does not have transactions that this replica has applied, and might use their zxids again. */
  diverged(): void {
    for (const stream of this.#streams) stream.diverged();
  }

  /** The node has stopped. */
  end(): void {
    for (const stream of this.#streams) stream.wake();
  }
}
