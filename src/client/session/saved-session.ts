import type Long from 'long';
import type { SavedSession } from '../../api/session.ts';
import { badArgument, checkedLong } from './arguments.ts';

/** Checks a saved session, and copies its parts. Throws BAD_ARGUMENTS. */
export function checkedSession(saved: SavedSession): { readonly id: Long; readonly password: Uint8Array } {
  const id = checkedLong('the id of the session to resume', saved?.id);
  const password = bytesOf(saved.password);
  if (password === undefined) {
    throw badArgument('the password of the session to resume must be bytes, or their JSON form');
  }
  return { id, password };
}

function bytesOf(input: unknown): Uint8Array | undefined {
  if (input instanceof Uint8Array) return new Uint8Array(input);
  if (typeof input !== 'object' || input === null) return undefined;
  const bytes: unknown[] = Object.values('data' in input && Array.isArray(input.data) ? input.data : input);
  return bytes.every(isByte) ? Uint8Array.from(bytes) : undefined;
}

const isByte = (value: unknown): value is number =>
  Number.isInteger(value) && (value as number) >= 0 && (value as number) <= 0xff;
