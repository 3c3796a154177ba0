import { type ErrorCode, type Outcome, ZabError } from '../../base/model/errors.ts';

/** An error with the outcome `not-done`, whose message starts with its code. */
export const refusal = (code: ErrorCode, what: string, path?: string): ZabError =>
  new ZabError(code, `${code}: ${what}`, 'not-done', path);

/** An error whose message starts with its code and its path. */
export const errorAt = (code: ErrorCode, path: string, what: string, outcome?: Outcome): ZabError =>
  new ZabError(code, `${code} ${path}: ${what}`, outcome, path);
