import { type Json, jsonPieces } from '../../operations/admin/json.ts';
import type { HttpRejection } from '../../operations/admin/policy.ts';
import type { HttpResponse } from './server.ts';

/** The response to a command, in the format of ZooKeeper's admin server. */
export const commandResponse = (fields: Readonly<Record<string, Json>>, status = 200): HttpResponse => ({
  status,
  type: 'application/json',
  body: [...jsonPieces(fields)].join(''),
});

export const commandRefusal =
  (command: string) =>
  ({ status, error }: HttpRejection): HttpResponse =>
    commandResponse({ command, error }, status);
