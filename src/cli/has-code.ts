import { ZabError } from '../index.ts';

export const hasCode = (error: unknown, ...codes: readonly string[]): boolean =>
  error instanceof ZabError && codes.includes(error.code);
