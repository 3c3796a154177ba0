import type Long from 'long';
import type { Members, ServerSpec } from '../../api/members.ts';
import type { EnsembleNode } from '../../api/node.ts';
import { CONFIG_FILE, INSTANCE_FILE } from '../../io/storage/layout.ts';
import type { InstanceRecord } from '../../operations/fleet/instance-file.ts';
import { voterIds } from '../../operations/fleet/policy.ts';
import { serversIn, versionOf } from '../../zab/ensemble-config.ts';
import { SimDisk } from '../disk/disk.ts';
import { DATA_DIR, type SimServer } from '../server.ts';

type Servers = readonly ServerSpec[];

/** The memberships of a fleet whose quorums can still be needed. */
export class Memberships {
  /** Every membership that an autopilot has requested, with the version that it was to replace. */
  readonly proposals: { readonly after: Long; readonly servers: Servers }[] = [];
  /** The latest that a server has committed. */
  #agreed: Members | undefined;

  /** Follows the node of a replica. A request counts before it is logged, because nothing can stop it. */
  observe(node: EnsembleNode): void {
    const reconfigure = node.reconfigure.bind(node);
    node.reconfigure = (change, options) => {
      if (change?.servers) this.proposals.push({ after: node.members.version, servers: change.servers });
      return reconfigure(change, options);
    };
    const update = (): void => {
      if (node.members.version.gt(this.#agreed?.version ?? 0)) this.#agreed = node.members;
    };
    node.on('serving', update).on('config', update);
  }

  /** The membership that is in effect, and those that have been requested to replace it. */
  get possible(): Servers[] {
    return this.#agreed === undefined ? [] : [this.#agreed.servers, ...this.#proposedSince(this.#agreed.version)];
  }

  /** Whether `kept` have a majority of every membership that their disks could lead to after a power loss. */
  surviveOn(kept: readonly SimServer[], all: readonly SimServer[]): boolean {
    const [stored] = kept
      .flatMap((server) => durableConfigOf(server) ?? [])
      .sort((a, b) => versionOf(b)!.compare(versionOf(a)!));
    const plans = all.map(recordOf).flatMap((record) => (record?.accepted?.plan ?? record?.ensemble)?.config ?? []);
    const needed = [
      ...(stored === undefined ? plans : [stored]).map((text) => serversIn(text)!),
      ...this.#proposedSince(versionOf(stored ?? '')),
    ];
    return needed.map(voterIds).every((ids) => kept.filter(({ id }) => ids.includes(id)).length > ids.length / 2);
  }

  #proposedSince(version: Long | undefined): Servers[] {
    return this.proposals.filter(({ after }) => after.gte(version ?? 0)).map(({ servers }) => servers);
  }
}

/** The record that an instance has written. */
export function recordOf({ disk }: SimServer): InstanceRecord | undefined {
  const text = textOf(disk, INSTANCE_FILE);
  return text === undefined ? undefined : (JSON.parse(text.split('\n')[0]) as InstanceRecord);
}

const durableConfigOf = ({ disk, machine, setup }: SimServer): string | undefined =>
  textOf(new SimDisk(machine, setup.chance.fork('image'), disk.image()), CONFIG_FILE);

function textOf(disk: SimDisk, name: string): string | undefined {
  const bytes = disk.get(`${DATA_DIR}/${name}`);
  return bytes && new TextDecoder().decode(bytes);
}
