import type Long from 'long';
import { Summary } from '../../base/metrics/instruments.ts';
import { ServerMetrics } from '../../base/metrics/server-metrics.ts';
import { Op } from '../../base/model/codes.ts';
import { NO_ZXID } from '../../io/wire/client-replies.ts';
import { SizeRange } from '../replica/size-range.ts';
import type { LatencySummary } from './port-view.ts';
import { isWriteOp } from './results.ts';

/* Counters on the hot path of every request: plain fields, no allocation. */

/** Request latencies, rounded to ms. */
export class Latencies extends Summary {
  spread(): LatencySummary {
    return { min: this.min, average: this.count === 0 ? 0 : this.sum / this.count, max: this.max };
  }
}

/** The port's counters, for all its connections together, also those that have ended. */
export class PortStats {
  /** Packets from and to clients: frames, events and four-letter words. */
  received = 0;
  sent = 0;
  readonly latency = new Latencies();
  /** Sizes of the frames to clients. */
  readonly responseSizes = new SizeRange();
  bytesReceived = 0;
  bytesSent = 0;
  /** Bytes of events, which `bytesSent` includes. */
  eventBytes = 0;
  /** Connections that were refused because of a limit. */
  rejected = 0;
  /** Connections that have ended. */
  dropped = 0;
  /** Connections without TLS that were accepted from a loopback address, and from any other. */
  plainLocal = 0;
  plainRemote = 0;
  /** Handshakes, for new and resumed sessions. */
  handshakes = 0;
  /** Requests since the start. `srst` does not reset this counter. */
  requests = 0;

  constructor(readonly metrics = new ServerMetrics()) {}

  reset(): void {
    this.received = this.sent = 0;
    this.latency.reset();
    this.responseSizes.reset();
    this.bytesReceived = this.bytesSent = this.eventBytes = 0;
    this.rejected = this.dropped = this.handshakes = 0;
    this.plainLocal = this.plainRemote = 0;
  }
}

/** The counters of one connection. They add to the port's counters too. */
export class ConnectionStats {
  received = 0;
  sent = 0;
  readonly latency = new Latencies();
  /** The operation of the last completed request, or 0 if there was none. */
  lastOp = 0;
  /** The xid of the last ordinary request; -1 before there was one. */
  lastXid = -1;
  lastZxid = NO_ZXID;
  /** When the last request completed, in monotonic ms. */
  lastResponse = 0;
  lastLatency = 0;
  readonly #port: PortStats;

  /** @param established by the wall clock, ms */
  constructor(
    port: PortStats,
    readonly established: number,
  ) {
    this.#port = port;
  }

  packetIn(): void {
    this.received++;
    this.#port.received++;
  }

  packetOut(bytes: number): void {
    this.sent++;
    const port = this.#port;
    port.sent++;
    port.bytesSent += bytes;
    port.responseSizes.add(bytes);
  }

  /** Records a request that arrived at `since` and completed at `now`. */
  answered(op: number, xid: number, zxid: Long, since: number, now: number): void {
    const ms = Math.max(0, Math.round(now - since));
    // Pings and other special requests have negative xids.
    if (xid >= 0) this.lastXid = xid;
    this.lastOp = op;
    this.lastZxid = zxid;
    this.lastResponse = now;
    this.lastLatency = ms;
    this.latency.add(ms);
    this.#port.latency.add(ms);
    if (op === Op.ping) return;
    const { readLatency, updateLatency } = this.#port.metrics;
    (isWriteOp(op) ? updateLatency : readLatency).add(Math.max(0, now - since));
  }

  reset(): void {
    this.received = this.sent = 0;
    this.latency.reset();
    this.lastOp = 0;
    this.lastXid = -1;
    this.lastZxid = NO_ZXID;
    this.lastResponse = this.lastLatency = 0;
  }
}
