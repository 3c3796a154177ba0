import type { EnsembleNode } from '../../api/node.ts';
import type { PortableNodeOptions } from '../../api/node-options.ts';
import type { Session, SessionOptions } from '../../api/session.ts';
import type { LongInput } from '../../base/model/zxid.ts';
import type { Clock } from '../../seams/clock.ts';
import type { Random } from '../../seams/random.ts';
import type { Storage } from '../../seams/storage.ts';
import type { Transport } from '../../seams/transport.ts';

/**
 * Options of `createTestEnsemble`. The node options among them apply to every node.
 *
 * Some defaults differ from those of a production node: `maxClientCnxns` is 0 and `fourLetterWords` is `['*']`. Unless
 * `tickTime` is set, it is 100, with `initLimit` 200, `syncLimit` 100 and session timeouts from 4000 to 40000 ms.
 */
export interface TestEnsembleOptions
  extends Omit<
    PortableNodeOptions,
    | 'id'
    | 'servers'
    | 'standalone'
    | 'autocreate'
    | 'transport'
    | 'storage'
    | 'clock'
    | 'random'
    | 'sockets'
    | 'clientPort'
    | 'clientHost'
    | 'secureSockets'
    | 'secureClientPort'
    | 'secureClientHost'
  > {
  /**
   * Makes the nodes instances of a fleet: sessions have transparent failover, and the autopilot gives the vote of a
   * stopped or isolated instance to a spare one. `voters` of them vote, by default 3 or all if there are fewer. There is
   * no discovery, founding or encryption.
   *
   * @default false, which means static members
   */
  readonly fleet?: boolean | { readonly voters?: number | undefined } | undefined;
  /** The number of voting nodes, or of a fleet's instances, from 1 to 31. Their ids start at 1. @default 3 */
  readonly size?: number | undefined;
  /** The number of observers, from 0 to 100. Their ids follow those of the voting nodes. Not with `fleet`. @default 0 */
  readonly observers?: number | undefined;
  /** Gives every node a client port on 127.0.0.1. See {@link TestEnsemble.connectString}. @default false */
  readonly clientPorts?: boolean | undefined;
  /** Creates the storage of a node, once: a restart opens the same object again. @default `memoryStorage()` */
  readonly storage?: ((node: { readonly id: number; readonly clock: Clock }) => Storage) | undefined;
  /**
   * Creates the transport of a node, once. It must find its peers by their ids, because their addresses are
   * placeholders. {@link TestEnsemble.isolate} cannot cut it.
   *
   * @default a transport of one `MemoryNetwork`
   */
  readonly transport?: ((node: { readonly id: number; readonly clock: Clock }) => Transport) | undefined;
  /** The clock of all nodes. It must advance while a method of the ensemble waits. @default `systemClock()` */
  readonly clock?: Clock | undefined;
  /** The random numbers of all nodes. @default `systemRandom()` */
  readonly random?: Random | undefined;
}

/**
 * An ensemble that runs in this process, in real time, with its storage and the links between its nodes in memory.
 *
 * `stop`, `restart`, `isolate` and `heal` resolve when the ensemble has settled: the nodes that can form a quorum serve
 * under one leader and have applied all earlier writes, and the other nodes do not serve and have aborted the signals of
 * their holds. In a fleet, the autopilot has also made its changes. Methods fail with BAD_ARGUMENTS for an unknown node id, and with NODE_STOPPED after `close`.
 */
// biome-ignore lint/suspicious/noExplicitAny: only `any` converts to and from every set of procedures
export interface TestEnsemble<Procedures = any> extends AsyncDisposable {
  /** All nodes in the order of their ids, including stopped ones. A restart replaces a node's object. */
  readonly nodes: readonly EnsembleNode<Procedures>[];
  /**
   * The client ports of all nodes in the order of their ids, such as `127.0.0.1:40001,127.0.0.1:40002`, for any
   * ZooKeeper client. It never changes. Throws BAD_OPTIONS without the option `clientPorts`.
   */
  readonly connectString: string;
  /** The current object of the node with this id. */
  node(id: number): EnsembleNode<Procedures>;
  /**
   * Resolves with the leader when the ensemble has settled. Rejects with CONNECTION_LOSS if too many nodes are stopped
   * or isolated for a quorum.
   */
  leader(): Promise<EnsembleNode<Procedures>>;
  /** Resolves with the voting nodes that follow the leader. It waits and rejects as {@link leader} does. */
  followers(): Promise<EnsembleNode<Procedures>[]>;
  /**
   * Opens an in-process session on a follower, so that it survives a stop of the current leader, or on the leader if
   * there is no follower. It waits and rejects as {@link leader} does. Use `node(id).openSession()` to choose the node.
   */
  openSession(options?: SessionOptions): Promise<Session<Procedures>>;
  /**
   * Expires a session now, given as an object or by its id, which can also be 8 big-endian bytes. Resolves when every
   * node of the quorum has deleted the session's ephemeral znodes. A network client loses its connection, and learns of
   * the expiry when it reconnects.
   *
   * Rejects with UNKNOWN_SESSION if there is no such session, and with CONNECTION_LOSS if there is no quorum.
   */
  expire(session: Pick<Session, 'id'> | LongInput | Uint8Array): Promise<void>;
  /**
   * Stops a node, unless it is stopped. Its data is kept. Its in-process sessions become unusable, and expire after
   * their timeout as those of a crashed process do.
   */
  stop(id: number): Promise<void>;
  /** Starts a node with its data and its client port, after stopping it if it runs. Resolves with the new object. */
  restart(id: number): Promise<EnsembleNode<Procedures>>;
  /**
   * Cuts a node off from all other nodes until {@link heal}, even across restarts. Clients still reach its port.
   * Rejects with BAD_OPTIONS if the option `transport` is set.
   */
  isolate(id: number): Promise<void>;
  /** Reconnects all isolated nodes. */
  heal(): Promise<void>;
  /**
   * Aborts the recipes of in-process sessions as `EnsembleNode.shutdown` does and waits up to 250 ms for their jobs,
   * then stops all nodes and closes their ports. It does not close network clients. Further calls join the first one.
   *
   * It then rejects with the first error of a listener for which nothing listened to `listenerError`. Each such error is
   * also an unhandled rejection.
   */
  close(): Promise<void>;
}
