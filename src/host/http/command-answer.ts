import { type Json, jsonText } from '../../admin/json.ts';
import type { Refusal } from '../../admin/policy.ts';
import type { HttpAnswer } from './server.ts';

/** The response to a command, in the format of ZooKeeper's admin server. */
export const commandAnswer = (fields: Readonly<Record<string, Json>>, status = 200): HttpAnswer => ({
  status,
  type: 'application/json',
  body: jsonText(fields),
});

export const commandRefusal =
  (command: string) =>
  ({ status, error }: Refusal): HttpAnswer =>
    commandAnswer({ command, error }, status);
