import type Long from 'long';
import type { EnsembleNode } from '../api/node.ts';
import type { CallOptions } from '../api/operations.ts';
import type { Session } from '../api/session.ts';
import type { Id } from '../model/records.ts';
import type { PortView } from '../port/port-view.ts';
import type { SavedState } from '../replica/restore.ts';
import type { Logger } from '../seams/logger.ts';
import type { Access } from '../session/access.ts';
import type { Audit } from '../session/audit.ts';
import type { Authentication } from '../session/authentication.ts';

/** What a {@link Service} may use of the node beside which it runs. */
export interface ServiceHost {
  readonly node: EnsembleNode;
  readonly report: PortView;
  readonly access: Access;
  readonly authentication: Authentication;
  /** The allow-list of the client port. */
  readonly fourLetterWords: ReadonlySet<string>;
  /** Null: there is no audit log. */
  readonly audit: Audit | null;
  readonly logger: Logger;
  /** Opens a session of this process whose requests have the rights of `ids`. */
  openSession(ids: readonly Id[], options?: CallOptions): Promise<Session>;
  /**
   * Replaces the state of the whole ensemble, if this server leads it. Resolves to the zxid of the
   * change when a quorum has it. Rejects with a ZabError that tells what became of it.
   */
  restore(state: SavedState): Promise<Long>;
}

/** Runs beside a replica from its start to its stop, such as the port for administrators. */
export interface Service {
  /** Must not throw: a server serves its clients without this too. */
  open(host: ServiceHost): void;
  /** Never rejects. */
  close(): Promise<void>;
}
