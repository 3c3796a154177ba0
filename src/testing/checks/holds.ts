import type Long from 'long';
import { Op } from '../../base/model/codes.ts';
import type { Txn } from '../../base/model/records.ts';
import { formatZxid, zxidEquals } from '../../base/model/zxid.ts';
import { HOLD_OBSERVER, type ObservingClock } from '../../client/session/internals.ts';
import { GRACE } from '../../recipes/runtime/lease.ts';
import { NoopProbe, Violation } from '../probes/probe.ts';
import type { Kernel } from '../time/kernel.ts';
import type { Machine } from '../time/machine.ts';
import { whoIs } from '../time/trace.ts';

/** How much faster than a holder's clock a leader's can run before the promise of a hold ends. */
const MAX_DRIFT = 2;

interface ClearHold {
  readonly machine: Machine;
  readonly life: number;
  readonly sessionId: Long;
  readonly timeout: number;
  readonly path: string;
}

/**
 * DoubtBeforeExpiry: when a server applies the expiry of a session, and so lets the next client in, all holds of that
 * session are already in doubt (docs/internals/protocol/sessions.md#holds).
 */
export class Holds extends NoopProbe {
  readonly #kernel: Kernel;
  readonly #threadLatency: number;
  readonly #machines: Machine[] = [];
  readonly #clear = new Set<ClearHold>();

  /** `threadLatency` is the longest that a replica thread takes to report its own pause, in ms. */
  constructor(kernel: Kernel, threadLatency = 0) {
    super();
    this.#threadLatency = threadLatency;
    this.#kernel = kernel;
  }

  /** Checks the holds of all sessions that use the machine's clock. */
  observe(machine: Machine): void {
    this.#machines.push(machine);
    (machine.clock as ObservingClock)[HOLD_OBSERVER] = (sessionId, timeout, path) => {
      const hold = { machine, life: machine.life, sessionId, timeout, path };
      this.#clear.add(hold);
      return () => void this.#clear.delete(hold);
    };
  }

  override applied(server: number, { header: { type, cxid, clientId } }: Txn): void {
    if (type !== Op.closeSession || cxid !== 0) return;
    for (const hold of this.#clear) {
      if (hold.life !== hold.machine.life) this.#clear.delete(hold);
      else if (zxidEquals(hold.sessionId, clientId) && !this.#isExcused(hold)) {
        const holder = `${whoIs(hold.machine.id)} still holds ${hold.path} with a clear signal`;
        const expiry = `server ${server} applies the expiry of its session ${formatZxid(clientId)}`;
        this.#kernel.fail(new Violation('DoubtBeforeExpiry', `${holder} when ${expiry}`));
      }
    }
  }

  #isExcused({ machine, timeout }: ClearHold): boolean {
    return this.isUnaware(machine, timeout) || this.#drift(machine) >= MAX_DRIFT;
  }

  /** Whether a process is paused, or has just woken and cannot know yet what has become of its session. */
  isUnaware(machine: Machine, timeout: number): boolean {
    if (machine.pausedUntil === 0) return false;
    const allowance = this.#drift(machine) > 1 ? (GRACE * timeout) / machine.rates.min : 0;
    return this.#kernel.now - machine.pausedUntil <= Math.max(allowance, this.#threadLatency);
  }

  /** How many times faster than this machine's clock another one has run. */
  #drift(machine: Machine): number {
    return Math.max(...this.#machines.map(({ rates }) => rates.max)) / machine.rates.min;
  }
}
