import { ZabError } from '../../base/model/errors.ts';
import { asError } from '../../base/util/exceptions.ts';
import type { Logger } from '../../seams/logger.ts';
import { randomServerId } from '../../server/node/joining/join.ts';
import type { ResolvedFleet, Slot } from '../../server/options/fleet.ts';
import { isInUse, ReleaseWait } from '../../server/replica/release-wait.ts';
import { OPENING_STORAGE } from '../../server/replica/start-steps.ts';
import { DiscoveryPort } from './discovery-port.ts';
import { InstanceDirectory } from './instance-directory.ts';
import { InstanceFile } from './instance-file.ts';
import type { InstanceHost } from './instance-host.ts';
import { Resolver } from './resolver.ts';
import { SecretRotation } from './rotation.ts';
import { fleetSockets } from './sockets.ts';

/** The result of the state `claiming`: a locked directory and an open discovery port. */
export interface InstanceClaim {
  readonly directory: InstanceDirectory;
  /** Whether the id comes from the directory, so that another running instance might have it too. */
  readonly hasStoredId: boolean;
  readonly slot: Slot;
  /** The address on which the instance opens its ports. */
  readonly listenHost: string;
  readonly port: DiscoveryPort;
  readonly resolver: Resolver;
  readonly rotation: SecretRotation;
}

/** Takes the data directory and the discovery port of an instance, and releases them. */
export class Claimant {
  readonly #fleet: ResolvedFleet;
  readonly #host: InstanceHost;
  readonly #logger: Logger;
  readonly #file: InstanceFile;
  readonly #resolver: Resolver;
  readonly #rotation: SecretRotation;
  readonly #port: DiscoveryPort;
  /** Ends the current wait for a lock, if there is one. */
  abortWait: () => void = () => {};
  /** What {@link claim} waits for, and what the user can do. */
  waitReason = OPENING_STORAGE;

  constructor(fleet: ResolvedFleet, host: InstanceHost, logger: Logger) {
    const { fs, clock, dataDir } = host;
    this.#fleet = fleet;
    this.#host = host;
    this.#logger = logger;
    this.#file = new InstanceFile(fs, clock, dataDir, {
      waiting: (reason, abort) => {
        this.abortWait = abort;
        logger('warn', reason);
      },
      // If the lock is lost, so is that of the storage, which stops the node.
      lost: () => {},
    });
    this.#resolver = new Resolver(host.sockets, clock);
    const sockets = fleetSockets(host.sockets, fleet);
    this.#rotation = new SecretRotation(fleet.secrets, sockets.fingerprints, logger);
    this.#port = new DiscoveryPort({ ...host, sockets, login: fleet }, this.#resolver, logger);
  }

  /** Waits up to `releaseTimeout` for the previous process. {@link release} must be called even if it rejects. */
  async claim(): Promise<InstanceClaim> {
    const { clock, random, signal, releaseTimeout } = this.#host;
    const options = { clock, random, logger: this.#logger, releaseTimeout };
    const release = new ReleaseWait(options, (reason) => (this.waitReason = reason));
    release.begin();
    const opened = await this.#openDirectory(release);
    this.waitReason = 'its discovery port has not opened yet. Check that the options host and listenHost resolve';
    const slot = await release.repeat(() => this.#listen(), signal);
    const parts = { port: this.#port, resolver: this.#resolver, rotation: this.#rotation };
    return { ...opened, ...parts, slot, listenHost: this.#listenHost(slot) };
  }

  async release(): Promise<void> {
    this.#resolver.stop();
    await this.#port.close();
    await this.#file.unlock().catch((error: unknown) => this.#logger('warn', asError(error).message));
  }

  async #openDirectory(release: ReleaseWait): Promise<Pick<InstanceClaim, 'directory' | 'hasStoredId'>> {
    const { random, signal, backups } = this.#host;
    const { name } = this.#fleet;
    const file = this.#file;
    await release.repeat(() => file.lock(), signal);
    this.waitReason = OPENING_STORAGE;
    const stored = await file.read(name);
    if (stored?.ensemble === undefined) await this.#host.checkDirectory?.();
    // Treating data as empty would discard it, or let this instance found an ensemble although it has a history.
    const seed = stored?.ensemble === undefined ? await release.repeat(() => file.seed(), signal) : undefined;
    const content = stored?.ensemble === undefined ? 'nothing' : await file.content(stored);
    // A single server can have run in the directory since an earlier attempt to start, so its id comes first.
    const storedId = seed?.serverId ?? stored?.id;
    const id = storedId ?? this.#host.newId?.() ?? randomServerId(random);
    const record = stored?.id === id ? stored : { name, id };
    const isRehearsal = (backups !== undefined && backups.rota === undefined) || undefined;
    const found = { record, hosts: stored?.hosts, seed, content };
    const directory = new InstanceDirectory(file, found, isRehearsal, this.#logger);
    if (stored !== undefined && stored.isRehearsal !== isRehearsal) await directory.store();
    return { directory, hasStoredId: storedId !== undefined };
  }

  async #listen(): Promise<Slot> {
    const errors: ZabError[] = [];
    for (const slot of this.#fleet.slots) {
      try {
        await this.#port.listen({ host: this.#listenHost(slot), port: slot.port });
        return slot;
      } catch (error) {
        errors.push(error as ZabError);
      }
    }
    if (errors.length === 1) throw errors[0];
    const { message, cause } = errors.find(isInUse) ?? errors[0];
    const text = `no entry of discover is a free address of this machine: ${message}`;
    throw new ZabError('PORT_UNAVAILABLE', text, 'not-done', undefined, { cause });
  }

  #listenHost({ host }: Slot): string {
    return this.#host.listenHost ?? host ?? '::';
  }
}
