import { acrossCopies } from './across-copies.ts';

/** The bytes that the library has moved in this thread. They tell its garbage from that of the application. */
export const traffic = acrossCopies('traffic', () => ({ bytes: 0, due: 0, listeners: new Set<() => void>() }));

/** Counts bytes that are sent, received, applied or released. The listeners are called when the total is `due`. */
export function countTraffic(bytes: number): void {
  traffic.bytes += bytes;
  if (traffic.bytes >= traffic.due && traffic.listeners.size > 0) for (const listener of traffic.listeners) listener();
}
