import type Long from 'long';
import type { SnapshotDigest, SnapshotHead, ZnodeRecord } from '../../../base/model/records.ts';
import { compareZxid, formatZxid, ZXID_NONE, zxidEquals } from '../../../base/model/zxid.ts';
import type { RecoverySink } from '../../../seams/storage.ts';
import type { LogEntry } from '../../../zab/entry.ts';
import { check } from '../conformance.ts';
import { equal } from './equal.ts';
import { SampleSource, sampleHead, sampleNode, showEntry } from './samples.ts';

/** The content of a snapshot. */
export interface Snapshot {
  readonly zxid: Long;
  readonly head: SnapshotHead;
  readonly nodes: readonly ZnodeRecord[];
  readonly digest: SnapshotDigest | null;
}

/** Keeps what a store delivers, as a replica does. It is examined afterwards, which exposes a reused buffer. */
export class KeepingSink implements RecoverySink {
  #begun: Pick<Snapshot, 'zxid' | 'head'> | undefined;
  #nodes: ZnodeRecord[] = [];
  #snapshot: Snapshot | undefined;
  #entries: LogEntry[] = [];

  begin(zxid: Long, head: SnapshotHead): void {
    this.#begun = { zxid, head };
    this.#nodes = [];
    this.#entries = [];
  }

  nodes(batch: readonly ZnodeRecord[]): void {
    check(this.#begun !== undefined, 'recover called sink.nodes outside a snapshot');
    for (const node of batch) this.#nodes.push(node);
  }

  end(digest: SnapshotDigest | null): void {
    if (this.#begun === undefined) throw new Error('recover called sink.end without sink.begin');
    this.#snapshot = { ...this.#begun, nodes: this.#nodes, digest };
    this.#begun = undefined;
  }

  entry(entry: LogEntry): void {
    check(this.#begun === undefined, 'recover called sink.entry before sink.end');
    this.#entries.push(entry);
  }

  get content(): Snapshot | undefined {
    check(this.#begun === undefined, 'recover did not call sink.end');
    return this.#snapshot;
  }

  /** One line for each entry. */
  get entries(): string[] {
    return this.#entries.map((entry) => {
      check(entry.zxid.unsigned, 'the zxid of an entry is not an unsigned Long');
      check(ArrayBuffer.isView(entry.bytes), 'the bytes of an entry are not a Uint8Array');
      return showEntry(entry);
    });
  }

  /** Verifies the snapshot as that of a {@link SampleSource}, and describes it in one line. */
  describeSample(): string {
    const { content } = this;
    if (content === undefined) return 'none';
    const { zxid, head, nodes } = content;
    // Every sample has a session. Without one it is the tree that every history begins with.
    if (head.sessions.length === 0 && zxidEquals(zxid, ZXID_NONE)) {
      check(nodes.length > 0, 'recover delivered a snapshot without znodes, although none was stored');
      return 'none';
    }
    const samples = nodes.map((node, i) => sampleNode(i, zxid, node.data?.length ?? 0));
    this.verify({ zxid, head: sampleHead(zxid), nodes: samples, digest: new SampleSource(zxid).digest() });
    return `${formatZxid(zxid)} with ${nodes.length} znodes`;
  }

  /** Requires that the snapshot is `expected`. */
  verify({ zxid, head, nodes, digest }: Snapshot): void {
    const { content } = this;
    if (content === undefined) throw new Error(`the snapshot ${formatZxid(zxid)} was not recovered`);
    equal(content, { zxid, digest }, 'the snapshot');
    equal(sorted(content.head), sorted(head), 'the head of the snapshot');
    for (const [i, node] of nodes.entries()) equal(content.nodes[i], node, `znode "${node.path.slice(0, 60)}"`);
    equal(content.nodes.length, nodes.length, 'the number of znodes');
  }
}

/** The order of the sessions and of the ACL keys has no meaning, unlike the order within an ACL. */
const sorted = ({ sessions, acls }: SnapshotHead): SnapshotHead => ({
  sessions: [...sessions].sort((a, b) => compareZxid(a.id, b.id)),
  acls: [...acls].sort((a, b) => a.key - b.key),
});
