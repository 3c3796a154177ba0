import { AutopilotService } from '../fleet/autopilot-service.ts';
import { type Engine, LocalNode } from '../node/ensemble-node.ts';
import type { Service } from '../node/service.ts';
import type { Guided } from '../replica/guidance.ts';
import type { ReplicaHooks } from '../replica/hooks.ts';
import { type ResolvedOptions, resolveOptions } from '../replica/options.ts';
import { Replica } from '../replica/replica.ts';
import type { Warn } from '../session/option-rules.ts';
import { applicationOptions } from '../thread/application-options.ts';
import { RemoteReplica } from '../thread/remote-replica.ts';
import { servicesOf, withDefaults, withoutModuleParts } from './defaults.ts';
import type { EnsembleNodeOptions } from './options.ts';
import { startThread, threadStart } from './thread/replica-thread.ts';

/** What a node gets in addition to its options. */
export interface NodeExtras {
  /**
   * Makes it an instance of a fleet. The service runs in the application's thread, and the autopilot in the replica's.
   */
  readonly instance?: Service;
  /** The default of the session option. */
  readonly transparentFailover?: boolean;
}

export interface BuiltNode {
  readonly node: LocalNode;
  readonly replica: Guided;
}

/** Creates a node from validated options. With `thread`, its replica runs in a worker thread, created on start. */
export function buildNode(options: EnsembleNodeOptions, warn: Warn, extras: NodeExtras = {}): BuiltNode {
  const { id, standalone, audit, thread = false } = options;
  const { instance, transparentFailover = false } = extras;
  const start = thread === false ? null : { ...threadStart(options), hasAutopilot: instance !== undefined };
  const local = withDefaults(start?.module ? withoutModuleParts(options) : options, standalone === true);
  // With a thread, this only reports invalid options of the HTTP ports now instead of on start.
  const ports = servicesOf(options);
  const resolved: ResolvedOptions = { ...resolveOptions(local), transparentFailover };
  const own = start === null ? resolved : applicationOptions(resolved);
  let replica!: Engine & Guided;
  const engine = (hooks: ReplicaHooks): Engine => {
    if (start === null) replica = new Replica(own, hooks);
    else {
      const open = (): ReturnType<typeof startThread> => startThread(`replica ${id}`, start, warn);
      replica = new RemoteReplica(own, hooks, { open, audit: typeof audit === 'function' ? audit : undefined });
    }
    return replica;
  };
  const autopilot = instance ? [new AutopilotService(own.clock, () => (replica as Replica).surveyed)] : [];
  const node = new LocalNode(own, engine, [
    ...(start === null ? [...ports, ...autopilot] : []),
    ...(instance ? [instance] : []),
  ]);
  return { node, replica };
}
