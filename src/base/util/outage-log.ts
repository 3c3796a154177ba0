/** How long an outage lasts before it causes a warning, and between two warnings, in ms. */
const LASTING = 60_000;

/** Chooses the log level for failures that every restart of another process causes for a while. */
export class OutageLog<Subject> {
  readonly #loggedAt = new Map<Subject, number>();

  /** The first failure is information. From a minute later on, one failure in each minute is a warning. */
  levelOf(subject: Subject, now: number): 'debug' | 'info' | 'warn' {
    const last = this.#loggedAt.get(subject);
    if (last !== undefined && now < last + LASTING) return 'debug';
    this.#loggedAt.set(subject, now);
    return last === undefined ? 'info' : 'warn';
  }

  /** Ends the outage. Returns whether there was one. */
  end(subject: Subject): boolean {
    return this.#loggedAt.delete(subject);
  }
}
