import type { ServerSpec } from '../../api/members.ts';
import { type InstanceState, MAX_INSTANCES, type NamedHost } from './status.ts';

/**
 * Remembers on which hosts the other instances have last run. An operator can start a host or a pod, but cannot tell
 * which one had an id or an address. Only messages use these names.
 */
export class HostNames {
  readonly #names: Map<number, string>;

  constructor(stored: readonly NamedHost[] = []) {
    this.#names = new Map(stored.map(({ id, name }) => [id, name]));
  }

  get all(): NamedHost[] {
    return [...this.#names].map(([id, name]) => ({ id, name }));
  }

  of(ids: readonly number[]): NamedHost[] {
    return this.all.filter(({ id }) => ids.includes(id));
  }

  /** Takes the name that each peer gives for itself, and returns whether any was new. */
  learn(peers: readonly InstanceState[]): boolean {
    let hasChanged = false;
    for (const { id, hostName } of peers) {
      if (hostName === undefined || hostName === this.#names.get(id)) continue;
      if (!this.#names.has(id) && this.#names.size >= MAX_INSTANCES) continue;
      this.#names.set(id, hostName);
      hasChanged = true;
    }
    return hasChanged;
  }

  /** Forgets the instances that have left. Observers are kept, because one can get a vote while the fleet stops. */
  retain(members: readonly ServerSpec[], peers: readonly InstanceState[]): void {
    const ids = new Set([...members, ...peers].map(({ id }) => id));
    for (const id of this.#names.keys()) if (!ids.has(id)) this.#names.delete(id);
  }
}
