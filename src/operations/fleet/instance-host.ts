import type { Clock } from '../../seams/clock.ts';
import type { FileSystem } from '../../seams/file-system.ts';
import type { Logger } from '../../seams/logger.ts';
import type { Random } from '../../seams/random.ts';
import type { Sockets } from '../../seams/sockets.ts';
import type { Address } from '../../server/membership/instance-address.ts';
import type { LocalNode } from '../../server/node/ensemble-node.ts';
import type { Guided } from '../../server/node/guidance.ts';
import type { Service } from '../../server/node/service.ts';
import type { FoundOptions } from '../../server/options/plan.ts';
import type { BackupRota } from './backup-rota.ts';
import type { BackupSource } from './backup-search.ts';

/** The options of the replica that the fleet layer determines. */
export interface InstanceOptions extends FoundOptions {
  readonly listenHost: string;
}

/** What an instance needs from its host. */
export interface InstanceHost {
  readonly dataDir: string;
  readonly fs: FileSystem;
  /** The sockets for connections between servers. */
  readonly sockets: Sockets;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** See `Place.machine`. */
  readonly machine: string;
  /** How the other instances name this one when it is missing. */
  readonly hostName?: string;
  readonly signal?: AbortSignal;
  readonly listenHost?: string;
  /** The address of the client port, as it is published. */
  readonly client?: Address;
  readonly ensembleId?: string;
  /** Set with the option `backups`. It has a rota if this instance takes backups. */
  readonly backups?: BackupSource & { readonly rota?: BackupRota };
  /** How long to wait for the directory and the port, in ms. */
  readonly releaseTimeout: number;
  /** The id for an empty directory, which no other can ever have had. @default a random one */
  newId?(): number;
  /** Rejects if an instance that has no ensemble yet must not take part in a founding with its directory. */
  checkDirectory?(): Promise<void>;
  /** Creates a node of the form `fleet`, with `service` among its services. */
  create(options: InstanceOptions, service: Service): { readonly node: LocalNode; readonly guided?: Guided };
}
