import { existsSync } from 'node:fs';
import { ZabError } from '../../base/model/errors.ts';
import { decodeText, isMisread, NOT_UTF8 } from '../../base/util/text-file.ts';
import { escapedText, type Property, readProperties } from '../../operations/zoo-cfg/properties.ts';

/** The text of a configuration file, and its settings. */
export interface PropertiesFile {
  readonly text: string;
  readonly properties: readonly Property[];
}

/**
 * Reads a configuration file as UTF-8. Comments can have any bytes. Throws BAD_OPTIONS for a syntax error, for a setting
 * in another encoding, and for a path that is in use under another name.
 */
export function propertiesFileOf(path: string, bytes: Uint8Array): PropertiesFile {
  const text = decodeText(bytes);
  try {
    const properties = readProperties(text);
    checkEncoding(properties);
    checkPaths(properties, readProperties(Buffer.from(text).toString('latin1')));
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
  throw new RangeError(`line ${misread[0].line} ${NOT_UTF8}${advice}`);
}

/**
 * ZooKeeper reads the file as ISO 8859-1, as releases up to 0.3.0 did, and so creates other directories than those that
 * were typed. A server that passed over one of them would start empty.
 */
function checkPaths(typed: readonly Property[], asLatin1: readonly Property[]): void {
  for (const [index, { key, value, line }] of typed.entries()) {
    const former = asLatin1[index]?.value ?? value;
    if (former === value || !existsSync(former)) continue;
    const problem = `line ${line}: ${key} is ${value}, but ${former} exists, which is its name in ISO 8859-1`;
    const kept = escapedText(former.replaceAll('\\', '\\\\'));
    throw new RangeError(`${problem}. Write ${key}=${kept} to go on using that, or else move or delete it`);
  }
}
