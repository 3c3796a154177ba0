import { PING_PAYLOAD_LENGTH } from '../../io/wire/extension.ts';
import type { LinkToken } from '../../zab/outbox.ts';
import type { Decision, FleetHealth } from './fleet-health.ts';
import type { DisplayFields, ReportFields } from './ping-fields.ts';

const KEPT_DECISIONS = 10;

/** What the leader keeps for each learner that has answered a ping. */
interface Reader {
  /** The learner's unanswered inquiry, if any. */
  inquiry?: number;
  decisions: readonly Decision[];
}

/**
 * Carries what the autopilot sees and does to the other instances, for display. The health grows with the fleet, so it
 * is sent only on request. Each decision is sent to every instance, so that it outlives its leader.
 */
export class FleetReports {
  /** The latest first. The same array as long as its content stays the same. */
  decisions: readonly Decision[] = [];
  readonly #readers = new Map<LinkToken, Reader>();
  #describe: (() => FleetHealth) | undefined;
  /** The number of this server's last inquiry, and of the last one that it has sent. */
  #inquiry = 0;
  #sentInquiry = 0;
  #answer: { readonly inquiry: number; readonly health?: FleetHealth } = { inquiry: 0 };

  /** Asks the leader for the health. The function returns it once it has arrived, and never an earlier answer. */
  inquire(): () => FleetHealth | undefined {
    const inquiry = ++this.#inquiry;
    return () => (this.#answer.inquiry >= inquiry ? this.#answer.health : undefined);
  }

  /** Adds a decision, or replaces an earlier attempt at the same step. */
  record(decision: Decision): void {
    const others = this.decisions.filter((other) => latestFirst(other, decision) !== 0);
    this.decisions = [decision, ...others].sort(latestFirst).slice(0, KEPT_DECISIONS);
  }

  // ---- a learner ----

  /** What to add to the next reply to a ping. */
  toLeader(): Pick<ReportFields, 'inquiry'> | undefined {
    if (this.#sentInquiry === this.#inquiry) return undefined;
    this.#sentInquiry = this.#inquiry;
    return { inquiry: this.#inquiry };
  }

  fromLeader({ inquiry, health, decisions = [] }: DisplayFields): void {
    if (inquiry !== undefined && health !== undefined) this.#answer = { inquiry, health };
    for (const decision of decisions) this.record(decision);
  }

  // ---- the leader ----

  /** The autopilot has looked at the fleet. `describe` is called only if there is an inquiry. */
  publish(describe: () => FleetHealth): void {
    this.#describe = describe;
    if (this.#answer.inquiry < this.#inquiry) this.#answer = { inquiry: this.#inquiry, health: describe() };
  }

  /** What the autopilot last saw is out of date. */
  withdraw(): void {
    this.#describe = undefined;
  }

  fromLearner(link: LinkToken, { inquiry }: Pick<ReportFields, 'inquiry'>): void {
    const reader = this.#readers.get(link) ?? { decisions: [] };
    reader.inquiry = inquiry ?? reader.inquiry;
    this.#readers.set(link, reader);
  }

  /** What to add to the next ping. */
  toLearner(link: LinkToken): DisplayFields | undefined {
    const reader = this.#readers.get(link);
    if (reader === undefined || this.#describe === undefined) return undefined;
    const { inquiry, decisions: known } = reader;
    if (inquiry === undefined && known === this.decisions) return undefined;
    this.#readers.set(link, { decisions: this.decisions });
    const decisions = this.decisions.filter((decision) => !known.includes(decision));
    const report = { decisions, ...(inquiry !== undefined && { inquiry, health: this.#describe() }) };
    // A longer one would make the learner close the link.
    return JSON.stringify(report).length <= PING_PAYLOAD_LENGTH ? report : undefined;
  }

  forget(link: LinkToken): void {
    this.#readers.delete(link);
  }
}

const latestFirst = (a: Decision, b: Decision): number => b.epoch - a.epoch || b.step - a.step;
