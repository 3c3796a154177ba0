/// <reference lib="esnext.disposable" />
declare global {
    interface AbortSignal {
    }
}
import { O as Octets, E as ElectionMessage, Q as QuorumMessage } from "../messages-DCXd3kop.js";
export { C as CreateFlag, i as Err, j as EventType, f as EventTypeCode, L as LogEntry, N as Notification, k as Op, P as Packet, l as PeerState, m as Perms, o as octetsFromBytes, n as octetsFromText, p as octetsToBytes, q as octetsToText } from "../messages-DCXd3kop.js";
import Long from "long";
declare class JuteError extends Error {
    readonly offset: number;
    readonly name: "JuteError";
    constructor(message: string, offset: number);
}
declare class JuteUnderflow extends JuteError {
}
declare class JuteWriter {
    buf: Uint8Array;
    pos: number;
    constructor(capacity?: number);
    reserve(n: number): void;
    byte(v: number): void;
    bool(v: boolean): void;
    int(v: number): void;
    setInt(at: number, v: number): void;
    setLong(at: number, v: Long): void;
    setNumber(at: number, v: number): void;
    long(v: Long): void;
    longNumber(v: number): void;
    octets(v: Octets | null): void;
    bytes(v: Uint8Array | null): void;
    raw(v: Uint8Array): void;
    string(v: string | null): void;
    vector<T>(items: readonly T[] | null, write: (w: JuteWriter, item: T) => void): void;
    view(): Uint8Array;
    copy(): Uint8Array;
    reset(): void;
}
declare class JuteReader {
    #private;
    readonly maxLength: number;
    buf: Uint8Array;
    pos: number;
    end: number;
    constructor(buf: Uint8Array, pos?: number, end?: number, maxLength?: number);
    get remaining(): number;
    byte(): number;
    bool(): boolean;
    int(): number;
    long(): Long;
    longLike(likely: Long): Long;
    longNumber(): number;
    length(): number;
    octets(): Octets | null;
    bytes(): Uint8Array | null;
    bytesView(): Uint8Array | null;
    skip(bytes: Uint8Array): boolean;
    skipBytes(): boolean;
    string(): string | null;
    text(): string;
    count(): number;
    vector<T>(read: (r: JuteReader) => T): T[] | null;
}
type ElectionAlgorithm = "fast" | "basic";
interface ElectionHeader {
    readonly sid: number;
    readonly addresses: readonly string[];
}
declare function encodeElectionHeader(header: ElectionHeader): Uint8Array;
declare function readElectionHeader(r: JuteReader): ElectionHeader;
declare function encodeElectionMessage(w: JuteWriter, m: ElectionMessage): void;
declare class ElectionDecoder {
    #private;
    constructor(options: {
        readonly header: boolean;
        readonly algorithm: ElectionAlgorithm;
    });
    get header(): ElectionHeader | null;
    get ignored(): number;
    push(chunk: Uint8Array, out: ElectionMessage[]): void;
}
declare function encodeQuorumMessage(w: JuteWriter, m: QuorumMessage): void;
declare class QuorumDecoder {
    #private;
    constructor(side: "leader" | "learner", maxPacket: number);
    push(chunk: Uint8Array, out: QuorumMessage[]): void;
}
export { type ElectionAlgorithm, ElectionDecoder, type ElectionHeader, ElectionMessage, JuteError, JuteReader, JuteUnderflow, JuteWriter, Octets, QuorumDecoder, QuorumMessage, encodeElectionHeader, encodeElectionMessage, encodeQuorumMessage, readElectionHeader };
