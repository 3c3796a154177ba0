import { record, refuseIneffective } from '../../base/validation/rules.ts';
import { ENSEMBLE_NODE_RULES, NODE_RULES } from '../../server/options/tables.ts';

/** Why a test tool cannot use a node option, or what to use instead, by the option's name. */
export type Reasons = Readonly<Record<string, string>>;

const REASONS: Reasons = {
  discover: 'use fleet',
  voters: 'use fleet: { voters }',
  dataDir: 'use the function storage',
  dataLogDir: 'use the function storage',
};

/** Refuses the node options that a test tool cannot use: those in `own`, and all that only `createEnsembleNode` has. */
export function refuseUnusable(options: unknown, tool: string, own: Reasons): void {
  const given = record(options, '(all)') as Readonly<Record<string, unknown>>;
  const hosted = Object.keys(ENSEMBLE_NODE_RULES).filter((name) => !Object.hasOwn(NODE_RULES, name));
  for (const name of [...Object.keys(own), ...hosted])
    refuseIneffective(given, [name], `in ${tool}: ${own[name] ?? REASONS[name] ?? 'test it with createEnsembleNode'}`);
}
