import { existsSync } from 'node:fs';
import { ZabError } from '../../base/model/errors.ts';
import { decodeText, isMisread, isText, NOT_UTF8 } from '../../base/util/text-file.ts';
import {
  escapedText,
  type Property,
  QUOTED_OR_COMMENTED,
  readProperties,
} from '../../operations/zoo-cfg/properties.ts';

/** The text of a configuration file, and its settings. */
export interface PropertiesFile {
  readonly text: string;
  readonly properties: readonly Property[];
}

/**
 * Reads a configuration file as UTF-8. Comments can have any bytes. Throws BAD_OPTIONS for a syntax error, for a setting
 * in another encoding, and for a path that would not lead to the data.
 */
export function propertiesFileOf(path: string, bytes: Uint8Array): PropertiesFile {
  const text = decodeText(bytes);
  try {
    const properties = readProperties(text);
    if (!isText(bytes)) checkEncoding(properties);
    checkPaths(properties, readProperties(Buffer.from(text).toString('latin1')));
    checkDirectories(properties);
    return { text, properties };
  } catch (cause) {
    throw new ZabError('BAD_OPTIONS', `${path}: ${(cause as Error).message}`, 'not-done', undefined, { cause });
  }
}

/** The message has no value and no unknown key, because either might be part of a password. */
function checkEncoding(properties: readonly Property[]): void {
  const misread = properties.filter(({ key, value }) => isMisread(key + value));
  if (misread.length === 0) return;
  const directory = misread.find(({ key }) => key === 'dataDir' || key === 'dataLogDir');
  const advice = directory ? `, and check that ${directory.key} then names the directory that has the data` : '';
  throw new RangeError(`line ${misread[0].line} ${NOT_UTF8}, or in ASCII with \\uXXXX escapes${advice}`);
}

/**
 * ZooKeeper reads the file as ISO 8859-1, as releases up to 0.3.0 did, and so creates other directories than those that
 * were typed. A server that passed over one of them would start empty.
 */
function checkPaths(typed: readonly Property[], asLatin1: readonly Property[]): void {
  for (const [index, { key, value, line }] of typed.entries()) {
    const read = asLatin1[index]?.value ?? value;
    if (read === value) continue;
    // The last byte of a letter such as `à` is a no-break space in ISO 8859-1, which only ZooKeeper keeps.
    const former = [read, `${read}\xa0/`].find((path) => isInUse(path, value));
    if (former === undefined) continue;
    const problem = `line ${line}: ${key} is ${value}, but ${former} is in use, which is its name in ISO 8859-1`;
    const kept = escapedText(former.replaceAll('\\', '\\\\'));
    throw new RangeError(`${problem}. Write ${key}=${kept} to keep it, or move it to ${value}`);
  }
}

/** Quotation marks and a trailing comment are part of a path, so a server would start empty in a new directory. */
function checkDirectories(properties: readonly Property[]): void {
  for (const name of ['dataDir', 'dataLogDir']) {
    const { value = '', line } = properties.findLast(({ key }) => key === name) ?? {};
    if (!QUOTED_OR_COMMENTED.test(value) || existsSync(value)) continue;
    const problem = `line ${line}: ${name}=${value}: no such directory`;
    throw new RangeError(`${problem}. Quotation marks and a trailing comment are part of the path, so remove them`);
  }
}

/** Data under the former name always counts, because the last server to use that name had no other. */
const isInUse = (former: string, typed: string): boolean =>
  existsSync(`${former}/version-2`) || (existsSync(former) && !existsSync(typed));
