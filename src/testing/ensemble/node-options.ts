import { record, type Warn } from '../../base/validation/rules.ts';
import { ENSEMBLE_NODE_RULES, NODE_RULES } from '../../server/options/tables.ts';

/** Why a test tool ignores a node option, or what to use instead, by the option's name. */
export type Reasons = Readonly<Record<string, string>>;

const REASONS: Reasons = {
  discover: 'use fleet',
  voters: 'use fleet: { voters }',
  dataDir: 'use the function storage',
  dataLogDir: 'use the function storage',
};

/**
 * Warns of the real node options that a test tool cannot use, and returns the other options. Those are the ones in
 * `own`, and all that only `createEnsembleNode` has.
 */
export function withoutUnusable<T extends object>(options: T, tool: string, own: Reasons, warn: Warn): T {
  record(options, '(all)', warn);
  const isUnusable = (name: string): boolean =>
    Object.hasOwn(own, name) || (Object.hasOwn(ENSEMBLE_NODE_RULES, name) && !Object.hasOwn(NODE_RULES, name));
  const entries = Object.entries(options);
  const unusable = entries.filter(([name, value]) => value !== undefined && isUnusable(name));
  for (const [name] of unusable)
    warn(`option ${name} has no effect in ${tool}: ${own[name] ?? REASONS[name] ?? 'test it with createEnsembleNode'}`);
  return unusable.length === 0 ? options : (Object.fromEntries(entries.filter(([name]) => !isUnusable(name))) as T);
}
