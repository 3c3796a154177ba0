import type Long from 'long';
import { compareZxid, ZXID_NONE } from '../base/model/zxid.ts';
import { versionOf } from './ensemble-config.ts';

/** The last two configurations of a history, as text. Immutable. */
export class LoggedConfigs {
  /**
   * @param last might not be committed
   * @param previous is committed, because a leader proposes a reconfiguration only after it has committed the one before
   */
  constructor(
    readonly last: string | null = null,
    readonly previous: string | null = null,
  ) {}

  /** Adds the next configuration, if there is one. The log after a fuzzy snapshot can repeat earlier ones. */
  with(text: string | null): LoggedConfigs {
    if (text === null || compareZxid(versionIn(text), versionIn(this.last)) <= 0) return this;
    return new LoggedConfigs(text, this.last);
  }

  /** What remains when the history is truncated after `zxid`. */
  upTo(zxid: Long): LoggedConfigs {
    return compareZxid(versionIn(this.last), zxid) > 0 ? new LoggedConfigs(this.previous) : this;
  }
}

const versionIn = (text: string | null): Long => versionOf(text ?? '') ?? ZXID_NONE;
