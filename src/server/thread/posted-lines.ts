import type { AuditLog } from '../../api/audit.ts';
import { Fifo } from '../../base/util/fifo.ts';
import type { MemoryAccount } from '../../base/util/memory-account.ts';
import type { Logger } from '../../seams/logger.ts';
import { serializeFields } from './error-record.ts';
import type { ToApplication } from './link.ts';

/** The maximum number of lines that the application has not read yet. Further lines are dropped and counted. */
const MAX_UNREAD = 10_000;
/** The limit on their total length, because a path can be a megabyte long. */
const MAX_UNREAD_CHARS = 16 << 20;

/** Sends the lines of the log and of the audit log to the application. */
export class PostedLines {
  /** Set once the options of the node are resolved, which needs the logger. */
  account: MemoryAccount | undefined;
  readonly #post: (message: ToApplication) => void;
  /** The length of each unread line. */
  readonly #unread = new Fifo<number>();
  #unreadChars = 0;
  #lost = 0;

  constructor(post: (message: ToApplication) => void) {
    this.#post = post;
  }

  readonly logger: Logger = (level, text, fields = {}) =>
    this.#send({ kind: 'log', level, text, fields: serializeFields(fields) }, text.length);

  readonly audit: AuditLog = (line, entry) => this.#send({ kind: 'audit', line, entry }, line.length);

  /** The application has read a line. */
  read(): void {
    this.#unreadChars -= this.#unread.shift() ?? 0;
    if (this.#lost === 0 || this.#unread.length > 0) return;
    const lost = this.#lost;
    this.#lost = 0;
    this.logger('warn', `${lost} log and audit lines were dropped because the application was blocked`);
  }

  #send(message: ToApplication, length: number): void {
    const hasMemory = this.account?.fits('lines', this.#unreadChars) ?? true;
    if (this.#unread.length >= MAX_UNREAD || this.#unreadChars >= MAX_UNREAD_CHARS || !hasMemory) {
      this.#lost++;
      return;
    }
    this.#unread.push(length);
    this.#unreadChars += length;
    this.#post(message);
  }
}
