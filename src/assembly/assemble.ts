import { metricsWriter } from '../operations/admin/metrics-text.ts';
import { AutopilotService } from '../operations/fleet/autopilot-service.ts';
import { FleetLinks } from '../operations/fleet/fleet-links.ts';
import { type Engine, LocalNode, type NodeExtras } from '../server/node/ensemble-node.ts';
import type { Guided } from '../server/node/guidance.ts';
import type { Service } from '../server/node/service.ts';
import { FORMS } from '../server/options/forms.ts';
import type { ResolvedOptions } from '../server/options/resolve.ts';
import type { ReplicaHooks } from '../server/replica/hooks.ts';
import type { ExtensionHost } from '../server/replica/link-extension.ts';
import { defaultSlicing, type Slicing } from '../server/replica/link-pacer.ts';
import { type PeerState, Replica, type ReplicaWiring } from '../server/replica/replica.ts';
import { identityOf, zabConfigOf } from '../server/replica/zab-config.ts';
import { applicationOptions } from '../server/thread/application-options.ts';
import { RemoteReplica, type RemoteReplicaParts } from '../server/thread/remote-replica.ts';
import { ReplicaHost, type ReplicaHostParts } from '../server/thread/replica-host.ts';
import type { Guide } from '../zab/context.ts';
import { Peer, type Roles } from '../zab/peer.ts';
import { Follower } from '../zab/roles/follower.ts';
import { Leader } from '../zab/roles/leader.ts';
import { Observer } from '../zab/roles/observer.ts';

/*
 * The only place that wires a node, for production and for the test tools. Its input is what `server/options/plan.ts`
 * makes of the user's options: every value is checked, and every default and seam is filled in.
 *
 *     Transport      Storage      Clock       seams/: the interfaces that a user can replace
 *         ^             ^           ^
 *         | messages    | log       | timers
 *         v             v           v
 *     +--------------------------------+  requests  +-----------+
 *     |            Replica             | <--------- | LocalNode |   the `EnsembleNode`: sessions,
 *     |  the driver, and the tree      | ---------> |           |   watches and the client port
 *     +--------------------------------+   hooks    +-----------+
 *         | one input       ^ effects, in the Outbox
 *         v at a time       |
 *     +--------------------------------+
 *     |              Peer              |      zab/: no I/O, no timers, no promises
 *     |  elects, then takes one role   |
 *     +--------------------------------+
 *         |             |           |
 *       Leader       Follower    Observer     zab/roles/: proposes and commits, acknowledges, only applies
 *
 * A role never touches a seam. If one did, it could send an acknowledgement ahead of its disk write, and the simulator
 * could not replay a run from its seed.
 *
 * A node is either whole, or has one half in the application's thread and one in the replica's. The *engine* is what a
 * `LocalNode` runs on: the `Replica`, or a `RemoteReplica` that stands for the one in the other thread.
 */

/** A node with its replica in this thread. */
export function assembleNode(options: ResolvedOptions, parts: ReplicaParts): AssembledNode<Replica, FleetLinks> {
  const { replica, fleet, services } = replicaSide(options, parts);
  const extras: NodeExtras = { ...parts, services, guided: fleet?.get, writeMetrics: metricsWriter() };
  const node = new LocalNode(options, replica.create, extras);
  return { node, replica: replica.get(), guided: fleet?.get() };
}

/** Wires the driver to the seams in `options` and to its peer. A fleet adds a link extension, a guide and the autopilot. */
function replicaSide(options: ResolvedOptions, parts: ReplicaParts): ReplicaSide {
  const { services = [], slicing = defaultSlicing(options.clock), openStorage } = parts;
  const fleet = FORMS[options.form].hasAutopilot
    ? late((host: ExtensionHost) => new FleetLinks(host, options.random))
    : undefined;
  const extensions = fleet ? [fleet.create] : [];
  const autopilot = fleet ? [new AutopilotService(options.clock, fleet.get)] : [];
  const guide = fleet && { isLeaving: (id: number): boolean => fleet.get().isLeaving(id) };
  const peer = (state: PeerState): Peer => createPeer(options, slicing, state, guide);
  const replica = engineOf((hooks) => new Replica(options, { hooks, slicing, peer, extensions, openStorage }), parts);
  return { replica, fleet, services: [...autopilot, ...services] };
}

/** Wires the protocol to the state that it shares with the driver, and to its roles. */
function createPeer(options: ResolvedOptions, slicing: Slicing, state: PeerState, guide: Guide | undefined): Peer {
  const { ensemble, history, out, machine } = state;
  const config = zabConfigOf(options, ensemble, slicing.bytes, guide);
  const nonce = options.random.below(0x7fffffff);
  return new Peer(config, history, identityOf(options, out), out, machine, options.election, nonce, ROLES);
}

/**
 * The peer calls one of these when an election or a handover has named the leader (`Peer.#startRole`). It creates its
 * elections itself, and also the `HistoryFetch` with which a candidate copies a longer history. Neither of them serves.
 */
export const ROLES: Roles = {
  leader: (context) => new Leader(context),
  follower: (context, leaderId, dialTimeout) => new Follower(context, leaderId, dialTimeout),
  observer: (context, leaderId, dialTimeout) => new Observer(context, leaderId, dialTimeout),
};

/** The application's half of a node. Its start calls `open`, which must lead to {@link assembleReplicaThread}. */
export function assembleApplication(
  options: ResolvedOptions,
  parts: NodeParts<RemoteReplica> & RemoteReplicaParts,
): AssembledNode {
  const own = applicationOptions(options);
  const remote = engineOf((hooks) => new RemoteReplica(own, hooks, parts), parts);
  const guided = FORMS[options.form].hasAutopilot ? remote.get : undefined;
  const node = new LocalNode(own, remote.create, { ...parts, guided, writeMetrics: metricsWriter(), hasThread: true });
  return { node, replica: remote.get(), guided: remote.get() };
}

/** The replica's half of a node. It runs when the application says so over the link. */
export function assembleReplicaThread(
  options: ResolvedOptions,
  parts: ReplicaParts & Omit<ReplicaHostParts, 'engine' | 'guided' | 'writeMetrics'>,
): Replica {
  const { replica, fleet, services } = replicaSide(options, parts);
  const writeMetrics = metricsWriter();
  new ReplicaHost(options, { ...parts, engine: replica.create, guided: fleet?.get, services, writeMetrics });
  return replica.get();
}

/** What a node has in addition to its options. */
interface NodeParts<E extends Engine>
  extends Pick<NodeExtras, 'services' | 'fleet' | 'sessionRecord' | 'startReport' | 'surviveRejections'> {
  /** Lets a test tool observe what the engine reports. `engine` can be called once that exists. */
  readonly tap?: (hooks: ReplicaHooks, engine: () => E) => ReplicaHooks;
}

interface ReplicaParts extends NodeParts<Replica>, Pick<ReplicaWiring, 'openStorage'> {
  readonly slicing?: Slicing;
}

export interface AssembledNode<E = Engine, G = Guided> {
  readonly node: LocalNode;
  readonly replica: E;
  /** Where an instance of a fleet sends its guidance. Every node of that form has it. */
  readonly guided?: G;
}

interface ReplicaSide {
  readonly replica: Late<ReplicaHooks, Replica>;
  readonly fleet: Late<ExtensionHost, FleetLinks> | undefined;
  readonly services: readonly Service[];
}

/** A part that calls its owner, so the owner's constructor creates it. From then on `get` returns it. */
interface Late<Owner, Part> {
  readonly create: (owner: Owner) => Part;
  readonly get: () => Part;
}

function late<Owner, Part>(create: (owner: Owner) => Part): Late<Owner, Part> {
  let part: Part;
  return { create: (owner) => (part = create(owner)), get: () => part };
}

function engineOf<E extends Engine>(create: (hooks: ReplicaHooks) => E, { tap }: NodeParts<E>): Late<ReplicaHooks, E> {
  const engine: Late<ReplicaHooks, E> = late((hooks) => create(tap?.(hooks, engine.get) ?? hooks));
  return engine;
}
