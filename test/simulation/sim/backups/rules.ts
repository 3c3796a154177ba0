import { ZXID_NONE } from '../../../../src/base/model/zxid.ts';
import { SnapshotFileReader } from '../../../../src/io/wire/snapshot.ts';
import type { SimInstance } from '../../../../src/testing/fleet/instance.ts';
import { type Probe, Violation } from '../../../../src/testing/probes/probe.ts';
import type { Kernel } from '../../../../src/testing/time/kernel.ts';
import type { Change, StoreFault, StoreObserver } from './store.ts';

/** Who runs an instance. A rehearsal has the name of production. */
export type Owner = 'production' | 'staging' | 'rehearsal';

/** A *mark* is a znode that `Site.write` has created. The marks of a tree identify its state. */
const MARK = /^(production|staging|rehearsal)-/;
/** How long a fleet waits for a call that hangs, in ms. */
const CALL_TIMEOUT = 20_000;
/** For how long founders watch a store in which no heartbeat names a longer period, in ms. */
const MIN_PATIENCE = 9000;

/** The entry of a proposer precedes its ensemble, so it is no sign of life. */
const isOfFounder = (name: string): boolean => name.startsWith('founder.');

interface Entry {
  readonly name: string;
  readonly owner: Owner;
  readonly ensemble: string;
  /** Set if it is an intact backup. */
  readonly marks: readonly string[] | undefined;
  /** From when both reads and listings show it. */
  readonly shownAt: number;
}

/**
 * Judges a backup by who has written it and by its content, and never by its name.
 *
 * - OwnHistory: no instance serves a znode of another fleet, and no rehearsal changes the store.
 * - NewestBackup: an ensemble begins with the newest intact backup that the store showed at the loss, or a later one.
 * - NeverEmpty: an ensemble begins empty only if an operator allows it, or the store showed no backup and no heartbeat
 *   of production at the loss. That also holds under another name.
 * - LastBackupStays: a fleet removes only its own entries, and always keeps an intact backup that is as new as the last
 *   that it has reported.
 * - NoSecondEnsemble: no ensemble is founded while another has data, unless faults have kept that from the store.
 */
export class BackupRules implements StoreObserver {
  readonly counts = new Map<string, number>();
  readonly entries = new Map<string, Entry>();
  /** The instances of production that have data of an ensemble. */
  readonly holders = new Set<SimInstance>();
  /** The ensembles of production that have served, oldest first. */
  readonly ensembles: string[] = [];
  /** Those after which production has started empty, and those that were founded beside a live one. */
  readonly abandoned = new Set<string>();
  /** The last backup that each fleet has reported. */
  readonly reported = new Map<Owner, Entry>();
  /** Since when empty instances are cut off from the live fleet. */
  partitionedAt: number | undefined;
  /** Whether an operator has set `restore: false` for the starts of production, until it serves. */
  mayStartEmpty = false;
  readonly #instances = new Map<SimInstance, { owner: Owner; startedAt: number; ensemble: string }>();
  /** When the store began to show each write of production, and when faults held up such writes. */
  readonly #signs: number[] = [];
  readonly #hindrances: { from: number; to: number }[] = [];
  /** When the store began to show a heartbeat of production. */
  #heartbeatAt = Number.POSITIVE_INFINITY;
  #lostAt = 0;

  /** @param patience for how long founders watch the store, in ms */
  constructor(
    readonly kernel: Kernel,
    readonly patience: number,
  ) {}

  count(what: string): void {
    this.counts.set(what, (this.counts.get(what) ?? 0) + 1);
  }

  probeOf(instance: SimInstance, owner: Owner): Partial<Probe> {
    this.#instances.set(instance, { owner, startedAt: this.kernel.now, ensemble: '' });
    const holds = (): void => void (owner === 'production' && this.holders.add(instance));
    return {
      installed: holds,
      appending: holds,
      serving: (_id, serving) => {
        if (!serving) return;
        holds();
        this.#serves(instance);
      },
    };
  }

  decided(instance: SimInstance, ensemble: string): void {
    this.#instances.get(instance)!.ensemble = ensemble;
  }

  lost(instance: SimInstance): void {
    if (this.holders.delete(instance)) this.#lostAt = this.kernel.now;
  }

  logged(text: string): void {
    const entry = this.entries.get(/^wrote the backup (\S+)/.exec(text)?.[1] ?? '');
    if (entry?.marks === undefined) return;
    this.count('backups');
    this.reported.set(entry.owner, entry);
  }

  injected(fault: StoreFault, at: SimInstance): void {
    const { now } = this.kernel;
    this.count(`store: ${fault}`);
    this.kernel.note(at.id, `store: ${fault}`);
    if (this.holders.has(at) && fault.startsWith('write') && fault !== 'write lags')
      this.#hindrances.push({ from: now, to: now + (fault.includes('hangs') ? CALL_TIMEOUT : 3000) });
  }

  changed(change: Change, by: SimInstance): void {
    const { name, bytes } = change;
    const { owner } = this.#instances.get(by)!;
    const old = this.entries.get(name);
    if (owner === 'rehearsal') this.#fail('OwnHistory', `a rehearsal changes ${name}`);
    if (old && old.owner !== owner) this.#fail('LastBackupStays', `${owner} changes ${name} of ${old.owner}`);
    if (bytes === undefined) this.entries.delete(name);
    else this.record(change, by);
    if (bytes && owner === 'production' && !isOfFounder(name)) {
      const { shownAt } = this.entries.get(name)!;
      // Founders take the time of a backup from its name, and have to read that of a heartbeat.
      this.#signs.push(name.startsWith('backup.') ? change.listedAt : shownAt);
      if (name.startsWith('alive.')) this.#heartbeatAt = Math.min(this.#heartbeatAt, shownAt);
    }
    if (old?.marks === undefined) return;
    const reported = this.reported.get(owner);
    if (!this.intact(owner).some((kept) => reported === undefined || this.#compare(kept, reported) >= 0))
      this.#fail('LastBackupStays', `server ${by.id} destroys ${name}, the last good backup`);
  }

  /** Notes an entry with the data of `source`. */
  record({ name, bytes, readAt, listedAt }: Change, source: SimInstance): void {
    const { owner, ensemble } = this.#instances.get(source)!;
    this.entries.set(name, { name, owner, ensemble, marks: marksIn(bytes!), shownAt: Math.max(readAt, listedAt) });
  }

  /** An operator takes an entry out of the store. Without any entry, the store shows no sign of production. */
  moveAway(name: string): void {
    this.count('entries that an operator has moved away');
    this.entries.delete(name);
    if (![...this.entries.values()].some((entry) => entry.owner === 'production' && !isOfFounder(entry.name)))
      this.#signs.length = 0;
  }

  /** The intact backups of a fleet, newest first. */
  intact(owner: Owner): Entry[] {
    const own = [...this.entries.values()].filter((entry) => entry.owner === owner && entry.marks);
    return own.sort((a, b) => this.#compare(b, a));
  }

  /**
   * Whether the instances beyond the partition could miss the live fleet: the store had not shown it yet, or faults of
   * its writes have caused a silence as long as their patience.
   */
  get wasInvisible(): boolean {
    const { partitionedAt: since, kernel } = this;
    if (since === undefined) return false;
    if (!this.#signs.some((at) => at <= since)) return true;
    const times = [since, ...this.#signs.filter((at) => at > since && at < kernel.now), kernel.now];
    return times
      .sort((a, b) => a - b)
      .some(
        (begin, i) =>
          times[i + 1] - begin >= (this.#heartbeatAt <= begin ? this.patience : MIN_PATIENCE) &&
          this.#hindrances.some(({ from, to }) => from <= times[i + 1] && to >= begin),
      );
  }

  #compare(a: Entry, b: Entry): number {
    const rank = ({ ensemble }: Entry): number =>
      this.abandoned.has(ensemble) ? -1 : this.ensembles.indexOf(ensemble);
    return rank(a) - rank(b) || a.marks!.length - b.marks!.length;
  }

  #serves(instance: SimInstance): void {
    const { owner, ensemble, startedAt } = this.#instances.get(instance)!;
    const marks = (instance.server!.tree.getChildren('/') ?? []).filter((name) => MARK.test(name));
    const sources = owner === 'rehearsal' ? [owner, 'production'] : [owner];
    const foreign = marks.find((mark) => !sources.includes(MARK.exec(mark)![1]));
    if (foreign) this.#fail('OwnHistory', `server ${instance.id} of ${owner} serves /${foreign}`);
    if (owner === 'rehearsal') this.#checkOrigin(instance, marks, startedAt);
    if (owner !== 'production' || this.ensembles.includes(ensemble)) return;
    const rival = [...this.holders].find((other) => this.#instances.get(other)!.ensemble !== ensemble);
    if (rival === undefined) {
      const lostAt = this.wasInvisible ? this.partitionedAt! : this.#lostAt;
      this.#checkOrigin(instance, marks, lostAt);
      const isRestored = instance.server!.epoch > 0x10000;
      const sign = [...this.entries.values()].find(
        (entry) => entry.owner === owner && entry.shownAt <= lostAt && /^(?:backup|snapshot|alive)\./.test(entry.name),
      );
      if (sign && !isRestored && !this.mayStartEmpty)
        this.#fail('NeverEmpty', `server ${instance.id} serves an empty ensemble beside ${sign.name}`);
      this.count(isRestored ? 'ensembles: restored' : 'ensembles: empty');
      if (!isRestored) for (const former of this.ensembles) this.abandoned.add(former);
    } else if (this.wasInvisible) {
      this.count('ensembles: beside an invisible one');
      this.abandoned.add(ensemble);
    } else this.#fail('NoSecondEnsemble', `server ${instance.id} serves ${ensemble}, but server ${rival.id} has data`);
    this.ensembles.push(ensemble);
  }

  #checkOrigin({ id }: SimInstance, marks: readonly string[], time: number): void {
    const backups = this.intact('production').filter(({ ensemble }) => !this.abandoned.has(ensemble));
    const due = backups.findIndex(({ shownAt }) => shownAt <= time);
    if (due >= 0 && !backups.slice(0, due + 1).some((backup) => backup.marks!.every((mark) => marks.includes(mark))))
      this.#fail(
        'NewestBackup',
        `server ${id} serves [${marks}], but ${backups[due].name} has [${backups[due].marks}]`,
      );
  }

  #fail(rule: string, what: string): void {
    this.kernel.fail(new Violation(rule, what));
  }
}

function marksIn(file: Uint8Array): string[] | undefined {
  const names: string[] = [];
  const reader = new SnapshotFileReader(ZXID_NONE, {
    begin() {},
    nodes: (records) => void names.push(...records.map(({ path }) => path.slice(1))),
    end(digest) {
      if (digest === null) throw new Error('it is torn before its last block');
    },
  });
  try {
    reader.push(file);
    reader.end();
    return names.filter((name) => MARK.test(name));
  } catch {
    return undefined;
  }
}
