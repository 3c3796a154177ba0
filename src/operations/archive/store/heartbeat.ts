import { octetsFromBytes } from '../../../base/util/bytes.ts';
import { bytesOf, checksumOf } from '../../../io/storage/checksums.ts';
import type { StoreClient } from './store-client.ts';

/* A heartbeat is the entry that a running ensemble overwrites between its backups, as a sign of life. */

/** The bounds of the time between two signs of life, in ms. The lower one applies until there is a heartbeat. */
export const MIN_PERIOD = 3000;
export const MAX_PERIOD = 10_000;
const MAX_LENGTH = 256;
const LAST = 'last';
const NAME = /^alive\.([\w.-]+)\.([\da-f]{16})$/;

export interface Heartbeat {
  readonly ensembleId: string;
  /** The writer's wall-clock time, in ms. */
  readonly time: number;
  /** When the next sign of life is due, in ms after this one. */
  readonly period: number;
  /** Whether the whole fleet has shut down after this heartbeat. */
  readonly isLast?: boolean;
}

/** The period of the heartbeat of a fleet that takes a backup `every` ms. */
export const periodOf = (every: number): number => Math.min(Math.max(every, MIN_PERIOD), MAX_PERIOD);

/** Undefined if this is not the name of a heartbeat. */
export const fleetOfHeartbeat = (name: string): string | undefined => NAME.exec(name)?.[1];

export const heartbeatName = (fleet: string, ensembleId: string): string => `alive.${fleet}.${ensembleId}`;

export function writeHeartbeat(store: StoreClient, fleet: string, beat: Heartbeat): Promise<void> {
  const line = `${new Date(beat.time).toISOString()} ${beat.period}${beat.isLast ? ` ${LAST}` : ''}`;
  return store.write(heartbeatName(fleet, beat.ensembleId), [bytesOf(`${line}\n${checksumOf(line)}\n`)]);
}

/** A corrupt heartbeat has the time 0, and the longest period. */
export async function readHeartbeat(store: StoreClient, name: string): Promise<Heartbeat> {
  let text = '';
  await store.read(name, (piece) => (text += octetsFromBytes(piece.subarray(0, MAX_LENGTH - text.length))), 'small');
  const [line, checksum] = text.split('\n');
  const [time = '', period, mark] = checksum === String(checksumOf(line)) ? line.split(' ') : [];
  return {
    ensembleId: NAME.exec(name)![2],
    time: Date.parse(time) || 0,
    period: periodOf(Number(period) || MAX_PERIOD),
    isLast: mark === LAST || undefined,
  };
}
