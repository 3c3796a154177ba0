import type { MemoryAccount } from '../../base/util/memory-account.ts';
import { internalsOf } from '../../client/session/internals.ts';
import { viewBytesOf } from '../../tree/budget/backlogs.ts';
import { hasKey } from './layout.ts';

/** A Queue is never closed, so only the garbage collector knows when its view is gone. */
const VIEWS = new FinalizationRegistry<ViewMemory>((memory) => memory.release());

/** Tells a node what one view of a queue takes, so that its budget does not plan for that memory a second time. */
export class ViewMemory {
  readonly #account: MemoryAccount | undefined;
  #bytes = 0;

  constructor(view: object, session: object) {
    const { account } = internalsOf(session);
    this.#account = account?.memory && account;
    if (this.#account !== undefined) VIEWS.register(view, this);
  }

  count(name: string, sign: 1 | -1): void {
    this.#add(sign * viewBytesOf(hasKey(name)));
  }

  release(): void {
    this.#add(-this.#bytes);
  }

  #add(bytes: number): void {
    this.#bytes += bytes;
    if (this.#account !== undefined) this.#account.viewBytes += bytes;
  }
}
