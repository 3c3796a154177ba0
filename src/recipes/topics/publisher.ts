import type { KeptSession } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import type { Clock } from '../../seams/clock.ts';
import type { WriteOptions } from '../runtime/fence.ts';
import type { MarkerLocation } from '../runtime/writer/markers.ts';
import { type Plan, SHARED_BYTES } from '../runtime/writer/plan.ts';
import type { Planner, Round } from '../runtime/writer/round.ts';
import { type CallTerms, WriteCall } from '../runtime/writer/write-call.ts';
import { Writer } from '../runtime/writer/writer.ts';
import { bytesOfMessage, type Message, publication, type TopicPart } from './messages.ts';

type Publish = WriteCall<CallTerms & { readonly message: Message }>;

/** Sends a message after the session's earlier ones in its topic. */
export function submitMessage(message: Message, clock: Clock, options: WriteOptions | undefined): Promise<void> {
  const { topic } = message;
  const { source, path, carrier } = topic;
  const call = new WriteCall(
    { message, bytes: bytesOfMessage(message), isBlind: true },
    { clock, source, path },
    options,
  );
  return Writer.of<Publish>(source, carrier, () => new Publisher(topic, clock)).submit(call);
}

/** Plans the messages of a session in one topic. They have one lane, so they keep their order. */
class Publisher implements Planner<Publish> {
  readonly path: string;
  readonly clock: Clock;
  readonly markers: MarkerLocation;
  readonly #topic: TopicPart;

  constructor(topic: TopicPart, clock: Clock) {
    this.path = topic.path;
    this.clock = clock;
    this.markers = { parent: topic.parent, data: '', isTransient: true, clock };
    this.#topic = topic;
  }

  source(): Session | KeptSession {
    return this.#topic.source;
  }

  plan({ calls: all, session, signal }: Round<Publish>): Plan<Publish> | Promise<Plan<Publish>> {
    let bytes = 0;
    const calls = all.filter((call, i) => (bytes += call.bytes) <= SHARED_BYTES || i === 0);
    const plan = { calls, operations: publication(calls.map(({ write }) => write.message)) };
    return this.#topic.checkPlace(session, signal)?.then(() => plan) ?? plan;
  }
}
