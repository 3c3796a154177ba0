import { THRESHOLDS } from '../../base/util/thresholds.ts';
import { countTraffic } from '../../base/util/traffic.ts';
import { JuteWriter } from '../../io/wire/jute.ts';
import { encodeQuorumMessage } from '../../io/wire/quorum.ts';
import type { QuorumMessage } from '../../zab/messages.ts';

/** The size limit for the decoders. The bytes come from this process, so they are trusted. */
export const ANY_LENGTH = 0x1fffffff;

/** Collects the packets of a turn, because each message between threads costs microseconds. */
export class PacketOutput {
  readonly #send: (bytes: Uint8Array) => void;
  #writer = new JuteWriter(4096);
  #isScheduled = false;

  constructor(send: (bytes: Uint8Array) => void) {
    this.#send = send;
  }

  /** Bytes that have not been sent. */
  get waiting(): number {
    return this.#writer.pos;
  }

  /** Buffers a packet until the next `add` or `flush`. */
  hold(message: QuorumMessage): void {
    encodeQuorumMessage(this.#writer, message);
  }

  add(message: QuorumMessage): void {
    this.hold(message);
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    Promise.resolve().then(() => {
      this.#isScheduled = false;
      this.flush();
    });
  }

  /** Must be called before posting any other message, to preserve the order. */
  flush(): void {
    const writer = this.#writer;
    if (writer.pos === 0) return;
    const bytes = writer.copy();
    countTraffic(bytes.length);
    if (writer.buf.length > THRESHOLDS.feedKeptBytes) this.#writer = new JuteWriter(4096);
    else writer.reset();
    this.#send(bytes);
  }

  /** Discards the buffered packets. */
  clear(): void {
    this.#writer.reset();
  }
}
