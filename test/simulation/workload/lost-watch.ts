import type { WatchEvent } from '../../../src/api/watches.ts';
import type { Call } from './call-history.ts';
import type { Handle } from './handle.ts';
import type { ReportViolation } from './reference.ts';

/**
 * Checks that a one-shot watch gets `overflow` exactly once if its session ends before a change, and otherwise never.
 * Another checker verifies change events.
 */
export class LostWatch {
  readonly #violation: ReportViolation;
  readonly #handle: Handle;
  readonly #name: string;
  #isSet = false;
  #wasTold = false;

  constructor(violation: ReportViolation, handle: Handle, path: string) {
    this.#violation = violation;
    this.#handle = handle;
    this.#name = `one-shot watch of ${handle.name} on ${path}`;
  }

  /** Whether the event reports a change. */
  isChange({ type }: WatchEvent): boolean {
    const again = this.#wasTold;
    this.#wasTold = true;
    if (type !== 'overflow') return true;
    const { state } = this.#handle.session;
    if (again) this.#violation('Watches', `${this.#name} got overflow after another event`);
    if (state !== 'expired' && state !== 'closed')
      this.#violation('Watches', `${this.#name} got overflow while the session is ${state}`);
    return false;
  }

  /** Called when the read that sets the watch was answered. */
  settled({ outcome }: Call): void {
    this.#isSet = outcome === 'ok';
  }

  finish(): void {
    const isOwed = this.#isSet && !this.#wasTold && this.#handle.state === 'expired';
    if (isOwed) this.#violation('Watches', `${this.#name} did not get overflow when its session expired`);
  }
}
