import { isUtf8 } from 'node:buffer';
import { suggestion } from '../../base/util/closest.ts';
import { JsonLimitError, type JsonLimits, parseLimitedJson } from '../../base/util/json.ts';
import { PERMISSION_LETTERS, permissionsText } from '../../client/session/audit-entry.ts';
import { type Acl, formatZxid } from '../../index.ts';
import { MAX_ATTEMPTS } from '../../recipes/runtime/attempts.ts';
import { BUILT_IN_SCHEMES, isValidId } from '../../tree/acl.ts';
import { PLAIN_RULES } from '../../tree/acl-schemes.ts';
import { pathProblem } from '../../tree/paths.ts';
import { MAX_TTL } from '../../tree/store/row.ts';
import { inImportOrder } from './recipe-units.ts';
import { isWithin, MODES, type Mode, parentPath, type Subtree, type Znode } from './subtree.ts';

/* The JSON form of a subtree (docs/internals/protocol/exports.md#file-format). */

const FORMAT = 'zab-ensemble subtree';
const VERSION = 1;

/** The lines of the file. Each znode has its own, so that line-based tools can search and compare exports. */
export function* subtreeLines({ path, zxid, partOf, znodes }: Subtree): Generator<string> {
  const head = JSON.stringify({ format: FORMAT, version: VERSION, path, zxid: zxid && formatZxid(zxid), partOf });
  yield `${head.slice(0, -1)},"znodes":[`;
  for (const [i, znode] of znodes.entries())
    yield JSON.stringify(znodeJson(znode)) + (i + 1 < znodes.length ? ',' : '');
  yield ']}';
}

export const znodeJson = ({ path, data, acl, mode, ttl, nextSequence, attempts }: Znode): Record<string, unknown> => ({
  path,
  data: data && dataJson(Buffer.from(data.buffer, data.byteOffset, data.length)),
  acl: acl?.map(({ scheme, id, perms }) => ({ scheme, id, perms: permissionsText(perms) })),
  mode: mode === 'persistent' ? undefined : mode,
  ttl,
  nextSequence,
  attempts,
});

const dataJson = (bytes: Buffer): unknown => (isUtf8(bytes) ? bytes.toString() : { base64: bytes.toString('base64') });

/** Whether the server has replaced the hash in a digest id, as it does for a client without ADMIN permission. */
export const hasHiddenDigest = (acl: readonly Acl[]): boolean =>
  acl.some(({ scheme, id }) => scheme === 'digest' && id.endsWith(':x'));

/** Validates the entire file. The error says where the first problem is. */
export function parseSubtree(text: string): Subtree {
  const json = parseJson(text) as { readonly format?: unknown; readonly version?: unknown } | null;
  if (json?.format !== FORMAT) throw new Error(`it is not an export: "format" must be "${FORMAT}"`);
  if (json.version !== VERSION) throw new Error(`"version" must be ${VERSION}; a later release might read this file`);
  const fields = fieldsOf(json, 'the file', ['format', 'version', 'path', 'zxid', 'partOf', 'znodes']);
  const path = readPath(fields.path);
  if (!Array.isArray(fields.znodes) || fields.znodes.length === 0)
    throw new Error('"znodes" must be a list that is not empty');
  const znodes = fields.znodes.map((entry, i): Znode => {
    try {
      return readZnode(entry);
    } catch (error) {
      const where = typeof entry?.path === 'string' ? ` (${entry.path.slice(0, 200)})` : '';
      throw new Error(`znode ${i + 1}${where}: ${(error as Error).message}`);
    }
  });
  const sorted = inImportOrder(znodes);
  checkShape(path, sorted);
  return { path, partOf: fields.partOf === undefined ? undefined : readPath(fields.partOf), znodes: sorted };
}

/**
 * A valid file has five levels, a few keys and at least seven characters per value. The limits are wider, so that a
 * small mistake gets the message that names it.
 */
const limitsOf = (text: string): JsonLimits => ({
  depth: 32,
  keys: 1000,
  values: 10_000 + Math.floor(text.length / 7),
});

function lineAt(text: string, position: number): number {
  let line = 1;
  for (let at = text.indexOf('\n'); at !== -1 && at < position; at = text.indexOf('\n', at + 1)) line++;
  return line;
}

function parseJson(text: string): unknown {
  if (text.trim() === '') throw new Error('it is empty');
  try {
    return parseLimitedJson(text, limitsOf(text));
  } catch (error) {
    if (error instanceof JsonLimitError)
      throw new Error(`it is not an export: it has ${error.excess} (line ${lineAt(text, error.position)})`);
    const { message } = error as Error;
    const [, position] = /at position (\d+)$/.exec(message) ?? [];
    const line = position === undefined ? '' : ` (line ${lineAt(text, Number(position))})`;
    throw new Error(`it is not valid JSON: ${message}${line}`);
  }
}

function checkShape(root: string, znodes: readonly Znode[]): void {
  const modes = new Map<string, Mode['mode']>();
  for (const { path, mode } of znodes) {
    if (modes.has(path)) throw new Error(`${path} is listed twice`);
    if (!isWithin(path, root)) throw new Error(`${path} is not under ${root}`);
    const parent = path === root ? 'persistent' : modes.get(parentPath(path));
    if (parent === undefined) throw new Error(`the parent of ${path} is not listed`);
    if (parent === 'ephemeral') throw new Error(`the parent of ${path} is ephemeral`);
    modes.set(path, mode);
  }
}

/** An unknown key is an error, because a misspelt `acl` would leave a znode open. */
function fieldsOf(value: unknown, what: string, keys: readonly string[]): Readonly<Record<string, unknown>> {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) throw new Error(`${what} must be an object`);
  const unknown = Object.keys(value)
    .find((key) => !keys.includes(key))
    ?.slice(0, 100);
  if (unknown === undefined) return value as Record<string, unknown>;
  const meant = suggestion(unknown, keys);
  throw new Error(`${what} has the unknown key "${unknown}"${meant === undefined ? '' : `, perhaps for "${meant}"`}`);
}

function readZnode(value: unknown): Znode {
  const fields = fieldsOf(value, 'it', ['path', 'data', 'acl', 'mode', 'ttl', 'nextSequence', 'attempts']);
  const { path, data = null, acl, mode, ttl, nextSequence, attempts } = fields;
  return {
    path: readPath(path),
    data: readData(data),
    acl: acl === undefined ? undefined : readAcl(acl),
    ...readMode({ mode, ttl }),
    nextSequence: nextSequence === undefined ? undefined : readInteger('nextSequence', nextSequence, 0, 0x7fffffff),
    attempts: attempts === undefined ? undefined : readInteger('attempts', attempts, 0, MAX_ATTEMPTS),
  };
}

function readPath(path: unknown): string {
  const problem = typeof path === 'string' ? pathProblem(path) : 'it is not a string';
  if (problem !== null) throw new Error(`"path" is invalid: ${problem}`);
  return path as string;
}

function readData(data: unknown): Uint8Array | null {
  if (data === null) return null;
  if (typeof data === 'string') return Buffer.from(wellFormed('data', data));
  const { base64, ...more } = data as { readonly base64?: unknown };
  if (typeof base64 !== 'string' || Object.keys(more).length > 0)
    throw new Error('"data" must be a string, null or {"base64": …}');
  const bytes = Buffer.from(base64, 'base64');
  // The decoder skips what it does not understand.
  if (bytes.toString('base64') !== base64) throw new Error('"data" is not valid base64');
  return bytes;
}

function wellFormed(key: string, text: string): string {
  if (!text.isWellFormed()) throw new Error(`"${key}" has an unpaired surrogate, which UTF-8 cannot encode`);
  return text;
}

function readAcl(acl: unknown): Acl[] {
  if (!Array.isArray(acl) || acl.length === 0) throw new Error('"acl" must be a list that is not empty');
  const entries = acl.map((entry): Acl => {
    const { scheme, id, perms } = fieldsOf(entry, 'an entry of "acl"', ['scheme', 'id', 'perms']);
    if (typeof scheme !== 'string' || typeof id !== 'string') throw new Error('"scheme" and "id" must be strings');
    if (BUILT_IN_SCHEMES.includes(scheme) && !isValidId(scheme, id, PLAIN_RULES))
      throw new Error(`"${id}" is not a valid id of the scheme ${scheme}`);
    if (typeof perms !== 'string' || !/^[cdrwa]*$/.test(perms))
      throw new Error('"perms" must be a string of the letters c, d, r, w and a');
    const bits = PERMISSION_LETTERS.reduce((sum, [bit, letter]) => (perms.includes(letter) ? sum | bit : sum), 0);
    return { perms: bits, scheme, id: wellFormed('id', id) };
  });
  if (hasHiddenDigest(entries)) throw new Error('a digest id has "x" for its hash, so nobody would match it');
  return entries;
}

export function readMode({ mode = 'persistent', ttl }: { readonly mode?: unknown; readonly ttl?: unknown }): Mode {
  const known = MODES.find((name) => name === mode);
  if (known === undefined) throw new Error(`"mode" must be one of ${MODES.join(', ')}`);
  if (known === 'persistentTtl') return { mode: known, ttl: readInteger('ttl', ttl, 1, MAX_TTL) };
  if (ttl !== undefined) throw new Error('"ttl" requires the mode persistentTtl');
  return { mode: known };
}

function readInteger(key: string, value: unknown, min: number, max: number): number {
  if (typeof value === 'number' && Number.isInteger(value) && value >= min && value <= max) return value;
  throw new Error(`"${key}" must be an integer from ${min} to ${max}`);
}
