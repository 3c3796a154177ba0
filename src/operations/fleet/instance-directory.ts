import type { ServerSpec } from '../../api/members.ts';
import { asError } from '../../base/util/exceptions.ts';
import type { Logger } from '../../seams/logger.ts';
import { serversIn, versionOf } from '../../zab/ensemble-config.ts';
import { FIRST_VERSION } from './bootstrap.ts';
import type { Content } from './empty-directory.ts';
import { HostNames } from './host-names.ts';
import type { InstanceFile, InstanceRecord } from './instance-file.ts';
import { abandoned } from './lost-ensemble.ts';
import type { Seed } from './seed.ts';
import type { InstanceState } from './status.ts';

/** What a start has found in the directory. */
interface DirectoryState {
  readonly record: InstanceRecord;
  readonly hosts: InstanceRecord['hosts'];
  readonly seed: Seed | undefined;
  readonly content: Content;
}

/**
 * What an instance knows of its data directory. The *record* is what it remembers across restarts: its id, its promises
 * in the ballot, and its ensemble. Other instances see a change of the record only once it is durable. Otherwise an
 * instance could accept one plan for the first members, crash, and accept another, and the fleet could found two
 * ensembles.
 */
export class InstanceDirectory {
  readonly hostNames: HostNames;
  /** Called when a write of the record has become durable. */
  stored: () => void = () => {};
  readonly #file: InstanceFile;
  readonly #isRehearsal: true | undefined;
  readonly #logger: Logger;
  /** The record that is durable, and the one that is once all writes have ended. */
  #record: InstanceRecord;
  #nextRecord: InstanceRecord;
  #seed: Seed | undefined;
  #content: Content;
  #isStoringHostNames = false;

  constructor(
    file: InstanceFile,
    { record, hosts, seed, content }: DirectoryState,
    isRehearsal: true | undefined,
    logger: Logger,
  ) {
    this.hostNames = new HostNames(hosts);
    this.#file = file;
    this.#isRehearsal = isRehearsal;
    this.#logger = logger;
    this.#record = record;
    this.#nextRecord = record;
    this.#seed = seed;
    this.#content = content;
  }

  get record(): InstanceRecord {
    return this.#record;
  }

  /** The data from which an ensemble could be founded. It is valid until the instance has one. */
  get seed(): Seed | undefined {
    return this.#seed;
  }

  /** What the directory held of the ensemble at the last look. */
  get content(): Content {
    return this.#content;
  }

  /** Whether an operation waits for the disk. */
  get isBusy(): boolean {
    return this.#file.isBusy;
  }

  /** Whether the data of this instance founds the ensemble, and it has not served yet. */
  get isSeeding(): boolean {
    const { id, ensemble, hasServed } = this.#record;
    return (
      !hasServed &&
      ensemble?.seed !== undefined &&
      versionOf(ensemble.config)?.equals(FIRST_VERSION) === true &&
      serversIn(ensemble.config)?.[0].id === id
    );
  }

  /** Whether the instance has an ensemble, and had none of its data at the last look. */
  get lacksData(): boolean {
    const { ensemble, hasServed } = this.#record;
    const mightHaveData = hasServed || this.#content === 'data' || this.#content === 'elsewhere' || this.isSeeding;
    return ensemble !== undefined && !mightHaveData;
  }

  /** Writes the record, and then makes it the one that other instances see. */
  async store(changed: InstanceRecord = this.#nextRecord): Promise<void> {
    const current = { isRehearsal: this.#isRehearsal, hosts: this.hostNames.all };
    const record = { forgotten: this.#nextRecord.forgotten, ...changed, ...current };
    this.#nextRecord = record;
    await this.#file.write(record);
    this.#record = record;
    this.stored();
  }

  async readSeed(): Promise<void> {
    this.#seed = await this.#file.seed();
  }

  /** Hands the seed, if it founds the ensemble, to the replica that is about to start. */
  async releaseSeed(ensembleId: string): Promise<void> {
    if (this.isSeeding) await this.#file.adoptSeed(ensembleId);
    await this.#file.unlockSeed();
  }

  /** Updates {@link content} while the replica runs, which can make the result outdated at once. */
  async inspect(): Promise<void> {
    const content = await this.#file.content(this.#record);
    this.#content = content === 'nothing' ? 'elsewhere' : content;
  }

  /** Gives up the ensemble of a stopped replica. Resolves to false, and changes nothing, if the replica has got data. */
  async abandon(ensembleId: string, keepsSeed: boolean): Promise<boolean> {
    this.#content = await this.#file.content(this.#record);
    if (this.#content === 'data') return false;
    if (this.#content === 'promise')
      await this.store({ ...this.#record, forgotten: [...(this.#record.forgotten ?? []), ensembleId] });
    await this.#file.clearReplica(keepsSeed);
    await this.readSeed();
    await this.store(abandoned(this.#record, ensembleId));
    return true;
  }

  /**
   * Stores the hosts of `peers`, and forgets those that are not among `members` either, if that list is current. At most
   * one write is in progress, so that a hung disk does not collect them. `written` is called when it has ended.
   */
  learnHosts(peers: readonly InstanceState[], members: readonly ServerSpec[] | undefined, written: () => void): void {
    if (this.#isStoringHostNames) return;
    if (members !== undefined) this.hostNames.retain(members, peers);
    // The names that a first start learns are written together with `hasServed`.
    if (!this.hostNames.learn(peers) || !this.#nextRecord.hasServed) return;
    this.#isStoringHostNames = true;
    void this.store()
      .catch((error) => this.#logger('warn', `cannot record the hosts of the instances: ${asError(error).message}`))
      .then(() => {
        this.#isStoringHostNames = false;
        written();
      });
  }
}
