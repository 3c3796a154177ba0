import { getOrAdd } from './get-or-add.ts';
import { emitHostWarning } from './host-warning.ts';

/** Data that is passed as options by mistake can have any number of keys. */
const MAX_WARNINGS = 1000;

type Log = (level: 'warn', message: string) => void;

const toHost: Log = (_level, message) => emitHostWarning(message);
const warnedBy = new WeakMap<Log, Set<string>>();

/** Emits a warning about a call's arguments, unless `log` has already had one of this `kind`. */
export function warnOnce(message: string, log: Log = toHost, kind: string = message): void {
  const warned = getOrAdd(warnedBy, log, () => new Set());
  if (warned.has(kind) || warned.size >= MAX_WARNINGS) return;
  warned.add(kind);
  log('warn', message);
}
