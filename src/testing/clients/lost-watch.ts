import type { WatchEvent } from '../../api/watches.ts';
import type { Call } from './call-history.ts';
import type { Handle } from './handle.ts';
import type { Complain } from './reference.ts';

/**
 * Checks that a one-shot watch gets `overflow` exactly once if its session ends before a change, and otherwise never.
 * Another checker verifies change events.
 */
export class LostWatch {
  readonly #complain: Complain;
  readonly #handle: Handle;
  readonly #name: string;
  #isSet = false;
  #wasTold = false;

  constructor(complain: Complain, handle: Handle, path: string) {
    this.#complain = complain;
    this.#handle = handle;
    this.#name = `one-shot watch of ${handle.name} on ${path}`;
  }

  /** Whether the event reports a change. */
  isChange({ type }: WatchEvent): boolean {
    const again = this.#wasTold;
    this.#wasTold = true;
    if (type !== 'overflow') return true;
    const { state } = this.#handle.session;
    if (again) this.#complain('Watches', `${this.#name} got overflow after another event`);
    if (state !== 'expired' && state !== 'closed')
      this.#complain('Watches', `${this.#name} got overflow while the session is ${state}`);
    return false;
  }

  /** Called when the read that sets the watch was answered. */
  settled({ outcome }: Call): void {
    this.#isSet = outcome === 'ok';
  }

  finish(): void {
    const isOwed = this.#isSet && !this.#wasTold && this.#handle.state === 'expired';
    if (isOwed) this.#complain('Watches', `${this.#name} did not get overflow when its session expired`);
  }
}
