import type { KeptSession, WaitOptions } from '../../api/kept-session.ts';
import type { DataInput } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { checkedTarget } from '../../client/session/arguments.ts';
import { checkOptions } from '../../client/session/call-options.ts';
import { markWrites } from '../../client/session/repeatable.ts';
import { checkedLength } from '../runtime/options.ts';
import { KeptZnode, type RegistrationOptions } from './kept-znode.ts';

/** Announces this process to others through an ephemeral znode at `path`. Missing parents are created. */
export class Registration extends KeptZnode {
  readonly path: string;

  constructor(source: Session | KeptSession, path: string, data: DataInput = '', options: RegistrationOptions = {}) {
    checkedTarget(checkedLength('a path', path));
    checkOptions({ call: 'Registration', takes: ['clock'] }, options, path);
    super(source, () => path, data, options.clock, { path });
    this.path = path;
  }

  /**
   * Replaces the znode's data. Resolves when the change is committed. If the ensemble rejects it, the call rejects and
   * the znode keeps its old data.
   */
  update(data: DataInput, options?: WaitOptions): Promise<void> {
    return this.write(data, options);
  }
}
markWrites(Registration.prototype, 'update');
