import type Long from 'long';
import type { EnsembleNode } from '../../api/node.ts';
import type { PortableNodeOptions } from '../../api/node-options.ts';
import { assembleNode } from '../../assembly/assemble.ts';
import { Op } from '../../base/model/codes.ts';
import { LISTENER_FAILED, silent } from '../../client/session/listeners.ts';
import { loggerOf } from '../../client/session/logging.ts';
import type { FleetHealth } from '../../operations/fleet/fleet-health.ts';
import type { FleetLinks } from '../../operations/fleet/fleet-links.ts';
import type { Logger } from '../../seams/logger.ts';
import type { LocalNode } from '../../server/node/ensemble-node.ts';
import type { Service } from '../../server/node/service.ts';
import { resolveOptions } from '../../server/options/resolve.ts';
import type { Replica } from '../../server/replica/replica.ts';
import type { MemoryFleet } from './fleet.ts';

/** What a member tells its ensemble. */
export interface MemberEvents {
  /** The node's role or state has changed. */
  changed(): void;
  /** A listener of the application has failed, and nothing listens to `listenerError`. */
  listenerFailed(error: unknown): void;
}

/** One server of a test ensemble, across its restarts. */
export class Member {
  readonly id: number;
  isIsolated = false;
  /** False as soon as the node begins to stop, whoever stops it. */
  isRunning = false;
  readonly #options: PortableNodeOptions;
  readonly #events: MemberEvents;
  readonly #fleet: MemoryFleet | undefined;
  /** Every node so far, the current one last. Recipes can still be waiting on the sessions of a stopped one. */
  readonly #nodes: LocalNode[] = [];
  #replica!: Replica;
  #links: FleetLinks | undefined;

  /** Throws BAD_OPTIONS. */
  constructor(options: PortableNodeOptions, events: MemberEvents, fleet?: MemoryFleet) {
    this.id = options.id;
    this.#options = fleet?.optionsOf(options) ?? options;
    this.#fleet = fleet;
    this.#events = events;
    this.renew();
  }

  get node(): EnsembleNode {
    return this.#nodes[this.#nodes.length - 1];
  }

  /** Replaces the stopped node by a new one on the same storage. */
  renew(): void {
    // A service, because a test might remove all listeners of the node.
    const observer: Service = {
      open: () => {},
      changed: this.#events.changed,
      shutdownBegun: () => membership?.leave(),
      beforeStop: (signal, due) => membership?.handOver(signal, due),
      close: async () => {
        if (node === this.node) this.isRunning = false;
        this.#events.changed();
      },
    };
    // A test causes outages and failures on purpose, so they neither print anything nor end the process.
    const { logger } = this.#options;
    const quiet = resolveOptions({ ...this.#options, logger: logger ?? silent }, this.#fleet ? 'fleet' : 'member');
    const applicationLogger: Logger = (...line) => {
      loggerOf(logger)(...line);
      // A listener that is still writing when the test stops its node has made no mistake.
      const error = line[2]?.error;
      if (line[1] === LISTENER_FAILED && Object(error).code !== 'NODE_STOPPED') this.#events.listenerFailed(error);
    };
    const options = { ...quiet, applicationLogger, hasSharedClock: true };
    const { node, replica, guided } = assembleNode(options, { services: [observer] });
    node.closed.catch(() => {});
    const membership = this.#fleet?.attach(this, { node, replica, guided });
    this.#links = guided;
    this.#replica = replica;
    this.#nodes.push(node);
  }

  /** Resolves when the node serves. */
  start(): Promise<void> {
    this.isRunning = true;
    return this.node.start();
  }

  stop(): Promise<void> {
    this.isRunning = false;
    return this.node.stop();
  }

  /** For the leader of a fleet. The function returns what the autopilot sees, once that has looked again. */
  inquire(): () => FleetHealth | undefined {
    return this.#links!.reports.inquire();
  }

  withdrawLeases(): void {
    this.#nodes.at(-1)!.withdrawLeases();
  }

  hasSession(id: Long): boolean {
    return this.#replica.tree.sessions.has(id);
  }

  /** Submits the request with which a leader expires a session. It is lost if the node stops serving. */
  expire(sessionId: Long): void {
    const op = Op.closeSession;
    this.#replica.submit({ sessionId, cxid: 0, op, auth: [], record: { op }, body: null });
  }

  /** Takes one step of a shutdown in its nodes, and resolves when their jobs have ended. */
  async endRecipes(step: 'drain' | 'interrupt'): Promise<void> {
    await Promise.all(this.#nodes.map((node) => node.shutdownSequence[step]()));
  }
}
