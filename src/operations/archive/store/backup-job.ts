import { asError } from '../../../base/util/exceptions.ts';
import { sleep } from '../../../io/async/waits.ts';
import { type BackupHost, type BackupPlan, BackupSteps } from './backup-steps.ts';
import { heartbeatName, MIN_PERIOD, periodOf, writeHeartbeat } from './heartbeat.ts';

/** How often an instance checks whether something is due, in ms. */
const TICK = 1000;
/** The pause after a failed attempt doubles up to this, or up to the interval of the backups, in ms. */
const MAX_PAUSE = 60_000;
/** This many heartbeats in a row must fail before that is reported. */
const MAX_MISSED_BEATS = 3;
/** How long the last heartbeat can delay a shutdown, in ms. */
const LAST_BEAT_WAIT = 1000;

/** Takes backups and writes heartbeats whenever this instance is on duty, until the host's signal aborts. */
export class BackupJob {
  #isBusy = false;
  #missedBeats = 0;
  #isFleetStopping = false;
  /** When the ensemble last gave a sign of life, monotonic ms, and the time until the next one. */
  #signedAt: number;
  #period = MIN_PERIOD;

  constructor(
    private readonly plan: BackupPlan,
    private readonly host: BackupHost,
  ) {
    this.#signedAt = host.clock.now();
  }

  start(): void {
    this.host.duty.fleetStopping = () => this.#beatLast();
    void this.#takeBackups();
    void this.#showLife();
  }

  async #takeBackups(): Promise<void> {
    const { every } = this.plan;
    const { duty, clock, signal } = this.host;
    const steps = new BackupSteps(this.plan, this.host);
    duty.updated = () => steps.witness();
    steps.witness();
    for (let failures = 0; !signal.aborted;) {
      let pause: number | undefined;
      if (duty.isOnDuty) {
        failures = (await this.#attempt(steps)) ? 0 : failures + 1;
        if (failures > 0) pause = Math.min(TICK * 2 ** (failures - 1), every, MAX_PAUSE);
      }
      await this.#sleep(pause ?? Math.min(TICK, every - (clock.wall() % every)));
    }
  }

  /** Resolves to whether the attempt has succeeded. */
  async #attempt(steps: BackupSteps): Promise<boolean> {
    const { duty, signal, alarm, logger } = this.host;
    this.#isBusy = true;
    try {
      await steps.attempt();
      return true;
    } catch (error) {
      const { message } = asError(error);
      if (signal.aborted) return false;
      if (duty.isOnDuty) {
        alarm('a backup has failed', message);
        if (!duty.ledger.hasFailed) duty.record({ hasFailed: true });
        duty.passOn();
      } else logger('info', `a backup is left to another instance: ${message}`);
      return false;
    } finally {
      this.#isBusy = false;
    }
  }

  async #showLife(): Promise<void> {
    const { node, duty, clock, signal } = this.host;
    let servedAt = clock.now();
    for (let written: string | undefined; !signal.aborted; await this.#sleep(TICK)) {
      // A backup is a sign of life too.
      if (duty.ledger.written?.name !== written) [written, this.#signedAt] = [duty.ledger.written?.name, clock.now()];
      if (node.serving) servedAt = clock.now();
      // A survivor without a quorum has later writes than any backup.
      const isSurvivor = node.role === 'looking' && clock.now() - servedAt >= MIN_PERIOD;
      // The leader covers the time until the loss of another instance on duty is noticed.
      const isWriter = (node.serving && node.role === 'leading') || duty.isOnDuty || isSurvivor;
      // A heartbeat that hangs must not delay the next one.
      if (isWriter && !this.#isFleetStopping && clock.now() - this.#signedAt >= this.#period) void this.#beat();
    }
  }

  async #beat(): Promise<void> {
    const { node, store, duty, clock, signal, alarm } = this.host;
    const period = periodOf(this.plan.every);
    [this.#signedAt, this.#period] = [clock.now(), MIN_PERIOD];
    try {
      await writeHeartbeat(store, this.plan.fleet, {
        ensembleId: node.ensembleId as string,
        time: clock.wall(),
        period,
      });
      [this.#missedBeats, this.#period] = [0, period];
    } catch (error) {
      if (signal.aborted) return;
      if (++this.#missedBeats < MAX_MISSED_BEATS) {
        this.#period = 0;
        return;
      }
      const problem =
        'the store of backups accepts no heartbeat, so instances that are cut off could found a second ensemble';
      alarm(problem, asError(error).message);
      if (duty.isOnDuty && !this.#isBusy) duty.passOn();
    }
  }

  /** Marks the heartbeat, if there is one. A failure only makes the next founding wait longer. */
  #beatLast(): Promise<void> {
    const { node, store, clock, logger } = this.host;
    const { fleet, every } = this.plan;
    const beat = { ensembleId: node.ensembleId as string, time: clock.wall(), period: periodOf(every), isLast: true };
    this.#isFleetStopping = true;
    const write = async (): Promise<void> => {
      if ((await store.list()).includes(heartbeatName(fleet, beat.ensembleId)))
        await writeHeartbeat(store, fleet, beat);
    };
    const failed = (error: unknown): void => logger('info', `the last heartbeat failed: ${asError(error).message}`);
    return Promise.race([write().catch(failed), this.#sleep(LAST_BEAT_WAIT)]);
  }

  #sleep(ms: number): Promise<void> {
    return sleep(this.host.clock, ms, this.host.signal).catch(() => {});
  }
}
