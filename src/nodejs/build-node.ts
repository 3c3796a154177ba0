import { type AssembledNode, assembleApplication, assembleNode } from '../assembly/assemble.ts';
import type { Warn } from '../client/session/option-rules.ts';
import type { Service } from '../server/node/service.ts';
import { FORMS, type Form } from '../server/options/forms.ts';
import { servicesOf, withDefaults, withoutModuleParts } from './defaults.ts';
import { sessionFile } from './disk/session-file.ts';
import { hostMemoryMeter } from './memory-meter.ts';
import type { EnsembleNodeOptions } from './options.ts';
import { startThread, threadStart } from './thread/replica-thread.ts';

/**
 * Creates a node from validated options, with the seams of Node.js. With `thread`, its replica runs in a worker thread,
 * created on start. `services` run in the application's thread.
 */
export function buildNode(
  options: EnsembleNodeOptions,
  warn: Warn,
  form: Form = 'member',
  services: readonly Service[] = [],
): AssembledNode {
  const { id, standalone, audit, dataDir, storage, fileMode, thread = false } = options;
  const start = thread === false ? null : { ...threadStart(options), form };
  const local = withDefaults(start?.module ? withoutModuleParts(options) : options, standalone === true);
  // With a thread, this only reports invalid options of the HTTP ports now instead of on start.
  const ports = servicesOf(options);
  const sessionRecord = dataDir === undefined || storage !== undefined ? undefined : sessionFile(dataDir, fileMode);
  const memory = FORMS[form].hasBudget ? hostMemoryMeter(start !== null) : undefined;
  if (start === null)
    return assembleNode(local, { form, services: [...ports, ...services], sessionRecord, memory, hasAlarms: true });
  return assembleApplication(local, {
    form,
    services,
    sessionRecord,
    memory,
    hasAlarms: true,
    open: () => startThread(`replica ${id}`, start, warn),
    audit: typeof audit === 'function' ? audit : undefined,
  });
}
