import type Long from 'long';
import { formatZxid } from '../../../base/model/zxid.ts';
import { sessionPassword } from '../../../client/session/session-id.ts';
import type { Sessions } from './sessions.ts';

/** Session ids that outlive their process. Neither method throws: a lost record only means a wait for the expiry. */
export interface SessionRecord {
  /** Empty unless the process that wrote them had the same data directory, and so has given it up. */
  read(): readonly Long[];
  /** The earlier ids are gone when it returns. */
  write(ids: readonly Long[]): void;
}

/**
 * Records the id of `node.session`, and closes the one that an earlier process has left open, whose locks and jobs
 * would otherwise wait for its timeout. The record is used only while the node has the lock of its data directory.
 */
export class AbandonedSessions {
  readonly #record: SessionRecord;
  readonly #sessions: Sessions;
  /**
   * The ids of the abandoned sessions. They stay in the record until they have ended, in case this process is killed
   * too.
   */
  #ids: readonly Long[] = [];

  constructor(record: SessionRecord, sessions: Sessions) {
    this.#record = record;
    this.#sessions = sessions;
  }

  /** Called when the node first serves. */
  close(): void {
    this.#ids = this.#record.read().filter((id) => this.#sessions.control.tree.sessions.has(id));
    // Ignore errors: a close fails only if the session has ended or the node has stopped.
    for (const id of this.#ids) this.#close(id).catch(() => {});
  }

  /** The session is to end with this process. */
  add(id: Long): void {
    const { sessions } = this.#sessions.control.tree;
    this.#ids = [...this.#ids.filter((other) => sessions.has(other)), id];
    this.#record.write(this.#ids);
  }

  /** The application might resume the session in another process. */
  spare(id: Long): void {
    if (this.#sessions.stopped !== null || !this.#ids.some((other) => other.equals(id))) return;
    this.#ids = this.#ids.filter((other) => !other.equals(id));
    this.#record.write(this.#ids);
  }

  async #close(id: Long): Promise<void> {
    const session = await this.#sessions.open({
      resume: { id, password: sessionPassword(id) },
      transparentFailover: true,
    });
    await session.close();
    this.#sessions.logger('info', 'closed the session of the previous process', { session: formatZxid(id) });
  }
}
