import type { DataInput } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { checkedTarget } from '../../session/arguments.ts';
import type { KeptSession } from '../kept-session.ts';
import type { WaitOptions } from '../waits.ts';
import { KeptZnode, type RegistrationOptions } from './kept-znode.ts';

/**
 * An entry at `path` that tells others of this process: an ephemeral znode with data. The folder is
 * made if it is missing.
 */
export class Registration extends KeptZnode {
  readonly path: string;

  constructor(source: Session | KeptSession, path: string, data: DataInput = '', { clock }: RegistrationOptions = {}) {
    checkedTarget(path);
    super(source, () => path, data, clock, { path });
    this.path = path;
  }

  /**
   * Gives the entry other data. Resolves when the ensemble has it. Rejects when the ensemble refuses
   * it: then the entry keeps what it has.
   */
  update(data: DataInput, options?: WaitOptions): Promise<void> {
    return this.write(data, options);
  }
}
