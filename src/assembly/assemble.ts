import type { PortableNodeOptions } from '../api/node-options.ts';
import { AutopilotService } from '../operations/fleet/autopilot-service.ts';
import { type Engine, LocalNode, type NodeExtras } from '../server/node/ensemble-node.ts';
import type { Service } from '../server/node/service.ts';
import { FORMS, type Form } from '../server/options/forms.ts';
import type { Guided } from '../server/replica/guidance.ts';
import type { ReplicaHooks } from '../server/replica/hooks.ts';
import type { Slicing } from '../server/replica/link-pacer.ts';
import { type ResolvedOptions, resolveOptions } from '../server/replica/options.ts';
import { Replica } from '../server/replica/replica.ts';
import { applicationOptions } from '../server/thread/application-options.ts';
import { RemoteReplica, type RemoteReplicaParts } from '../server/thread/remote-replica.ts';
import { ReplicaHost, type ReplicaHostParts } from '../server/thread/replica-host.ts';

/*
 * The only place that wires a node, for production and for the test tools. Callers supply the seams in the options.
 * A node is either whole, or has one half in the application's thread and one in the replica's.
 */

/** What a node has in addition to its options. */
export interface NodeParts<E extends Engine> extends Omit<NodeExtras, 'guests'> {
  readonly form: Form;
  /** Lets a test tool observe what the engine reports. `engine` can be called once that exists. */
  readonly tap?: (hooks: ReplicaHooks, engine: () => E) => ReplicaHooks;
}

export interface ReplicaParts extends NodeParts<Replica> {
  readonly slicing?: Slicing;
}

export interface AssembledNode<E = Engine & Guided> {
  readonly node: LocalNode;
  readonly replica: E;
}

/** A node with its replica in this thread. Throws BAD_OPTIONS. */
export function assembleNode(options: PortableNodeOptions, parts: ReplicaParts): AssembledNode<Replica> {
  const { resolved, engine, services } = replicaSide(options, parts);
  return { node: new LocalNode(resolved, engine.create, { ...parts, services }), replica: engine.get() };
}

/** The application's half of a node. Its start calls `open`, which must lead to {@link assembleReplicaThread}. */
export function assembleApplication(
  options: PortableNodeOptions,
  parts: NodeParts<RemoteReplica> & RemoteReplicaParts,
): AssembledNode {
  const resolved = applicationOptions(resolve(options, parts.form));
  const engine = engineOf((hooks) => new RemoteReplica(resolved, hooks, parts), parts);
  return { node: new LocalNode(resolved, engine.create, parts), replica: engine.get() };
}

/** The replica's half of a node. It runs when the application says so over the link. */
export function assembleReplicaThread(
  options: PortableNodeOptions,
  parts: ReplicaParts & Omit<ReplicaHostParts, 'engine'>,
): Replica {
  const { resolved, engine, services } = replicaSide(options, parts);
  new ReplicaHost(resolved, { ...parts, engine: engine.create, services });
  return engine.get();
}

const resolve = (options: PortableNodeOptions, form: Form): ResolvedOptions => ({
  ...resolveOptions(options),
  transparentFailover: FORMS[form].transparentFailover,
});

function replicaSide(
  options: PortableNodeOptions,
  parts: ReplicaParts,
): { resolved: ResolvedOptions; engine: LateEngine<Replica>; services: Service[] } {
  const { form, services = [], slicing } = parts;
  const resolved = resolve(options, form);
  const engine = engineOf((hooks) => new Replica(resolved, hooks, slicing), parts);
  const autopilot = FORMS[form].hasAutopilot ? [new AutopilotService(resolved.clock, () => engine.get().surveyed)] : [];
  return { resolved, engine, services: [...autopilot, ...services] };
}

/** An engine that the constructor of its node creates. */
interface LateEngine<E> {
  readonly create: (hooks: ReplicaHooks) => E;
  readonly get: () => E;
}

function engineOf<E extends Engine>(create: (hooks: ReplicaHooks) => E, { tap }: NodeParts<E>): LateEngine<E> {
  let engine: E;
  const get = (): E => engine;
  return { create: (hooks) => (engine = create(tap?.(hooks, get) ?? hooks)), get };
}
